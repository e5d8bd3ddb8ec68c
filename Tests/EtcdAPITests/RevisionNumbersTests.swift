import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests clients that arrive with revisions from another node.
struct RevisionNumbersTests {
    /// Returns one fixture per node tag, as in one cluster.
    private func fixtures(_ markers: UInt8...) throws -> [V3Fixture] { try markers.map { try V3Fixture(marker: $0) } }

    @Test func indicesAreTheRevisionsOfTheStore() async throws {
        let api = try EtcdFixture()
        #expect(api.keyspace.index == 1 && api.registry.revision == 1)
        let written = try await api.put("/a", "value=1")
        #expect(written.fields["x-etcd-index"] == "2" && written.text.contains("\"modifiedIndex\":2"))
        let named = try await api.send("POST", "/v2/keys/q", body: Array("value=1".utf8), fields: formFields)
        #expect(named.text.contains("/q/00000000000000000003"))
    }

    @Test(arguments: [(UInt8(5), UInt8(9)), (9, 5)])
    func aWaitThatMovesIsRefusedWithAGreaterIndex(_ first: UInt8, _ second: UInt8) throws {
        let fixtures = try fixtures(first, second)
        for _ in 0..<100 { try fixtures[0].put("a", "1") }
        let requested = fixtures[0].keyspace.index + 1
        let error = try #require(throws: V2Error.self) {
            try fixtures[1].keyspace.watch([], recursive: true, stream: false, since: UInt64(requested))
        }
        #expect(error.code == .historyCleared && error.index > requested)
        #expect(throws: Never.self) {
            try fixtures[1].keyspace.watch([], recursive: true, stream: false, since: UInt64(error.index + 1))
        }
    }

    @Test func namesMadeInAClusterGrow() async throws {
        let api = try V3Fixture(marker: 255)
        var last = ""
        for number in 0..<200 {
            if number % 50 == 0 { api.clock.advance(milliseconds: 1_000) }
            let event = try api.keyspace.write(.append(below: Array("/q".utf8), KeyspaceWrite(value: [65])))
            let name = String(decoding: event.node.key, as: UTF8.self)
            #expect(name.count == "/q/".count + 20 && name > last)
            last = name
        }
    }
}
