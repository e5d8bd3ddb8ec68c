import HTTPServer
import RegistryStore
import Testing

@Suite("Hosts and drains in the dashboard")
struct HostsTests {
    private let fixture: DashboardFixture

    init() async throws {
        fixture = try DashboardFixture(hasTenants: true)
        for (service, id, endpoint) in [
            ("web", "w1", "10.0.0.10:80"), ("web", "w2", "10.0.0.9:80"), ("db", "d1", "10.0.0.10:5432"),
            ("mail", "m1", "Mail.example:25"), ("mail", "m2", "[2001:db8::1]:25"),
        ] {
            try await fixture.register(service, endpoint, #","instance_id":"\#(id)""#, token: "mine")
        }
        try await fixture.register("theirs", "10.0.0.10:80", token: "theirs")
    }

    private func load(_ target: String) async -> DashboardFixture.Page { await fixture.load(target, token: "mine") }

    private func drain(_ host: String, _ reason: String = "") async -> HTTPStatus {
        await fixture.send("/ui/drain", ["form": "mark", "host": host, "reason": reason], token: "mine").status
    }

    private func drainedIDs(in namespace: String = "mine") -> [String] {
        fixture.registry.instances(namespace: Namespace(namespace)).filter { $0.health?.drain != nil }
            .compactMap(\.identity?.id)
    }

    @Test("Hosts are listed by health and address, and found by address or service")
    func list() async throws {
        #expect(
            await load("/ui/hosts").rowTexts == [
                "10.0.0.9 Healthy 1 web", "10.0.0.10 Healthy 2 db web", "2001:db8::1 Healthy 1 mail",
                "mail.example Healthy 1 mail",
            ])
        try await fixture.register("web", "10.0.0.11:80", #","status":"STARTING""#, token: "mine")
        #expect(await drain("10.0.0.10") == .seeOther)
        #expect(await load("/ui/hosts?q=WEB").rows == ["mine/10.0.0.11", "mine/10.0.0.10", "mine/10.0.0.9"])
        #expect(await load("/ui/hosts?q=example").rows == ["mine/mail.example"])
        #expect(await load("/ui/host?address=MAIL.example").rows == ["m1"])
        #expect(
            await fixture.load("/ui/hosts?q=0.10", token: "operator").rows == ["mine/10.0.0.10", "theirs/10.0.0.10"])
    }

    @Test("The confirmation names the services that would have no healthy instance, and changes nothing")
    func confirmation() async throws {
        try await fixture.register("db", "no address", #","text":"only text""#, token: "mine")
        let page = await load("/ui/drain?host=10.0.0.10")
        #expect(page.text.contains("db will have no healthy instance.") && page.rowTexts == ["db 1 none", "web 1 1"])
        #expect(await !load("/ui/drain?host=10.0.0.9").text.contains("no healthy instance"))
        #expect(drainedIDs().isEmpty)
    }

    @Test(
        "A host is drained and undrained in the user's namespace only",
        arguments: [("10.0.0.10", ["d1", "w1"]), ("2001:db8::1", ["m2"]), ("mail.example", ["m1"])])
    func drainAndUndrain(host: String, ids: [String]) async throws {
        #expect(await drain(host, "kernel upgrade") == .seeOther)
        #expect(drainedIDs() == ids && drainedIDs(in: "theirs").isEmpty)
        #expect(await drain(host, "another reason") == .conflict)
        #expect(await load("/ui/host?address=\(host)").text.contains(": kernel upgrade"))
        #expect(await load("/ui/drains").rowTexts.map { $0.hasPrefix("\(host) host, \(ids.count) instance") } == [true])
        #expect(await fixture.load("/ui/drains", token: "theirs").rows.isEmpty)
        #expect(await fixture.send("/ui/undrain", ["form": "mark", "host": host], token: "mine").status == .seeOther)
        #expect(drainedIDs().isEmpty)
        #expect(await load("/ui/undrain?host=\(host)").status == .conflict)
    }

    @Test("The drain of any host that the API accepts can be ended")
    func hostOfTheAPI() async throws {
        try await fixture.call(.put, "/api/v1/hosts/b%C3%BCro.test/drain", token: "mine")
        #expect(await load("/ui/undrain?host=b%C3%BCro.test").status == .ok)
        _ = await fixture.send("/ui/undrain", ["form": "mark", "host": "büro.test"], token: "mine")
        #expect(await load("/ui/drains").rows.isEmpty)
    }

    @Test("The drain of an instance that is gone is listed and can be ended")
    func absentInstance() async throws {
        try await fixture.call(.put, "/api/v1/instances/w1/drain", token: "mine")
        try await fixture.call(.delete, "/api/v1/instances/w1", token: "mine")
        let page = await load("/ui/drains")
        #expect(page.text.contains("instance, not registered") && page.text.contains("/ui/undrain?instance=w1"))
        _ = await fixture.send("/ui/undrain", ["form": "mark", "instance": "w1"], token: "mine")
        #expect(await load("/ui/drains").rows.isEmpty)
    }

    @Test("Forms need the CSRF token and a valid host")
    func rejections() async {
        for path in ["/ui/drain", "/ui/undrain"] {
            #expect(
                await fixture.send(path, ["form": "other", "host": "10.0.0.9"], token: "mine").status == .forbidden)
            #expect(
                await fixture.send(path, ["form": "other", "host": "10.0.0.9"], token: "operator").status == .forbidden)
        }
        for host in ["", "10.0.0.9:80", "10.0.0.9:0", "10.0.0.256", "../instances/w1"] {
            #expect(await drain(host) == .badRequest)
            #expect(await load("/ui/drain?host=\(host)").status == .badRequest)
        }
        #expect(await fixture.load("/ui/host?address=10.0.0.9&ns=mine", token: "operator").text.contains("Drain host"))
        #expect(await load("/ui/drains").rows.isEmpty)
    }
}
