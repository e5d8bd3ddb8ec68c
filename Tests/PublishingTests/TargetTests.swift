import HTTPClient
import Testing

@testable import Discovery

@Suite("Registry targets", .timeLimit(.minutes(1)))
struct TargetTests {
    private static let web: PublishedService = {
        var service = PublishedService(
            service: "web", id: "box:web:80", address: "10.0.0.5", port: 8000, tags: ["a", "b"],
            attributes: ["region": "eu"])
        service.lease = 30
        service.check = ServiceCheck(.http(url: "http://10.0.0.5:8000/h"), interval: "10s")
        return service
    }()

    struct Case: Sendable, CustomTestStringConvertible {
        let address: String
        let greeting, registration, refreshing, deregistration: [String]
        /// The request that lists registrations, and its response.
        let list, content: String
        var testDescription: String { address }
    }

    private static let consulBody =
        #"{"ID":"box:web:80","Name":"web","Port":8000,"Address":"10.0.0.5","Tags":["a","b"],"Meta":{"region":"eu"},"#
        + #""Check":{"HTTP":"http://10.0.0.5:8000/h","Interval":"10s"}}"#
    private static let regdnsBody =
        #"{"service_name":"web","instance_id":"box:web:80","endpoint":{"type":"tcp","value":"10.0.0.5:8000"},"#
        + #""status":"UP","tags":["a","b"],"metadata":{"region":"eu"},"ttl":30}"#
    private static let etcdPut = "PUT /v2/keys/a/b/web/box%3Aweb%3A80 value=10.0.0.5%3A8000&ttl=30"
    private static let skyDNSPut =
        "PUT /v2/keys/skydns/local/skydns/web/box%3Aweb%3A80 "
        + "value=%7B%22host%22%3A%2210.0.0.5%22%2C%22port%22%3A8000%7D&ttl=30"

