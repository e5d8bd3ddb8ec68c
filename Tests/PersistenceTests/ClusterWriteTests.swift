import RegdnsTestKit
import Testing

@testable import Persistence
@testable import RegistryStore

/// What a cluster node stores beyond its entries.
struct ClusterWriteTests {
    private static func operation(_ name: String, _ kind: OperationKind, at unix: Int64) -> RemoteOperation {
        RemoteOperation(
            namespace: .default, key: key(name),
            version: Version(hlc: UInt64(unix) << 16, kind: kind, origin: 9, sequence: 1),
            value: kind == .write ? .bytes([2]) : nil)
    }

    @Test(
        "An unchanged-value write still beats an earlier delete after a restart",
        arguments: [LeaseRequest.permanent, .own(milliseconds: 60_000)], [1, 3])
    func equalWrite(lease: LeaseRequest, writes: Int) async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        persisted.registry.startReplicating()
        for _ in 0...writes {
            persisted.clock.advance(milliseconds: 1000)
            try await persisted.writer.apply([
                .put(namespace: .default, key: key("a"), value: .bytes([1]), lease: lease)
            ])
        }
        // Only the periodic writes of a leased entry are acknowledged before they are on disk.
        if lease != .permanent, writes > 1 { try await persisted.persister.settle() }
        let again = try PersistedRegistry(try directory.copy(), clock: persisted.clock)
        again.registry.startReplicating()
        again.registry.merge([Self.operation("a", .delete, at: persisted.clock.registryClock.now.unix - 500)])
        #expect(again.registry.entry(namespace: .default, key: key("a")) != nil)
    }

    @Test("A delete of an unseen key or range still beats an earlier write after a restart", arguments: [false, true])
    func unseenDelete(isRange: Bool) async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        persisted.registry.startReplicating()
        try await persisted.writer.apply([
            isRange
                ? .deleteRange(namespace: .default, lower: key(""), upper: nil)
                : .delete(namespace: .default, key: key("a"))
        ])
        let again = try PersistedRegistry(try directory.copy(), clock: persisted.clock)
        again.registry.startReplicating()
        again.registry.merge([Self.operation("a", .write, at: persisted.clock.registryClock.now.unix - 500)])
        #expect(again.registry.entry(namespace: .default, key: key("a")) == nil)
    }

    @Test("A copy of discarded entries opens as a data directory")
    func discarded() async throws {
        let directory = try TemporaryDirectory()
        let persisted = try PersistedRegistry(directory)
        let tenant = Namespace("tenant")
        try await persisted.writer.apply([
            .put(namespace: .default, key: key("a"), value: .bytes([0xff]), lease: .permanent),
            .put(
                namespace: tenant, key: key("b"), value: .registration(registration("s", "b")),
                lease: .own(milliseconds: 9_000)),
        ])
        let entries = persisted.content.entries
        let paths = try (0..<2).map { _ in try persisted.persister.directory.saveDiscarded(entries) }
        #expect(paths[0] != paths[1])
        let copy = try DataDirectory(path: paths[0]).open()
        #expect(copy.damage == nil)
        #expect(copy.reading.content.entries.map(\.value) == entries.map(\.value))
        #expect(copy.reading.content.entries.map(\.namespace) == [.default, tenant])
        #expect(copy.reading.content.entries.map(\.ownLease?.milliseconds) == [nil, 9_000])
    }
}
