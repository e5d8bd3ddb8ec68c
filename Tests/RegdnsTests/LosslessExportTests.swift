import Basics
import Foundation
import HTTPClient
import JSON
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("export and import lose nothing", .timeLimit(.minutes(3)))
struct LosslessExportTests {
    @discardableResult
    private func send(_ server: String, _ method: HTTPMethod, _ path: String, _ body: String? = nil) async throws
        -> String
    {
        let client = ServerClient(server: try ServerURL(server), token: nil)
        let reply = try await client.send(method, path, json: body.map { Array($0.utf8) })
        let text = String(decoding: reply.body, as: UTF8.self)
        try #require(reply.status < 300, "\(path): \(text)")
        return text
    }

    private func base64(_ bytes: some Sequence<UInt8>) -> String { Data(bytes).base64EncodedString() }

    /// Writes through every API.
    private func fill(_ server: RunningServer) async throws {
        let checks = #"[{"TTL":"1h","Status":"warning"},{"TCP":"127.0.0.1:1","Interval":"1000000h"}]"#
        let meta = String(repeating: "m", count: 512)
        try await send(
            server.http, .PUT, "/v1/agent/service/register",
            #"{"Name":"db","Port":1,"Meta":{"m":"\#(meta)"},"Weights":{"Passing":9,"Warning":2},"Checks":\#(checks)}"#)
        try await eventually("the first probe has failed") {
            try await send(server.http, .GET, "/v1/agent/checks").contains("refused") ? () : nil
        }
        try await send(
            server.http, .PUT, "/v1/catalog/register",
            #"{"Node":"far","Address":"10.0.0.9","NodeMeta":{"rack":"1"},"Check":{"CheckID":"c"}}"#)
        let created = try await send(server.http, .PUT, "/v1/session/create", #"{"TTL":"1h"}"#)
        let session = try #require(JSONValue.parse(Array(created.utf8)).member("ID")?.stringValue)
        try await send(server.http, .PUT, "/v1/kv/lock?flags=18446744073709551615&acquire=\(session)", "1")
        try await send(
            server.http, .POST, "/eureka/apps/SHOP",
            #"{"instance":{"instanceId":"s","app":"SHOP","hostName":"shop.example","ipAddr":"10.0.0.3","#
                + #""vipAddress":"shop","status":"DOWN","dataCenterInfo":{"name":"MyOwn"}}}"#)
        try await send(server.http, .PUT, "/api/v1/definitions/db", #"{ "a": 1 }"#)
        try await send(server.http, .PUT, "/v2/keys/empty?dir=true")
        try await send(server.http, .PUT, "/v2/keys/full?dir=true")
        try await send(server.http, .PUT, "/v2/keys/full/_hidden?value=1")
        try await send(server.etcd, .POST, "/v3/lease/grant", #"{"ID":77,"TTL":3600}"#)
        for key in [Array("plain".utf8), [0xFF, 0]] {
            let put = #"{"key":"\#(base64(key))","value":"\#(base64([0xC3, 0x28]))","lease":77}"#
            try await send(server.etcd, .POST, "/v3/kv/put", put)
        }
    }

    /// Returns the responses of all APIs, with revisions and timestamps removed.
    private func views(_ server: RunningServer) async throws -> [String] {
        var views: [String] = []
        for path in [
            "/v1/health/service/db", "/v1/health/node/far", "/v1/catalog/nodes", "/v1/kv/lock", "/v1/session/list",
            "/eureka/apps/SHOP", "/api/v1/definitions/db", "/v2/keys/empty", "/v2/keys/full/_hidden",
        ] {
            views.append(try await send(server.http, .GET, path))
        }
        views.append(try await send(server.etcd, .POST, "/v3/lease/timetolive", #"{"ID":77,"keys":true}"#))
        let varying = #/(Index|Timestamp|revision|cluster_id|member_id|raft_term|"TTL)(":"?|>)\d+/#
        return views.map { $0.replacing(varying, with: "") }
    }

    @Test("Every API shows the same after a round trip")
    func roundTrip() async throws {
        let (first, second) = (try await RunningServer(["--node", "n"]), try await RunningServer(["--node", "n"]))
        try await fill(first)
        let folder = try TemporaryFolder()
        let exported = try await first.run("export").output
        #expect(exported.contains(#"{"key_base64":"/wA=","value_base64":"wyg=","ttl":3600,"lease_id":"77"}"#))
        let file = try folder.write("export", exported)
        let imported = try await second.run("import", file)
        #expect(imported.status == 0, "\(imported)")
        #expect(try await second.run("export").output == exported)
        for (before, after) in zip(try await views(first), try await views(second)) { #expect(before == after) }
        let again = try await second.run("import", file).output
        #expect(again.contains(#""new":0,"replaced":0"#), "\(again)")
    }

    @Test("A contested instance ID stays with the key that held it")
    func contestedIDs() async throws {
        let (first, second) = (try await RunningServer(), try await RunningServer())
        let ids = (0..<20).map { "id\($0)" }
        for (index, id) in ids.enumerated() {
            let value = PercentText.encode(
                Array(#"{"host":"10.0.0.1","service":"s","id":"\#(id)"}"#.utf8), where: PercentText.isUnreserved)
            for name in index.isMultiple(of: 2) ? ["a", "b"] : ["b", "a"] {
                let path = "/v2/keys/skydns/local/skydns/\(id)/\(name)"
                try await send(first.http, .PUT, "\(path)?value=\(String(decoding: value, as: UTF8.self))")
            }
        }
        func holders(_ server: RunningServer) async throws -> [String] {
            let list = try await send(server.http, .GET, "/api/v1/instances")
            let instances = try #require(JSONValue.parse(Array(list.utf8)).member("instances")?.arrayValue)
            return instances.map { "\($0.member("id")?.line ?? "") \($0.member("key")?.line ?? "")" }.sorted()
        }
        let expected = try await holders(first)
        #expect(expected.contains(#""id1" "/skydns/local/skydns/id1/a""#))

        let folder = try TemporaryFolder()
        let imported = try await second.run("import", try folder.write("export", try await first.run("export").output))
        #expect(imported.status == 0, "\(imported)")
        #expect(try await holders(second) == expected)
    }

    @Test("Files from earlier versions import, with any status and with a BOM and CRLF line endings")
    func earlierFile() async throws {
        let server = try await RunningServer()
        let lines = [
            #"{"format":"regdns registrations","version":1}"#,
            #"{"instance":{"service_name":"a","instance_id":"n:a","endpoint":{"type":"tcp","value":"10.0.0.1:1"},"#
                + #""status":"DOWN","lease":"never"}}"#,
            // This exceeds the body limit of every other route.
            #"{"key":"/large","value":"\#(String(repeating: "v", count: 1_100_000))"}"#,
        ]
        let folder = try TemporaryFolder()
        let result = try await server.run(
            "import", try folder.write("old", "\u{FEFF}" + lines.joined(separator: "\r\n")))
        #expect(result.status == 0, "\(result)")
        let isSame = try await server.run("export").output == lines.joined(separator: "\n") + "\n"
        #expect(isSame)
    }
}
