import DNSWire
import Foundation
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer
@testable import HTTPAdmin

/// Incremental updates of the cached member lists under constant change.
@Suite struct PlainMembersTests {
    private static let steps = ProcessInfo.processInfo.environment["REGDNS_VIEW_STEPS"].flatMap { Int($0) } ?? 100_000

    /// A service in two tenants, and its subtree, under random changes.
    private struct Run {
        let server: ViewHarness
        let size: Int
        private let blue = Namespace("blue")
        var random: SeededRandom
        private var address = 0

        init(size: Int, random: SeededRandom) throws {
            let tenant = Tenant(blue, domain: try OwnerName("blue.skydns.local"))
            server = try ViewHarness { $0.otherTenants = [tenant] }
            (self.size, self.random) = (size, random)
            for number in 0..<size { try put("i\(number)") }
        }

        private mutating func put(_ name: String, more: String = "", lease: Int64? = nil, isBlue: Bool = false) throws {
            // Addresses are unique initially and rarely repeat afterwards.
            if address < size || !random.oneIn(300) { address += 1 }
            let host = "10.\(address >> 16 & 255).\(address >> 8 & 255).\(address & 255)"
            try server.put(
                "/skydns/local/skydns/\(isBlue ? "blue/" : "")web/\(name)",
                #"{"host":"\#(host)","port":\#(random.below(9))\#(more)}"#, leaseSeconds: lease,
                in: isBlue ? blue : .default)
        }

