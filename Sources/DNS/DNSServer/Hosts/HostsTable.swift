import CDatagram
import DNSWire

/// The contents of all hosts files. It is immutable, and `DNSView.setHosts` publishes it with the zone table.
///
/// A listed name has exactly the addresses that the files give it, and no records of other types. It overrides
/// registrations, zone files and upstreams. The reverse name of a listed address is a listed name too. Names below a
/// listed name are not affected.
package final class HostsTable: Sendable {
    /// Where a name is first listed. It holds no references, so that the worker threads can use it.
    struct Listing {
        /// The index in `files`.
        let file: Int
        /// The name's entry in that file. For a reverse name, it is the entry of the PTR target.
        let entry: Int
        let isReverse: Bool
    }

    package let files: [HostsIndex]
    /// The TTL of all records, in seconds.
    package let ttl: UInt32

    /// - Parameter files: The first file that lists an address provides its PTR record.
    package init(files: [HostsIndex], ttl: UInt32) {
        self.files = files
        self.ttl = ttl
    }

    /// Returns the memory of replaced tables and of loading to the system. The allocator would otherwise retain it.
    package static func releaseFreedMemory() { _ = malloc_trim(0) }

    /// Looks up a lowercased wire-format name.
    func listing(of name: Span<UInt8>) -> Listing? {
        if let range = ReverseRange(name), range.isAddress {
            for file in files.indices {
                guard let entry = files[file].pointerTarget(in: range) else { continue }
                return Listing(file: file, entry: entry, isReverse: true)
            }
        }
        let hash = HostsIndex.hash(name)
        for file in files.indices {
            guard let entry = files[file].find(name, hash: hash) else { continue }
            return Listing(file: file, entry: entry, isReverse: false)
        }
        return nil
    }

    /// Adds a name's addresses of one family, from all files, to `addresses`.
    func collectAddresses(of name: Span<UInt8>, isIPv4: Bool, into addresses: inout HostsAddressSet) {
        let hash = HostsIndex.hash(name)
        for file in files.indices {
            guard let entry = files[file].find(name, hash: hash) else { continue }
            files[file].collectAddresses(of: entry, isIPv4: isIPv4, into: &addresses)
        }
    }

    /// Whether a name is listed, or is above a listed name that is not a blocklist entry.
    func hasNames(atOrBelow name: Span<UInt8>) -> Bool {
        let (range, hash) = (ReverseRange(name), HostsIndex.hash(name))
        for file in files.indices {
            if let range, files[file].pointerTarget(in: range) != nil { return true }
            if files[file].find(name, hash: hash) != nil || files[file].isAncestor(name, hash: hash) { return true }
        }
        return false
    }

    /// Returns the name of a listing's entry, in wire format.
    func name(of listing: Listing) -> [UInt8] {
        Array(files[listing.file].names[files[listing.file].nameRange(of: listing.entry)])
    }

    /// Whether a zone's apex keeps its records of this type when it is listed. The zone would be broken without them.
    static func isReservedAtApex(_ type: RRType) -> Bool {
        type == .soa || type == .ns || type == .ds || type.isSigningMetadata
    }
}

/// What the hosts files say about a query, for the resolver and the explainer.
struct HostsAnswer {
    /// The records of the queried type. If there are none, the response is NODATA.
    let records: [PlainRecord]
    /// The file and line where the name is first listed, such as `/etc/hosts:12`.
    let location: String
}

extension HostsTable {
    /// Whether a lowercased wire-format name is listed.
    func contains(_ name: [UInt8]) -> Bool { listing(of: name.span) != nil }

    /// Returns the records of a name, or nil if it is not listed. ANY selects one RRset (RFC 8482 §4.1).
    ///
    /// The caller checks access. A name in our zones is visible to the clients of its zone, and any other name to the
    /// clients that are allowed recursion.
    ///
    /// - Parameter owner: The name in wire format, in any letter case.
    func answer(for owner: [UInt8], types: Set<RRType>) -> HostsAnswer? {
        let name = TreeName.folded(owner)
        guard let listing = listing(of: name.span) else { return nil }
        var records: [PlainRecord] = []
        if listing.isReverse, types.contains(.ptr) || types.contains(.any) {
            records.append(PlainRecord(owner: owner, type: .ptr, ttl: ttl, data: .name(self.name(of: listing))))
        }
        for type in [RRType.a, .aaaa] where types.contains(type) || (types.contains(.any) && records.isEmpty) {
            var addresses = HostsAddressSet()
            collectAddresses(of: name.span, isIPv4: type == .a, into: &addresses)
            for index in 0..<addresses.count {
                records.append(PlainRecord(owner: owner, type: type, ttl: ttl, data: addresses[index].recordData))
            }
        }
        let file = files[listing.file]
        return HostsAnswer(records: records, location: "\(file.path):\(file.entries[listing.entry].line)")
    }
}

extension ZoneTable {
    /// Like `HostsTable.answer`, but leaves the SOA, NS and DNSSEC records at an apex to its zone.
    func hostsAnswer(for owner: [UInt8], types: Set<RRType>, _ names: NameTable) -> HostsAnswer? {
        guard let answer = hosts?.answer(for: owner, types: types) else { return nil }
        guard types.contains(where: HostsTable.isReservedAtApex) else { return answer }
        let name = TreeName.folded(owner)
        return number(of: name, names).flatMap { zones[$0] }?.authority.apex == name ? nil : answer
    }
}
