import DNSWire
import Foundation
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer

/// Compares snapshots with the responses to real queries, after `REGDNS_SNAPSHOT_STEPS` random changes.
@Suite struct ZoneSnapshotPropertyTests {
    static let steps =
        ProcessInfo.processInfo.environment["REGDNS_SNAPSHOT_STEPS"].flatMap { Int($0) } ?? 120

    @Test(arguments: [false, true]) func snapshotsMatchResponses(usesOtherSettings: Bool) throws {
        var random = SeededRandom(test: "snapshotsMatchResponses")
        for round in 0..<max(1, Self.steps / 200) {
            var run = try SnapshotRun(seed: random.next() &+ (usesOtherSettings ? 1 : 0), usesOtherSettings)
            for step in 0..<min(200, Self.steps) {
                try run.change()
                guard step % 10 == 9 else { continue }
                let problems = try run.check()
                try #require(problems.prefix(5) == [], "seed \(random.seed), round \(round), step \(step)")
            }
        }
    }

    @Test func theKeysOfASetOfNamesAreSortedAndDistinct() {
        var random = SeededRandom(test: "theKeysOfASetOfNamesAreSortedAndDistinct")
        let labels: [[UInt8]] = [[0], [1], [2], [1, 1], [1, 2], [255]]
        for _ in 0..<50 {
            let names = (0..<random.below(80)).map { _ in
                TreeName.join(
                    (0..<random.below(4)).map { _ in labels[random.below(labels.count)] }, under: TreeName.root)
            }
            let expected = Set(names).map(PackedName.key(of:)).sorted { $0.lexicographicallyPrecedes($1) }
            #expect(Array(SortedKeys(NameSet(names))) == expected, "seed \(random.seed)")
            #expect(Set(NameSet(names)) == Set(names), "seed \(random.seed)")
        }
    }

    @Test func tablesMatchADictionary() {
        var random = SeededRandom(test: "tablesMatchADictionary")
        var (table, model) = (RecordTable(), [[UInt8]: PackedName]())
        for round in 0..<20 {
            let (before, old) = (table, model)
            let keys = Set((0..<1 + random.below(150)).map { _ in [2, UInt8(random.below(3)), random.bytes(1)[0]] })
            for key in keys {
                let set = SnapshotRRset(
                    type: .txt, ttl: 1, rdata: [[UInt8](repeating: 1, count: 1 + random.below(1_200))])
                model[key] = round / 5 % 2 == 1 || random.oneIn(5) ? nil : PackedName(key: key, rrsets: [set])
            }
            table.update(keys.sorted { $0.lexicographicallyPrecedes($1) }) { model[$0] }
            var stored: [PackedName] = []
            table.forEach(withPrefix: [2, 1]) { name in
                stored.append(name)
                return true
            }
            let expected = model.filter { $0.key[1] == 1 }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
            #expect(stored == expected.map(\.value), "seed \(random.seed)")
            #expect(table.recordCount == model.count && table.digest == model.values.reduce(0) { $0 &+ $1.digest })
            var patched = old
            _ = table.forEachChange(since: before) { previous, current in
                patched[Array((previous ?? current)?.key ?? [])] = current
                return true
            }
            #expect(patched == model, "seed \(random.seed)")
        }
    }
}

/// A server with two tenants and zone files, whose few names collide in many ways.
private struct SnapshotRun {
    private typealias Records = [OwnerName: [ResourceRecord]]

    private static let blue = Namespace("blue")
    private static let services = ["web", "db", "My_App", "my-app"]
    private static let keys = ["web/x1", "a", "a/b", "a/c", "a/b/d", "Up/k", "_tcp/_sip/x1", "dns/ns/n1"]
    private static let fileKeys = ["www", "www/x1", "alias", "sub/k", "new"]
    private static let hosts = [
        "web.skydns.local", "a.skydns.local", "b.a.skydns.local", "dyn.skydns.local", "alias.corp.test",
        "web.blue.skydns.local", "any.db.skydns.local", "example.org",
    ]
    private static let fileLines = [
        "@ NS ns\nns A 192.0.2.1", "www A 10.0.0.1", "www TXT file", "alias CNAME db.skydns.local.", "* A 192.0.2.9",
        "sub NS ns.sub\nns.sub A 192.0.2.2\nold.sub A 192.0.2.3",
    ]

    private var random: SeededRandom
    private let server: ViewHarness
    private let snapshotter: ZoneSnapshotter
    private var previous: [OwnerName: ZoneSnapshot] = [:]

