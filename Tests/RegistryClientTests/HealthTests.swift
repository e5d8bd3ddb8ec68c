import RegistryClient
import Testing

@Suite("Checks, drains and policies", .timeLimit(.minutes(2)))
struct HealthTests {
    private static func instance(_ checks: InstanceCheck...) -> NewInstance {
        var instance = NewInstance("web", at: "10.0.0.1:80")
        (instance.id, instance.checks) = ("one", checks)
        return instance
    }

    @Test("A TTL check follows its reports, and writing the instance back retains its checks and its own status")
    func reports() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        let grant = try await client.registerOnce(Self.instance(.ttl(.seconds(60))))
        #expect(grant.health?.state == .critical)
        try await client.reportCheck(of: "one")
        try await until { try await client.instances(of: "web").first?.health?.state == .passing }

        try await client.reportCheck(of: "one", state: .critical, output: "disk full")
        try await until { try await client.instances(of: "web").isEmpty }
        let found = try #require(await client.instances(of: "web", status: nil).first)
        #expect(found.status == .down && found.ownerStatus == .up)
        let result = try #require(found.health?.checks.first)
        #expect(result.id == "ttl" && result.kind == .ttl && result.output == "disk full" && result.since != nil)

        try await client.replace("one", with: NewInstance(found))
        try await client.reportCheck(of: "one", state: .warning)
        try await until { try await client.instances(of: "web").first?.health?.state == .warning }
        let failure = await #expect(throws: RegdnsError.self) { try await client.reportCheck("other", of: "one") }
        #expect(failure?.code == .gone)
    }

    @Test("Every option of a check is returned by a lookup, and only managed registrations get a lease")
    func definitions() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        var https = InstanceCheck.https("/healthz?full")
        (https.id, https.host, https.port, https.method, https.body) = ("page", "127.0.0.1", 1, "POST", "ping")
        (https.headers, https.expectedStatuses) = (["Accept": ["a", "b"]], [200...200, 300...399])
        (https.followsRedirects, https.tlsServerName, https.tlsSkipsVerification) = (false, "web.test", true)
        var grpc = InstanceCheck.grpc(service: "shop.Cart", usesTLS: true)
        grpc.id = "rpc"
        var instance = NewInstance("web", at: "127.0.0.1:1")
        instance.checks = [https, grpc].map { check in
            var check = check
            (check.interval, check.timeout, check.rise, check.fall) = (.seconds(90), .milliseconds(1_500), 2, 3)
            return check
        }
        let grant = try await client.registerOnce(instance)
        #expect(grant.lease == nil)
        #expect(try await client.instances(of: "web", status: nil).first?.checks == instance.checks)

        let registration = try await client.register(instance)
        #expect(registration.lease == .seconds(30))
        try await registration.update { $0.tags = ["v2"] }
        #expect(registration.lease == .seconds(30))
        try await registration.deregister()
    }

    @Test("Instances and hosts are drained and undrained separately")
    func drains() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        let failure = await #expect(throws: RegdnsError.self) { try await client.drain(.instance("one")) }
        #expect(failure?.code == .gone)
        _ = try await client.registerOnce(Self.instance())
        #expect(try await client.instances(of: "web").map(\.health) == [nil])

        try await client.drain(.host("10.0.0.1"), reason: "rack")
        try await client.drain(.instance("one"), reason: "disk")
        #expect(Set(try await client.drains().map(\.target)) == [.host("10.0.0.1"), .instance("one")])
        let health = try #require(await client.instance("one")?.health)
        #expect(health.state == .maintenance && health.reason == "disk" && health.drain?.target == .instance("one"))

        #expect(try await client.undrain(.instance("one")))
        #expect(try await client.undrain(.instance("one")) == false)
        #expect(try await client.instance("one")?.health?.drain?.target == .host("10.0.0.1"))
        #expect(try await client.undrain(.host("10.0.0.1")))
        #expect(try await client.undrain(.host("10.0.0.1")) == false)
        #expect(try await client.instances(of: "web").count == 1)
    }

    @Test("Policies can be set, read, listed and deleted")
    func policies() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        #expect(try await client.policy(of: "web") == nil)
        let policy = ServicePolicy(failOpenPercent: 50, failover: true, weighted: true, maxAnswers: 2)
        try await client.setPolicy(policy, of: "web")
        #expect(try await client.policy(of: "web") == policy)
        #expect(try await client.policies().map(\.service) == ["web"])
        let failure = await #expect(throws: RegdnsError.self) {
            try await client.setPolicy(ServicePolicy(maxAnswers: 0), of: "web")
        }
        #expect(failure?.code == .refused)
        #expect(try await client.deletePolicy(of: "web"))
        #expect(try await client.deletePolicy(of: "web") == false)
    }

    @Test("A server that ignores checks causes an error, and the instance is deregistered")
    func olderServer() async throws {
        let server = try await ScriptedRegistry { request in
            let isKnown = request.line.hasSuffix("/instances") || request.line.hasSuffix("/instances/one")
            return isKnown ? .init(json: ["id": "one"]) : .init(status: 404)
        }
        let client = try RegdnsClient(server.url)
        let failure = await #expect(throws: RegdnsError.self) { try await client.register(Self.instance(.tcp)) }
        #expect(failure?.code == .refused && failure?.why.contains("ignored the health checks") == true)
        for line in ["POST /api/v1/instances", "GET /api/v1/instances/one", "DELETE /api/v1/instances/one"] {
            #expect(await server.requests.next()?.line == line)
        }
        // A missing route must not look like a missing policy or drain.
        await #expect(throws: RegdnsError.self) { try await client.policy(of: "web") }
        await #expect(throws: RegdnsError.self) { try await client.undrain(.instance("one")) }
    }
}
