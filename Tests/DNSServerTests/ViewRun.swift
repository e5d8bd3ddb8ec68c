import DNSWire
import RegdnsTestKit
import RegistryStore

@testable import DNSServer
@testable import DNSZones

/// Applies the same random steps to a view and its model.
struct ViewRun {
    let server: ViewHarness
    private var model: ReferenceModel
    private var random: SeededRandom
    /// A second tenant, whose domain is nested in the default one's and contains another default domain.
    private let other: Namespace?
    /// The zones that may be served, including a nested one and the registry domain.
    private let apexes: [String]
    private static let hosts = ["a", "b", "x", "y.x", "z.y.x", "deep.er.w", "w", "*.w", "*", "*.x"]

    init(seed: UInt64, hasTwoTenants: Bool = false, responseBytes: Int = AnswerMemory.defaultLimit) throws {
        random = SeededRandom(seed: seed)
        let apexes = ["example.test", "part.example.test", "other.test", "skydns.local", "s1.skydns.local"]
        guard hasTwoTenants else {
            server = try ViewHarness(responseBytes: responseBytes)
            other = nil
            self.apexes = apexes
            model = ReferenceModel(domains: ["skydns.local": "default"])
            return
        }
        let tenant = Tenant(Namespace("blue"), domain: try OwnerName("s2.skydns.local"))
        let inner = try OwnerName("x.d.s2.skydns.local")
        server = try ViewHarness(responseBytes: responseBytes) {
            $0.tenant.otherDomains = [inner]
            $0.otherTenants = [tenant]
        }
        other = tenant.namespace
        self.apexes = apexes + ["s2.skydns.local", "i3.s3.s2.skydns.local"]
        model = ReferenceModel(
            domains: ["skydns.local": "default", "s2.skydns.local": "blue", "x.d.s2.skydns.local": "default"])
    }

    /// Runs one step and returns a description of any mismatch.
    mutating func step() throws -> String? {
        switch random.below(100) {
        case 0..<62: return try sendQuery()
        case 62..<80: try register()
        case 80..<87: try deregister()
        case 87..<90: try replace()
        case 90..<93:
            server.advance(seconds: Int64(random.below(8)))
            model.expire(now: server.time.milliseconds)
        default: try edit()
        }
        return nil
    }

    // MARK: Steps

    private mutating func pick(_ list: [String]) -> String { list[random.below(list.count)] }

    private mutating func address() -> String { "10.0.\(random.below(3)).\(random.below(20))" }

