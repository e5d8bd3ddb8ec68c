import RegdnsTestKit
import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

@Suite("Drains in the HTTP API")
struct DrainTests {
    @Test("A drain survives heartbeats, updates and deregistration, and the lease keeps running")
    func instance() async throws {
        let fixture = try APIFixture()
        let fields = #","instance_id":"a:b/c","tags":["t"]"#
        let path = "/api/v1/instances/a:b%2Fc"
        _ = try await fixture.register("web", "10.0.0.1:80", fields)
        let drain = #"{"instance":"a:b/c","reason":"upgrade","since":"2023-11-14T22:30:00Z"}"#
        #expect(await fixture.sendRequest(.put, path + "/drain", #"{"reason":"upgrade"}"#).text == drain)
        #expect(await fixture.sendRequest(.put, path + "/heartbeat").status == .ok)
        #expect(await fixture.sendRequest(.put, path, APIFixture.body("web", "10.0.0.2:80", fields)).status == .ok)
        #expect(try await fixture.field("status", of: path) == "OUT_OF_SERVICE")
        #expect(try await fixture.field("owner_status", of: path) == "UP")
        #expect(try await fixture.ids().isEmpty)

        fixture.clock.advance(milliseconds: 31_000)
        _ = fixture.registry.expireDue()
        #expect(await fixture.sendRequest(.get, path).status == .notFound)
        #expect(try await fixture.field("drains", of: "/api/v1/drains") == "[\(drain)]")
        let response = await fixture.sendRequest(
            .post, "/api/v1/instances", APIFixture.body("web", "10.0.0.1:80", fields))
        #expect(response.text.contains("the instance is drained: upgrade"))

        #expect(await fixture.sendRequest(.delete, path + "/drain").text == #"{"was_drained":true}"#)
        #expect(await fixture.sendRequest(.delete, path + "/drain").text == #"{"was_drained":false}"#)
        #expect(try await fixture.ids("?status=UP&tags=t") == ["a:b/c"])
    }

    @Test("A host drain covers current and future instances, including etcd values")
    func host() async throws {
        let fixture = try APIFixture()
        try fixture.put("/skydns/local/skydns/web/raw", #"{"host":"10.0.0.1"}"#)
        let other = try await fixture.register("web", "10.0.0.2:80")
        #expect(await fixture.sendRequest(.put, "/api/v1/hosts/10.0.0.1/drain").status == .ok)
        let id = try await fixture.register("db", "10.0.0.1:5432")
        #expect(try await fixture.ids() == [other])
        #expect(try await fixture.ids("?status=OUT_OF_SERVICE").count == 2)
        #expect(try await fixture.field("health.drain.host", of: "/api/v1/instances/\(id)") == "10.0.0.1")
        let response = await fixture.sendRequest(.delete, "/api/v1/instances/\(id)/drain")
        #expect(response.status == .conflict && response.text.contains("10.0.0.1"))
        #expect(await fixture.sendRequest(.delete, "/api/v1/hosts/10.0.0.1/drain").status == .ok)
        #expect(try await fixture.ids().count == 3)
    }

    @Test(
        "Targets and bodies are validated",
        arguments: [
            ("instances/other", "{}", HTTPStatus.gone), ("hosts/10.0.0.1:80", "{}", .badRequest),
            ("hosts/10.0.0.300", "{}", .badRequest), ("hosts/%5B2001:db8::1%5D", "{}", .ok),
            ("hosts/db1.example", "null", .ok), ("hosts/db1", #"{"reason":1}"#, .badRequest),
            ("hosts/db1", #"{"reason":"\#(String(repeating: "x", count: 1_025))"}"#, .badRequest),
        ] as [(String, String, HTTPStatus)])
    func validation(target: String, body: String, status: HTTPStatus) async throws {
        #expect(try await APIFixture().sendRequest(.put, "/api/v1/\(target)/drain", body).status == status)
    }
}
