import EtcdMessages
import FoundationEssentials
import GRPC
import NIOCore
import NIOEmbedded
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests the `Lock` and `Election` services, which are built on `KeyQueue`.
@Suite("v3: locks and elections", .timeLimit(.minutes(1)))
struct V3QueueTests {
    private let api: V3Fixture

    init() throws {
        var limits = RegistryLimits()
        limits.feedEvents = 64
        api = try V3Fixture(limits: limits)
    }

    private func lock(_ name: String, _ lease: Int64) async throws -> String {
        var request = EtcdLockRequest()
        request.name = name.data
        request.lease = lease
        return String(decoding: try await api.v3.lock.lock(request).key, as: UTF8.self)
    }

    private func unlock(_ key: String) async throws {
        var request = EtcdKeyRequest()
        request.key = key.data
        _ = try await api.v3.lock.unlock(request)
    }

    private func campaign(_ name: String, _ lease: Int64, _ value: String) async throws -> EtcdLeaderKey {
        var request = EtcdCampaignRequest()
        request.name = name.data
        request.lease = lease
        request.value = value.data
        return try await api.v3.election.campaign(request).leader
    }

    private func leader(_ name: String) async throws -> String {
        var request = EtcdLeaderRequest()
        request.name = name.data
        return try await api.v3.election.leader(request).kv.text
    }

    private func proclaim(_ leader: EtcdLeaderKey, _ value: String) async throws {
        var request = EtcdProclaimRequest()
        request.leader = leader
        request.value = value.data
        _ = try await api.v3.election.proclaim(request)
    }

    private func resign(_ leader: EtcdLeaderKey) async throws {
        var request = EtcdProclaimRequest()
        request.leader = leader
        _ = try await api.v3.election.resign(request)
    }

