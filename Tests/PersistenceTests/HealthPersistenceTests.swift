import SQLite
import Synchronization
import Testing

@testable import Persistence
@testable import RegistryStore

/// Health and drains in the data directory.
struct HealthPersistenceTests {
    private let checked = Registration(
        host: .ipv4(0x0a00_0001), port: 80,
        instance: InstanceAttributes(service: "web", id: "1", endpointType: "tcp", endpoint: "10.0.0.1:80")
    ).withHealth(InstanceHealth(checks: [HealthCheck(id: "tcp", kind: .tcp)]))

    private var register: Intent {
        .put(namespace: .default, key: key("web/1"), value: .registration(checked), lease: .permanent)
    }

    private func amendment(_ state: HealthState, in registry: Registry) throws -> Intent {
        let entry = try #require(registry.entry(namespace: .default, id: "1"))
        var health = try #require(entry.health)
        health.results = [CheckResult(id: "tcp", type: "tcp", state: state, output: "output", since: 5)]
        return .amend(
            namespace: .default, key: entry.key, value: .registration(checked.withHealth(health)),
            modRevision: entry.modRevision)
    }

    @Test("Results, drains of raw values and the history survive a restart, which reports a former name")
    func restart() async throws {
        let directory = try TemporaryDirectory()
        let first = try PersistedRegistry(directory)
        let target = DrainRecord.Target.host(.ipv4(0x0a00_0002))
        let raw = Array(#"{"host":"10.0.0.2"}"#.utf8)
        let start = try await first.writer.apply([register]).revision
        try await first.writer.apply([.put(namespace: .default, key: key("web/2"), value: .bytes(raw), lease: .keep)])
        try await first.writer.apply([amendment(.warning, in: first.registry)])
        try await first.writer.apply([
            .put(
                namespace: Namespace.default.with(.health), key: target.key,
                value: .bytes(DrainRecord(target, reason: "reboot", since: 1).value), lease: .permanent)
        ])
        for node in ["a", "b"] {
            let copy = try directory.copy()
            let registry = try PersistedRegistry(copy, node: node).registry
            #expect(registry.formerNode == (node == "a" ? nil : "a"))
            let instances = registry.instances(namespace: .default)
            #expect(instances.map { $0.health?.state } == [.warning, .maintenance])
            #expect(instances.map(\.isAnswered) == [true, false] && instances.last?.storedValue == raw)
            #expect(try registry.changes(after: start).map(\.changes.count) == [1, 1, 1])
            #expect(try registry.apply([register]).changes.map(\.contentChanged) == [false])
            #expect(registry.inconsistency == nil)
        }
    }

    @Test("In a cluster, an amendment's base survives a restart and goes with its entry", arguments: [true, false])
    func base(isFullSnapshot: Bool) async throws {
        let directory = try TemporaryDirectory()
        let store = try PersistedRegistry(directory)
        store.registry.startReplicating()
        let written = try #require(try await store.writer.apply([register]).changes.first).version
        for state in [HealthState.warning, .passing] {
            try await store.writer.apply([amendment(state, in: store.registry)])
            if isFullSnapshot { store.registry.requestFullSnapshot() }
            try await store.persister.settle()
        }
        let copy = try directory.copy()
        let restored = try PersistedRegistry(copy).registry
        #expect(restored.operation(namespace: .default, key: key("web/1"))?.base == written.dot)
        try await store.writer.apply([.delete(namespace: .default, key: key("web/1"))])
        let rows = try store.persister.disk.withLock {
            try $0.file?.database.integer("SELECT count(*) FROM amendments")
        }
        #expect(rows == 0)
    }

    @Test("An amendment succeeds while the disk is full, is persisted later, and is rejected after closing")
    func fullDisk() async throws {
        let directory = try TemporaryDirectory()
        let store = try PersistedRegistry(directory) { $0.maxPendingEntries = 1 }
        func limit(pages: Int) throws {
            try store.persister.disk.withLock { try $0.file?.database.execute("PRAGMA max_page_count = \(pages)") }
        }
        try await store.writer.apply([register])
        try limit(pages: 1)
        let large = PutValue.bytes([UInt8](repeating: 1, count: 50_000))
        await #expect(throws: RegistryError.self) {
            try await store.writer.apply([.put(namespace: .default, key: [1], value: large, lease: .permanent)])
        }
        for state in [HealthState.passing, .warning, .critical] {
            try await store.writer.apply([amendment(state, in: store.registry)])
        }
        #expect(store.persister.failure != nil)

        try limit(pages: 1_000_000)
        try await store.persister.settle()
        #expect(try PersistedRegistry(directory.copy(), clock: store.clock).content == store.content)

        store.persister.close()
        let late = try amendment(.passing, in: store.registry)
        await #expect(throws: RegistryPersister.stopping) { try await store.writer.apply([late]) }
    }
}
