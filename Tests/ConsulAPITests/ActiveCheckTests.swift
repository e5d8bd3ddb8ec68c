import HealthChecks
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Active checks", .timeLimit(.minutes(1)))
struct ActiveCheckTests {
    private static func service(_ options: String = "") -> String {
        #"{"Name":"web","Address":"10.1.0.1","Check":{"HTTP":"http://10.1.0.1/health","Interval":"2s"\#(options)}}"#
    }

    private static func definition(_ fields: String) throws -> ProbeDefinition {
        let body = Array(#"{"Name":"c","Interval":"10s",\#(fields)}"#.utf8)
        return try #require(
            ProbeDefinition(Check(agent: ServiceRecord.members(of: body), id: nil, name: nil)))
    }

    @Test("A service resolves only while its probes pass")
    func transitions() async throws {
        let fixture = try ConsulFixture()
        let task = Task { await fixture.api.runChecks { Issue.record("\($0)") } }
        defer { task.cancel() }
        try await fixture.following {
            try await fixture.register(Self.service())
            #expect(fixture.entry()?.isAnswered == false && fixture.entry()?.health?.allowsFailOpen == false)
            try await fixture.until { fixture.api.checkCount == 1 }
            fixture.scheduler.report(.passing, "200")
            try await fixture.until { fixture.entry()?.isAnswered == true }
            fixture.scheduler.report(.critical, "500")
            try await fixture.until { fixture.entry()?.isAnswered == false }
            #expect(try await fixture.json("/v1/health/checks/web").at("0 Output")?.stringValue == "500")
            #expect(fixture.entry()?.health?.allowsFailOpen == true)
            try await fixture.put("/v1/agent/service/deregister/web")
            try await fixture.until { fixture.api.checkCount == 0 }
            #expect(fixture.scheduler.targets.isEmpty)
        }
    }

    @Test("Results and repeated registrations neither reschedule a check nor reset its health")
    func incremental() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(Self.service())
        await fixture.probe(.passing)
        let revision = fixture.registry.revision
        fixture.clock.advance(milliseconds: 5_000)
        try await fixture.register(Self.service())
        await fixture.reconcile()
        #expect(fixture.registry.revision == revision && fixture.scheduler.setCount == 1)

