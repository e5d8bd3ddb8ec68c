import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Registrations", .timeLimit(.minutes(1)))
struct RegistrationTests {
    private static let rejections: [(fields: String, reason: String)] = [
        (#""Kind":"connect-proxy""#, "does not support Connect (service mesh): requested by Kind"),
        (#""connect":{"sidecar_service":{}}"#, "does not support Connect"),
        (#""Proxy":{"DestinationServiceName":"db"}"#, "does not support Connect"),
        (#""Namespace":"team""#, "namespaces"), (#""SocketPath":"/run/web""#, "Unix sockets"),
        (#""Checks":[{"TTL":"1s"},{"UDP":"h:1"}]"#, "UDP checks: requested by Checks.1.UDP"),
        (#""Check":{"TCP":"10.0.0.1:1","Interval":"1s","TCPUseTLS":true}"#, "TCP checks with TLS"),
        (#""Check":{"TCP":"10.0.0.1:1","HTTP":"http://h","Interval":"1s"}"#, "HTTP and TCP cannot both"),
        (#""Check":{"TTL":"1s","ServiceID":"db"}"#, #"Check.ServiceID: "db", expected "web""#),
        (#""Prot":80"#, #"unknown field "Prot""#), (#""Weights":{"Warning":1}"#, "Passing must be greater than 0"),
        (#""Meta":{"a.b":"c"}"#, "Key contains invalid characters"),
    ]

    @Test("What regdns would ignore is rejected by name", arguments: rejections)
    func rejected(fields: String, reason: String) async throws {
        let fixture = try ConsulFixture()
        let response = await fixture.send(.put, "/v1/agent/service/register", #"{"Name":"web",\#(fields)}"#)
        #expect(response.status == .badRequest && response.text.contains(reason), "\(response.text)")
        #expect(fixture.registry.revision == 0)
    }

    @Test("The zero values of unsupported fields are accepted")
    func zeroValues() async throws {
        try await ConsulFixture().register(
            #"{"Name":"web","Kind":"","Proxy":{"Expose":{}},"Connect":{"SidecarService":null},"Namespace":"default"}"#)
    }

    @Test("An unsupported route names its feature")
    func routes() async throws {
        let fixture = try ConsulFixture()
        let response = await fixture.send(.post, "/v1/query")
        #expect(response.status == .notFound && response.text.contains("prepared queries"))
        #expect(await fixture.send(.get, "/v1/acl/tokens").status == .unauthorized)
    }

    @Test("Maintenance retains its first reason in Notes")
    func maintenance() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web"}"#)
        for reason in ["upgrade", "other"] {
            try await fixture.put("/v1/agent/service/maintenance/web?enable=true&reason=\(reason)")
        }
        let check = try await fixture.json("/v1/agent/checks").member("_service_maintenance:web")
        #expect(check?.member("Notes") == .string("upgrade") && check?.member("Type") == .string("maintenance"))
    }

    @Test("The definition of a catalog check is stored and never probed")
    func catalogDefinition() async throws {
        let fixture = try ConsulFixture()
        try await fixture.put(
            "/v1/catalog/register",
            #"{"Node":"n1","Address":"10.0.0.1","Service":{"Service":"web"},"#
                + #""Check":{"Name":"c","ServiceID":"web","Definition":{"TCP":"10.0.0.1:1","Interval":"1m"}}}"#)
        let check = try await fixture.json("/v1/health/checks/web").at("0")
        #expect(check?.at("Definition Interval") == .string("1m0s") && check?.member("Type") == .string("tcp"))
        await fixture.reconcile()
        #expect(fixture.api.checkCount == 0)
    }

    @Test("A service without an address follows its node")
    func nodeAddress() async throws {
        let fixture = try ConsulFixture()
        try await fixture.put(
            "/v1/catalog/register", #"{"Node":"far","Address":"10.1.0.1","Service":{"Service":"db"}}"#)
        try await fixture.put("/v1/catalog/register", #"{"Node":"FAR","Address":"10.1.0.2"}"#)
        #expect(fixture.entry("far:db")?.registration?.host.text == "10.1.0.2")
    }

    @Test("A check moves to the service that registers its ID, together with its heartbeats")
    func movedCheck() async throws {
        let fixture = try ConsulFixture()
        for name in ["a", "b"] {
            try await fixture.register(#"{"Name":"\#(name)","Check":{"CheckID":"c","TTL":"9s","Status":"passing"}}"#)
        }
        #expect(try await fixture.json("/v1/health/checks/a").count == 0)
        let key = CheckHeartbeat.key(node: "n1", check: "c")
        let entry = try #require(fixture.registry.entry(namespace: Namespace.default.with(.consul), key: key))
        #expect(CheckHeartbeat(entry)?.service == "n1:b")
    }

    @Test("The content hash follows the definition and not the health")
    func contentHash() async throws {
        let fixture = try ConsulFixture()
        func hash() async -> String? { await fixture.send(.get, "/v1/agent/service/web").headers[.contentHash] }
        try await fixture.register(#"{"Name":"web","Check":{"TTL":"9s"}}"#)
        let first = try #require(await hash())
        try await fixture.put("/v1/agent/check/pass/service:web")
        #expect(await hash() == first)
        try await fixture.register(#"{"Name":"web","Port":1}"#)
        #expect(await hash() != first)
    }

    @Test("An instance of another API has a service address")
    func otherAPI() async throws {
        let fixture = try ConsulFixture()
        let body = #"{"service_name":"db","endpoint":{"type":"tcp","value":"10.2.0.1:5432"}}"#
        _ = await fixture.send(.post, "/api/v1/instances", body, headers: [.contentType: "application/json"])
        #expect(try await fixture.json("/v1/health/service/db").at("0 Service Address") == .string("10.2.0.1"))
    }
}
