import DNSServer
import DNSWire

/// Accumulates a zone file's RRsets by owner, with their source locations.
struct ZoneFileContents {
    /// An RRset being collected.
    struct Records {
        let type: RRType
        /// The line of the first record.
        let location: ZoneFileParser.Location
        var ttl: UInt32
        var ttlsDiffer = false
        var rdata: [[UInt8]]
    }

    /// A name and its RRsets. Names have few types, so an array is the fastest index.
    struct Owner {
        let name: OwnerName
        var sets: [Records] = []
    }

    private(set) var owners: [Owner] = []
    private(set) var recordCount = 0
    var soa: (origin: OwnerName, data: Zone.SOA, rdata: [UInt8])?
    private var indexes: [OwnerName: Int] = [:]

    /// Reserves capacity for a file of this size, assuming one name per 128 bytes.
    init(fileBytes: Int = 0) {
        indexes.reserveCapacity(fileBytes / 128)
        owners.reserveCapacity(fileBytes / 128)
    }

    /// Returns an owner name's index, adding the name if necessary.
    mutating func index(of name: OwnerName) -> Int {
        if let known = indexes[name] { return known }
        indexes[name] = owners.count
        owners.append(Owner(name: name))
        return owners.count - 1
    }

    mutating func add(owner: Int, type: RRType, ttl: UInt32, rdata: [UInt8], at location: ZoneFileParser.Location) {
        recordCount += 1
        // Each signature has the TTL of the RRset that it covers (RFC 4034 §3), so they are not one set.
        func isSameSet(_ set: Records) -> Bool {
            set.type == type
                && (type != .rrsig || RRSIGFields(set.rdata[0])?.coveredType == RRSIGFields(rdata)?.coveredType)
        }
        guard let set = owners[owner].sets.firstIndex(where: isSameSet) else {
            owners[owner].sets.append(Records(type: type, location: location, ttl: ttl, rdata: [rdata]))
            return
        }
        if owners[owner].sets[set].ttl != ttl {
            owners[owner].sets[set].ttlsDiffer = true
            owners[owner].sets[set].ttl = min(ttl, owners[owner].sets[set].ttl)
        }
        owners[owner].sets[set].rdata.append(rdata)
    }
}

extension ZoneFileParser {
    /// Validates the collected records and builds the zone.
    mutating func finish() throws(ZoneFileProblem) -> Zone {
        let start = Location(file: 0, line: 1)
        guard let (origin, soa, _) = contents.soa else {
            throw problem("SOA record", "", "an SOA record at the start of the zone", at: start)
        }
        var rrsets: [Zone.RRset] = []
        rrsets.reserveCapacity(contents.owners.count)
        var hasServers = false
        let doubledOrigin = origin.isRoot ? nil : try? OwnerName(origin.description + origin.description)
        for owner in contents.owners {
            guard owner.name.isSubdomain(of: origin) else {
                if let first = owner.sets.first {
                    let expected = "a name in the zone \(origin); skipping its records"
                    warn("owner", owner.name.description, expected, at: first.location)
                }
                continue
            }
            if let doubledOrigin, owner.name.isSubdomain(of: doubledOrigin), let first = owner.sets.first {
                let expected = "a name that does not repeat the zone name; a trailing dot may be missing"
                warn("owner", owner.name.description, expected, at: first.location)
            }
            try checkAliases(owner, origin: origin)
            for set in owner.sets {
                if set.type == .ns, owner.name == origin { hasServers = true }
                if set.ttlsDiffer {
                    warn(
                        "TTL", "\(owner.name) \(set.type)", "one TTL per RRset; using \(set.ttl)", at: set.location)
                }
                var rdata = Self.distinct(set.rdata, type: set.type)
                if set.type == .dname, rdata.count > 1 {
                    warn("type", "DNAME", "only one DNAME record at \(owner.name); using the first", at: set.location)
                    rdata.removeSubrange(1...)
                }
                rrsets.append(Zone.RRset(owner: owner.name, type: set.type, ttl: set.ttl, rdata: rdata))
            }
        }
        if !hasServers { warn("zone", "\(origin)", "NS records at the zone apex", at: start) }
        return Zone(origin: origin, soa: soa, rrsets: rrsets, warnings: warnings)
    }

    /// Checks that a CNAME has no other data at its name except DNSSEC records (RFC 1034 §3.6.2, RFC 4035 §2.5).
    private func checkAliases(_ owner: ZoneFileContents.Owner, origin: OwnerName) throws(ZoneFileProblem) {
        guard let alias = owner.sets.first(where: { $0.type == .cname }) else { return }
        guard owner.name != origin else {
            throw problem("type", "CNAME", "no CNAME at the zone apex", at: alias.location)
        }
        guard Self.distinct(alias.rdata, type: .cname).count == 1 else {
            throw problem("type", "CNAME", "only one CNAME record at \(owner.name)", at: alias.location)
        }
        for other in owner.sets where ![.cname, .rrsig, .nsec, .key].contains(other.type) {
            let isLater = (other.location.file, other.location.line) > (alias.location.file, alias.location.line)
            throw problem(
                "type", "\(other.type)", "no other records at \(owner.name), which has a CNAME",
                at: isLater ? other.location : alias.location)
        }
    }

    /// Removes duplicate RDATA, ignoring the letter case of names.
    private static func distinct(_ rdata: [[UInt8]], type: RRType) -> [[UInt8]] {
        guard rdata.count > 1 else { return rdata }
        var seen: Set<[UInt8]> = []
        return rdata.filter { seen.insert(RDATA.canonical(type: type, $0)).inserted }
    }
}
