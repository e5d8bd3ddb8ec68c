import RegdnsTestKit
import Testing

@testable import RegistryStore

/// Drains of values that etcd clients wrote.
struct DrainOverlayTests {
    private static let values = [
        #"{"host":"DB.example","port":80}"#, #"{"host":"DB.example","service":"web","id":"claimed"}"#,
    ]
    private let host = DrainRecord.Target.host(.name("db.EXAMPLE"))

    @Test("A drain takes a value out of service without changing it", arguments: values, [false, true])
    func drainAndUndrain(value: String, byHost: Bool) throws {
        let store = try Fixture()
        store.registry.startReplicating()
        let key = store.key("web/a")
        try store.put(key, value, lease: .own(milliseconds: 9_000))
        let original = try #require(store.entry(key))
        let target = byHost ? host : .instance(id: try #require(original.identity?.id))
        let observer = RecordingObserver()
        store.registry.addObserver(observer)

        #expect(try store.registry.apply([.drain(target)]).changes.count == 1)
        let drained = try #require(store.entry(key))
        #expect(!drained.isAnswered && drained.status == "OUT_OF_SERVICE" && drained.health?.reason == "deploy")
        #expect(drained.registration?.unresolvedReason?.hasSuffix("is drained: deploy") == true)
        #expect(drained.putValue == original.putValue && drained.version == original.version)
        #expect(EntryRevisions(drained) == EntryRevisions(original))
        let change = try #require(observer.batches.last?.changes.last)
        #expect(change.current === drained && change.isSideEffect && !change.hasNewVersion && !change.isRenewal)

        #expect(try store.put(key, value, lease: .keep).changes.map(\.contentChanged) == [false])
        #expect(store.entry(key)?.isAnswered == false && store.inconsistency == nil)

        try store.registry.apply([.undrain(target)])
        #expect(store.entry(key)?.registration == original.registration && store.entry(key)?.health == nil)
        #expect(store.entry(key)?.isAnswered == true && store.inconsistency == nil)
    }

    @Test("A value on a drained host is never published without its drain", arguments: values)
    func laterValue(value: String) throws {
        let store = try Fixture()
        try store.registry.apply([.drain(host)])
        let observer = RecordingObserver()
        store.registry.addObserver(observer)
        try store.put(store.key("web/a"), value)
        #expect(observer.batches.last?.changes.map { $0.current?.isAnswered } == [false])
        try store.put(store.key("web/a"), #"{"host":"10.0.0.2"}"#)
        try store.put(store.key("web/a"), value, namespace: Namespace("other"))
        #expect(observer.batches.suffix(2).flatMap(\.changes).map { $0.current?.health } == [nil, nil])
    }

    @Test("The drain of an ID follows the ID to the key that claims it")
    func contestedID() throws {
        let store = try Fixture()
        try store.registry.apply([.drain(.instance(id: "claimed"))])
        for name in ["a", "b"] {
            store.clock.advance(milliseconds: 1)
            try store.put(store.key("web/\(name)"), Self.values[1])
        }
        #expect(["a", "b"].map { store.entry(store.key("web/\($0)"))?.isAnswered } == [true, false])
        try store.delete(store.key("web/b"))
        #expect(store.entry(store.key("web/a"))?.isAnswered == false && store.inconsistency == nil)
    }

    @Test("Peers overlay the drain after a merge or a bulk load", arguments: [false, true])
    func replicated(isBulkLoad: Bool) throws {
        let pair = try SyncPair()
        for number in 0..<40 { try pair.a.put(pair.a.key("web/\(number)"), Self.values[number % 2]) }
        try pair.a.registry.apply([.drain(host)])
        var session = pair.b.registry.beginSession(mayBuffer: isBulkLoad)
        for page in SyncPair.pages(pair.a.registry, to: pair.b.registry, size: 36) {
            _ = try pair.b.registry.receive(page, in: &session)
        }
        #expect(pair.b.registry.instances(namespace: .default).count { !$0.isAnswered } == 40)
        try pair.converge()
        try pair.a.registry.apply([.undrain(host)])
        try pair.converge()
        #expect(pair.b.registry.instances(namespace: .default).count { $0.isAnswered } == 40)
    }

    @Test("A mirror overlays the drain whichever arrives first", arguments: [false, true])
    func mirrored(isDrainFirst: Bool) throws {
        let store = try Fixture()
        let mirror = Registry(layout: store.layout, node: "n", origin: 1, isMirror: true)
        var writes: [(Namespace, [UInt8], [UInt8])] = [
            (.default, store.key("web/a"), Array(Self.values[0].utf8)),
            (Namespace.default.with(.health), host.key, DrainRecord(host, reason: "", since: 1).value),
        ]
        if isDrainFirst { writes.reverse() }
        for (namespace, key, bytes) in writes {
            let revision = mirror.revision + 1
            let value = MirroredValue(
                key: key, value: bytes, lease: nil, createRevision: revision, modRevision: revision, putCount: 1)
            mirror.mirror(spaces: [MirroredSpace(namespace, [.put(value)])], revision: revision)
        }
        #expect(mirror.instances(namespace: .default).map(\.isAnswered) == [false])
        #expect(mirror.revision == 2 && mirror.inconsistency == nil)
    }
}
