import Foundation
import RegdnsTestKit
import Synchronization
import Testing

@testable import Persistence
@testable import RegistryStore

@Suite("Crash recovery")
struct CrashTests {
    /// Applies random writes of all kinds and records the registry's state after each.
    private struct History {
        var random: SeededRandom
        var states: [DurableContent] = [DurableContent()]
        /// The index of the latest state that was acknowledged to a client.
        var acknowledged = 0

        mutating func step(_ persisted: PersistedRegistry) async throws {
            let name = "k\(Int.random(in: 0..<12, using: &random))"
            let namespace = Bool.random(using: &random) ? Namespace.default : Namespace("t")
            switch Int.random(in: 0..<14, using: &random) {
            case 0..<4:
                let id = "i\(Int.random(in: 0..<6, using: &random))"
                _ = try persisted.registry.apply([
                    .put(
                        namespace: namespace, key: key("web/\(id)"),
                        value: .registration(registration("web", id, port: .random(in: 1..<9, using: &random))),
                        lease: Bool.random(using: &random)
                            ? .own(milliseconds: .random(in: 50..<500, using: &random)) : .permanent)
                ])
            case 4..<6:
                let size = Int.random(in: 0..<9_000, using: &random)
                _ = try persisted.registry.apply([
                    .put(
                        namespace: namespace, key: key(name), value: .bytes([UInt8](repeating: 7, count: size)),
                        lease: .keep),
                    .put(namespace: .default, key: key(name + "x"), value: .bytes([1]), lease: .permanent),
                ])
            case 6: _ = try persisted.registry.apply([.delete(namespace: namespace, key: key(name))])
            case 7:
                // A put then a delete, and a delete then a put, in one revision.
                _ = try persisted.registry.apply([
                    .put(namespace: namespace, key: key(name), value: .bytes([2]), lease: .permanent),
                    .delete(namespace: namespace, key: key(name)),
                    .delete(namespace: namespace, key: key("y")),
                    .put(namespace: namespace, key: key("y"), value: .bytes([3]), lease: .permanent),
                ])
            case 8:
                let id = LeaseID(Int64.random(in: 1..<5, using: &random))
                if let lease = persisted.registry.lease(id) {
                    _ = try persisted.registry.revokeLease(id, in: lease.namespace)
                } else {
                    _ = try persisted.registry.grantLease(
                        id: id, milliseconds: .random(in: 50..<500, using: &random), in: namespace)
                }
            case 9:
                if let lease = persisted.registry.leases().first.flatMap({ persisted.registry.lease($0) }) {
                    _ = try persisted.registry.apply([
                        .put(namespace: lease.namespace, key: key(name), value: .bytes([4]), lease: .shared(lease.id))
                    ])
                }
            case 10:
                persisted.clock.advance(milliseconds: .random(in: 0..<100, using: &random))
                _ = persisted.registry.expireDue()
            case 11, 12:
                // Several keys claim the same instance ID, and the HTTP APIs show only one of them under it.
                let id = "i\(Int.random(in: 0..<6, using: &random))"
                let value = Array(#"{"host":"10.0.0.1","service":"web","id":"\#(id)"}"#.utf8)
                _ = try persisted.registry.apply([
                    .put(namespace: namespace, key: key("etcd/\(name)"), value: .bytes(value), lease: .permanent)
                ])
            default: _ = try persisted.registry.apply([.renew(namespace: namespace, key: key("nothing"))])
            }
        }

        mutating func run(_ persisted: PersistedRegistry) async throws {
            do {
                try await step(persisted)
            } catch let error as RegistryError {
                guard case .notFound = error else { throw error }
            }
            states.append(persisted.content)
            if Int.random(in: 0..<3, using: &random) == 0 {
                try await persisted.persister.settle()
                acknowledged = states.count - 1
            }
        }
    }

