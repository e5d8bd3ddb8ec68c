import DNSWire
import Metrics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import HealthChecks

@Suite("Services that are down")
struct DownServiceTests {
    private struct Node {
        let registry: Registry
        let monitor: DownServiceMonitor

        var down: [String] { registry.downServices(in: .default).map(\.service) }
        var recordCount: Int { registry.downRecords(in: .default).count }
        var dropped: Double? { monitor.metrics().last?.samples.first?.value }

        @discardableResult
        func register(_ service: String = "web", _ id: String? = nil, in namespace: Namespace = .default) throws
            -> Entry
        {
            let id = id ?? service
            let instance = InstanceAttributes(service: service, id: id, endpointType: "tcp", endpoint: "10.0.0.1")
            let value = PutValue.registration(Registration(host: ServiceHost(text: "10.0.0.1"), instance: instance))
            let key = registry.layout.primaryKey(service: service, id: id)
            let receipt = try registry.apply([.put(namespace: namespace, key: key, value: value, lease: .permanent)])
            return try #require(receipt.changes.first?.current)
        }

        func expire(_ entry: Entry) throws {
            let revision = try #require(registry.entry(namespace: entry.namespace, key: entry.key)).modRevision
            try registry.apply([.expire(namespace: entry.namespace, key: entry.key, modRevision: revision)])
        }

        func delete(_ entry: Entry) throws { try registry.apply([.delete(namespace: .default, key: entry.key)]) }

        func crash(_ entry: Entry) throws {
            try delete(entry)
            monitor.report(entry, cause: .crashed)
        }

        func receive(from other: Node) throws {
            var session = registry.beginSession()
            var source = other.registry.openSync(to: session.context)
            while let page = other.registry.nextPage(of: &source) { try registry.receive(page, in: &session) }
        }
    }

    private let clock = VirtualClock()