        mutating func change() throws {
            let name = "i\(random.below(size + 3))"
            switch random.below(16) {
            case 0..<6: try put(name)
            case 6: try put(name, lease: Int64(1 + random.below(50)))
            case 7: try put(name, more: #","weight":\#(random.below(9)),"ttl":\#(random.below(9))"#)
            case 8..<10: try server.delete("/skydns/local/skydns/web/\(name)")
            case 10:
                // Replace the instance with one of another name, which reuses its node.
                try server.delete("/skydns/local/skydns/web/\(name)")
                try put("new-\(name)")
            case 11: try server.delete("/skydns/local/skydns/web/new-\(name)")
            case 12: try put(name, isBlue: true)
            case 13:
                // `a-b` is the derived host name of `A_b`, unless a key has exactly that name.
                let name = ["A_b", "a-b", "deep/i1", "deep/i2", "i1/deep"][random.below(5)]
                if random.oneIn(2) { try put(name) } else { try server.delete("/skydns/local/skydns/web/\(name)") }
            case 14:
                // Add a second entry at the name, or one that is not plain. Both expire soon.
                if random.oneIn(2) {
                    try server.register("web", name, host: .ipv4(0x0B00_0000 | UInt32(address)), leaseSeconds: 2)
                } else {
                    try put(name, more: #","text":"t""#, lease: 2)
                }
            default: server.advance(seconds: 1)
            }
        }

        /// Checks that the cached member lists match a full scan, including their order.
        func fault() throws -> String? {
            for name in ["web", "blue", "web.blue", "deep.web", "i1.web"] {
                guard let node = server.view.table.find(try DomainName("\(name).skydns.local").folded.wire) else {
                    continue
                }
                for isWildcard in [false, true] {
                    func look(_ tree: inout ViewTree) -> ([PlainMember]?, [UInt]) {
                        let found = tree.plainMembers(
                            below: node, isWildcard: isWildcard, changes: server.view.changeCount)
                        return (found, tree.names(of: found ?? []).map(\.address))
                    }
                    let known = server.view.readTree { look(&$0) }
                    let new = server.view.readTree { tree in
                        let retained = tree.memberCache
                        tree.memberCache = MemberCache()
                        defer { tree.memberCache = retained }
                        return look(&tree)
                    }
                    guard known == new, known.0?.count ?? 0 == known.1.count else {
                        return "\(name), wildcard \(isWildcard): \(known) should be \(new)"
                    }
                }
            }
            return nil
        }

        /// Checks that the fast path and the general path give the same responses.
        func difference() throws -> String? {
            for queryName in ["web.skydns.local", "*.web.skydns.local", "web.blue.skydns.local"] {
                for type in [RRType.a, .srv] {
                    let notes = AnswerNotes(
                        try DomainName(queryName).folded.wire, domains: server.view.domains,
                        derivedNames: server.view.names.derivedNames, tenant: queryName.contains("blue") ? 1 : 0)
                    let short = try server.sendQuery(queryName, type, tcp: true)
                    let long = try server.sendQuery(queryName, type, tcp: true, notes: notes)
                    // Above 1,000 members, each response may be a different sample.
                    guard !short.flags.contains(.truncated) else { continue }
                    for (one, other) in [(short.answers, long.answers), (short.additionals, long.additionals)] {
                        let texts = [one, other].map { $0.map { "\($0.ttl) \(ViewHarness.text($0))" }.sorted() }
                        guard texts[0] == texts[1] else { return "\(queryName) \(type): \(texts[0]), not \(texts[1])" }
                    }
                }
            }
            return nil
        }
    }

    @Test("Cached member lists stay correct under random changes", arguments: [12, 60, 997])
    func following(size: Int) throws {
        var run = try Run(size: size, random: SeededRandom(test: "PlainMembersTests.following"))
        let (seed, rounds) = (run.random.seed, max(50, Self.steps * 3 / (size + 100)))
        try #require(try run.fault() == nil, "seed \(seed)")
        #expect(run.server.view.counts.known >= size, "the fast path is used")
        for round in 0..<rounds {
            // Vary the number of changes, because too many trigger a full scan.
            for _ in 0..<run.random.below(run.random.oneIn(10) ? 100 : 8) { try run.change() }
            let fault = try run.fault()
            try #require(fault == nil, "seed \(seed), round \(round): \(fault ?? "")")
            guard round % 20 == 0 else { continue }
            let difference = try run.difference()
            try #require(difference == nil, "seed \(seed), round \(round): \(difference ?? "")")
        }
        #expect(run.server.view.invariantViolations() == [])
    }

    /// Ways to rewrite an instance, and whether each invalidates the service's responses.
    enum Rewriting: CaseIterable {
        case equalPut, equalRegistration, renewal, metadata, state, sharedLease, port, status, tags, otherLease, noLease

        var changesAnswers: Bool {
            switch self {
            case .equalPut, .equalRegistration, .renewal, .metadata, .state, .sharedLease: false
            case .port, .status, .tags, .otherLease, .noLease: true
            }
        }
    }

    @Test("Cached responses survive writes that leave the DNS records unchanged", arguments: Rewriting.allCases)
    func rewriting(_ way: Rewriting) throws {
        let harness = try ViewHarness()
        let registry = harness.registry
        let lease = try registry.grantLease(id: nil, milliseconds: 60_000, in: .default).id
        let other = try registry.grantLease(id: nil, milliseconds: 60_000, in: .default).id
        let key = registry.layout.primaryKey(service: "web", id: "i0")
        func register(
            _ lease: LeaseRequest, port: Int = 80, status: String = "UP", tags: [String] = [],
            metadata: String? = nil, extra: String? = nil
        ) throws {
            let instance = InstanceAttributes(
                service: "web", id: "i0", tags: tags, status: status, endpointType: "tcp", endpoint: "10.0.0.1:\(port)",
                metadata: metadata.map { Array($0.utf8) }, extra: extra.map { Array($0.utf8) })
            _ = try registry.apply([
                .put(
                    namespace: .default, key: key,
                    value: .registration(Registration(host: .ipv4(0x0A00_0001), port: port, instance: instance)),
                    lease: lease)
            ])
        }
        try harness.put("/skydns/local/skydns/web/i1", #"{"host":"10.0.0.2","port":80}"#)
        let isShared = [.sharedLease, .otherLease].contains(way)
        if way == .equalPut {
            try harness.put("/skydns/local/skydns/web/i0", #"{"host":"10.0.0.1","port":80}"#)
        } else {
            try register(isShared ? .shared(lease) : .own(milliseconds: 60_000))
        }
        func composed() throws -> UInt64 {
            for type in [RRType.a, .srv] { _ = try harness.sendQuery("web.skydns.local", type) }
            return harness.engine.value.counters.composed
        }
        let before = try composed()
        switch way {
        case .equalPut: try harness.put("/skydns/local/skydns/web/i0", #"{"host":"10.0.0.1","port":80}"#)
        case .equalRegistration: try register(.own(milliseconds: 60_000))
        case .renewal: _ = try registry.apply([.renew(namespace: .default, key: key)])
        case .metadata: try register(.own(milliseconds: 60_000), metadata: #"{"a":1}"#)
        case .state: try register(.own(milliseconds: 30_000), extra: #"{"output":"fine"}"#)
        case .sharedLease: try register(.shared(lease), metadata: "1")
        case .port: try register(.own(milliseconds: 60_000), port: 81)
        case .status: try register(.own(milliseconds: 60_000), status: "STARTING")
        case .tags: try register(.own(milliseconds: 60_000), tags: ["blue"])
        case .otherLease: try register(.shared(other))
        case .noLease: try register(.permanent)
        }
        #expect(try composed() - before == (way.changesAnswers ? 2 : 0))
        #expect(harness.view.invariantViolations() == [])
    }

    @Test("Canonically equivalent Unicode tags are distinct, and deleting an instance removes all its names")
    func equivalentTexts() throws {
        let server = try ViewHarness()
        for tag in ["caf\u{E9}", "cafe\u{301}"] {
            try server.register("web", "i1", host: .ipv4(0x0A00_0001), tags: [tag])
        }
        try server.registry.apply([
            .delete(namespace: .default, key: server.registry.layout.primaryKey(service: "web", id: "i1"))
        ])
        #expect(try server.sendQuery("web.xn--caf-dma.skydns.local", .a).rcode == .nxDomain)
        #expect(server.view.invariantViolations() == [])
    }

    @Test("Keys that are not services don't change the view")
    func opaqueKeys() throws {
        let server = try ViewHarness()
        try server.put("/config/x", "1")
        let changes = server.view.changeCount
        try server.put("/config/x", "2")
        #expect(server.view.changeCount == changes)
    }
}