    static let cases = [
        Case(
            address: "consul:", greeting: ["GET /v1/status/leader"],
            registration: ["PUT /v1/agent/service/register " + consulBody], refreshing: [],
            deregistration: ["PUT /v1/agent/service/deregister/box%3Aweb%3A80"], list: "GET /v1/agent/services",
            content: #"{"box:web:80":{"ID":"box:web:80","Service":"web"}}"#),
        Case(
            address: "consul:///a/b", greeting: ["GET /v1/status/leader"],
            registration: ["PUT /v1/kv/a/b/web/box%3Aweb%3A80 10.0.0.5:8000"], refreshing: [],
            deregistration: ["DELETE /v1/kv/a/b/web/box%3Aweb%3A80"], list: "GET /v1/kv/a/b/?keys",
            content: #"["a/b/web/box:web:80","a/b","a/b/c","a/x/web/1"]"#),
        Case(
            address: "etcd:///a/b", greeting: ["GET /version"], registration: [etcdPut], refreshing: [etcdPut],
            deregistration: ["DELETE /v2/keys/a/b/web/box%3Aweb%3A80"], list: "GET /v2/keys/a/b?recursive=true",
            content: #"{"node":{"key":"/a/b","dir":true,"nodes":[{"key":"/a/b/web","dir":true,"nodes":["#
                + #"{"key":"/a/b/web/box:web:80","value":"1.2.3.4:5"}]},{"key":"/a/b/other","value":""}]}}"#),
        Case(
            address: "skydns2:///skydns.local", greeting: ["GET /version"], registration: [skyDNSPut],
            refreshing: [skyDNSPut], deregistration: ["DELETE /v2/keys/skydns/local/skydns/web/box%3Aweb%3A80"],
            list: "GET /v2/keys/skydns/local/skydns?recursive=true",
            content: #"{"node":{"dir":true,"nodes":[{"key":"/skydns/local/skydns/web/box:web:80"}]}}"#),
        Case(
            address: "regdns:", greeting: ["GET /uptime"], registration: ["POST /api/v1/instances " + regdnsBody],
            refreshing: ["PUT /api/v1/instances/box%3Aweb%3A80/heartbeat"],
            deregistration: ["DELETE /api/v1/instances/box%3Aweb%3A80"],
            list: "GET /api/v1/instances?status=ALL&fields=service_name",
            content: #"{"instances":[{"id":"box:web:80","service_name":"web"}]}"#),
    ]

    @Test("Each target sends the requests that its registry expects", arguments: cases)
    func requests(_ known: Case) async throws {
        try await RecordingServer.run([known.list: (200, known.content)]) { server, origin in
            let target = try TargetAddress(known.address).at(origin).target()
            try await target.checkConnection()
            _ = try await target.register(Self.web)
            try await target.refresh(Self.web)
            #expect(try await target.registered() == [Self.web.key])
            try await target.deregister(Self.web.key, on: nil)
            #expect(
                server.heard == known.greeting + known.registration + known.refreshing + [known.list]
                    + known.deregistration)
        }
    }

    @Test("A 404 on deregistration is ignored, a 400 is permanent, and a 503 is temporary", arguments: cases)
    func faults(_ known: Case) async throws {
        let (request, deletion) = (Self.head(known.registration), Self.head(known.deregistration))
        try await RecordingServer.run([deletion: (404, ""), known.list: (404, "")]) { server, origin in
            let target = try TargetAddress(known.address).at(origin).target()
            try await target.deregister(Self.web.key, on: nil)
            server.answer(request, (400, #"{"message":"no room"}"#))
            let refusal = await Self.fault { _ = try await target.register(Self.web) }
            #expect(refusal == TargetError(.refused, "\(origin) responded with status 400: no room"))
            server.answer(request, (503, ""))
            let pause = await Self.fault { _ = try await target.register(Self.web) }
            #expect(pause == TargetError(.unavailable, "\(origin) responded with status 503"))
        }
    }

    private static func head(_ requests: [String]) -> String {
        requests.first?.split(separator: " ").prefix(2).joined(separator: " ") ?? ""
    }

    private static func fault(_ body: () async throws -> Void) async -> TargetError? {
        do {
            try await body()
            return nil
        } catch {
            return error as? TargetError
        }
    }

    @Test("A service with a node is registered in Consul's catalog")
    func node() async throws {
        let list = "GET /v1/catalog/node/d1"
        let content = #"{"Node":{},"Services":{"api":{"Service":"api"}}}"#
        try await RecordingServer.run([list: (200, content)]) { server, origin in
            let consul = ConsulTarget(TargetServer(origin))
            let node = PublishedService.Node(name: "d1", address: "10.7.0.1", datacenter: "dc1")
            var api = PublishedService(service: "api", id: "api", address: "10.7.0.1", port: 9090)
            api.node = node
            _ = try await consul.register(api)
            #expect(try await consul.registered(onNode: "d1") == [api.key])
            try await consul.deregister(api.key, on: node)
            #expect(
                server.heard == [
                    #"PUT /v1/catalog/register {"Node":"d1","Datacenter":"dc1","Address":"10.7.0.1","#
                        + #""Service":{"ID":"api","Service":"api","Port":9090,"Address":"10.7.0.1"},"#
                        + #""Check":{"Node":"d1","CheckID":"service:api","#
                        + #""Name":"Service 'api' check","Status":"passing","ServiceID":"api","ServiceName":"api"}}"#,
                    list, #"PUT /v1/catalog/deregister {"Node":"d1","Datacenter":"dc1","ServiceID":"api"}"#,
                ])
        }
    }

    @Test("The regdns target reports the granted lease and registers a lost instance again")
    func lost() async throws {
        let heartbeat = "PUT /api/v1/instances/box%3Aweb%3A80/heartbeat"
        try await RecordingServer.run([heartbeat: (410, ""), "POST /api/v1/instances": (201, #"{"ttl":20}"#)]) {
            server, origin in
            let target = RegdnsTarget(TargetServer(origin))
            #expect(try await target.register(Self.web) == 20)
            try await target.refresh(Self.web)
            let post = "POST /api/v1/instances " + Self.regdnsBody
            #expect(server.heard == [post, heartbeat, post])
        }
    }

    @Test("The regdns target batches heartbeats and falls back for older servers", arguments: [200, 404])
    func together(status: Int) async throws {
        let list = "POST /api/v1/heartbeats"
        try await RecordingServer.run([list: (status, status == 200 ? #"{"renewed":1,"gone":["b"]}"# : "")]) {
            server, origin in
            let services = ["a", "b"].map { PublishedService(service: "web", id: $0, address: "10.0.0.5", port: 80) }
            let left = try await RegdnsTarget(TargetServer(origin)).refreshBatch(services)
            #expect(left.map(\.key.id) == (status == 200 ? ["b"] : ["a", "b"]))
            #expect(server.heard == [list + #" {"ids":["a","b"]}"#])
        }
    }
}

@Suite("Registry URLs")
struct TargetAddressTests {
    @Test(
        "Registrator's URL formats are parsed",
        arguments: [
            ("consul:", "http://127.0.0.1:8500", "--http 127.0.0.1:8500"),
            ("consul://", "http://127.0.0.1:8500", "--http 127.0.0.1:8500"),
            ("consul://10.0.0.1:8501", "http://10.0.0.1:8501", nil),
            ("consul://db", "http://db:8500", nil),
            ("consul://[::1]", "http://[::1]:8500", nil),
            ("consul://[::1]:9", "http://[::1]:9", nil),
            ("consul-tls://db:8501", "https://db:8501", nil),
            ("consul-unix:///run/consul.sock", "unix:///run/consul.sock", nil),
            ("consulkv-unix:///run/consul.sock:/a", "unix:///run/consul.sock", nil),
            ("consulkv://db/a", "http://db:8500", nil),
            ("etcd:///a", "http://127.0.0.1:4001", "--etcd 127.0.0.1:4001"),
            ("etcd://db:2379/a", "http://db:2379", nil),
            ("skydns2:///skydns.local", "http://127.0.0.1:4001", "--etcd 127.0.0.1:4001"),
            ("regdns:", "http://127.0.0.1:8080", "--http 127.0.0.1:8080"),
        ] as [(String, String, String?)])
    func known(_ text: String, _ origin: String, _ setting: String?) throws {
        let address = try TargetAddress(text)
        #expect("\(address.origin)" == origin)
        #expect(address.settingOfRegdns == setting)
    }

    @Test(
        "An invalid URL is rejected with a remedy",
        arguments: [
            "", "consul", "zookeeper://h/p", "skydns2://h", "skydns2://h/a/b", "consul://h:0", "consul://h:x",
            "consul://h?prefix=a", "consul-unix:", "consul-unix://run/s", "consulkv-unix:///run/s", "regdns://h/a",
            "consul://a b", "etcd:a", "consul://@", "consul://[::1",
        ])
    func unknown(_ text: String) {
        let problem = #expect(throws: TargetAddress.Problem.self) { try TargetAddress(text) }
        #expect(problem?.remedy.hasPrefix("use ") == true)
    }
}
