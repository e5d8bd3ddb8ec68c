import DNSWire

/// An IPv4 or IPv6 address from a hosts file.
package struct HostsAddress: Hashable, Comparable, Sendable, BitwiseCopyable, CustomStringConvertible {
    /// The first 64 bits of an IPv6 address, or 0 for IPv4.
    let high: UInt64
    let low: UInt64
    package let isIPv4: Bool

    /// - Parameter address: The address in host byte order.
    package init(ipv4 address: UInt32) { (high, low, isIPv4) = (0, UInt64(address), true) }

    package init(ipv6 address: (high: UInt64, low: UInt64)) { (high, low, isIPv4) = (address.high, address.low, false) }

    /// Returns 0.0.0.0 or `::`.
    package static func unspecified(isIPv4: Bool) -> HostsAddress {
        isIPv4 ? HostsAddress(ipv4: 0) : HostsAddress(ipv6: (0, 0))
    }

    /// Whether this is 0.0.0.0 or `::`.
    package var isUnspecified: Bool { high == 0 && low == 0 }

    /// Whether the address is in 127.0.0.0/8 or is `::1`.
    package var isLoopback: Bool { isIPv4 ? low >> 24 == 127 : high == 0 && low == 1 }

    /// Whether this is one of the addresses that blocklists use: 0.0.0.0, `::`, 127.0.0.1 or `::1`.
    package var isSinkhole: Bool { high == 0 && (low == 0 || low == (isIPv4 ? 0x7F00_0001 : 1)) }

    package var recordData: PlainRecord.Data { isIPv4 ? .ipv4(UInt32(truncatingIfNeeded: low)) : .ipv6(high, low) }

    package var description: String {
        isIPv4 ? IPAddressText.format(ipv4: UInt32(truncatingIfNeeded: low)) : IPAddressText.format(ipv6: (high, low))
    }

    /// Orders addresses numerically, with IPv4 first.
    package static func < (a: HostsAddress, b: HostsAddress) -> Bool {
        if a.isIPv4 != b.isIPv4 { return a.isIPv4 }
        return a.high != b.high ? a.high < b.high : a.low < b.low
    }
}

/// The distinct addresses of one name and family. They are stored inline, so that a query allocates nothing.
package struct HostsAddressSet {
    private var storage = InlineArray<64, HostsAddress>(repeating: HostsAddress(ipv4: 0))
    package private(set) var count = 0

    package init() {}

    package subscript(index: Int) -> HostsAddress { storage[index] }

    /// Adds an address unless the set is full. Any other address replaces 0.0.0.0 and `::`.
    package mutating func insert(_ address: HostsAddress) {
        if count == 1, storage[0].isUnspecified { count = 0 }
        guard count < storage.count, count == 0 || !address.isUnspecified else { return }
        for index in 0..<count where storage[index] == address { return }
        storage[count] = address
        count += 1
    }
}
