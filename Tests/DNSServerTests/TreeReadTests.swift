import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSZones

/// Composing without the view's lock: the limits on tree reads, and revalidation before publishing.
@Suite struct TreeReadTests {
    /// The number of names visited under the lock is limited for any registry and query.
    @Test func treeReadsAreLimited() throws {
        let server = try ViewHarness()
        for number in 0..<9_000 { try server.register("huge", "i\(number)", host: .ipv4(UInt32(number) + 1)) }
        // Few registrations below very many names.
        let path = Array(repeating: "a", count: 100).joined(separator: "/")
        for number in 0..<200 {
            try server.put("/skydns/local/skydns/deep/n\(number)/\(path)", #"{"host":"10.1.0.\#(number)"}"#)
        }
        // Many registrations with the same address.
        for number in 0..<5_000 { try server.register("one", "o\(number)", host: .ipv4(0x0A02_0001)) }
        for name in ["huge", "deep", "one", "*.huge", "*.deep", "any.any", "_huge._tcp", "_services._dns-sd._udp"] {
            for type in [RRType.a, .srv, .ptr, .any] {
                _ = try server.sendQuery("\(name).skydns.local", type, tcp: true)
            }
        }
        let reverse = try server.sendQuery("1.0.2.10.in-addr.arpa", .ptr, tcp: true)
        #expect(reverse.flags.contains(.truncated) && reverse.answers.count > 1_000)
        // One read finds only some of these, so the response takes several.
        let deep = try server.sendQuery("deep.skydns.local", .a, tcp: true)
        #expect(!deep.flags.contains(.truncated) && Set(deep.answers.map(\.rdata)).count == 200)
        #expect(server.view.maxReadSteps > ViewTree.sampleMembers)
        #expect(server.view.maxReadSteps <= ViewTree.maxNamesPerRead)
    }

    enum Change: CaseIterable {
        case none, elsewhere, sameName, below, comesAndGoes, target, zones
    }

    /// For each name, the changes that don't invalidate its response.
    private static let harmless: [(String, [Change])] = [
        ("web", [.none, .elsewhere, .target]), ("alias", [.none, .elsewhere, .sameName, .below, .comesAndGoes]),
        ("txt", [.none, .elsewhere, .sameName, .below, .comesAndGoes, .target]),
    ]

    /// Checks whether a response is published when a change occurs while it is being composed.
    @Test(arguments: harmless) func onlyResponsesThatAreStillValidArePublished(host: String, published: [Change]) throws
    {
        for change in Change.allCases {
            let server = try ViewHarness()
            try server.put("/skydns/local/skydns/web/a", #"{"host":"10.0.0.1"}"#)
            try server.put("/skydns/local/skydns/other", #"{"host":"10.0.0.2"}"#)
            try server.put("/skydns/local/skydns/alias", #"{"host":"other.skydns.local"}"#)
            let zone = try ZoneFileParser.parse(
                Array("@ 60 SOA ns h 1 1 1 1 30\ntxt 60 A 10.0.0.3\n".utf8), file: "skydns.local.zone")
            let served = server.view.prepare(zone)
            server.view.setZones([served])
            let wasPublished = try compose("\(host).skydns.local", server) {
                switch change {
                case .none: break
                case .elsewhere: try server.put("/skydns/local/skydns/third", #"{"host":"10.0.0.4"}"#)
                case .sameName: try server.put("/skydns/local/skydns/web", #"{"host":"10.0.0.5"}"#)
                case .below: try server.put("/skydns/local/skydns/web/b", #"{"host":"10.0.0.6"}"#)
                case .comesAndGoes:
                    try server.delete("/skydns/local/skydns/web/a")
                    try server.put("/skydns/local/skydns/web/a", #"{"host":"10.0.0.1"}"#)
                case .target: try server.put("/skydns/local/skydns/other", #"{"host":"10.0.0.7"}"#)
                case .zones: server.view.setZones([server.view.prepare(zone)])
                }
            }
            #expect(wasPublished == published.contains(change), "\(host), \(change)")
            // The next query sees the current data.
            let count = change == .below || change == .sameName ? 2 : 1
            #expect(try server.sendQuery("web.skydns.local", .a).answers.count == count, "\(host), \(change)")
            #expect(server.view.invariantViolations() == [])
        }
    }

    /// Composes a response, runs `meanwhile` before publishing, and returns whether it was published.
    private func compose(_ name: String, _ server: ViewHarness, meanwhile: () throws -> Void) throws -> Bool {
        let view = server.view
        server.engine.value.enter(now: server.time.milliseconds, unixSeconds: 0)
        defer { server.engine.value.leave() }
        let base = view.base
        let question = try OwnerName(name).wire
        var lookup = Lookup(
            queryName: question, type: .a, tenant: Domains.defaultTenant,
            inputs: LookupInputs(
                client: IPAddress(octets: []), deadlines: server.registry.deadlines, now: server.time.milliseconds,
                unixSeconds: 0))
        let resolver = view.resolver(base, &lookup)
        let resolution = resolver.resolve(&lookup)
        try meanwhile()
        guard case .answer(let answer, let position) = resolution else { return false }
        switch view.reply(answer, position, zone: resolver.zone(of: question), lookup, base) {
        case .published: return true
        case .composed(let block, _):
            unsafe block.free()
            return false
        default: return false
        }
    }
}
