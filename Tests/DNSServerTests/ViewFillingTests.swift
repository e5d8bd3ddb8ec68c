import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

/// Bulk-loading the view.
struct ViewFillingTests {
    static func intent(_ number: Int) -> Intent {
        let (service, id) = (["web", "Blue Sky", "s\(number / 10)"][number % 3], "i\(number)")
        let (key, host) = (Array("/skydns/local/skydns/\(service)/\(id)".utf8), UInt32(0x0a00_0000 + number / 2))
        guard number % 7 > 0 else {
            let text = #"{"host":"10.0.0.\#(number % 250)"}"#
            return .put(namespace: .default, key: key, value: .bytes(Array(text.utf8)), lease: .permanent)
        }
        let instance = InstanceAttributes(
            service: service, id: id, tags: number % 5 == 0 ? [] : ["t\(number % 4)", "Ä"], endpointType: "tcp",
            endpoint: "")
        return .put(
            namespace: .default, key: key, value: .registration(Registration(host: .ipv4(host), instance: instance)),
            lease: .permanent)
    }

    @Test("A bulk-loaded view equals one built incrementally")
    func filling() throws {
        let server = try ViewHarness()
        let count = 10_100
        for start in stride(from: 0, to: count, by: 100) {
            _ = try server.registry.apply((start..<min(start + 100, count)).map(Self.intent))
        }
        let filled = DNSView(configuration: server.view.configuration, layout: server.registry.layout, seed: 7)
        let empty = filled.counts.names
        server.registry.addObserver(filled)
        #expect(filled.invariantViolations().isEmpty && filled.counts.names == server.view.counts.names)
        let entries = server.registry.instances(namespace: .default)
        #expect(entries.count == count)
        // Checking every entry would take a minute.
        for entry in entries.enumerated().filter({ $0.offset.isMultiple(of: 11) }).map(\.element) {
            #expect(ServedNames(filled).of(entry) == ServedNames(server.view).of(entry))
            guard let host = entry.registration?.host else { continue }
            #expect(filled.entries(at: host).entries.map(\.key) == server.view.entries(at: host).entries.map(\.key))
        }
        _ = try server.registry.apply([
            .deleteRange(namespace: .default, lower: Array("/skydns/".utf8), upper: Array("/skydns0".utf8))
        ])
        #expect(filled.counts.names == empty && filled.invariantViolations().isEmpty)
    }

    @Test("The IPv4 table matches a model under random inserts and removals", arguments: 0..<20)
    func addresses(round: Int) throws {
        var random = SeededRandom(seed: UInt64(round))
        let server = try ViewHarness()
        let entries = try server.registry.apply((0..<60).map(Self.intent)).changes.compactMap(\.current)
        var table = IPv4Table(capacity: 0)
        var expected: [UInt32: Set<[UInt8]>] = [:]
        for _ in 0..<2_000 {
            let (address, entry) = (UInt32(random.below(80)), entries[random.below(entries.count)])
            if expected[address, default: []].remove(entry.key) != nil {
                table.change(address) { _ = $0.remove(entry) }
            } else if random.below(3) > 0 {
                expected[address, default: []].insert(entry.key)
                table.change(address) { $0.insert(entry) }
            }
            #expect(Set(table[address].entries.map(\.key)) == expected[address])
        }
        for (address, keys) in expected { #expect(Set(table[address].entries.map(\.key)) == keys) }
        #expect(table.count == expected.values.count { !$0.isEmpty })
    }
}
