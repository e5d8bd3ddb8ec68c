import EtcdMessages
import FoundationEssentials
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite("v3: the JSON gateway")
struct V3GatewayTests {
    private let api: EtcdFixture

    init() throws { api = try EtcdFixture() }

    private func post(_ path: String, _ json: String) async throws -> EtcdFixture.Answer {
        try await api.send("POST", path, body: Array(json.utf8))
    }

    private func base64(_ text: String) -> String { text.data.base64EncodedString() }

    @Test("Bytes are base64, 64-bit numbers are strings, and both field spellings are accepted")
    func keyValues() async throws {
        for path in ["/v3/kv/put", "/v3beta/kv/put"] {
            let put = try await post(path, "{\"key\":\"\(base64("k"))\",\"value\":\"\(base64("v"))\",\"prevKv\":true}")
            #expect(put.status == 200 && put.fields["content-type"] == "application/json")
        }
        let answer = try await post(
            "/v3/kv/range", "{\"key\":\"\(base64("a"))\",\"range_end\":\"\(base64("z"))\",\"limit\":\"5\",\"x\":{}}")
        #expect(
            answer.text.hasSuffix(
                "\"kvs\":[{\"key\":\"aw==\",\"create_revision\":\"2\",\"mod_revision\":\"3\",\"version\":\"2\","
                    + "\"value\":\"dg==\"}],\"count\":\"1\"}"))
        #expect(answer.text.contains("\"raft_term\":\"2\""))
        #expect(answer.fields["access-control-allow-origin"] == "*")
        // Both puts went to the shared store. The key is not a path, so v2 cannot see it.
        #expect(api.registry.revision == 3)
    }

    @Test(
        "Errors match etcd 3.4's gateway",
        arguments: [
            ("/v3/kv/range", "", 400, "etcdserver: key is not provided", 3),
            (
                "/v3/kv/range", "{\"key\":\"aw==\",\"revision\":\"9999\"}", 400,
                "etcdserver: mvcc: required revision is a future revision", 11
            ),
            ("/v3/lease/revoke", "{\"ID\":\"7\"}", 404, "etcdserver: requested lease not found", 5),
            ("/v3/kv/lease/revoke", "{\"ID\":7}", 404, "etcdserver: requested lease not found", 5),
            ("/v3/auth/authenticate", "{}", 412, "etcdserver: authentication is not enabled", 9),
            (
                "/v3/maintenance/snapshot", "{}", 501,
                "regdns: etcd snapshots are not supported; use 'regdns backup FILE'",
                12
            ),
            ("/v3/lock/lock", "{\"lease\":\"7\"}", 500, "etcdserver: requested lease not found", 2),
            ("/v3/lock/unlock", "{}", 500, "etcdserver: key is not provided", 2),
            ("/v3/election/campaign", "{\"lease\":\"7\"}", 500, "etcdserver: requested lease not found", 2),
            ("/v3/election/leader", "{}", 500, "election: no leader", 2),
            ("/v3/election/resign", "{\"leader\":{}}", 500, "etcdserver: key is not provided", 2),
            (
                "/v3/maintenance/transfer-leadership", "{}", 412,
                "regdns: nodes do not elect a leader; this call needs --store etcd", 9
            ),
            (
                "/v3/cluster/member/promote", "{\"ID\":\"7\"}", 412,
                "regdns: the etcd API cannot change cluster membership; use --join", 9
            ),
            ("/v3/auth/user/get", "{}", 412, "etcdserver: user name not found", 9),
            ("/v3/auth/role/delete", "{}", 412, "etcdserver: role name not found", 9),
            (
                "/v3/auth/user/add", "{}", 412,
                "regdns: the etcd API cannot manage users or roles; use --users-file or --store etcd", 9
            ),
        ] as [(String, String, Int, String, Int)])
    func errors(path: String, body: String, status: Int, message: String, code: Int) async throws {
        let answer = try await post(path, body)
        #expect(answer.status == status)
        #expect(answer.text == "{\"error\":\"\(message)\",\"message\":\"\(message)\",\"code\":\(code)}")
    }

    @Test("A lock can be acquired and released")
    func lock() async throws {
        #expect(try await post("/v3/lease/grant", "{\"TTL\":\"60\",\"ID\":\"77\"}").status == 200)
        let lock = try await post("/v3/lock/lock", "{\"name\":\"\(base64("l"))\",\"lease\":\"77\"}")
        #expect(lock.status == 200 && lock.text.hasSuffix("\"key\":\"\(base64("l/4d"))\"}"))
        #expect(try await post("/v3/lock/unlock", "{\"key\":\"\(base64("l/4d"))\"}").status == 200)
        #expect(api.registry.entry(namespace: .default, key: Array("l/4d".utf8)) == nil)
    }

    @Test("The member list contains the address that the client connected to")
    func members() async throws {
        let api = try EtcdFixture(etcdAddresses: [EtcdAddress(host: "0.0.0.0", port: 2379)])
        let arrival = EtcdAddress(host: "::ffff:10.0.0.5", port: 2379)
        let reply = try await api.reply("POST", "/v3/cluster/member/list", arrival: arrival)
        guard case .bytes(let bytes) = reply.body else { throw Missing() }
        #expect(String(decoding: bytes, as: UTF8.self).contains("\"clientURLs\":[\"http://10.0.0.5:2379\"]"))
    }

    @Test("Invalid JSON, unknown routes and wrong methods are rejected")
    func refusals() async throws {
        #expect(try await post("/v3/kv/range", "not json").status == 400)
        #expect(try await post("/v3/kv/range", "[]").status == 400)
        #expect(try await post("/v3/kv/nothing", "{}").status == 404)
        #expect(try await post("/v3alpha/kv/range", "{}").status == 404)
        let wrong = try await api.send("GET", "/v3/kv/range")
        #expect(wrong.status == 405 && wrong.text == "Method Not Allowed\n")
    }

    @Test("A keep-alive request renews the lease and returns one result")
    func keepAlive() async throws {
        #expect(try await post("/v3/lease/grant", "{\"TTL\":\"60\",\"ID\":\"77\"}").status == 200)
        let answer = try await post("/v3/lease/keepalive", "{\"ID\":77}")
        #expect(answer.text.hasPrefix("{\"result\":{\"header\":{"))
        #expect(answer.text.hasSuffix("\"ID\":\"77\",\"TTL\":\"60\"}}\n"))
    }

    @Test("A watch streams JSON lines until the client disconnects", .timeLimit(.minutes(1)))
    func watch() async throws {
        let body = "{\"create_request\":{\"key\":\"\(base64("k"))\"}}"
        let reply = try await api.reply("POST", "/v3/watch", body: Array(body.utf8))
        guard case .events(let events) = reply.body else { throw Missing() }
        func next() async throws -> String { String(decoding: try required(await events.next()), as: UTF8.self) }
        #expect(try await next().hasSuffix("\"created\":true}}\n"))
        // Exceed the line queue's limit, so that the watch pauses and resumes.
        for value in 0..<100 {
            try api.registry.apply([
                .put(namespace: .default, key: [107], value: .bytes(Array("\(value)".utf8)), lease: .permanent)
            ])
        }
        var seen = ""
        while !seen.contains(base64("99")) {
            let line = try await next()
            #expect(line.hasPrefix("{\"result\":{") && line.hasSuffix("\n"))
            seen += line
        }
        for value in 0..<100 { #expect(seen.contains("\"value\":\"\(base64("\(value)"))\"")) }
        events.cancel()
        #expect(await events.next() == nil)
    }
}
