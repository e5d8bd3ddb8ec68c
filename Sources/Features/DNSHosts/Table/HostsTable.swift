import CDatagram
import DNSServer
import DNSWire

/// The contents of all hosts files and lists.
///
/// A name that is listed in a hosts file has exactly the addresses that the files give it. They override registrations,
/// zone files and upstreams. A name whose addresses are all for blocking has no other records, and neither has the
/// reverse name of a listed address, which is a listed name too. Names below a listed name are not affected.
final class HostsTable: HostsLookup {

    /// The hosts files.
    let files: [HostsIndex]
    let blocklists: Blocklists
    let ttl: UInt32

    /// - Parameter files: The indexes of hosts files and lists. The first file that lists an address provides its PTR
    ///   record.
    init(files: [HostsIndex], ttl: UInt32) {
        self.files = files.filter { $0.ruleKind == nil }
        blocklists = Blocklists(files)
        self.ttl = ttl
    }

    /// Returns the memory of replaced tables and of loading to the system. The allocator would otherwise retain it.
    static func releaseFreedMemory() { _ = malloc_trim(0) }

    func listing(of name: Span<UInt8>) -> HostsListing? {
        if let range = ReverseRange(name), range.isAddress {
            for file in files.indices {
                guard let entry = files[file].pointerTarget(in: range) else { continue }
                return HostsListing(file: file, entry: entry, isReverse: true)
            }
        }
        guard !files.isEmpty else { return nil }
        let hash = HostsIndex.hash(name)
        var blocked: HostsListing?
        for file in files.indices {
            guard let entry = files[file].find(name, hash: hash) else { continue }
            let listing = HostsListing(
                file: file, entry: entry, isReverse: false, isBlocked: files[file].isBlocked(entry))
            guard listing.isBlocked else { return listing }
            blocked = blocked ?? listing
        }
        return blocked
    }

    /// Adds a name's addresses of one family, from all files, to `addresses`. Those for blocking are omitted unless the
    /// name has no others, so that an entry in one file unblocks a name in another.
    func collectAddresses(
        of name: Span<UInt8>, _ listing: HostsListing, isIPv4: Bool, into addresses: inout HostsAddressSet
    ) {
        let hash = HostsIndex.hash(name)
        for file in files.indices {
            guard let entry = files[file].find(name, hash: hash) else { continue }
            files[file].collectAddresses(of: entry, isIPv4: isIPv4, isBlocking: listing.isBlocked, into: &addresses)
        }
    }

    func hasNames(atOrBelow name: Span<UInt8>) -> Bool {
        let (range, hash) = (ReverseRange(name), HostsIndex.hash(name))
        for file in files.indices {
            if let range, files[file].pointerTarget(in: range) != nil { return true }
            if files[file].find(name, hash: hash) != nil || files[file].isAncestor(name, hash: hash) { return true }
        }
        return false
    }

    func name(of listing: HostsListing) -> ArraySlice<UInt8> {
        files[listing.file].names[files[listing.file].nameRange(of: listing.entry)]
    }

    func blockResponse(for name: Span<UInt8>) -> BlockResponse? { blocklists.match(name)?.response }

    /// Allowing a name also allows the targets of its CNAMEs, because it would not resolve otherwise.
    func blocks(_ name: [UInt8], queryName: [UInt8]) -> Bool {
        blockResponse(for: name.span) != nil && blocklists.match(queryName.span)?.action.blocks != false
    }

    func forEachName(_ body: ([UInt8]) -> Void) {
        for file in files { for entry in file.entries.indices { body(Array(file.names[file.nameRange(of: entry)])) } }
    }

    func forEachPointer(_ body: (HostsAddress) -> Void) {
        for file in files { for pointer in file.pointers { body(file.address(of: pointer)) } }
    }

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
            records.append(PlainRecord(owner: owner, type: .ptr, ttl: ttl, data: .name(Array(self.name(of: listing)))))
        }
        for type in [RRType.a, .aaaa] where types.contains(type) || (types.contains(.any) && records.isEmpty) {
            var addresses = HostsAddressSet()
            collectAddresses(of: name.span, listing, isIPv4: type == .a, into: &addresses)
            for index in 0..<addresses.count {
                records.append(PlainRecord(owner: owner, type: type, ttl: ttl, data: addresses[index].recordData))
            }
        }
        return HostsAnswer(
            records: records, isOverride: types.contains(where: listing.overrides),
            location: files[listing.file].location(of: listing.entry))
    }
}
