import Foundation
import GRPC
import NIOCore
import RegdnsTestKit
import Settings
import Testing

@testable import APISupport
@testable import regdns

/// The Origin, Host and initial-load checks on the listeners of a real server.
@Suite("Listener guards")
struct ListenerGuardsTests {
    /// Returns the status code, and the response with its headers.
    private func curl(_ url: String, _ arguments: String...) async throws -> (status: Int, text: String) {
        let child = try await ChildProcess(
            "/usr/bin/curl", ["--disable", "--silent", "--include", "--max-time", "20", url] + arguments,
            environment: [:])
        let text = try await child.end().output
        return (text.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0, text)
    }

    @Test("Every port checks Origin and Host")
    func everyPort() async throws {
        let server = try await RunningServer([
            "--metrics", "127.0.0.1:0", "--cors", "https://app.example", "--allowed-hosts", "proxy.example",
            "--domain", "services.example",
        ])
        let metrics = "http://\(try #require(server.addresses["metrics"]))/metrics"
        let (api, keys) = (server.http + "/api/v1/services", server.etcd + "/v2/keys/")
        let (http1, http2) = ("--http1.1", "--http2-prior-knowledge")
        for (url, version) in [(api, http1), (api, http2), (keys, http1), (keys, http2), (metrics, http1)] {
            let page = try await curl(url, version, "-H", "Origin: http://page.example")
            #expect(page.status == 403 && page.text.contains("--cors"), "\(page)")
            #expect(!page.text.lowercased().contains("access-control-allow-origin"))
            let rebound = try await curl(url, version, "-H", "Host: page.example")
            #expect(rebound.status == 403 && rebound.text.contains("--allowed-hosts"), "\(rebound)")
            let allowed = try await curl(url, version, "-H", "Origin: https://app.example", "-H", "Host: proxy.example")
            #expect(allowed.status == 200, "\(allowed)")
            #expect(allowed.text.lowercased().contains("access-control-allow-origin: https://app.example"))
        }
        #expect(try await curl(api, "-H", "Host: regdns.services.example").status == 200)
        #expect(try await curl(api, "-H", "Host: page.example", "-H", "Authorization: Bearer default").status == 403)
        #expect(try await curl(keys).text.contains("Access-Control-Allow-Origin: *"))
        let text = try await curl(metrics).text
        #expect(text.contains(#"regdns_http_rejected_requests_total{reason="origin"} 5"#))
        #expect(text.contains(#"regdns_http_rejected_requests_total{reason="host"} 6"#))
        let eureka = try await curl(server.http + "/eureka/apps/a", "-H", "Content-Type: text/plain;x=json", "-d", "{}")
        #expect(eureka.status == 415)
    }

    @Test("The machine's names come from the host name, the search domains and the hosts file")
    func machineNames() {
        let names = OwnHostNames.machineNames(
            hostName: "box",
            hostsFile: "127.0.0.1\tlocalhost.localdomain # a.b\n10.0.0.1 Box.lan.example box\n10.0.0.2 other.example\n",
            resolvConf: "nameserver 10.0.0.53\nsearch corp.example\n")
        #expect(Set(names) == ["box", "box.corp.example", "localhost.localdomain", "box.lan.example"])
    }

    @Test("Values that could never match are rejected")
    func settingValues() {
        for text in ["app.example", "null", "https://app.example/path", "https://*.example", "https://", "http://u@h"] {
            #expect(!HTTPSettings.cors.spec.accepts(text), "\(text)")
        }
        for text in ["*", "http://localhost:3000/", "http://[::1]:3000"] {
            #expect(HTTPSettings.cors.spec.accepts(text), "\(text)")
        }
        for text in ["a.example:80", "http://a.example", ".example", "a.*.example", "*.", ""] {
            #expect(!HTTPSettings.allowedHosts.spec.accepts(text), "\(text)")
        }
    }

    @Test("The registry APIs respond with 503 until the node has joined, and keep serving when its peer is gone")
    func initialLoad() async throws {
        let ports = try await FreePorts.take(2)
        let (http, etcd) = ("http://127.0.0.1:\(ports[0])", "http://127.0.0.1:\(ports[1])")
        let process = try await RegdnsProcess([
            "serve", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:\(ports[0])", "--etcd", "127.0.0.1:\(ports[1])",
            "--forward", "off", "--gossip", "127.0.0.1:0", "--gossip-profile", "fast", "--node", "n1", "--min-peers",
            "1",
        ])
        _ = try await process.error(containing: "listening, but not ready yet")
        let reads =
            ["/api/v1/instances", "/eureka/apps", "/v1/catalog/services", "/v2/keys/", "/ui/"].map { http + $0 }
            + [etcd + "/v2/keys/"]
        for url in reads + [http + "/api/v1/events", http + "/v1/kv/a"] {
            let response = try await curl(url)
            #expect(response.status == 503 && response.text.contains("Retry-After: 1"), "\(url): \(response)")
        }
        for url in [http + "/v1/kv/a", http + "/api/v1/instances/a", etcd + "/v2/keys/a"] {
            #expect(try await curl(url, "-X", "DELETE").status == 503, "\(url)")
        }
        #expect(try await curl(http + "/api/v1/instances/a/heartbeat", "-X", "PUT").status == 503)
        for (path, status) in [("kv/range", 503), ("watch", 503), ("maintenance/status", 200)] {
            #expect(try await curl("\(etcd)/v3/\(path)", "-d", "{}").status == status, "\(path)")
        }
        #expect(try await curl(etcd + "/health").status == 503)
        for path in ["/healthz", "/metrics", "/api/v1/status", "/api/v1/sources", "/ui/cluster", "/version"] {
            #expect(try await curl(http + path).status == 200, "\(path)")
        }
        let grpc = try await GRPCClient.connect(host: "127.0.0.1", port: ports[1])
        let leases = "/etcdserverpb.Lease/LeaseLeases"
        let error = await #expect(throws: GRPCStatus.self) { try await grpc.unary(leases, ByteBuffer()) }
        #expect(error?.code == .unavailable)
        try await checkFailover(from: http)

        let members = try await curl(http + "/api/v1/cluster/members").text
        let address = try #require(members.firstMatch(of: /"address":"([^"]+)"/)).1
        let peer = try await ClusterNode("n2", ["--join", String(address)])
        _ = try await process.line(beginning: "regdns ready ")
        peer.server.process.signal(SIGKILL)
        _ = try await peer.server.process.end()
        for url in reads { #expect(try await curl(url).status == 200, "\(url)") }
        _ = try await grpc.unary(leases, ByteBuffer())
        await grpc.close()
    }

    /// The CLI, and the client library behind it, skip a server that is still loading.
    private func checkFailover(from loading: String) async throws {
        let ready = try await RunningServer()
        for command in [["add", "web", "10.0.0.1:80", "--id", "web-1"], ["list"], ["export"], ["top", "--once"]] {
            let result = try await RegdnsProcess.run(command + ["--server", "\(loading),\(ready.http)"])
            #expect(result.status == 0 && result.output.contains("web"), "\(command): \(result)")
        }
    }
}
