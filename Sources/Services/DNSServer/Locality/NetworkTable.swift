import DNSWire

/// Maps an address to the number of the longest network that contains it, or else to 0. The networks are flattened into
/// consecutive ranges, so a lookup is one binary search.
struct NetworkTable: Sendable {
    typealias Row = (addresses: ClosedRange<UInt128>, number: Int)

    /// The first address of each range, in ascending order from 0.
    private var starts: [UInt128] = [0]
    private var numbers: [Int] = [0]

    init(_ networks: [Row]) {
        // IPv4 is a range of its own, which a network such as ::/0 does not include.
        let ipv4: Row = (IPAddress(ipv4: 0).bits...IPAddress(ipv4: .max).bits, 0)
        let outerFirst: [Row] = ([ipv4] + networks).sorted {
            ($0.addresses.lowerBound, $1.addresses.upperBound) < ($1.addresses.lowerBound, $0.addresses.upperBound)
        }
        var enclosing: [Row] = []
        for row in outerFirst {
            close(&enclosing, before: row.addresses.lowerBound)
            begin(at: row.addresses.lowerBound, number: row.number)
            enclosing.append(row)
        }
        close(&enclosing, before: .max)
    }

    private mutating func close(_ enclosing: inout [Row], before address: UInt128) {
        while let end = enclosing.last?.addresses.upperBound, end < address {
            enclosing.removeLast()
            begin(at: end + 1, number: enclosing.last?.number ?? 0)
        }
    }

    private mutating func begin(at start: UInt128, number: Int) {
        if starts.last == start { numbers.removeLast() } else { starts.append(start) }
        numbers.append(number)
    }

    /// The first address of each range whose number differs from that of the range before it.
    var boundaries: [(start: UInt128, number: Int)] {
        starts.indices.filter { $0 == 0 || numbers[$0] != numbers[$0 - 1] }.map { (starts[$0], numbers[$0]) }
    }

    /// A copy with its own storage, so that threads do not contend on its reference counts.
    var copy: NetworkTable {
        var table: NetworkTable = self
        table.starts = starts.map { $0 }
        table.numbers = numbers.map { $0 }
        return table
    }

    @inline(__always)
    func number(of address: IPAddress) -> Int { numbers[position(of: address.bits)] }

    /// Returns the length of the shortest prefix of an address, in mapped form, that lies within one range.
    func uniformPrefixLength(at address: IPAddress) -> Int {
        func length(excluding other: UInt128) -> Int { (address.bits ^ other).leadingZeroBitCount + 1 }
        let position: Int = position(of: address.bits)
        let below: Int = position == 0 ? 0 : length(excluding: starts[position] - 1)
        return position + 1 == starts.count ? below : max(below, length(excluding: starts[position + 1]))
    }

    @inline(__always)
    private func position(of address: UInt128) -> Int {
        var position: Int = 0
        var count: Int = starts.count
        while count > 1 {
            let half: Int = count &>> 1
            position &+= starts[position &+ half] <= address ? half : 0
            count &-= half
        }
        return position
    }
}