    private mutating func register() throws {
        let (service, id, address) = ("s\(random.below(4))", "i\(random.below(12))", address())
        let seconds = Int64(1 + random.below(20))
        let end = server.time.milliseconds + seconds * 1000
        let key = "/skydns/local/skydns/\(service)/\(id)"
        // Both tenants write the same keys, services and ids.
        let tenant = other.flatMap { random.oneIn(2) ? $0 : nil } ?? .default
        switch random.below(other == nil ? 4 : 5) {
        case 0:
            // Registrations may lie outside the domain.
            let key = "/skydns/test/example/\(id)"
            try server.put(key, #"{"host":"\#(address)"}"#, in: tenant)
            model.register(.init(tenant: "\(tenant)", names: ["\(id).example.test"], address: address), at: key)
        case 1:
            try server.put(key, #"{"host":"\#(address)"}"#, leaseSeconds: seconds, in: tenant)
            let names = ["\(id).\(service).skydns.local"]
            model.register(.init(tenant: "\(tenant)", names: names, address: address, end: end), at: key)
        case 4:
            let (path, name) = random.oneIn(2) ? ("d/x/\(id)", "\(id).x.d") : ("d/\(id)", "\(id).d")
            let key = "/skydns/local/skydns/s2/\(path)"
            try server.put(key, #"{"host":"\#(address)"}"#, in: tenant)
            model.register(.init(tenant: "\(tenant)", names: ["\(name).s2.skydns.local"], address: address), at: key)
        default:
            let tags = ["t0", "t1"].filter { _ in random.oneIn(2) }
            let domain = tenant == .default ? "skydns.local" : "s2.skydns.local"
            let names = ["\(id).\(service).\(domain)"] + tags.map { "\(id).\(service).\($0).\(domain)" }
            let octets = address.split(separator: ".").compactMap { UInt32($0) }
            try server.register(
                service, id, host: .ipv4(octets.reduce(0) { $0 << 8 | $1 }), tags: tags, leaseSeconds: seconds,
                in: tenant)
            model.register(.init(tenant: "\(tenant)", names: names, address: address, id: id, end: end), at: key)
        }
    }

    private mutating func deregister() throws {
        guard let position = model.registrations.keys.sorted().randomElement(using: &random) else { return }
        try server.delete(position.key, in: Namespace(position.tenant))
        model.registrations[position] = nil
    }

    /// Removes and adds instances of one service in a single transaction.
    private mutating func replace() throws {
        let service = "s\(random.below(4))"
        let directory = "/skydns/local/skydns/\(service)/"
        var intents: [Intent] = []
        let entryKeys = model.registrations.keys.filter { $0.tenant == "default" && $0.key.hasPrefix(directory) }
        for entryKey in entryKeys.sorted() where !random.oneIn(3) {
            intents.append(.delete(namespace: .default, key: Array(entryKey.key.utf8)))
            model.registrations[entryKey] = nil
        }
        for _ in 0...random.below(3) {
            let (id, address) = ("i\(random.below(12))", address())
            let value = PutValue.bytes(Array(#"{"host":"\#(address)"}"#.utf8))
            let key = directory + id
            intents.append(.put(namespace: .default, key: Array(key.utf8), value: value, lease: .permanent))
            model.register(.init(names: ["\(id).\(service).skydns.local"], address: address), at: key)
            guard random.oneIn(4) else { continue }
            intents.append(.delete(namespace: .default, key: Array(key.utf8)))
            model.registrations[.init(key: key)] = nil
        }
        _ = try server.registry.apply(intents)
    }

    /// Adds, removes or edits a zone file. An edit can remove whole subtrees.
    private mutating func edit() throws {
        let apex = pick(apexes)
        if model.files[apex] != nil, random.oneIn(4) {
            model.files[apex] = nil
        } else {
            var file = model.files[apex] ?? .init()
            for _ in 0...random.below(3) {
                let owner = pick(Self.hosts) + "." + apex
                if random.oneIn(2) {
                    file.records.removeAll { ReferenceModel.isAt($0.owner, orBelow: owner) }
                } else {
                    file.records.append(.init(owner: owner, type: "A", data: "192.0.2.\(random.below(9))"))
                }
            }
            if random.oneIn(3) { file.records.removeAll { ["NS", "CNAME", "DNAME"].contains($0.type) } }
            if random.oneIn(6) { delegate(apex, &file) }
            // Keep CNAMEs out of the registry domain, where they could conflict with registrations.
            if random.oneIn(6), apex != "skydns.local" {
                var target = pick(["a", "b", "w"]) + "." + apex
                if other != nil, random.oneIn(2) {
                    target = pick(["i3.s1.", "i3.s3.s2.", "d.s2.", ""]) + "skydns.local"
                }
                file.records.append(.init(owner: "alias.\(apex)", type: "CNAME", data: target))
            }
            if random.oneIn(6) {
                let target = pick(["x", "w", "sub"]) + "." + apex
                file.records.append(.init(owner: "old.\(apex)", type: "DNAME", data: target))
            }
            file.records = Self.withOneAlias(file.records)
            model.files[apex] = file
        }
        let zones = try model.files.sorted { $0.key < $1.key }.map { apex, file in try Self.zone(apex, file) }
        server.view.setZones(zones.map { server.view.prepare($0) })
    }

    private func delegate(_ apex: String, _ file: inout ReferenceModel.File) {
        guard !file.records.contains(where: { $0.type == "NS" }) else { return }
        file.records.append(.init(owner: "sub.\(apex)", type: "NS", data: "ns.sub.\(apex)"))
        file.records.append(.init(owner: "ns.sub.\(apex)", type: "A", data: "192.0.2.53"))
    }

    private static func withOneAlias(_ records: [ReferenceModel.File.Record]) -> [ReferenceModel.File.Record] {
        var seen: Set<String> = []
        return records.filter { !["CNAME", "DNAME"].contains($0.type) || seen.insert($0.owner).inserted }
    }

    private static func zone(_ apex: String, _ file: ReferenceModel.File) throws -> Zone {
        let records = Set(file.records).sorted { ($0.owner, $0.type, $0.data) < ($1.owner, $1.type, $1.data) }
        let lines = records.map { record in
            "\(record.owner). 60 \(record.type) \(record.data)\(record.type == "A" ? "" : ".")"
        }
        let text = "\(apex). 60 IN SOA ns.\(apex). h.\(apex). 1 1 1 1 30\n" + lines.joined(separator: "\n") + "\n"
        return try ZoneFileParser.parse(Array(text.utf8), file: "\(apex).zone")
    }

    // MARK: Queries

    private mutating func queryName() -> String {
        random.oneIn(6) ? pick(["any.", "*."]) + plainQueryName() : plainQueryName()
    }

    private mutating func plainQueryName() -> String {
        if other != nil, random.oneIn(3) {
            let host = pick(["", "i\(random.below(12)).", "i\(random.below(12)).s\(random.below(4))."])
            return host + pick(["", "t0.", "d.", "x.d.", "y.x.d."]) + "s2.skydns.local"
        }
        switch random.below(10) {
        case 0..<3:
            let host = pick(["i\(random.below(12)).", ""]) + "s\(random.below(4))"
            return host + pick(["", ".t0", ".t1"]) + ".skydns.local"
        case 3:
            return pick(["t0.skydns.local", "skydns.local", "nothing.at.all", "i3.example.test", "a.i3.example.test"])
        default:
            let host = pick([
                "a", "b", "x", "y.x", "z.y.x", "er.w", "w", "n.w", "n.n.w", "alias", "sub", "n.sub", "ns.sub", "n",
                "old", "n.old", "y.old", "z.y.old",
            ])
            let apex = pick(apexes)
            return random.oneIn(8) ? apex : host + "." + apex
        }
    }

    private mutating func sendQuery() throws -> String? {
        let name = queryName()
        let type = random.oneIn(6) ? "TXT" : "A"
        let answer = try server.sendQuery(name, type == "A" ? .a : .txt, tcp: true)
        let expected = model.answer(name, type)
        let found: ReferenceModel.Answer
        let isReferral = answer.rcode == .noError && !answer.flags.contains(.authoritative)
        if answer.rcode == .refused {
            found = .refused
        } else if answer.rcode == .nxDomain, answer.answers.isEmpty {
            found = .missing
        } else if isReferral {
            found = .referral(answer.authorities.map { Self.text($0.type, $0.rdata) }.sorted())
        } else {
            let records = Set(
                answer.answers.map {
                    "\(Self.plain("\($0.owner)")) \($0.type.name) \(Self.text($0.type, $0.rdata))"
                })
            found = answer.rcode == .nxDomain ? .dangling(records) : .records(records)
        }
        guard found != expected else { return nil }
        return "\(name) \(type) is \(found), should be \(expected); "
            + "zones \(model.files), registered \(model.registrations)"
    }

    private static func text(_ type: RRType, _ rdata: [UInt8]) -> String {
        plain(RecordText.format(type: type, rdata: rdata))
    }

    private static func plain(_ name: String) -> String { name.hasSuffix(".") ? String(name.dropLast()) : name }
}