    private func node(_ number: UInt64 = 1, maxRecords: Int = 100) throws -> Node {
        let registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n\(number)",
            origin: number, clock: clock.registryClock)
        registry.startReplicating()
        let monitor = DownServiceMonitor(
            registry: registry, writer: registry, clock: clock.registryClock, maxRecords: maxRecords)
        monitor.start()
        return Node(registry: registry, monitor: monitor)
    }

    /// Lets the nodes work and exchange their writes once a second.
    private func run(_ nodes: [Node], seconds: Int = 6) async throws {
        for _ in 0..<seconds {
            for node in nodes {
                node.monitor.sweep()
                await node.monitor.step()
                for other in nodes where other.registry !== node.registry { try other.receive(from: node) }
            }
            clock.advance(milliseconds: 1_000)
        }
    }

    @Test(
        "A mirror withdraws the record of an expiry only if it has evidence of a delete",
        arguments: [
            (RemovalCause.deleted, DownService.Cause.expired, true), (.missed, .expired, false),
            (.unknown, .expired, false), (.deleted, .lost, false), (.deleted, .crashed, false),
        ])
    func withdrawal(seen: RemovalCause, recorded: DownService.Cause, isWithdrawn: Bool) throws {
        let peer = try node()
        let instance = try peer.register()
        let mirror = Registry(layout: peer.registry.layout, node: "m", origin: 2, isMirror: true)
        let value = MirroredValue(
            key: instance.key, value: peer.registry.value(of: instance), lease: LeaseID(1), createRevision: 1,
            modRevision: 1, putCount: 1)
        mirror.mirror([.put(value)], revision: 1)
        var tracker = DownServiceTracker(origin: 2, isMirror: true, maxPending: 10)
        let now = clock.registryClock.now
        for change in mirror.mirror([.delete(key: instance.key, cause: seen)], revision: 2).receipt.changes {
            tracker.take(change, now: now)
        }
        let record = try #require(DownService(losing: instance, cause: recorded, at: now.unix))
        tracker.take(try #require(peer.registry.apply([record.put]).changes.first), now: now)
        #expect(tracker.takeDue(limit: 10, now: now).outdated.isEmpty != isWithdrawn)
    }

    @Test("A record lasts 24 hours, takes none of the clients' memory, and does not count as an expiration")
    func retention() async throws {
        let node = try node()
        try node.expire(node.register())
        await node.monitor.step()
        clock.advance(milliseconds: 24 * 3_600_000 - 1)
        #expect(node.down == ["web"])
        #expect(node.registry.counts().usedBytes == 0)
        clock.advance(milliseconds: 1)
        #expect(node.down.isEmpty)
        try await run([node])
        #expect(node.recordCount == 0)
        #expect(node.registry.counts().expirations == 1)
    }

    @Test("At the limit, a busy tenant loses its own oldest records")
    func limit() async throws {
        let node = try node(maxRecords: 3)
        try node.expire(node.register(in: Namespace("quiet")))
        for service in ["a", "b", "c", "d"] {
            try node.expire(node.register(service))
            try await run([node])
        }
        #expect(node.down == ["c", "d"])
        #expect(node.registry.downServices(in: Namespace("quiet")).count == 1)
        #expect(node.dropped == 2)
    }

    @Test("Losses beyond twice the limit are dropped and counted")
    func pendingLimit() throws {
        let node = try node(maxRecords: 1)
        for service in ["a", "b", "c"] { try node.expire(node.register(service)) }
        #expect(node.dropped == 1)
    }

    @Test("A node that learns of an expiry late does not bring back a deleted or retired service", arguments: 0..<3)
    func lateNode(history: Int) async throws {
        let (first, late) = (try node(1), try node(2))
        let entry = try first.register()
        let other = history == 2 ? try first.register("web", "a") : nil
        try await run([first, late])
        try first.expire(entry)
        try await run([first])
        if history == 0 {
            try await first.monitor.clear("web", in: .default)
        } else {
            try first.delete(other ?? first.register("web", "b"))
        }
        try await run([first])
        try await run([first, late])
        #expect(first.recordCount == 0 && late.recordCount == 0)
    }

    @Test("A record from a node that missed an instance is removed, and does not hide a later failure")
    func partition() async throws {
        let (first, second) = (try node(1), try node(2))
        let survivor = try first.register("web", "a")
        clock.advance(milliseconds: 10)
        try second.expire(second.register("web", "b"))
        try await run([second])
        try await run([first, second], seconds: 25)
        #expect(first.recordCount == 0)
        try first.expire(survivor)
        try await run([first, second])
        #expect(second.down == ["web"])
    }

    @Test("A node that was cut off does not turn a delete or a crash into an expiry", arguments: [false, true])
    func missedDelete(crashes: Bool) async throws {
        let (first, second, cutOff) = (try node(1), try node(2), try node(3))
        let entry = try first.register()
        try await run([first, second, cutOff])
        if crashes { try first.crash(entry) } else { try first.delete(entry) }
        try await run([first, second], seconds: 30)
        try cutOff.expire(entry)
        try await run([cutOff])
        #expect(cutOff.down == ["web"])
        try await run([first, second, cutOff])
        for node in [first, second, cutOff] {
            #expect(node.registry.downService("web", in: .default)?.cause == (crashes ? .crashed : nil))
        }
    }

    @Test("Failures behind several nodes leave the service down in any order", arguments: 0..<200 as Range<UInt64>)
    func concurrentFailures(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        let nodes = try (1...3).map { try node($0) }
        var running: [Int: Entry] = [:]
        for index in [0, 0, 1, 1, 2, 2, 0, 0].shuffled(using: &random) {
            let node = nodes[index]
            switch running.removeValue(forKey: index) {
            case nil: running[index] = try node.register("web", "i\(index)")
            case let entry? where seed.isMultiple(of: 2): try node.crash(entry)
            case let entry?: try node.expire(entry)
            }
            for node in nodes {
                if Bool.random(using: &random) { await node.monitor.step() }
                if let other = nodes.randomElement(using: &random), other.registry !== node.registry {
                    try node.receive(from: other)
                }
            }
            clock.advance(milliseconds: .random(in: 1...200, using: &random))
        }
        try await run(nodes, seconds: 10)
        #expect(nodes.map(\.down) == [["web"], ["web"], ["web"]])
    }

    @Test("A removal by a check names the check, whether it expires or a source deletes it", arguments: [true, false])
    func failingCheck(expires: Bool) async throws {
        let node = try node()
        let result = CheckResult(id: "http", type: "http", state: .critical, output: "503", since: 1)
        try node.registry.apply([try #require(node.register().amend(to: InstanceHealth(results: [result])))])
        let entry = try #require(node.registry.entry(namespace: .default, id: "web"))
        if !expires { node.monitor.report(entry, cause: .check) }
        await node.monitor.step()
        if expires { try node.expire(entry) } else { try node.delete(entry) }
        try await run([node])
        #expect(
            node.registry.downService("web", in: .default)?.reason
                == "its last instance, web, was removed by a failing check (check http is critical: 503)")
    }
}
