import Foundation
import HTTPClient
import RegdnsTestKit
import RegistryClient
import Testing

/// The library against real servers.
@Suite("RegdnsClient against real servers", .timeLimit(.minutes(2)))
struct ServerTests {
    @Test("Every registered property of an instance is returned by a lookup")
    func everything() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        var instance = NewInstance("web", at: "http://10.0.0.1:80")
        #expect(instance.type == .http)
        (instance.id, instance.tags, instance.lease) = ("one", ["v1", "eu"], .time(.milliseconds(59_500)))
        (instance.answerTTL, instance.priority, instance.weight) = (.seconds(9), 3, 4)
        (instance.text, instance.metadata) = ("a text", ["zone": "a", "cores": 4, "tls": false])
        let registration = try await client.register(instance)
        #expect(registration.id == "one" && registration.lease == .seconds(60))

        let found = try #require(await client.instances(of: "web", tags: ["eu"]).first)
        #expect(found.isUp && found.status == .up && found.endpoint == "http://10.0.0.1:80" && found.type == .http)
        #expect(found.tags == ["v1", "eu"] && found.lease == .seconds(60) && found.answerTTL == .seconds(9))
        #expect(found.priority == 3 && found.weight == 4 && found.text == "a text")
        #expect(found.metadata == ["zone": "a", "cores": 4, "tls": false])
        #expect(found.names.contains("web.skydns.local") && found.dnsReason == nil)
        #expect(try await client.instance("one")?.service == "web")
        #expect(try await client.services() == ["web"])

        // Setting the status by ID preserves the other properties.
        try await client.setStatus(.outOfService, of: "one")
        #expect(try await client.instances(of: "web").isEmpty)
        let out = try #require(await client.instances(of: "web", status: nil).first)
        #expect(out.status == .outOfService && NewInstance(out).metadata == instance.metadata && out.weight == 4)
        try await registration.setStatus(.up)
        #expect(try await client.instances(of: "web").count == 1)

