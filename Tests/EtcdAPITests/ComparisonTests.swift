import HTTPServer
import Testing

@testable import EtcdAPI

/// Tests the v2 conditional writes that clients use for mutual exclusion.
@Suite("v2: comparisons in a cluster")
struct ComparisonTests {
    /// Writes below a directory. `isPlain` is whether a gossiping node allows the write on any key.
    static let writes: [(method: String, key: String, form: String, isPlain: Bool)] = [
        ("PUT", "/k", "value=1", true), ("PUT", "/k", "value=1&ttl=9", true), ("PUT", "/k", "refresh=true&ttl=9", true),
        ("PUT", "/new", "dir=true", true), ("DELETE", "/k", "", true), ("DELETE", "", "recursive=true", true),
        ("PUT", "/new", "value=1&prevExist=false", false), ("PUT", "/k", "value=1&prevExist=true", true),
        ("PUT", "/k", "value=1&prevValue=free", false), ("PUT", "/k", "value=1&prevIndex=2", false),
        ("PUT", "/k", "refresh=true&ttl=9&prevExist=true", true),
        ("PUT", "/k", "refresh=true&ttl=9&prevValue=free", true),
        ("PUT", "/k", "refresh=true&ttl=9&prevIndex=2", false),
        ("PUT", "/k", "value=1&prevExist=true&prevValue=free", false),
        ("PUT", "/new", "dir=true&prevExist=false", false), ("PUT", "", "dir=true&ttl=9&prevExist=true", true),
        ("POST", "", "value=1", false), ("POST", "/queue", "dir=true", false),
        ("DELETE", "/k", "prevValue=free", false), ("DELETE", "/k", "prevIndex=2", false),
    ]

    private func answer(
        _ write: (method: String, key: String, form: String, isPlain: Bool), below directory: String, gossips: Bool,
        comparesLocally: Bool = false
    ) async throws -> (text: String, refused: Int) {
        var configuration = EtcdV3Configuration()
        configuration.isGossipEnabled = gossips
        configuration.comparesLocally = comparesLocally
        let api = try V3Fixture(configuration: configuration)
        let handler = EtcdHTTPHandler(keyspace: api.keyspace, v3: api.v3)
        try api.put("\(directory)/k", "free")
        let isForm = write.method != "DELETE"
        var call = HTTPCall(
            method: RequestMethod(write.method),
            target: "/v2/keys\(directory)\(write.key)" + (isForm ? "" : "?\(write.form)"),
            body: isForm ? Array(write.form.utf8) : [])
        if isForm { call.headers[.contentType] = "application/x-www-form-urlencoded" }
        let reply = await handler.reply(to: call)
        guard case .bytes(let bytes) = reply.body else { throw Missing() }
        return ("\(reply.status.code) \(String(decoding: bytes, as: UTF8.self))", handler.counters.locksRefused)
    }

    @Test("A gossiping node rejects conditions that could elect two winners", arguments: writes.indices)
    func refusal(index: Int) async throws {
        let write = Self.writes[index]
        for directory in ["/locks", "/skydns/local/skydns/web"] {
            let singleNode = try await answer(write, below: directory, gossips: false)
            #expect(singleNode.text.hasPrefix("20") && singleNode.refused == 0, "\(write)")
            let local = try await answer(write, below: directory, gossips: true, comparesLocally: true)
            #expect(local == singleNode, "\(write)")
            let cluster = try await answer(write, below: directory, gossips: true)
            guard directory == "/locks" && !write.isPlain else {
                #expect(cluster == singleNode, "\(write)")
                continue
            }
            let cause = "\"cause\":\"\(ComparisonRule.rejectionMessage)\",\"index\":2"
            #expect(cluster.text == "412 {\"errorCode\":101,\"message\":\"Compare failed\",\(cause)}\n", "\(write)")
            #expect(cluster.refused == 1 && cluster.text.contains("--etcd-compare local"))
        }
    }
}