    /// Waits until the queue has `count` keys and `waiting` blocked calls. Each blocked call has two watches.
    private func expectQueue(_ count: Int, waiting: Int) async throws {
        while try api.range("q/", "q0").count != count || api.v3.counters.watchers != 2 * waiting {
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    @Test("A lock is granted in request order")
    func order() async throws {
        for lease in 1...4 { _ = try api.grant(60, id: Int64(lease)) }
        let (holders, held) = AsyncStream.makeStream(of: Int.self)
        #expect(try await lock("q", 1) == "q/1")
        #expect(try await lock("q", 1) == "q/1", "who has it gets it again")
        try await withThrowingTaskGroup { group in
            for (before, lease) in [3, 2, 4].enumerated() {
                group.addTask {
                    let key = try await lock("q", Int64(lease))
                    held.yield(lease)
                    try await unlock(key)
                }
                try await expectQueue(before + 2, waiting: before + 1)
            }
            try await unlock("q/1")
            try await group.waitForAll()
        }
        held.finish()
        #expect(await holders.reduce(into: []) { $0.append($1) } == [3, 2, 4])
        try await expectQueue(0, waiting: 0)
    }

    @Test("An expired lease releases its lock or fails its wait")
    func leases() async throws {
        for (lease, seconds) in [(1, 20), (2, 5), (3, 60)] { _ = try api.grant(Int64(seconds), id: Int64(lease)) }
        _ = try await lock("q", 1)
        async let short = lock("q", 2)
        try await expectQueue(2, waiting: 1)
        async let long = lock("q", 3)
        try await expectQueue(3, waiting: 2)
        api.wait(seconds: 6)
        do {
            Issue.record("a lock was won without a lease: \(try await short)")
        } catch {
            #expect(error as? GRPCStatus == GRPCStatus(.unknown, "mutex: session is expired"))
        }
        try await expectQueue(2, waiting: 1)
        api.wait(seconds: 15)
        #expect(try await long == "q/3")
    }

    @Test("A cancelled client leaves the queue, unless it has another call waiting")
    func leaving() async throws {
        for lease in 1...3 { _ = try api.grant(60, id: Int64(lease)) }
        _ = try await lock("q", 1)
        let first = Task { try await lock("q", 2) }
        try await expectQueue(2, waiting: 1)
        let again = Task { try await lock("q", 2) }
        try await expectQueue(2, waiting: 2)
        async let last = lock("q", 3)
        try await expectQueue(3, waiting: 3)
        first.cancel()
        await #expect(throws: GRPCStatus(.cancelled, "context canceled")) { _ = try await first.value }
        try await expectQueue(3, waiting: 2)
        again.cancel()
        try await expectQueue(2, waiting: 1)
        try await unlock("q/1")
        #expect(try await last == "q/3")
    }

    @Test("A lock acquired by a cancelled client is released for the next one")
    func gone() async throws {
        for lease in 1...2 { _ = try api.grant(60, id: Int64(lease)) }
        let gone = Task {
            while !Task.isCancelled { await Task.yield() }
            return try await lock("q", 1)
        }
        gone.cancel()
        await #expect(throws: GRPCStatus(.cancelled, "context canceled")) { _ = try await gone.value }
        try await expectQueue(0, waiting: 0)
        #expect(try await lock("q", 2) == "q/2")
    }

    @Test("A lock without a lease gets a 60-second lease, and an unknown lease is rejected")
    func ownLease() async throws {
        let key = try await lock("q", 0)
        let lease = try #require(Int64(key.dropFirst(2), radix: 16))
        #expect(try api.timeToLive(lease).grantedTtl == 60)
        await #expect(throws: GRPCStatus.leaseNotFound) { _ = try await lock("q", 77) }
        try await expectQueue(1, waiting: 0)
    }

    @Test("Candidates become leader in order, and only the leader can proclaim")
    func election() async throws {
        for lease in 1...2 { _ = try api.grant(60, id: Int64(lease)) }
        await #expect(throws: GRPCStatus(.unknown, "election: no leader")) { _ = try await leader("q") }
        let first = try await campaign("q", 1, "a")
        #expect(try await campaign("q", 1, "b") == first)
        #expect(try await leader("q") == "q/1=b")
        async let next = campaign("q", 2, "c")
        try await expectQueue(2, waiting: 1)
        try await proclaim(first, "d")
        #expect(try await leader("q") == "q/1=d")
        try await resign(first)
        try await resign(first)
        let second = try await next
        #expect(second.rev > first.rev && second.lease == 2)
        #expect(try await leader("q") == "q/2=c")
        await #expect(throws: GRPCStatus(.unknown, "election: not leader")) { try await proclaim(first, "e") }
    }

    @Test("An observer sees every leader and every proclamation")
    func observing() async throws {
        for lease in 1...2 { _ = try api.grant(60, id: Int64(lease)) }
        let loop = EmbeddedEventLoop()
        let stream = FakeStream(loop: loop)
        let (v3, context) = (api.v3, api.v3.context)
        let observer = ObserveStream(stream: stream, queue: v3.election.queue) {
            WatchStream(stream: $0, hub: v3.watch.hub(on: loop), context: context)
        }
        func received() throws -> [String] {
            loop.run()
            return try stream.takeBytes().map {
                let response: EtcdLeaderResponse = try Messages.read($0)
                return response.kv.text
            }
        }
        var request = EtcdLeaderRequest()
        request.name = "q".data
        observer.received(try Messages.write(request))
        #expect(try received() == [])
        let first = try await campaign("q", 1, "a")
        try api.put("q/2", "b", lease: 2)
        try await proclaim(first, "c")
        try await proclaim(first, "d")
        #expect(try received() == ["q/1=a", "q/1=c", "q/1=d"])
        try await resign(first)
        #expect(try received() == ["q/2=b"])
        try api.delete("q/2")
        #expect(try received() == [])
        try api.put("q/1", "e")
        #expect(try received() == ["q/1=e"])
        // A slow client gets the current state when it resumes reading.
        stream.isWritable = false
        for value in 0..<200 { try api.put("q/1", "\(value)") }
        #expect(try received() == [])
        stream.isWritable = true
        observer.becameWritable()
        #expect(try received().last == "q/1=199")
        observer.closed()
        #expect(stream.status == nil && api.v3.counters.watchers == 0)
    }

    @Test("In a gossip cluster both services fail with an explanation")
    func refusal() throws {
        var configuration = EtcdV3Configuration()
        configuration.isGossipEnabled = true
        let routes = try V3Fixture(configuration: configuration).v3.routes
        for (service, methods, status) in NodeServices.refusedWithGossip {
            for method in methods {
                let path = "/\(service)/\(method)"
                guard case .immediate(let answer)? = routes.methods[path] else { throw Missing() }
                #expect(throws: status, "\(path)") { try answer(.init(), GRPCCall(path: path)) }
                #expect(status.code == .failedPrecondition && status.message.hasPrefix("regdns: "))
            }
        }
    }
}
