import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

@Suite("Health checks in the HTTP API")
struct CheckRegistrationTests {
    private static let tcpCheck = #","instance_id":"i1","checks":[{"type":"tcp","interval":"2s"}]"#
    private static let ttlCheck = #","instance_id":"i1","checks":[{"type":"ttl","ttl":"30s"}]"#
    private static let local = HTTPCall.Origin(peer: "127.0.0.1")
    private let path = "/api/v1/instances/i1"

    @Test("A new check is pending, and the registration response says so")
    func pending() async throws {
        let fixture = try APIFixture()
        let body = APIFixture.body("web", "10.0.0.1:80", Self.tcpCheck)
        let response = await fixture.sendRequest(.post, "/api/v1/instances", body).text
        #expect(response.contains(#""dns":false,"dns_reason":"check tcp has not passed yet""#), "\(response)")
        #expect(try await fixture.field("status", of: path) == "DOWN")
        #expect(try await fixture.field("owner_status", of: path) == "UP")
        #expect(try await fixture.field("health.node", of: path) == "n1")
        #expect(try await fixture.field("checks", of: path)?.contains(#""interval":"2s""#) == true)
        #expect(try await fixture.ids().isEmpty)
        #expect(try await fixture.ids("?status=UP").isEmpty)
        #expect(try await fixture.ids("?status=DOWN") == ["i1"])
    }

    @Test(
        "An active check replaces the default lease",
        arguments: [
            (tcpCheck, nil), (tcpCheck + #","ttl":0"#, nil), (tcpCheck + #","ttl":60"#, "60"),
            (tcpCheck + #","lease":"20s""#, "20"), (ttlCheck, "60"),
        ] as [(String, String?)])
    func leases(fields: String, ttl: String?) async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "10.0.0.1:80", fields)
        #expect(try await fixture.field("ttl", of: path) == ttl)
    }

    @Test(
        "Invalid checks are rejected with their location",
        arguments: [
            (#"{}"#, "checks"), (#"[{"type":"script"}]"#, "checks[0].type"),
            (#"[{"type":"tcp","interval":"1ms"}]"#, "checks[0].interval"),
            (#"[{"type":"tcp","host":"10.0.0.2"}]"#, "10.0.0.2"),
        ])
    func invalid(checks: String, detail: String) async throws {
        let fixture = try APIFixture()
        let body = APIFixture.body("web", "10.0.0.1:80", #","checks":"# + checks)
        let response = await fixture.sendRequest(.post, "/api/v1/instances", body)
        #expect(response.status == .badRequest && response.text.contains(detail), "\(response.text)")
    }

    @Test(
        "Only a local program can register a loopback check",
        arguments: [
            ("127.0.0.1", [:], HTTPStatus.created), ("10.0.0.9", [:], .badRequest),
            ("127.0.0.1", [HeaderName("X-Forwarded-For"): "10.0.0.9"], .badRequest),
            ("127.0.0.1", [.origin: "http://regdns:8080"], .badRequest),
            ("127.0.0.1", [.secFetchSite: "same-origin"], .badRequest),
        ] as [(String, HTTPFields, HTTPStatus)])
    func loopback(peer: String, headers: HTTPFields, status: HTTPStatus) async throws {
        let body = APIFixture.body("web", "127.0.0.1:80", Self.tcpCheck)
        let response = try await APIFixture()
            .sendRequest(.post, "/api/v1/instances", body, headers: headers, from: HTTPCall.Origin(peer: peer))
        #expect(response.status == status, "\(response.text)")
    }

    @Test("A remote update can retain a loopback check, but cannot change its target")
    func remoteUpdate() async throws {
        let fixture = try APIFixture()
        let body = APIFixture.body("web", "127.0.0.1:80", Self.tcpCheck)
        _ = await fixture.sendRequest(.post, "/api/v1/instances", body, from: Self.local)
        let before = try #require(fixture.registry.entry(namespace: .default, id: "i1"))
        let tagged = APIFixture.body("web", "127.0.0.1:80", Self.tcpCheck + #","tags":["a"]"#)
        #expect(await fixture.sendRequest(.put, path, tagged).status == .ok)
        let after = fixture.registry.entry(namespace: .default, id: "i1")
        #expect(after?.health == before.health && after?.registration?.ttl == before.registration?.ttl)
        for changed in [body.replacing(":80", with: ":81"), body.replacing(#""interval":"2s""#, with: #""port":81"#)] {
            #expect(await fixture.sendRequest(.put, path, changed).status == .badRequest)
        }
    }

    @Test("Reports set the state of a TTL check, and registering again does not reset it")
    func reports() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "10.0.0.1:80", Self.ttlCheck)
        #expect(await fixture.sendRequest(.put, path + "/checks/ttl").status == .ok)
        _ = try await fixture.register("web", "10.0.0.1:80", Self.ttlCheck)
        #expect(try await fixture.ids() == ["i1"])
        #expect(try await fixture.field("owner_status", of: path) == nil)
        _ = await fixture.sendRequest(.put, path + "/checks/ttl", #"{"state":"warning","output":"slow"}"#)
        #expect(try await fixture.field("status", of: path) == "UP")
        #expect(try await fixture.field("health.reason", of: path) == "check ttl is warning: slow")
        #expect(
            await fixture.sendRequest(.put, path + "/checks/ttl", #"{"state":"maintenance"}"#).status == .badRequest)
        #expect(await fixture.sendRequest(.put, path + "/checks/other").status == .notFound)
        #expect(await fixture.sendRequest(.put, "/api/v1/instances/other/checks/ttl").status == .gone)
        _ = try await fixture.register("web", "10.0.0.1:80", #","instance_id":"i1""#)
        #expect(try await fixture.field("checks", of: path) == nil)
    }

    @Test("Amalgam8's lists omit the health of a plain instance unless it is requested")
    func plainInstance() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "10.0.0.1:80", #","instance_id":"i1""#)
        let health = #"{"state":"passing","reason":"","checks":[]}"#
        #expect(try await fixture.field("health", of: path) == health)
        #expect(await !fixture.sendRequest(.get, "/api/v1/services/web").text.contains("health"))
        let list = await fixture.sendRequest(.get, "/api/v1/instances?fields=health,owner_status,checks").text
        #expect(list.hasSuffix(#""owner_status":"UP","health":\#(health)}]}"#), "\(list)")
    }

    @Test("Header values are redacted only if a source defined the check", arguments: ["amalgam8", "files@n1"])
    func headers(origin: String) async throws {
        let fixture = try APIFixture()
        var check = HealthCheck(id: "http", kind: .http)
        check.headers = [HealthCheck.Header(name: "Authorization", value: "secret")]
        let instance = InstanceAttributes(
            service: "web", id: "i1", endpointType: "tcp", endpoint: "10.0.0.1:80", origin: origin)
        let registration = Registration(host: ServiceHost(text: "10.0.0.1"), port: 80, instance: instance)
            .withHealth(InstanceHealth(checks: [check]))
        let key = fixture.registry.layout.primaryKey(service: "web", id: "i1")
        try await fixture.registry.apply([
            .put(namespace: .default, key: key, value: .registration(registration), lease: .permanent)
        ])
        let text = await fixture.sendRequest(.get, path).text
        #expect(text.contains(#""Authorization":"\#(origin == "amalgam8" ? "secret" : "REDACTED")""#), "\(text)")
    }
}
