import RegistryClient
import Synchronization
import Testing

/// Heartbeats and re-registration, with a manual clock and a scripted server.
@Suite("Lease renewal", .timeLimit(.minutes(1)))
struct LeaseRenewalTests {
    private let clock = ManualClock()

    private func client(_ servers: ScriptedRegistry...) throws -> RegdnsClient {
        var settings = RegdnsClient.Settings()
        settings.clock = clock
        return try RegdnsClient(servers: servers.map(\.url), settings: settings)
    }

    @Test("Heartbeats are sent within a third of the lease, with jitter")
    func schedule() async throws {
        let server = try await ScriptedRegistry { _ in .init(json: ["id": "a", "ttl": 30]) }
        let registration = try await client(server).register(NewInstance("web", at: "10.0.0.1:80"))
        #expect(await server.requests.next()?.line == "POST /api/v1/instances")
        var pauses: Set<Duration> = []
        for _ in 0..<20 {
            let pause = try #require(await clock.sleeps.next())
            #expect(pause >= .seconds(7) && pause <= .seconds(10))
            pauses.insert(pause)
            clock.advance(by: pause)
            #expect(await server.requests.next()?.line == "PUT /api/v1/instances/a/heartbeat")
        }
        #expect(pauses.count > 10)
        try await registration.deregister()
        #expect(await server.requests.next()?.line == "DELETE /api/v1/instances/a")
    }

    @Test("Retries back off to the heartbeat interval, and a lost instance is registered again")
    func loss() async throws {
        let status = Mutex(503)
        let server = try await ScriptedRegistry { request in
            guard request.line.hasSuffix("heartbeat") else { return .init(json: ["id": "a", "ttl": 30]) }
            return .init(status: status.withLock { $0 })
        }
        let registration = try await client(server).register(NewInstance("web", at: "10.0.0.1:80"))
        _ = await server.requests.next()
        var last: Duration = .zero
        for _ in 0..<12 {
            last = try #require(await clock.sleeps.next())
            #expect(last <= .seconds(10))
            clock.advance(by: last)
            #expect(await server.requests.next()?.line == "PUT /api/v1/instances/a/heartbeat")
        }
        #expect(last > .seconds(7))
        // A new sleep means that the last response has been handled.
        let pause = try #require(await clock.sleeps.next())
        status.withLock { $0 = 410 }
        clock.advance(by: pause)
        #expect(await server.requests.next()?.line == "PUT /api/v1/instances/a/heartbeat")
        let again = try #require(await server.requests.next())
        #expect(again.line == "POST /api/v1/instances" && again.body?.member("instance_id") == "a")
        try await registration.deregister()
    }

