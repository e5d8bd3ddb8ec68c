import APISupport
import DNSServer
import HTTPServer
import RegistryStore
import ServerRuntime
import Testing

@testable import Dashboard

@Suite("The status of instances")
struct ServicePageTests {
    private static let checked = #","checks":[{"type":"tcp"}]"#

    private static func result(_ state: HealthState, _ output: String) -> CheckResult {
        CheckResult(id: "tcp", type: "tcp", state: state, output: output, since: 0)
    }

    @Test(
        "A check's output is split so that its cause comes first",
        arguments: [
            (
                "HTTP GET http://[::1]:80/up: 503 Service Unavailable Output: a: b\nc",
                StatusCause(text: "503 Service Unavailable", context: "HTTP GET http://[::1]:80/up", output: "a: b\nc")
            ),
            (
                "TCP connect 10.0.0.1:80: connection refused",
                StatusCause(text: "connection refused", context: "TCP connect 10.0.0.1:80")
            ),
            ("disk: 99 % full\n\n/var", StatusCause(text: "disk: 99 % full", context: "check tcp", output: "/var")),
            (
                "HTTP is down\nsince: today",
                StatusCause(text: "HTTP is down", context: "check tcp", output: "since: today")
            ),
            ("", StatusCause(text: "no output", context: "check tcp")),
        ])
    func causes(output: String, cause: StatusCause) { #expect(StatusCause(Self.result(.critical, output)) == cause) }

    @Test("Each instance has one status with its whole cause, and those that need attention come first")
    func statuses() async throws {
        let fixture = try DashboardFixture(routing: [
            "standby": .standby(priority: 20, active: 10), "open": .failingOpen,
        ])
        for id in ["up", "warning", "failed", "open", "pending", "drained"] {
            try await fixture.register("web", "10.0.0.1:80", #","instance_id":"\#(id)""# + Self.checked)
        }
        try await fixture.register("web", "10.0.0.1:80", #","instance_id":"standby""#)
        try await fixture.register("web", "10.0.0.1:80", #","instance_id":"starting","status":"STARTING""#)
        let long = String(repeating: "x", count: 900)
        try fixture.amend("up") { $0.results = [Self.result(.passing, "ok")] }
        try fixture.amend("warning") { $0.results = [Self.result(.warning, "slow")] }
        try fixture.amend("failed") { $0.results = [Self.result(.critical, "TCP connect 10.0.0.1:80: \(long)")] }
        for id in ["open", "drained"] { try fixture.amend(id) { $0.results = [Self.result(.critical, "stuck")] } }
        try fixture.amend("drained") { $0.drain = Drain(reason: "new disk", since: 0) }

        let page = await fixture.load("/ui/service?name=web")
        let expected = [
            "failed Check failed \(long) TCP connect 10.0.0.1:80", "open In DNS, failing open stuck check tcp",
            "starting STARTING only instances with the status UP resolve", "pending Waiting for a check no result yet",
            "drained Drained new disk stuck check tcp", "warning In DNS, with a warning slow check tcp",
            "standby Standby failover prefers priority 10 to its priority 20", "up In DNS 10.0.0.1:80",
        ]
        #expect(page.rowTexts.count == expected.count)
        for (row, start) in zip(page.rowTexts, expected) { #expect(row.hasPrefix(start)) }
        #expect(page.text.contains("DNS returns 3 of 8 instances"))
    }

    @Test("A standby whose check has failed is not shown as healthy")
    func failingStandby() async throws {
        let fixture = try DashboardFixture(routing: ["i1": .standby(priority: 20, active: 10)])
        try await fixture.register("web", "10.0.0.1:80", #","instance_id":"i1""# + Self.checked)
        try fixture.amend("i1") { $0.results = [Self.result(.critical, "stuck")] }
        let rows = await fixture.load("/ui/service?name=web").rowTexts
        #expect(rows.first?.hasPrefix("i1 Check failed stuck check tcp failover prefers") == true)
    }

    @Test("The banner about moved checks links to their instances, which name the home and the reason")
    func movedChecks() async throws {
        var providers = StatusProviders()
        providers.degradations = { [.init(what: "health checks", why: "they moved", code: .checksMoved)] }
        let fixture = try DashboardFixture(providers: providers)
        try await fixture.register("web", "10.0.0.1:80", #","instance_id":"moved""# + Self.checked)
        try await fixture.register("web", "10.0.0.2:80", Self.checked)
        try fixture.amend("moved") { $0.move(to: "n2", because: "n1 got no response") }
        let link = try #require(await fixture.load("/ui/").text.firstMatch(of: /href="([^"]*)">Show the instances/))
        let list = await fixture.load(String(link.output.1))
        #expect(list.rows == ["moved"])
        for text in [list.text, await fixture.load("/ui/instance?id=moved").text] {
            #expect(text.contains("Checks moved from their home n1 to n2, because n1 got no response"))
        }
    }
}
