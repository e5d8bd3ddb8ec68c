import DNSWire
import RegistryStore

/// An index of registrations by address. IPv4 addresses have a compact table that needs a third of the space.
struct AddressIndex {
    private var ipv4: IPv4Table
    private var others: [ServiceHost: Leaf] = [:]

    /// - Parameter capacity: The expected number of addresses.
    init(capacity: Int = 0) { ipv4 = IPv4Table(capacity: capacity) }

    var isEmpty: Bool { ipv4.count == 0 && others.isEmpty }

    subscript(address: ServiceHost) -> Leaf {
        if case .ipv4(let number) = address { return ipv4[number] }
        return others[address] ?? .none
    }

    /// The largest table that `mayHaveAddress` scans.
    fileprivate static let maxScanSize = 8_192

    /// Whether any address is in a network. True if there are too many addresses to scan.
    func mayHaveAddress(in network: IPNetwork) -> Bool {
        let bytes = network.octets
        let hostBits = bytes.count * 8 - network.prefixLength
        let prefix = bytes.reduce(UInt128(0)) { $0 << 8 | UInt128($1) } >> hostBits
        if bytes.count == 4 { return ipv4.mayContain { UInt128($0) >> hostBits == prefix } }
        return others.count > Self.maxScanSize
            || others.keys.contains { host in
                guard case .ipv6(let high, let low) = host else { return false }
                return (UInt128(high) << 64 | UInt128(low)) >> hostBits == prefix
            }
    }

    /// Modifies the registrations of an address.
    mutating func change(_ address: ServiceHost, _ body: (inout Leaf) -> Void) {
        if case .ipv4(let number) = address { return ipv4.change(number, body) }
        body(&others[address, default: .none])
        if others[address]?.isEmpty == true { others[address] = nil }
    }
}

/// A hash table with open addressing and linear probing. Slots take 12 bytes, and the load factor is at most 80%.
///
/// An address lies between its home slot and the next empty one, so removal shifts later entries back.
struct IPv4Table {
    private var addresses: [UInt32]
    /// `Leaf.none` marks an empty slot.
    private var leaves: [Leaf]
    private(set) var count = 0
    /// Random, so that clients cannot provoke collisions.
    private let factor = UInt64.random(in: .min ... .max) | 1

    init(capacity: Int) {
        let slotCount = max(8, capacity * 5 / 4 + 1)
        addresses = [UInt32](repeating: 0, count: slotCount)
        leaves = [Leaf](repeating: .none, count: slotCount)
    }

    subscript(address: UInt32) -> Leaf { leaves[slot(of: address)] }

    fileprivate func mayContain(where matches: (UInt32) -> Bool) -> Bool {
        leaves.count > AddressIndex.maxScanSize
            || leaves.indices.contains { !leaves[$0].isEmpty && matches(addresses[$0]) }
    }

    mutating func change(_ address: UInt32, _ body: (inout Leaf) -> Void) {
        if (count + 1) * 5 > leaves.count * 4 { grow() }
        let slot = slot(of: address)
        let wasEmpty = leaves[slot].isEmpty
        addresses[slot] = address
        body(&leaves[slot])
        guard wasEmpty != leaves[slot].isEmpty else { return }
        count += wasEmpty ? 1 : -1
        if !wasEmpty { shiftBack(slot) }
    }

    /// Hashes by multiplication, then scales the upper 32 bits to the slot count without a division.
    private func homeSlot(of address: UInt32) -> Int {
        Int(((UInt64(address) &* factor) >> 32 &* UInt64(leaves.count)) >> 32)
    }

    private func after(_ slot: Int) -> Int { slot + 1 == leaves.count ? 0 : slot + 1 }

    /// Returns the slot that holds `address`, or the empty slot where it belongs.
    private func slot(of address: UInt32) -> Int {
        var slot = homeSlot(of: address)
        while !leaves[slot].isEmpty, addresses[slot] != address { slot = after(slot) }
        return slot
    }

    private mutating func grow() {
        var larger = IPv4Table(capacity: count * 5 / 4)
        for (address, leaf) in zip(addresses, leaves) where !leaf.isEmpty { larger.change(address) { $0 = leaf } }
        self = larger
    }

    /// Closes the gap that a removal left at `start`, so that later entries can still be found.
    private mutating func shiftBack(_ start: Int) {
        var (hole, slot) = (start, after(start))
        while !leaves[slot].isEmpty {
            let first = homeSlot(of: addresses[slot])
            // Move the entry if its probe sequence passes through the hole.
            if hole < slot ? first <= hole || first > slot : first <= hole && first > slot {
                leaves.swapAt(hole, slot)
                addresses[hole] = addresses[slot]
                hole = slot
            }
            slot = after(slot)
        }
    }
}
