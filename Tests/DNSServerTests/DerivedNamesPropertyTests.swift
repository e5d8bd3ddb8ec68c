import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

/// Compares the ownership of derived names with a model. It must depend only on the current registrations, not on their
/// order.
@Suite struct DerivedNamesPropertyTests {
    /// A registration: its labels from the leaf up to the domain, and a number that identifies its address.
    private struct Known: Hashable {
        let path: [String]
        let isKey: Bool
        let number: UInt32

        func add(to server: ViewHarness) throws {
            if isKey {
                try server.put(key, #"{"host":"10.0.\#(number >> 8).\#(number & 255)","port":80}"#)
            } else {
                try server.register(path[1], path[0], host: .ipv4(0x0A00_0000 | number))
            }
        }

        func remove(from server: ViewHarness) throws {
            let primary = server.registry.layout.primaryKey(service: path[1], id: path[0])
            try server.delete(isKey ? key : String(decoding: primary, as: UTF8.self))
        }

        private var key: String { "/skydns/local/skydns/\(path[1])/\(path[0])" }
    }

    private static let services = ["web-api", "web.api", "web/api", "web_api", "Web-Api", "東京", "xn--1lqs71d"]
    private static let folders = ["web-api", "web_api", "web:api"]
    private static let ids = ["a-1", "a:1", "a_1", "a.1", "-"]
    private static let queriedServices = ["web-api", "web_api", "xn--1lqs71d"]

    /// Returns the valid address sets for a name: all exact matches, or else those of one DNS label match, or else of
    /// one host name match.
    private static func owners(_ name: [String], _ known: some Collection<Known>) -> [Set<UInt32>] {
        let there = known.map { (texts: Array($0.path.suffix(name.count)), number: $0.number) }
        let exact = there.filter { $0.texts == name }
        if !exact.isEmpty { return [Set(exact.map(\.number))] }
        func label(_ text: String) -> String { String(decoding: KeyLayout.dnsLabel(text), as: UTF8.self) }
        for form in [label, { label($0).replacing("_", with: "-") }] {
            let others = Dictionary(grouping: there.filter { $0.texts.map(form) == name }, by: \.texts)
            if !others.isEmpty { return others.values.map { Set($0.map(\.number)) } }
        }
        return [[]]
    }

    private static func addresses(_ server: ViewHarness, _ name: [String]) throws -> Set<UInt32> {
        let answer = try server.sendQuery(name.joined(separator: ".") + ".skydns.local", .a, tcp: true)
        return Set(answer.answers.map { UInt32($0.rdata[2]) << 8 | UInt32($0.rdata[3]) })
    }

    @Test(arguments: 0..<20 * SeededRandom.effort)
    func nameOwnershipMatchesTheModel(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let server = try ViewHarness()
        var known: [Known] = []
        var number: UInt32 = 0
        let names = Self.queriedServices.flatMap { service in [[service]] + ["a-1", "a_1"].map { [$0, service] } }
        for step in 0..<150 {
            if known.count > 8, random.oneIn(2) {
                try known.remove(at: random.below(known.count)).remove(from: server)
                server.view.expireReservations(now: .max)
            } else {
                number += 1
                let isKey = random.oneIn(3)
                // An instance ID is unique across services.
                let id = Self.ids[random.below(Self.ids.count)]
                let folder = (isKey ? Self.folders : Self.services).randomElement(using: &random) ?? ""
                let next = Known(path: [id, folder], isKey: isKey, number: number)
                let isTaken = known.contains { other in
                    other.path == next.path || !isKey && !other.isKey && other.path[0] == id
                }
                if isTaken { continue }
                known.append(next)
                try next.add(to: server)
            }
            for name in names {
                let found = try Self.addresses(server, name)
                let owners = Self.owners(name, known)
                try #require(owners.contains(found), "round \(round), step \(step): \(name) has \(found) of \(owners)")
            }
            try #require(server.view.invariantViolations() == [], "round \(round), step \(step)")
        }
        if !known.isEmpty { try DerivedNamesTests.checkTargets(server, "skydns.local", .srv) }
        // A server that sees the same registrations in another order must agree.
        let other = try ViewHarness()
        for next in known.shuffled(using: &random) { try next.add(to: other) }
        for name in names {
            #expect(try Self.addresses(server, name) == Self.addresses(other, name), "round \(round): \(name)")
        }
        for next in known { try next.remove(from: server) }
        #expect(server.view.counts.names == 1, "round \(round)")
    }
}