    @Test("A client's heartbeats are batched, and an instance reported as gone is registered again")
    func together() async throws {
        let server = try await ScriptedRegistry { request in
            if request.line == "POST /api/v1/heartbeats" { return .init(json: ["renewed": 2, "gone": ["b"]]) }
            return .init(json: ["id": request.body?.member("instance_id") ?? "", "ttl": 30])
        }
        let client = try client(server)
        let registrations = try await register(["a", "b", "c"], client)
        try await wakeOne(of: 3)
        var lines: [String] = []
        for _ in 0..<3 { lines.append(try #require(await server.requests.next()).line) }
        #expect(lines == Array(repeating: "POST /api/v1/instances", count: 3))
        let beat = try #require(await server.requests.next())
        #expect(beat.line == "POST /api/v1/heartbeats")
        #expect(beat.body?.member("ids")?.arrayValue?.compactMap(\.stringValue).sorted() == ["a", "b", "c"])
        let again = try #require(await server.requests.next())
        #expect(again.line == "POST /api/v1/instances" && again.body?.member("instance_id") == "b")
        for registration in registrations { try await registration.deregister() }
    }

    @Test("A server without the batch endpoint gets individual heartbeats")
    func earlierServer() async throws {
        let server = try await ScriptedRegistry { request in
            if request.line == "POST /api/v1/heartbeats" { return .init(status: 404) }
            if request.line == "PUT /api/v1/instances/b/heartbeat" { return .init(status: 410) }
            return .init(json: ["id": request.body?.member("instance_id") ?? "", "ttl": 30])
        }
        let client = try client(server)
        #expect(try await client.renew(["a", "b", "c"]) == ["b"])
        var lines: Set<String> = []
        for _ in 0..<4 { lines.insert(try #require(await server.requests.next()).line) }
        let single = ["a", "b", "c"].map { "PUT /api/v1/instances/\($0)/heartbeat" }
        #expect(lines == Set(single + ["POST /api/v1/heartbeats"]))
    }

    private func register(_ ids: [String], _ client: RegdnsClient) async throws -> [ManagedRegistration] {
        var registrations: [ManagedRegistration] = []
        for id in ids {
            var instance = NewInstance("web", at: "10.0.0.1:80")
            instance.id = id
            registrations.append(try await client.register(instance))
        }
        return registrations
    }

    /// Advances the clock until the first of `count` sleepers wakes.
    private func wakeOne(of count: Int) async throws {
        var pauses: [Duration] = []
        for _ in 0..<count { pauses.append(try #require(await clock.sleeps.next())) }
        clock.advance(by: pauses.min() ?? .zero)
    }

    @Test("A lease shorter than the round trip is replaced by a longer one")
    func shortLease() async throws {
        let clock = clock
        let server = try await ScriptedRegistry { request in
            guard request.line.hasPrefix("POST") else { return .init() }
            clock.advance(by: .seconds(3))
            return .init(json: ["id": "a", "ttl": request.body?.member("ttl") ?? 0])
        }
        var instance = NewInstance("web", at: "10.0.0.1:80")
        instance.lease = .time(.seconds(2))
        let registration = try await client(server).register(instance)
        #expect(registration.lease == .seconds(12))
        #expect(registration.instance.lease == .time(.seconds(12)))
        try await registration.deregister()
    }

    @Test("A status change survives re-registration")
    func change() async throws {
        let server = try await ScriptedRegistry { request in
            .init(
                status: request.line.hasSuffix("heartbeat") ? 410 : 200,
                json: ["id": "a", "ttl": 30, "status": request.body?.member("status") ?? ""])
        }
        let registration = try await client(server).register(NewInstance("web", at: "10.0.0.1:80"))
        try await registration.setStatus(.outOfService)
        clock.advance(by: try #require(await clock.sleeps.next()))
        var seen: [JSONValue?] = []
        while seen.count < 3, let request = await server.requests.next() {
            if request.line.hasPrefix("POST") { seen.append(request.body?.member("status")) }
        }
        #expect(seen == ["UP", "OUT_OF_SERVICE", "OUT_OF_SERVICE"])
        try await registration.deregister()
        await #expect(throws: RegdnsError.self) { try await registration.setStatus(.up) }
    }
}

/// Task cancellation in each state of the client.
@Suite("Cancellation", .timeLimit(.minutes(1)))
struct CancellationTests {
    @Test("Cancelling a registration returns immediately and deregisters the instance later")
    func registering() async throws {
        let (answers, answer) = AsyncStream<Void>.makeStream()
        let server = try await ScriptedRegistry { request in
            if request.line.hasPrefix("POST") { for await _ in answers { break } }
            return .init(json: ["id": "a", "ttl": 30])
        }
        let client = try RegdnsClient(server.url)
        let task = Task { try await client.register(NewInstance("web", at: "10.0.0.1:80")).id }
        #expect(await server.requests.next()?.line == "POST /api/v1/instances")
        task.cancel()
        let failure = await #expect(throws: RegdnsError.self) { try await task.value }
        #expect(failure?.code == .cancelled)
        answer.yield()
        #expect(await server.requests.next()?.line == "DELETE /api/v1/instances/a")
    }

    @Test("A call can be cancelled while it waits for a connection or a response")
    func waiting() async throws {
        let server = try await ScriptedRegistry { _ in nil }
        var settings = RegdnsClient.Settings()
        settings.maxConnections = 1
        let client = try RegdnsClient(server.url, settings: settings)
        let tasks = (0..<3).map { _ in Task { try await client.services() } }
        _ = await server.requests.next()
        for task in tasks.reversed() {
            task.cancel()
            let failure = await #expect(throws: RegdnsError.self) { try await task.value }
            #expect(failure?.code == .cancelled)
        }
    }

    @Test("keepRegistered can be cancelled while no server is reachable")
    func unreachable() async throws {
        let notices = Notices()
        let client = try RegdnsClient("http://127.0.0.1:1", settings: notices.settings)
        let task = Task { try await client.keepRegistered(NewInstance("web", at: "10.0.0.1:80")) }
        #expect(await notices.wait(for: .waiting)?.failure?.code == .unreachable)
        task.cancel()
        try await task.value
    }

    @Test("Cancelling withRegistration ends the change stream and deregisters the instance")
    func scope() async throws {
        let server = try await RegistryProcess()
        let client = try RegdnsClient(server.url)
        let (begun, begin) = AsyncStream<Void>.makeStream()
        let task = Task {
            try await client.withRegistration(NewInstance("web", at: "10.0.0.1:80")) { _ in
                for try await change in client.changes(of: "web") { if case .all = change { begin.yield() } }
                try Task.checkCancellation()
            }
        }
        for await _ in begun { break }
        #expect(try await client.instances(of: "web").count == 1)
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
        #expect(try await client.instances(of: "web").isEmpty)
    }
}
