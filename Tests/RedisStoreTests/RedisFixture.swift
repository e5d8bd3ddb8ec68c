import Basics
import DNSWire
import Foundation
import Logging
import RegdnsTestKit
import RegistryStore
import Testing

@testable import RESP
@testable import RedisStore

/// A store that mirrors Redis, and its registry.
final class RedisFixture: Sendable {
    let registry: Registry
    let store: RedisStore
    let layout: KeyLayout
    private let task: Task<Void, Never>

    static let address: StoredInstance.Address = { text in
        if case .parsed(let host, let port) = EndpointAddress(text) { (host, port) } else { (.none, 0) }
    }

    init(
        _ topology: RESPConfiguration.Topology, limits: RegistryLimits = RegistryLimits(),
        adjust: (inout RedisStoreConfiguration) -> Void = { _ in }
    ) throws {
        layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        registry = Registry(layout: layout, node: "n", origin: 1, limits: limits, isMirror: true)
        var configuration = RedisStoreConfiguration(
            server: RESPConfiguration(topology: topology), address: Self.address)
        configuration.server.pauses.longest = 300
        adjust(&configuration)
        var logger = Logger(label: "test")
        logger.logLevel = ProcessInfo.processInfo.environment["REGDNS_TEST_LOG"] == nil ? .critical : .debug
        let store = RedisStore(configuration, registry: registry, logger: logger)
        self.store = store
        task = Task { await store.run() }
    }

    convenience init(
        _ redis: RedisProcess, limits: RegistryLimits = RegistryLimits(),
        adjust: (inout RedisStoreConfiguration) -> Void = { _ in }
    ) async throws {
        try self.init(.servers([redis.server]), limits: limits, adjust: adjust)
        try await untilLive()
    }

    deinit { task.cancel() }

    /// Returns the intent that the HTTP API creates for a registration.
    func registration(
        _ service: String, _ id: String, in namespace: Namespace = .default, status: String = "UP",
        endpoint: String = "10.0.0.1:80", metadata: String? = nil, lease: LeaseRequest = .own(milliseconds: 30_000),
        preconditions: [Precondition] = []
    ) -> Intent {
        let instance = InstanceAttributes(
            service: service, id: id, tags: ["v1"], status: status, endpointType: "tcp", endpoint: endpoint,
            metadata: metadata.map { Array($0.utf8) })
        let (host, port) = Self.address(endpoint)
        return .put(
            namespace: namespace, key: layout.primaryKey(service: service, id: id),
            value: .registration(Registration(host: host, port: port, instance: instance)), lease: lease,
            preconditions: preconditions)
    }

    func deletion(_ service: String, _ id: String, preconditions: [Precondition] = [.exists]) -> Intent {
        .delete(namespace: .default, key: layout.primaryKey(service: service, id: id), preconditions: preconditions)
    }

    func entry(_ id: String, in namespace: Namespace = .default) -> Entry? {
        registry.entry(namespace: namespace, id: id)
    }

    /// Polls until the condition holds, and fails the test on timeout.
    func until(
        _ what: String, within timeLimit: Duration = .seconds(60), sourceLocation: SourceLocation = #_sourceLocation,
        _ condition: () async throws -> Bool
    ) async throws {
        let deadline = ContinuousClock.now + timeLimit
        while try await !condition() {
            guard ContinuousClock.now < deadline else {
                Issue.record("timed out waiting for \(what): \(store.status)", sourceLocation: sourceLocation)
                throw CancellationError()
            }
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    func untilLive(sourceLocation: SourceLocation = #_sourceLocation) async throws {
        try await until("Redis's content", sourceLocation: sourceLocation) { store.status.staleSeconds == nil }
    }
}