        try await fixture.put("/v1/agent/service/deregister/web")
        try await fixture.register(Self.service())
        await fixture.reconcile()
        #expect(fixture.entry()?.isAnswered == false, "a new registration does not inherit the last result")
    }

    @Test("A failing check is a warning from FailuresBeforeWarning until FailuresBeforeCritical")
    func warningPeriod() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(Self.service(#","FailuresBeforeWarning":2,"FailuresBeforeCritical":5"#))
        await fixture.probe(.passing)
        #expect(fixture.scheduler.targets.map { [$0.check.fall, $0.warningProbes] } == [[2, 3]])
    }

    @Test("A heartbeat reaches the TTL check of a container, but only in its namespace")
    func containerHeartbeat() async throws {
        let fixture = try ConsulFixture()
        var check = HealthCheck(id: "ttl", kind: .ttl)
        check.ttl = .seconds(30)
        let target = ProbeTarget(check: check, instanceHost: .none, instancePort: 0)
        let (running, group) = (fixture.api.checks.running, RunningChecks.Group(.default, "container"))
        running.set(group, to: [.init(target, initial: .pending(check, since: 0))], instance: "h:web:80") {}
        try await fixture.put("/v1/agent/check/warn/service:h:web:80?note=slow")
        #expect(running.status(of: group)["ttl"]?.result.reason == "check ttl is warning: slow")
        #expect(await fixture.send(.put, "/v1/agent/check/pass/h:web:80").status == .notFound)
        #expect(!running.report(.passing, output: "", of: "h:web:80", in: Namespace.default.with(.consul)))
    }

    @Test("A node's active check applies to its services")
    func nodeCheck() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web"}"#)
        try await fixture.put("/v1/agent/check/register", #"{"Name":"front","TCP":"10.0.0.1:80","Interval":"5s"}"#)
        #expect(fixture.entry()?.isAnswered == false)
        await fixture.probe(.passing)
        #expect(fixture.entry()?.isAnswered == true)
        await fixture.probe(.critical, "refused")
        #expect(fixture.entry()?.health?.reason == "check front is critical: refused")
    }

    @Test("Results are stored while the disk is full")
    func fullDisk() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(Self.service())
        try await fixture.register(#"{"Name":"db","Check":{"TTL":"9s","Status":"passing"}}"#)
        await fixture.probe(.passing)
        fixture.registry.setPersistenceFailure(.unavailable(reason: "disk full", retryAfterSeconds: 1))
        await fixture.probe(.critical)
        try await fixture.put("/v1/agent/check/fail/service:db")
        #expect(fixture.entry()?.isAnswered == false && fixture.entry("n1:db")?.isAnswered == false)
    }

    @Test("Consul's options are translated for the scheduler")
    func options() throws {
        let http = try Self.definition(
            #""HTTP":"https://ops:se%73ame@[10.1.0.1]/a?b=[c]#d","Header":{"Host":["blog"]},"DisableRedirects":true,"#
                + #""TLSSkipVerify":true,"TLSServerName":"tls","Timeout":"1000h","SuccessBeforePassing":3"#
        ).check
        #expect(http.kind == .https && http.host == "10.1.0.1" && http.port == 443 && http.path == "/a?b=[c]")
        #expect(
            http.headers.map { "\($0.name): \($0.value)" } == ["Host: blog", "Authorization: Basic b3BzOnNlc2FtZQ=="])
        #expect(!http.followsRedirects && http.tlsSkipsVerification && http.tlsServerName == "tls")
        #expect(http.timeout == HealthCheck.maxTimeout && http.rise == 3 && http.fall == 1)
        let grpc = try Self.definition(#""GRPC":"[2001:db8::1]:9/my.Service","GRPCUseTLS":true"#).check
        #expect(grpc.host == "2001:db8::1" && grpc.grpcService == "my.Service" && grpc.grpcUsesTLS)
    }

    /// Check targets for a service at 10.1.0.1, whether the client is local, and whether the check is accepted.
    private static let targets: [(String, isLocalRequest: Bool, isAccepted: Bool)] = [
        (#""HTTP":"http://10.1.0.1:80/""#, false, true), (#""HTTP":"https://10.1.0.1/x""#, false, true),
        (#""TCP":"10.1.0.1:80""#, false, true), (#""GRPC":"10.1.0.1:80/my.Service""#, false, true),
        (#""HTTP":"http://[10.1.0.1]:80/health""#, false, true), (#""HTTP":"http://[10.1.0.2]:80/""#, false, false),
        (#""HTTP":"http://10.1.0.2:80/""#, false, false), (#""HTTP":"http://10.1.0.1@10.1.0.2/""#, false, false),
        (#""HTTP":"http://localhost:80/""#, false, false), (#""HTTP":"http://localhost:80/""#, true, true),
        (#""TCP":"127.0.0.1:80""#, false, false), (#""TCP":"[::1]:80""#, false, false),
        (#""TCP":"127.0.0.1:80""#, true, true), (#""TCP":"0.0.0.0:80""#, false, false),
        (#""HTTP":"http://10.1.0.2:80/""#, true, false), (#""HTTP":"http://other.example/""#, true, true),
        (#""TCP":"10.1.0.1""#, true, false), (#""HTTP":"10.1.0.1:80""#, true, false),
        (#""HTTP":"http://10.1.0.1/","TLSSkipVerify":true"#, true, true),
        (#""TCP":"10.1.0.1:80","FailuresBeforeWarning":3,"FailuresBeforeCritical":2"#, true, false),
    ]

    @Test("A check may target only the service's own address, or loopback for a local client", arguments: targets)
    func allowedTargets(target: String, isLocalRequest: Bool, isAccepted: Bool) async throws {
        let fixture = try ConsulFixture()
        let body = #"{"Name":"web","Address":"10.1.0.1","Check":{"Interval":"10s",\#(target)}}"#
        let response = await fixture.send(
            .put, "/v1/agent/service/register", body, peer: isLocalRequest ? "127.0.0.1" : "10.7.0.1")
        #expect(response.status == (isAccepted ? .ok : .badRequest), "\(response.text)")
        #expect(fixture.registry.instances(namespace: .default).isEmpty != isAccepted)
    }

    @Test(
        "Registrations are accepted and rejected as in Consul",
        arguments: [
            ("agent/service", #"{"Name":"web","check":{}}"#, true),
            ("agent/service", #"{"Name":"web","Check":{"TTL":"","Header":{},"TLSSkipVerify":false}}"#, true),
            ("agent/service", #"{"Name":"web","Address":"0.0.0.0"}"#, false),
            ("catalog", #"{"Node":"printer","SkipNodeUpdate":true,"Check":{"Name":"toner"}}"#, true),
            ("catalog", #"{"Node":"other","SkipNodeUpdate":true}"#, false),
        ])
    func registrations(route: String, body: String, isAccepted: Bool) async throws {
        let fixture = try ConsulFixture()
        try await fixture.put("/v1/catalog/register", #"{"Node":"printer","Address":"10.1.0.7"}"#)
        let response = await fixture.send(.put, "/v1/\(route)/register", body)
        #expect(response.status == (isAccepted ? .ok : .badRequest), "\(response.text)")
        #expect(fixture.api.changes.node("printer", in: .default)?.address == "10.1.0.7")
    }

    /// Cloud metadata services use link-local addresses.
    @Test("Link-local targets are rejected", arguments: ["169.254.9.9", "[fe80::9]"])
    func linkLocal(address: String) throws {
        let probe = try Self.definition(#""TCP":"\#(address):80""#)
        #expect(throws: APIError.self) { try probe.validate(at: address, isLocalRequest: true, policy: TargetPolicy()) }
    }
}
