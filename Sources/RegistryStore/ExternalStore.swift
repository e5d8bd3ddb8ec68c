package import Metrics

/// A shared external store, such as etcd or Redis.
///
/// The local registry is a mirror of it (created with `isMirror`) that only the store updates. Writes go to the
/// external store and appear in the mirror when `apply` returns, or soon after. While the store is unreachable, DNS
/// answers come from the mirror's last state.
package protocol ExternalStore: RegistryWriter {
    /// Updates the mirror and serves writes until the task is cancelled.
    func run() async

    /// Leaves the *parting copy* of `StoreOutage` in the store. Call it after the last write, before cancelling `run`.
    func prepareToStop() async

    /// The connection state, for readiness, status and metrics. Thread-safe and non-blocking.
    var status: ExternalStoreStatus { get }

    /// Additional store-specific metrics. Always the same metrics in the same order.
    var extraMetrics: [MetricFamily] { get }

    /// Whether the store holds more than the mirror's limits allow, so that the mirror is incomplete.
    var isOverLimit: Bool { get }

    /// How long another node's write can take to reach the mirror because the store must be polled for it.
    var pollMilliseconds: Int64 { get }

    /// Announces that other nodes will soon write these records. A store that must be polled reads them more often.
    func expectWrites(to keys: [EntryKey])

    /// Waits until the mirror has reached a revision of the store. Returns false on timeout.
    func waitForRevision(_ revision: Int64, milliseconds: Int64) async -> Bool

    /// Waits until the mirror shows every write to a range that the store has committed, if the store can tell.
    func catchUp(with range: KeyRange, in namespace: Namespace) async throws(RegistryError)
}

extension ExternalStore {
    package var hasContent: Bool { status.hasContent }
    package var extraMetrics: [MetricFamily] { [] }
    package var isOverLimit: Bool { false }
    package var pollMilliseconds: Int64 { 0 }
    package func prepareToStop() async {}
    package func expectWrites(to keys: [EntryKey]) {}
    package func catchUp(with range: KeyRange, in namespace: Namespace) async throws(RegistryError) {}
}

/// The state of the connection to an external store.
package struct ExternalStoreStatus: Sendable {
    /// The current activity as one word, such as `connecting`, `listing` or `watching`.
    package var phase: String
    /// The server that is being watched, or that will be tried next.
    package var endpoint: String
    /// Whether the store has been read at least once. Until then the node has no data to serve.
    package var hasContent: Bool
    /// How long the mirror has been out of contact with the store, or nil while it is up to date.
    package var staleSeconds: Double?
    /// Why the mirror is out of contact.
    package var problem: String?
    /// The store revision that the mirror has reached.
    package var revision: Int64
    /// Whether the mirror lacks keys because it had no room for them. The store reads them again until they fit.
    package var lacksRoom: Bool
    /// Why the store refuses or stalls writes although it responds, with the remedy.
    package var writeProblem: String?
    /// Whether heartbeats still work despite `writeProblem`, so that an expiry means that the client is silent.
    package var stillRenews: Bool
    /// See `Completeness.Gap.expiredEntries`.
    package var lacksExpiredEntries: Bool
    /// How the store is losing data, with the remedy.
    package var dataLoss: String?
    /// A setting of the store under which it can lose data, with the remedy.
    package var warning: String?

    package init(
        phase: String, endpoint: String, hasContent: Bool, staleSeconds: Double? = nil, problem: String? = nil,
        revision: Int64 = 0, lacksRoom: Bool = false, writeProblem: String? = nil, stillRenews: Bool = false,
        lacksExpiredEntries: Bool = false, dataLoss: String? = nil, warning: String? = nil
    ) {
        self.phase = phase
        self.endpoint = endpoint
        self.hasContent = hasContent
        self.staleSeconds = staleSeconds
        self.problem = problem
        self.revision = revision
        self.lacksRoom = lacksRoom
        self.writeProblem = writeProblem
        self.stillRenews = stillRenews
        self.lacksExpiredEntries = lacksExpiredEntries
        self.dataLoss = dataLoss
        self.warning = warning
    }
}

extension RegistryError {
    private static let denialText: String = " denied the write: "

    /// Returns the error for a write that this node's user may not make in an external store.
    package static func denied(by store: String, _ reason: String) -> RegistryError {
        .unavailable(reason: store + denialText + reason, retryAfterSeconds: 30)
    }

    /// The message of an error from `denied(by:_:)`, or nil for any other.
    package var storeDenial: String? {
        guard case .unavailable(let reason, _) = self, reason.contains(Self.denialText) else { return nil }
        return reason
    }

    /// Returns the error for an etcd operation that a non-etcd external store does not support.
    ///
    /// - Parameter store: The name of the store.
    package static func registrationsOnly(_ store: String) -> RegistryError {
        .invalid(
            field: "store", value: store,
            expected: "an HTTP registration; this store does not support etcd keys, transactions or leases")
    }
}
