package import Metrics
package import RegistryStore
package import Synchronization

/// A fake external store whose status the test controls. It applies writes to a local registry unless the test rejects
/// them.
package final class FakeExternalStore: ExternalStore {
    /// Returns the error with which to reject a write, or nil to accept it.
    package typealias Refusal = @Sendable ([Intent]) -> RegistryError?
    /// Simulates fetching an instance that the local mirror does not have yet.
    package typealias Seek = @Sendable (Registry, Namespace, _ id: String) throws(RegistryError) -> Void

    private let registry: Registry
    private let state: Mutex<ExternalStoreStatus>
    private let refusal: Refusal
    private let seeking: Seek
    package let extraMetrics: [MetricFamily]
    package let takesSingleWrites: Bool
    package let expectedKeys = Mutex<Set<EntryKey>>([])

    package init(
        _ registry: Registry, _ status: ExternalStoreStatus, extraMetrics: [MetricFamily] = [],
        takesSingleWrites: Bool = false,
        refusal: @escaping Refusal = { _ in nil }, seek: @escaping Seek = { _, _, _ in }
    ) {
        self.registry = registry
        self.extraMetrics = extraMetrics
        self.takesSingleWrites = takesSingleWrites
        self.refusal = refusal
        seeking = seek
        state = Mutex(status)
    }

    /// Creates a store in the "watching" phase. `hasContent` is false if its initial read has not finished.
    package convenience init(
        _ registry: Registry, hasContent: Bool = true, takesSingleWrites: Bool = false,
        refusal: @escaping Refusal = { _ in nil }, seek: @escaping Seek = { _, _, _ in }
    ) {
        let status = ExternalStoreStatus(phase: "watching", endpoint: "store:1", hasContent: hasContent)
        self.init(registry, status, takesSingleWrites: takesSingleWrites, refusal: refusal, seek: seek)
    }

    // MARK: ExternalStore

    package var status: ExternalStoreStatus { state.withLock { $0 } }
    package func change(_ body: (inout ExternalStoreStatus) -> Void) { state.withLock { body(&$0) } }
    package func expectWrites(to keys: [EntryKey]) { expectedKeys.withLock { $0.formUnion(keys) } }
    package func run() async { for await _ in AsyncStream<Void>.makeStream().stream {} }
    package func waitForRevision(_ revision: Int64, milliseconds: Int64) async -> Bool { status.revision >= revision }

    // MARK: Writes

    private func check(_ intents: [Intent] = []) throws(RegistryError) {
        if let error = refusal(intents) { throw error }
    }

    package func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
        try check(intents)
        return try registry.apply(intents)
    }

    package func renew(namespace: Namespace, id: String) async throws(RegistryError) {
        try check()
        try registry.renew(namespace: namespace, id: id)
    }

    package func fetchMissing(namespace: Namespace, id: String) async throws(RegistryError) {
        try seeking(registry, namespace, id)
    }

    package func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace
    ) async throws(RegistryError) -> LeaseInfo {
        try check()
        return try registry.grantLease(id: id, milliseconds: milliseconds, in: namespace)
    }

    package func revokeLease(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt {
        try check()
        return try registry.revokeLease(id, in: namespace)
    }

    package func keepAlive(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo {
        try check()
        return try registry.keepAlive(id, in: namespace)
    }
}
