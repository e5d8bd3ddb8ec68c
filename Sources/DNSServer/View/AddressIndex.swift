import RegistryStore

/// Registrations by their address. IPv4 addresses have a table of their own, in which one takes a third of the room.
struct AddressIndex {
    private var ipv4: IPv4Table
    private var others: [ServiceHost: Leaf] = [:]

    /// - Parameter capacity: how many addresses are to come.
    init(capacity: Int = 0) { ipv4 = IPv4Table(capacity: capacity) }

    var isEmpty: Bool { ipv4.count == 0 && others.isEmpty }

    subscript(address: ServiceHost) -> Leaf {
        if case .ipv4(let number) = address { return ipv4[number] }
        return others[address] ?? .none
    }

    /// The largest table that `mayHaveAddress` scans.
    fileprivate static let scanMax = 8_192

    /// Whether any address is in a network. True if there are too many addresses to scan.
    func mayHaveAddress(in network: ClientNetwork) -> Bool {
        let bytes = network.octets
        let hostBits = bytes.count * 8 - network.prefixLength
        let prefix = bytes.reduce(UInt128(0)) { $0 << 8 | UInt128($1) } >> hostBits
        if bytes.count == 4 { return ipv4.mayContain { UInt128($0) >> hostBits == prefix } }
        return others.count > Self.scanMax
            || others.keys.contains { host in
                guard case .ipv6(let high, let low) = host else { return false }
                return (UInt128(high) << 64 | UInt128(low)) >> hostBits == prefix
            }
    }

    /// Changes what is registered with an address.
    mutating func change(_ address: ServiceHost, _ body: (inout Leaf) -> Void) {
        if case .ipv4(let number) = address { return ipv4.change(number, body) }
        body(&others[address, default: .none])
        if others[address]?.isEmpty == true { others[address] = nil }
    }
}

/// Open addressing with linear probing, at most four places in five taken, 12 octets each.
///
/// An address is between the place that its hash names and the next empty one; so when one goes, those behind it close
/// up.
struct IPv4Table {
    private var addresses: [UInt32]
    /// None: the place is empty.
    private var leaves: [Leaf]
    private(set) var count = 0
    /// Who registers must not know which addresses meet.
    private let factor = UInt64.random(in: .min ... .max) | 1

    init(capacity: Int) {
        let places = max(8, capacity * 5 / 4 + 1)
        addresses = [UInt32](repeating: 0, count: places)
        leaves = [Leaf](repeating: .none, count: places)
    }

    subscript(address: UInt32) -> Leaf { leaves[place(of: address)] }

    fileprivate func mayContain(where matches: (UInt32) -> Bool) -> Bool {
        leaves.count > AddressIndex.scanMax || leaves.indices.contains { !leaves[$0].isEmpty && matches(addresses[$0]) }
    }

    mutating func change(_ address: UInt32, _ body: (inout Leaf) -> Void) {
        if (count + 1) * 5 > leaves.count * 4 { grow() }
        let place = place(of: address)
        let wasEmpty = leaves[place].isEmpty
        addresses[place] = address
        body(&leaves[place])
        guard wasEmpty != leaves[place].isEmpty else { return }
        count += wasEmpty ? 1 : -1
        if !wasEmpty { closeUp(place) }
    }

    private func firstPlace(of address: UInt32) -> Int {
        Int(((UInt64(address) &* factor) >> 32 &* UInt64(leaves.count)) >> 32)
    }

    private func after(_ place: Int) -> Int { place + 1 == leaves.count ? 0 : place + 1 }

    /// Where an address is, or would be.
    private func place(of address: UInt32) -> Int {
        var place = firstPlace(of: address)
        while !leaves[place].isEmpty, addresses[place] != address { place = after(place) }
        return place
    }

    private mutating func grow() {
        var larger = IPv4Table(capacity: count * 5 / 4)
        for (address, leaf) in zip(addresses, leaves) where !leaf.isEmpty { larger.change(address) { $0 = leaf } }
        self = larger
    }

    private mutating func closeUp(_ start: Int) {
        var (hole, place) = (start, after(start))
        while !leaves[place].isEmpty {
            let first = firstPlace(of: addresses[place])
            // Whether the way from there to the place leads past the hole.
            if hole < place ? first <= hole || first > place : first <= hole && first > place {
                leaves.swapAt(hole, place)
                addresses[hole] = addresses[place]
                hole = place
            }
            place = after(place)
        }
    }
}
