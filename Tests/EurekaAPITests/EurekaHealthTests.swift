import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EurekaAPI
@testable import HTTPServer

@Suite("Checks and drains in the Eureka API")
struct EurekaHealthTests {
    private let fixture: EurekaFixture

    init() throws { fixture = try EurekaFixture() }

    private func entry(_ id: String) throws -> Entry {
        try #require(fixture.registry.entry(namespace: .default, id: id))
    }

    private func expectOK(_ method: RequestMethod, _ target: String) async {
        let response = await fixture.send(method, target)
        #expect(response.status == .ok, "\(method) \(target): \(response.text)")
    }

    @Test("Client writes neither end a drain nor adopt its status", arguments: ["/eureka", "/api/eureka//v2"])
    func writes(prefix: String) async throws {
        try await fixture.register("web", "i1", #","status":"UP""#, at: prefix)
        await expectOK(.put, "/api/v1/instances/web:i1/drain")
        await expectOK(.put, "\(prefix)/apps/web/i1")
        try await fixture.register("web", "i1", #","status":"UP""#, at: prefix)
        await expectOK(.put, "/eureka/apps/web/i1/metadata?a=b")
        await expectOK(.put, "\(prefix)/apps/web/i1/status?value=UP")
        #expect(try await fixture.status("web", "i1") == "OUT_OF_SERVICE")
        #expect(try await fixture.instance("web", "i1")?.member("overriddenstatus") != .string("OUT_OF_SERVICE"))
        #expect(try fixture.registry.leaseInfo(of: entry("web:i1"))?.isSuspended == false)
        await expectOK(.delete, "/api/v1/instances/web:i1/drain")
        #expect(try await fixture.status("web", "i1") == "UP")
    }

    @Test("An override that is set during a drain outlasts it")
    func override() async throws {
        try await fixture.register("web", "i1")
        await expectOK(.put, "/api/v1/instances/web:i1/drain")
        await expectOK(.put, "/eureka/apps/web/i1/status?value=OUT_OF_SERVICE")
        await expectOK(.delete, "/api/v1/instances/web:i1/drain")
        try await fixture.register("web", "i1")
        #expect(try await fixture.status("web", "i1") == "OUT_OF_SERVICE")
    }

    @Test("A metadata update preserves the checks of an HTTP API instance")
    func checks() async throws {
        let body = #"""
            {"service_name":"web","instance_id":"i1","endpoint":{"type":"tcp","value":"10.0.0.1:80"},
            "checks":[{"type":"ttl","ttl":"30s"}]}
            """#
        _ = await fixture.send(.post, "/api/v1/instances", body)
        let health = try #require(try entry("i1").health)
        await expectOK(.put, "/eureka/apps/web/i1/metadata?a=b")
        #expect(try entry("i1").health == health)
        #expect(try await fixture.status("web", "i1") == "DOWN")
        await expectOK(.put, "/api/v1/instances/i1/checks/ttl")
        #expect(try await fixture.status("web", "i1") == "UP")
    }

    @Test("A drained instance joins a lowercase service only after it is undrained")
    func joining() async throws {
        try await fixture.register("WEB", "i1")
        await expectOK(.put, "/api/v1/instances/WEB:i1/drain")
        try await fixture.register("web", "i2")
        await expectOK(.put, "/eureka/apps/WEB/i1")
        try await fixture.register("WEB", "i1")
        #expect(try entry("WEB:i1").status == "OUT_OF_SERVICE")
        await expectOK(.delete, "/api/v1/instances/WEB:i1/drain")
        #expect(await fixture.send(.put, "/eureka/apps/WEB/i1").status == .notFound)
        try await fixture.register("WEB", "i1")

        // The drain also survives when the whole lowercase service disappears.
        await expectOK(.put, "/api/v1/instances/web:i1/drain")
        for id in ["i1", "i2"] { await expectOK(.delete, "/eureka/apps/WEB/\(id)") }
        try await fixture.register("WEB", "i1")
        #expect(try await fixture.status("WEB", "i1") == "OUT_OF_SERVICE")
    }

    @Test("Deltas and hash codes include drains, also of etcd values")
    func deltas() async throws {
        try await fixture.register("web", "i1")
        let (key, value) = (Array("/skydns/local/skydns/web/raw".utf8), Array(#"{"host":"10.1.0.1"}"#.utf8))
        try await fixture.registry.apply([.put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)])
        for (method, status) in [(RequestMethod.put, "OUT_OF_SERVICE"), (.delete, "UP")] {
            fixture.clock.advance(milliseconds: DeltaLog.windowMilliseconds)
            await expectOK(method, "/api/v1/hosts/10.1.0.1/drain")
            let delta = try await fixture.json("/eureka/apps/delta")
            #expect(delta.at("applications.apps__hashcode")?.stringValue == "\(status)_2_")
            let instances = delta.at("applications.application.0.instance")?.arrayValue ?? []
            #expect(instances.map { $0.member("status")?.stringValue } == [status, status])
        }
    }
}