        try await registration.deregister()
        #expect(try await client.instance("one") == nil)
        #expect(try await client.deregister("one") == false)
        let failure = await #expect(throws: RegdnsError.self) { try await client.renew("one") }
        #expect(failure?.code == .gone)
    }

    @Test("Registrations share an instance, and wait while another service has their ID")
    func holders() async throws {
        let server = try await RegistryProcess()
        let notices = Notices()
        let client = try RegdnsClient(server.url, settings: notices.settings)
        var instance = NewInstance("web", at: "10.0.0.1:80")
        (instance.id, instance.lease) = ("one", .time(.seconds(3)))
        let (first, second) = (try await client.register(instance), try await client.register(instance))
        try await first.deregister()
        #expect(try await client.instance("one")?.service == "web")

        var other = NewInstance("api", at: "10.0.0.2:80")
        other.id = "one"
        #expect(try await client.registerOnce(other).replaced?.service == "web")
        #expect(await notices.wait(for: .idTaken)?.id == "one")
        await #expect(throws: RegdnsError.self) { try await second.setStatus(.starting) }
        try await client.deregister("one")
        #expect(await notices.wait(for: .idRegained)?.id == "one")

        try await second.update { $0.endpoint = "10.0.0.3:80" }
        _ = try await client.registerOnce(other)
        try await second.deregister()
        #expect(try await client.instance("one")?.service == "api")
    }

    @Test("Definitions can be created, read and deleted, and keep their custom fields")
    func definitions() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        #expect(try await client.definition(of: "web") == nil)
        var definition = ServiceDefinition(["owner": "team a", "requirements": ["disk": 1]])
        definition.dockerHash = "team/web@sha256:1f"
        (definition.softRoundTrip, definition.processors, definition.memory) = (20, 1.5, nil)
        #expect(try await client.define("web", as: definition))
        #expect(try await client.define("web", as: definition) == false)
        let found = try #require(await client.definition(of: "web"))
        #expect(found == definition && found.processors == 1.5 && found.softRoundTrip == 20)
        #expect(found.json.member("requirements")?.member("disk") == 1)
        #expect(try await client.definitions().map(\.service) == ["web"])
        #expect(try await client.undefine("web"))
        #expect(try await client.undefine("web") == false)
    }

    @Test("Errors carry a code, the server and its reason")
    func failures() async throws {
        let server = try await RegistryProcess()
        func failure(_ call: () async throws -> Void) async -> RegdnsError? {
            await #expect(throws: RegdnsError.self) { try await call() }
        }
        for address in ["", "ftp://h", "http://h?x"] {
            #expect(await failure { _ = try RegdnsClient(address) }?.code == .badAddress)
        }
        #expect(await failure { _ = try RegdnsClient(server.url, token: "a\nb") }?.code == .badSettings)
        var settings = RegdnsClient.Settings()
        settings.certificates.authorities = "none"
        #expect(await failure { _ = try RegdnsClient("https://127.0.0.1:1", settings: settings) }?.code == .badSettings)

        let away = await failure { _ = try await RegdnsClient("http://127.0.0.1:1").services() }
        #expect(away?.code == .unreachable && away?.servers == ["http://127.0.0.1:1"])
        let refused = await failure { _ = try await RegdnsClient(server.url).register(NewInstance("", at: "h:1")) }
        #expect(refused?.code == .refused && refused?.status == 400)
        #expect(refused?.why == "Service name is required (service_name: missing or empty)")
        let stranger = await failure {
            try await RegdnsClient(server.url, token: "stranger").keepRegistered(NewInstance("web", at: "h:1"))
        }
        #expect(stranger?.code == .unauthorized && stranger?.status == 401)
        let changes = try RegdnsClient(server.url, token: "stranger").changes()
        #expect(await failure { for try await _ in changes {} }?.code == .unauthorized)
    }

    @Test("Registrations and watches recover after a server restarts without its data")
    func restart() async throws {
        let port = try #require(await FreePorts.take(1).first)
        var server = try await RegistryProcess(port: port)
        let notices = Notices()
        let client = try RegdnsClient(server.url, settings: notices.settings)
        var instance = NewInstance("web", at: "10.0.0.1:80")
        instance.lease = .time(.seconds(3))
        let registration = try await client.register(instance)
        // Watch the service, which has only this instance.
        var changes = client.changes(of: "web").makeAsyncIterator()
        var list: [ServiceInstance] = []
        list.apply(try await changes.one())
        #expect(list.map(\.id) == [registration.id])

        try await server.kill()
        #expect(await notices.wait(for: .waiting) != nil)
        server = try await RegistryProcess(port: port)
        #expect(await notices.wait(for: .registeredAgain)?.id == registration.id)
        try await until { try await client.instances(of: "web").count == 1 }
        list = []
        while list.isEmpty { list.apply(try await changes.one()) }
        #expect(list.map(\.id) == [registration.id])
        try await registration.deregister()
        while !list.isEmpty { list.apply(try await changes.one()) }
    }

    @Test("When one of two servers dies, the registration and the watch fail over to the other")
    func failover() async throws {
        let (first, second) = (try await RegistryProcess(), try await RegistryProcess())
        let notices = Notices()
        let client = try RegdnsClient(first.url, second.url, settings: notices.settings)
        var instance = NewInstance("web", at: "10.0.0.1:80")
        instance.lease = .time(.seconds(3))
        let registration = try await client.register(instance)
        var changes = client.changes(of: "web").makeAsyncIterator()
        guard case .all(let before) = try await changes.one() else { throw CancellationError() }
        #expect(before.count == 1)
        try await first.kill()
        guard case .all = try await changes.one() else { throw CancellationError() }
        let there = try RegdnsClient(second.url)
        try await until { try await there.instances(of: "web").map(\.id) == [registration.id] }
        try await registration.deregister()
        #expect(try await there.instances(of: "web").isEmpty)
    }

    @Test("A watch leaves a node that streams events but cannot list the instances")
    func unconfirmedNode() async throws {
        let lone = try await RegistryProcess(["--gossip", "127.0.0.1:0", "--cluster-size", "2"])
        let other = try await RegistryProcess()
        _ = try await RegdnsClient(other.url).registerOnce(NewInstance("web", at: "10.0.0.1:80"))
        var changes = try RegdnsClient(lone.url, other.url).changes(of: "web").makeAsyncIterator()
        guard case .all(let instances) = try await changes.one() else { throw CancellationError() }
        #expect(instances.count == 1)
    }

    @Test("Thousands of registrations share a few connections and a few heartbeat requests")
    func many() async throws {
        let server = try await RegistryProcess()
        let clock = ManualClock()
        var settings = RegdnsClient.Settings()
        settings.clock = clock
        let client = try RegdnsClient(server.url, settings: settings)
        let registrations = try await withThrowingTaskGroup { group in
            for number in 0..<2_000 {
                group.addTask {
                    var instance = NewInstance("web", at: "10.0.0.1:\(number + 1)")
                    instance.lease = .time(.seconds(300))
                    return try await client.register(instance)
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        let other = try RegdnsClient(server.url)
        var heartbeats: [String: String?] = [:]
        for instance in try await other.instances(of: "web") { heartbeats[instance.id] = instance.lastHeartbeat }
        #expect(heartbeats.count == registrations.count)
        // Make all heartbeats due at the same time.
        let before = client.servers.current.counts.requests
        clock.advance(by: .seconds(100))
        try await until {
            try await other.instances(of: "web").allSatisfy { $0.lastHeartbeat != heartbeats[$0.id] ?? nil }
        }
        #expect(client.servers.current.counts.requests - before < registrations.count / 10)
        #expect(client.servers.current.counts.connections <= 16)
    }

    @Test("An HTTPS server is trusted only with its CA bundle")
    func tls() async throws {
        let authority = try await TestCA()
        let own = try await authority.issue("server", names: "IP:127.0.0.1")
        let server = try await RegistryProcess(["--tls-cert", own.certificate, "--tls-key", own.key])
        var settings = RegdnsClient.Settings()
        settings.certificates.authorities = try String(contentsOfFile: authority.certificate, encoding: .utf8)
        #expect(try await RegdnsClient(server.url, settings: settings).services() == [])
        let failure = await #expect(throws: RegdnsError.self) { try await RegdnsClient(server.url).services() }
        #expect(failure?.code == .unreachable)
    }
}
