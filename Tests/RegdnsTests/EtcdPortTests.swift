import HTTPClient
import NIOHTTP1
import RegdnsTestKit
import Testing

@testable import CommandSupport
@testable import regdns

@Suite("etcd port, end to end")
struct EtcdPortTests {
    private func sendRequest(
        _ server: RunningServer, _ method: HTTPMethod, _ path: String, _ json: String? = nil
    ) async throws -> (status: Int, text: String) {
        let port = try #require(server.addresses["etcd"]?.split(separator: ":").last)
        let client = ServerClient(server: try ServerURL("http://127.0.0.1:\(port)"), token: nil)
        let reply = try await client.send(method, path, json: json.map { Array($0.utf8) })
        return (reply.status, String(decoding: reply.body, as: UTF8.self))
    }

    /// A lock granted by one isolated node could also be granted by another.
    @Test("A node with gossip enabled grants no locks, even while it is alone")
    func gossiping() async throws {
        let server = try await RunningServer(["--gossip", "127.0.0.1:0"])
        for (path, status) in [("locks/a", 412), ("skydns/local/skydns/web/1", 201)] {
            let put = try await sendRequest(server, .PUT, "/v2/keys/\(path)?value=1&prevExist=false")
            #expect(put.status == status && put.text.contains("--store etcd") == (status == 412))
        }
        #expect(try await sendRequest(server, .PUT, "/v2/keys/locks/a?value=1").status == 201)
        // Creates "a" only if it is absent.
        let compare = #"{"compare":[{"key":"YQ==","target":"CREATE"}],"success":[{"request_put":{"key":"YQ=="}}]}"#
        for (path, body) in [("kv/txn", compare), ("lock/lock", "{}"), ("election/campaign", "{}")] {
            let answer = try await sendRequest(server, .POST, "/v3/\(path)", body)
            #expect(answer.status == 412 && answer.text.contains("--store etcd"), "\(path)")
        }
    }

    @Test("The member list contains the requested address, or the advertised one if it is set")
    func members() async throws {
        let ways: [(flags: [String], url: String?)] = [
            ([], nil), (["--etcd-advertise", "etcd.example:2379"], "http://etcd.example:2379"),
        ]
        for (flags, advertised) in ways {
            let server = try await RunningServer(["--etcd", "0.0.0.0:0"] + flags)
            let ports = try #require(
                server.addresses["etcd"]?.split(separator: ",").map { $0.split(separator: ":")[1] })
            let url = advertised ?? "http://127.0.0.1:\(ports.last ?? "")"
            #expect(try await sendRequest(server, .GET, "/v2/machines").text == url)
            let list = try await sendRequest(server, .POST, "/v3/cluster/member/list", "{}")
            #expect(list.text.contains("\"clientURLs\":[\"\(url)\"]"), "\(list.text)")
        }
    }
}
