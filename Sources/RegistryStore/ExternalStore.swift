/// A store elsewhere that nodes share: this node's registry is its copy, made with `isMirror`, and only the store
/// changes it. Writes go to the store and show in the copy when `apply` returns, or soon after.
///
/// While the store is away, names are answered from the copy as it last was.
package protocol ExternalStore: RegistryWriter {
    /// Follows the store and serves writes until the task is cancelled.
    func run() async

    /// For readiness, status and metrics. From any thread, without waiting.
    var status: ExternalStoreStatus { get }

    /// What the store counts, beside its status, for metrics; always the same ones in the same order.
    var figures: [ExternalStoreFigure] { get }

    /// Whether the store has more than the copy may hold: the copy is not whole.
    var isOverLimit: Bool { get }

    /// Waits until the copy shows everything up to a revision of the store. False when it took too long.
    func waitForRevision(_ revision: Int64, milliseconds: Int64) async -> Bool
}

extension ExternalStore {
    package var hasContent: Bool { status.hasContent }
    package var figures: [ExternalStoreFigure] { [] }
    package var isOverLimit: Bool { false }
}

/// How a store elsewhere is followed.
package struct ExternalStoreStatus: Sendable {
    /// What is done just now, in one word: `connecting`, `listing`, `watching`, ….
    package var phase: String
    /// The server that is followed, or tried next.
    package var endpoint: String
    /// False until the store was read once: the node has nothing to answer from.
    package var hasContent: Bool
    /// For how long the store has not been followed; nil while it is.
    package var staleSeconds: Double?
    /// Why it is not.
    package var problem: String?
    /// The store's revision that the copy has come to.
    package var revision: Int64

    package init(
        phase: String, endpoint: String, hasContent: Bool, staleSeconds: Double? = nil, problem: String? = nil,
        revision: Int64 = 0
    ) {
        self.phase = phase
        self.endpoint = endpoint
        self.hasContent = hasContent
        self.staleSeconds = staleSeconds
        self.problem = problem
        self.revision = revision
    }
}

/// A number that a store elsewhere tells of itself.
package struct ExternalStoreFigure: Sendable {
    /// As in `lists`, without unit or ending.
    package let name: String
    package let value: Int
    /// Whether it counts what has happened since the start, and so never falls.
    package let isTotal: Bool
    /// One sentence that says what is counted.
    package let help: String

    package init(_ name: String, _ value: Int, isTotal: Bool, help: String) {
        self.name = name
        self.value = value
        self.isTotal = isTotal
        self.help = help
    }
}

extension RegistryError {
    /// Of what a store elsewhere has no place for, when it is no etcd.
    ///
    /// - Parameter store: its name.
    package static func registrationsOnly(_ store: String) -> RegistryError {
        .invalid(
            field: "store", value: store,
            expected: "an HTTP registration; this store does not support etcd keys, transactions or leases")
    }
}
