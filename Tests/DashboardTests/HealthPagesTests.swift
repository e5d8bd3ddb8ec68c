import APISupport
import HTTPServer
import RegistryStore
import Testing

@Suite("Health in the dashboard")
struct HealthPagesTests {
    private let fixture: DashboardFixture

    init() throws { fixture = try DashboardFixture() }

    private func entry(_ id: String) throws -> Entry {
        try #require(fixture.registry.entry(namespace: .default, id: id))
    }

    @Test("A failed check and maintenance look different, and their texts are escaped")
    func states() async throws {
        try await fixture.register("web", "10.0.0.1:80", #","instance_id":"i1","checks":[{"type":"ttl","ttl":"9s"}]"#)
        try await fixture.register("web", "10.0.0.2:80", #","instance_id":"i2""#)
        try await fixture.register("web", "10.0.0.3:80")
        try await fixture.call(.put, "/api/v1/instances/i1/checks/ttl")
        try await fixture.call(.put, "/api/v1/instances/i1/checks/ttl", #"{"state":"critical","output":"<b>disk"}"#)
        try await fixture.call(.put, "/api/v1/instances/i2/drain", #"{"reason":"<b>upgrade"}"#)
        try await fixture.call(.put, "/api/v1/policies/web", #"{"weighted":true,"max_answers":2}"#)
        let failed = #"<span class="status bad">Check failed</span>"#
        let drained = #"<span class="status maintenance">Drained</span>"#
        let (output, reason) = ("&lt;b&gt;disk", "&lt;b&gt;upgrade")
        let pages: [(target: String, parts: [String])] = [
            ("/ui/", ["1 unhealthy, 1 drained", output]),
            ("/ui/service?name=web", [failed, drained, output, reason, "order by weight, at most 2 answers"]),
            ("/ui/instances", [failed, drained, output, reason]),
            ("/ui/instance?id=i1", [failed, "<code>&lt;b&gt;disk</code>", "ttl 9s", "Drain…"]),
            ("/ui/instance?id=i2", [drained, reason, "Undrain…", "Set to OUT_OF_SERVICE"]),
            ("/ui/changes", ["check failed</span>: " + output, "drained</span>: " + reason]),
            ("/ui/hosts", [output, reason]), ("/ui/drains", [reason]), ("/ui/undrain?instance=i2", [reason]),
        ]
        for (target, parts) in pages {
            let text = await fixture.load(target).text
            for part in parts { #expect(text.contains(part), "\(target) lacks \(part)") }
            #expect(!text.contains("<b>"))
        }
    }

    @Test("Forms drain and undrain an etcd value and its host, and need the CSRF token")
    func forms() async throws {
        let (key, value) = (Array("/skydns/local/skydns/web/raw".utf8), Array(#"{"host":"10.0.0.1"}"#.utf8))
        try await fixture.registry.apply([.put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)])
        let id = try #require(fixture.registry.entry(namespace: .default, key: key)?.identity?.id)
        #expect(await fixture.load("/ui/change?id=\(id)&to=drain").text.contains(#"name="reason""#))
        #expect(await fixture.send("/ui/change", ["form": "other", "id": id, "to": "drain"]).status == .forbidden)
        #expect(await fixture.send("/ui/change", ["form": "mark", "id": id, "to": "undrain"]).status == .conflict)
        _ = await fixture.send("/ui/change", ["form": "mark", "id": id, "to": "drain", "reason": "upgrade"])
        #expect(try entry(id).health?.reason == "upgrade")
        #expect(await fixture.load("/ui/service?name=web&status=not-up").rows == [id])
        try await fixture.call(.put, "/api/v1/hosts/10.0.0.1/drain")
        _ = await fixture.send("/ui/change", ["form": "mark", "id": id, "to": "undrain"])
        #expect(await fixture.load("/ui/instance?id=\(id)").text.contains("Undrain host…"))
        _ = await fixture.send("/ui/change", ["form": "mark", "id": id, "to": "undrain-host"])
        #expect(try entry(id).health == nil)
    }

    @Test("A status change preserves loopback checks and the drain, and pages omit check headers")
    func statusChange() async throws {
        let body = #"""
            {"service_name":"web","instance_id":"i1","endpoint":{"type":"tcp","value":"127.0.0.1:80"},
            "checks":[{"type":"http","path":"/healthz","headers":{"Authorization":"secret"}}]}
            """#
        try await fixture.call(.post, "/api/v1/instances", body)
        try await fixture.call(.put, "/api/v1/instances/i1/drain")
        let before = try entry("i1")
        #expect(await fixture.send("/ui/change", ["form": "mark", "id": "i1", "to": "STARTING"]).status == .seeOther)
        let after = try entry("i1")
        #expect(after.instance?.ownerStatus == "STARTING" && after.health == before.health && after.lease == nil)
        let text = await fixture.load("/ui/instance?id=i1").text
        #expect(text.contains("http /healthz, every 10s") && !text.contains("secret"))
    }
}
