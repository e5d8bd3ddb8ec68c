import DNSServer

/// The names and addresses of one hosts file, or the names of one kind of rule in a list, in a few flat arrays.
/// `HostsIndex.Builder` creates it.
///
/// A name takes its own length, 12 bytes for its entry and 5 to 11 bytes of hash slots. Its addresses form a linked
/// list, which the names of a blocklist all share.
struct HostsIndex: Sendable {
    struct Entry: Equatable {
        /// The offset in `names`.
        let name: UInt32
        /// The first link of the address list.
        var link = HostsIndex.none
        /// The first line that lists the name.
        var line: UInt32 = 0
    }

    struct Link: Equatable {
        let address: HostsAddress
        /// Whether the address blocks its names: it is 0.0.0.0, `::`, or a loopback address with many names.
        var isBlocking = false
        let next: UInt32
    }

    /// The PTR record of an address.
    struct Pointer: Equatable {
        /// The link that holds the address.
        let link: UInt32
        /// The entry of the target name.
        let entry: UInt32
    }

    static var none: UInt32 { .max }
    /// Selects the bits of a slot that hold an entry's index plus one. The others hold bits of its name's hash.
    static var entryMask: UInt32 { 0x00FF_FFFF }
    private static let seed = UInt64.random(in: .min ... .max)

    let path: String
    /// Nil for a hosts file.
    let ruleKind: RuleKind?
    /// The number of listed names.
    var nameCount = 0
    /// The lowercased names in wire format.
    var names: [UInt8] = []
    var entries: [Entry] = []
    /// A hash table with linear probing. Its size is a power of two, it is never full, and 0 marks an empty slot.
    var slots = [UInt32](repeating: 0, count: 16)
    /// A hash table like `slots` of the names above those that are not blocked. A slot is an offset in `names`, which
    /// lies inside a listed name and is therefore never 0.
    var ancestors = [UInt32](repeating: 0, count: 16)
    var links: [Link] = []
    /// Sorted by address.
    var pointers: [Pointer] = []

    /// The memory that the index uses, in bytes.
    var byteCount: Int {
        names.count + entries.count * MemoryLayout<Entry>.stride + (slots.count + ancestors.count)
            * MemoryLayout<UInt32>.stride
            + links.count * MemoryLayout<Link>.stride + pointers.count * MemoryLayout<Pointer>.stride
    }

    /// Whether both indexes list the same names and addresses on the same lines.
    func hasSameContent(as other: HostsIndex) -> Bool {
        ruleKind == other.ruleKind && names == other.names && entries == other.entries && links == other.links
            && pointers == other.pointers
    }

    /// FNV-1a with a random start and a final mix, so that the author of a downloaded list cannot predict the slots.
    static func hash(_ name: Span<UInt8>) -> UInt64 {
        var hash = seed
        var index = 0
        while index < name.count {
            hash = (hash ^ UInt64(name[index])) &* 0x100_0000_01B3
            index &+= 1
        }
        let product = hash.multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        return product.high ^ product.low
    }

    /// The bits of a hash that a slot stores, so that a lookup rarely reads another name's entry.
    static func tag(_ hash: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: hash >> 32) & ~entryMask }

    /// Returns the index of the entry for a lowercased wire-format name.
    func find(_ name: Span<UInt8>, hash: UInt64) -> Int? {
        let (mask, tag) = (slots.count &- 1, Self.tag(hash))
        var position = Int(truncatingIfNeeded: hash) & mask
        while case let slot = slots[position], slot != 0 {
            let entry = Int(slot & Self.entryMask) &- 1
            if slot & ~Self.entryMask == tag, matches(name, at: Int(entries[entry].name)) { return entry }
            position = (position &+ 1) & mask
        }
        return nil
    }

    /// Returns the position in `ancestors` that holds a name, or else the empty one where it belongs.
    func ancestorSlot(for name: Span<UInt8>, hash: UInt64) -> Int {
        let mask = ancestors.count &- 1
        var position = Int(truncatingIfNeeded: hash) & mask
        while ancestors[position] != 0, !matches(name, at: Int(ancestors[position])) {
            position = (position &+ 1) & mask
        }
        return position
    }

    /// Whether a name is above a listed name that is not blocked.
    func isAncestor(_ name: Span<UInt8>, hash: UInt64) -> Bool { ancestors[ancestorSlot(for: name, hash: hash)] != 0 }

    /// A wire-format name ends with the root label, so a matching prefix is a complete match.
    private func matches(_ name: Span<UInt8>, at offset: Int) -> Bool {
        guard name.count <= names.count - offset else { return false }
        var index = 0
        while index < name.count, names[offset &+ index] == name[index] { index &+= 1 }
        return index == name.count
    }

    /// Returns the position of an entry's name in `names`.
    func nameRange(of entry: Int) -> Range<Int> { nameRange(startingAt: Int(entries[entry].name)) }

    func nameRange(startingAt start: Int) -> Range<Int> {
        var end = start
        while names[end] != 0 { end += 1 + Int(names[end]) }
        return start..<(end + 1)
    }

    /// Returns the file and the first line that lists an entry, such as `/etc/hosts:12`.
    func location(of entry: Int) -> String { "\(path):\(entries[entry].line)" }

    /// Whether all addresses of an entry are for blocking.
    func isBlocked(_ entry: Int) -> Bool {
        var next = entries[entry].link
        while next != Self.none, blocks(links[Int(next)], of: entry) { next = links[Int(next)].next }
        return next == Self.none
    }

    /// Adds an entry's addresses of one family to `addresses`: either those for blocking, or the others.
    func collectAddresses(of entry: Int, isIPv4: Bool, isBlocking: Bool, into addresses: inout HostsAddressSet) {
        var next = entries[entry].link
        while next != Self.none {
            let link = links[Int(next)]
            if link.address.isIPv4 == isIPv4, blocks(link, of: entry) == isBlocking { addresses.insert(link.address) }
            next = link.next
        }
    }

    /// Whether one of an entry's addresses is for blocking. If any of its loopback addresses is, all of them are, so
    /// that `::1` does not override the 127.0.0.1 that many local sites share.
    private func blocks(_ link: Link, of entry: Int) -> Bool {
        guard !link.isBlocking, link.address.isLoopback else { return link.isBlocking }
        var next = entries[entry].link
        while next != Self.none {
            let other = links[Int(next)]
            if other.isBlocking, other.address.isLoopback { return true }
            next = other.next
        }
        return false
    }

    /// Returns the entry that the PTR record of the lowest address in `range` points to.
    func pointerTarget(in range: ReverseRange) -> Int? {
        var (low, high) = (0, pointers.count)
        while low < high {
            let middle = (low + high) / 2
            if address(of: pointers[middle]) < range.first { low = middle + 1 } else { high = middle }
        }
        guard low < pointers.count, address(of: pointers[low]) <= range.last else { return nil }
        return Int(pointers[low].entry)
    }

    func address(of pointer: Pointer) -> HostsAddress { links[Int(pointer.link)].address }
}