    @Test(
        "A crash between any two groups leaves a past state with all acknowledged writes",
        arguments: 0..<(4 * SeededRandom.effort))
    func crashes(round: Int) async throws {
        var history = History(random: SeededRandom(test: "crash round \(round)"))
        let seed = history.random.seed
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory, sync: round % 2 == 0 ? .interval : .always) {
            $0.checkpointThreshold = 100_000
        }
        for _ in 0..<60 {
            for _ in 0..<Int.random(in: 1..<6, using: &history.random) { try await history.run(persisted) }
            let acknowledged = history.acknowledged
            let crashed = try persisted.persister.disk.withLock { _ in try directory.copy() }
            let found = try read(crashed)
            let position = history.states.lastIndex(of: found)
            #expect(position != nil, "seed \(seed): a state that never was")
            // States may repeat, so the last match counts.
            #expect((position ?? 0) >= acknowledged, "seed \(seed): acknowledged writes are lost")
        }
        try await persisted.persister.settle()
        let again = try PersistedRegistry(try directory.copy(), clock: persisted.clock)
        #expect(again.content == persisted.content, "seed \(seed)")
        #expect(again.registry.inconsistency == nil, "seed \(seed)")
        #expect(shownIDs(again.registry) == shownIDs(persisted.registry), "seed \(seed)")
    }

    private func shownIDs(_ registry: Registry) -> [String] {
        [Namespace.default, Namespace("t")].flatMap { namespace in
            registry.range(namespace: namespace, lower: [], upper: nil).entries.map { entry in
                "\(namespace.text) \(entry.key) \(registry.identity(of: entry)?.id ?? "-")"
            }
        }
    }

    @Test("A WAL truncated at any offset recovers to a past state", arguments: 0..<(2 * SeededRandom.effort))
    func cutLogs(round: Int) async throws {
        var history = History(random: SeededRandom(test: "cut log round \(round)"))
        let seed = history.random.seed
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        for _ in 0..<80 { try await history.run(persisted) }
        try await persisted.persister.settle()
        let crashed = try persisted.persister.disk.withLock { _ in try directory.copy() }
        let log = try Data(contentsOf: URL(fileURLWithPath: crashed.file + "-wal"))
        for _ in 0..<60 {
            let cut = try crashed.copy()
            let count = Int.random(in: 0...log.count, using: &history.random)
            try log.prefix(count).write(to: URL(fileURLWithPath: cut.file + "-wal"))
            #expect(history.states.contains(try read(cut)), "seed \(seed): cut at \(count) of \(log.count)")
        }
    }

    @Test("Every acknowledged concurrent write is in the file", .timeLimit(.minutes(4)))
    func concurrentWriters() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        let writer = persisted.writer
        let answered = AcknowledgedKeys()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for task in 0..<8 {
                group.addTask {
                    for count in 0..<150 {
                        let name = key("w\(task)-\(count)")
                        try await writer.apply([
                            .put(namespace: .default, key: name, value: .bytes([1]), lease: .permanent)
                        ])
                        // Between groups, the file must contain every write acknowledged so far.
                        if count % 5 == 0 {
                            let (crashed, known) = try persisted.persister.disk.withLock { _ in
                                (try directory.copy(), answered.keys.withLock { $0 }.union([name]))
                            }
                            let found = try DataDirectory(path: crashed.path).open().reading.content
                            #expect(known.subtracting(found.entries.map(\.key)).isEmpty)
                        }
                        _ = answered.keys.withLock { $0.insert(name) }
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Reads a directory's content, normalized for comparison with the registry's.
    private func read(_ directory: TemporaryDirectory) throws -> DurableContent {
        let opened = try DataDirectory(path: directory.path).open()
        #expect(opened.damage == nil)
        var content = opened.reading.content
        (content.clock, content.origins) = (nil, [:])
        content.tombstones.sort {
            ($0.namespace.text, $0.key.map { Int($0) }) < ($1.namespace.text, $1.key.map { Int($0) })
        }
        return content
    }
}

/// The keys whose writes have been acknowledged.
private final class AcknowledgedKeys: Sendable {
    let keys = Mutex<Set<[UInt8]>>([])
}

private func < (a: (String, [Int]), b: (String, [Int])) -> Bool {
    a.0 != b.0 ? a.0 < b.0 : a.1.lexicographicallyPrecedes(b.1)
}
