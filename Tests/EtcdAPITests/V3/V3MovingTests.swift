import EtcdMessages
import NIOEmbedded
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite("v3: clients that move between nodes")
struct V3MovingTests {
    /// The client behaves like confd: it remembers the greatest revision it has seen and resumes after it.
    @Test("A watch that moves to another node is cancelled once, and then sees the next change", arguments: [1, 200])
    func moves(changes: Int) throws {
        let loop = EmbeddedEventLoop()
        let (here, there) = (try V3Fixture(marker: 200), try V3Fixture(marker: 3))
        for _ in 0..<changes { try here.put("k", "1") }
        let requested = here.registry.revision + 1
        let client = WatchClient(there.v3, on: loop)
        try client.create("k", start: requested)
        let refusal = try client.responses()
        #expect(refusal.map(\.canceled) == [false, true])
        #expect(refusal.allSatisfy { $0.header.revision > requested })
        #expect(refusal[1].compactRevision > requested)
        let greatest = refusal.map { max($0.header.revision, $0.compactRevision) }.max() ?? 0
        try client.create("k", start: greatest + 1)
        try there.put("k", "2")
        #expect(try client.responses().flatMap(\.events).map { String(decoding: $0.kv.value, as: UTF8.self) } == ["2"])
    }

    @Test("Existing watches continue after another watch has advanced the revision")
    func leap() throws {
        let loop = EmbeddedEventLoop()
        let api = try V3Fixture(marker: 3)
        let (quiet, foreign) = (WatchClient(api.v3, on: loop), WatchClient(api.v3, on: loop))
        try quiet.create("k")
        try foreign.create("k", start: api.registry.revision + 1 << 20)
        #expect(try foreign.responses().last?.canceled == true)
        let late = WatchClient(api.v3, on: loop)
        try late.create("k", start: api.registry.revision)
        try api.put("k", "1")
        let revision = api.registry.revision
        #expect(try quiet.events() == ["+k=1@\(revision)"])
        #expect(try late.events() == ["+k=1@\(revision)"])
        try quiet.requestProgress()
        #expect(try quiet.responses().last?.header.revision == revision)
    }

    @Test("A read at another node's revision fails")
    func past() throws {
        let (here, there) = (try V3Fixture(marker: 200), try V3Fixture(marker: 3))
        let revision = try here.put("k", "1").header.revision
        #expect(try here.range("k") { $0.revision = revision }.count == 1)
        #expect(throws: (any Error).self) { try there.range("k") { $0.revision = revision } }
    }
}