    init(seed: UInt64, _ usesOtherSettings: Bool) throws {
        random = SeededRandom(seed: seed)
        let tenant = Tenant(Self.blue, domain: try OwnerName("blue.skydns.local"))
        server = try ViewHarness {
            $0.otherTenants = [tenant]
            $0.subtreeAnswers = !usesOtherSettings
            $0.flattensAliases = usesOtherSettings
            $0.ptrNames = usesOtherSettings ? .service : .instance
        }
        snapshotter = try server.makeSnapshotter()
        try changeZones()
    }

    private mutating func pick<Value>(_ values: [Value]) -> Value { values[random.below(values.count)] }

    // MARK: Changes

    mutating func change() throws {
        let (service, number) = (pick(Self.services), 1 + random.below(3))
        switch random.below(20) {
        case 0..<6:
            let host: ServiceHost = pick([
                .name(pick(Self.hosts)), .ipv6(1, 2), .ipv4(0x0A00_0001), address(), address(),
            ])
            try server.set(
                service, number, pick([nil, nil, .critical]), weight: pick([0, 0, 5]), priority: pick([0, 20]),
                tags: pick([[], ["prod"], ["db"]]), host: host, in: pick([.default, .default, Self.blue]))
        case 6..<9: try delete(server.registry.layout.primaryKey(service: service, id: "i\(number)"))
        case 9..<13: try server.put(key(), value())
        case 13..<15: try delete(Array(key().utf8))
        case 15: try server.setPolicy(service, pick([nil, #"{"failover":true}"#, #"{"fail_open":50}"#]))
        case 16: try changeZones()
        default: try changeDynamicRecord()
        }
    }

    private mutating func address() -> ServiceHost { .ipv4(0x0A00_0001 + UInt32(random.below(6))) }

    private mutating func key() -> String {
        random.oneIn(3) ? "/skydns/test/corp/" + pick(Self.fileKeys) : "/skydns/local/skydns/" + pick(Self.keys)
    }

    private mutating func value() -> String {
        let host = random.oneIn(3) ? pick(Self.hosts) : "10.1.0.\(random.below(4))"
        let extra = pick(["", "", #","text":"t""#, #","mail":true"#, #","group":"g""#, #","targetstrip":1"#])
        return #"{"host":"\#(host)","port":\#(pick([0, 80])),"ttl":\#(pick([0, 30, 7200]))\#(extra)}"#
    }

    private func delete(_ key: [UInt8]) throws {
        _ = try? server.registry.apply([.delete(namespace: .default, key: key)])
    }

    private mutating func changeZones() throws {
        var lines: [String] = []
        for line in Self.fileLines where random.oneIn(2) { lines.append(line) }
        server.view.setZones([
            try server.makeZone("corp.test", lines),
            try server.makeZone("10.in-addr.arpa", random.oneIn(2) ? [] : ["1.0.0 PTR file.corp.test."]),
        ])
    }

    private mutating func changeDynamicRecord() throws {
        let (type, text) = pick([(RRType.a, "10.2.0.1"), (.txt, "dynamic"), (.cname, "db.skydns.local.")])
        let record = try DynamicRecord(
            owner: OwnerName(
                pick(["dyn.skydns.local", "web.skydns.local", "x.y.corp.test", "www.corp.test", "*.y.corp.test"])),
            type: type, ttl: 45, rdata: RecordText.parse(type: type, text: text), keyName: "key", updatedAt: 1)
        _ = try? server.registry.apply([random.oneIn(2) ? record.put(in: .default) : record.delete(in: .default)])
    }

    // MARK: Checks

    /// Returns the differences between the snapshots and the responses, and the violated rules for zones.
    mutating func check() throws -> [String] {
        let update = try #require(snapshotter.refreshNow())
        var problems: [String] = []
        var records: Records = [:]
        let glue = try OwnerName("ns.dns.blue.skydns.local")
        for (apex, snapshot) in update.zones {
            let all = Array(snapshot.records)
            if Set(all).count != snapshot.recordCount { problems.append("\(apex) has duplicates or a wrong count") }
            let before = Set(previous[apex].map { Array($0.records) } ?? [])
            if (before != Set(all)) != update.changed.contains(apex) { problems.append("\(apex): wrong change flag") }
            if let earlier = previous[apex], let difference = snapshot.difference(from: earlier),
                Set(difference.removed) != before.subtracting(all)
                    || Set(difference.added) != Set(all).subtracting(before)
            {
                problems.append("\(apex) has a wrong difference")
            }
            for record in all {
                let owner = try OwnerName(wire: record.owner.wire)
                if owner != apex, update.zones[owner] != nil, record.type == .ns { continue }
                if owner == glue, apex.labelCount == 2 { continue }
                records[owner, default: []].append(record)
                if update.zones.keys.filter(owner.isSubdomain(of:)).max(by: { $0.labelCount < $1.labelCount }) != apex {
                    problems.append("\(apex) has a record at \(owner)")
                }
            }
            if records[apex]?.contains(where: { $0.type == .ns }) != true { problems.append("\(apex) has no NS") }
        }
        previous = update.zones
        let targets = records.values.joined().map { ViewHarness.text($0).split(separator: " ").last }
        for name in try allNames().union(records.keys) where update.zones.keys.contains(where: name.isSubdomain(of:)) {
            // A fallback name outlives its collision for clients that cached it. A later replica never used it.
            if records[name] == nil, "\(name)".contains(/-[0-9a-f]{16}\./), !targets.contains("\(name)") { continue }
            problems += try compare(name, records[name] ?? [])
        }
        return problems
    }

    /// The names that exist in the view.
    private func allNames() throws -> Set<OwnerName> {
        var names: [[UInt8]] = []
        server.view.table.forEach { names.append($0.name) }
        for case let zone? in server.view.base.zones.zones { zone.names.forEach { names.append($0.name) } }
        let reverse = try (1...6).map { try OwnerName("\($0).0.0.10.in-addr.arpa") }
        return Set(names.compactMap { name in (try? OwnerName(wire: name)).flatMap { $0.wire == name ? $0 : nil } })
            .union(reverse)
    }

    /// The hosts whose first label `targetstrip` removes in SRV records.
    private func strippedHosts() throws -> [OwnerName] {
        try server.registry.range(namespace: .default, lower: [], upper: nil).entries.compactMap { entry in
            guard entry.registration?.targetStrip == 1, case .name(let host)? = entry.host else { return nil }
            return try OwnerName(host)
        }
    }

    /// Whether the hosts of the last name in `chain` lead to a loop of two or more aliases.
    private func leadsToLoop(_ chain: [String]) throws -> Bool {
        guard let name = chain.last else { return false }
        let records = try server.sendQuery(name, .srv, tcp: true).answers.filter { "\($0.owner)" == name }
        let targets = Set(records.compactMap { ViewHarness.text($0).split(separator: " ").last.map(String.init) })
        let hosts = try targets.union(
            strippedHosts().filter { targets.contains("\($0.droppingFirst(1))") }.map { "\($0)" })
        return try hosts.subtracting([name]).contains { try chain.contains($0) || leadsToLoop(chain + [$0]) }
    }

    private func compare(_ name: OwnerName, _ records: [ResourceRecord]) throws -> [String] {
        func query(_ type: RRType) throws -> ViewHarness.Answer { try server.sendQuery("\(name)", type, tcp: true) }
        let shown = records.map { "\(ViewHarness.text($0)) \($0.ttl)" }
        let address = try query(.a)
        if address.answers.isEmpty, address.authorities.contains(where: { $0.type == .ns }) {
            let isGlue = "\(name)".hasPrefix("ns.sub.")
            return records.allSatisfy { $0.type == .ns || isGlue } ? [] : ["occluded: \(shown)"]
        }
        if let alias = records.first(where: { $0.type == .cname }) {
            let firsts = try [address, query(.aaaa)].compactMap(\.answers.first)
            return records.count == 1 && firsts.contains { $0.rdata == alias.rdata } ? [] : ["wrong alias: \(shown)"]
        }
        return try [RRType.a, .aaaa, .srv, .txt, .mx, .ptr, .ns].compactMap { type in
            let own = records.filter { $0.type == type }
            var answers = try query(type).answers
            // The name has other records, so it has its host's addresses instead of the CNAME.
            let isAlias = answers.first?.type == .cname
            if isAlias {
                guard records.contains(where: { $0.type == .srv }) else { return "\(name) lacks its CNAME" }
                answers = answers.filter { $0.type == type && (type == .a || type == .aaaa) }
            }
            // A transfer has only the addresses of a flattened alias's host.
            let mayBeFlattened = server.view.configuration.flattensAliases && records.contains { $0.type == .srv }
            if mayBeFlattened, own.isEmpty, [.txt, .mx].contains(type) { return nil }
            let ttl = answers.map(\.ttl).min() ?? 0
            // A snapshot goes around a loop of aliases more than once, so their TTLs limit more addresses.
            let hasSameTTL =
                try isAlias || own.allSatisfy { try $0.ttl == ttl || $0.ttl < ttl && leadsToLoop(["\(name)"]) }
            let expected = Set(answers.map { RDATA.canonical(type: type, $0.rdata) })
            guard Set(own.map { RDATA.canonical(type: type, $0.rdata) }) != expected || !hasSameTTL else { return nil }
            return "\(name) \(type): \(answers.map { "\(ViewHarness.text($0)) \($0.ttl)" }), but the zone has \(shown)"
        }
    }
}
