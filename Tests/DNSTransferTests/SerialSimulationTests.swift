import Basics
import DNSWire
import FoundationEssentials
import RegistryStore
import Testing

@testable import DNSTransfer

/// Runs nodes with their own clocks, delayed gossip, crashes and one secondary that moves between them.
private struct Simulation {
    struct Node {
        var table: SerialTable
        let marker: UInt8
        var process = 0
        var clockOffset: Int64 = 0
        var disk: [OwnerName: Serial] = [:]
        /// The writes that the node has applied, which stand for the zone's records.
        var data: Set<Int> = []
        /// The tag that the peers can see.
        var advertised = ""
        var lastRead: (serial: Serial, data: Set<Int>)?
    }

    let apex: OwnerName
    let isGossiping: Bool
    var random: SplitMix64
    var nodes: [Node] = []
    var time: Int64 = 0
    var writes = 0
    var issued: [Serial: Set<Int>] = [:]
    var secondary: (serial: Serial, data: Set<Int>)?

    static let refresh: Int64 = 60_000

    init(seed: UInt64, isGossiping: Bool) throws {
        apex = try OwnerName("skydns.local")
        self.isGossiping = isGossiping
        random = SplitMix64(seed: seed)
        for marker: UInt8 in [3, 77, 255] {
            nodes.append(Node(table: SerialTable(topology: .standalone, refresh: 0, saved: [:]), marker: marker))
            start(nodes.count - 1)
        }
        tick()
    }

    func now(_ index: Int) -> Moment {
        Moment(monotonic: time, unix: 1_800_000_000_000 + time + nodes[index].clockOffset)
    }

    mutating func start(_ index: Int) {
        let (marker, now) = (nodes[index].marker, now(index))
        nodes[index].process += 1
        nodes[index].table = SerialTable(
            topology: isGossiping ? .gossip(marker: marker) : .uncoordinated(marker: marker), refresh: Self.refresh,
            saved: nodes[index].disk)
        nodes[index].table.add(apex, now: now)
        nodes[index].advertised = nodes[index].table.tag.text ?? ""
        save(index)
    }

    mutating func save(_ index: Int) {
        guard let ceilings = nodes[index].table.ceilings(now: now(index)) else { return }
        nodes[index].disk = ceilings
        nodes[index].table.didSave(ceilings)
    }

    /// Advances by one second, in which each node sees the tags of the previous second.
    mutating func tick() {
        time += 1000
        for index in nodes.indices {
            var tags: [String: SerialTag] = [:]
            for peer in nodes where isGossiping && peer.marker != nodes[index].marker {
                tags["\(peer.marker) \(peer.process)"] = SerialTag(peer.advertised)
            }
            let now = now(index)
            nodes[index].table.receive(tags, now: now)
            save(index)
        }
        for index in nodes.indices { nodes[index].advertised = nodes[index].table.tag.text ?? "" }
    }

    mutating func apply(_ data: Set<Int>, to index: Int) {
        guard !data.isSubset(of: nodes[index].data) else { return }
        let now = now(index)
        nodes[index].data.formUnion(data)
        nodes[index].table[apex]?.noteChange(now: now)
    }

    /// Queries a node's SOA, and checks the serial against all earlier ones.
    @discardableResult
    mutating func read(_ index: Int) throws -> Serial {
        let (now, data) = (now(index), nodes[index].data)
        let read = nodes[index].table[apex]?.serial(now: now)
        let serial = try #require(read)
        // Like `SerialStore`, save before serving a serial that is above the ceiling.
        if nodes[index].disk[apex].map(serial.isAfter) ?? true { save(index) }
        if let last = nodes[index].lastRead {
            try #require(serial.isAfter(last.serial) || serial == last.serial && data == last.data)
        }
        try #require(issued.updateValue(data, forKey: serial) ?? data == data, "one serial for different records")
        nodes[index].lastRead = (serial, data)
        return serial
    }

    mutating func refreshSecondary(from index: Int) throws {
        let serial = try read(index)
        if secondary.map({ serial.isAfter($0.serial) }) ?? true { secondary = (serial, nodes[index].data) }
    }

    mutating func step() throws {
        let index = Int.random(in: nodes.indices, using: &random)
        switch Int.random(in: 0..<20, using: &random) {
        case 0..<6:
            for _ in 0..<Int.random(in: 1...8, using: &random) {
                writes += 1
                apply([writes], to: index)
                try read(index)
            }
        case 6..<9: apply(nodes[Int.random(in: nodes.indices, using: &random)].data, to: index)
        case 9..<13: try refreshSecondary(from: index)
        case 13:
            // kill -9, and a restart with the clock stepped back.
            nodes[index].clockOffset -= Int64.random(in: 0...3_600_000, using: &random)
            start(index)
        case 14 where isGossiping:
            // The data directory is lost. The node serves once it has heard from its peers.
            tick()
            nodes[index].disk = [:]
            start(index)
            for _ in 0..<2 { tick() }
        case 15: time += Int64.random(in: 0...SerialCounter.maxAge, using: &random)
        default: tick()
        }
    }

    /// Lets the nodes converge, and checks that one refresh from any of them gives the secondary the current records.
    mutating func checkFailover() throws {
        let all = nodes.reduce(into: Set<Int>()) { $0.formUnion($1.data) }
        for index in nodes.indices { apply(all, to: index) }
        for _ in 0..<2 { tick() }
        let index = Int.random(in: nodes.indices, using: &random)
        // Without gossip, a node learns the secondary's serial by querying it.
        if !isGossiping, let secondary, secondary.serial != nodes[index].table[apex]?.issued {
            nodes[index].table[apex]?.overtake(secondary.serial)
        }
        try refreshSecondary(from: index)
        try #require(secondary?.data == all)
    }
}

struct SerialSimulationTests {
    static let seeds = ProcessInfo.processInfo.environment["REGDNS_SERIAL_SEEDS"].flatMap { UInt64($0) } ?? 10

    @Test(arguments: [true, false])
    func aSecondaryThatMovesBetweenNodesHoldsTheCurrentRecords(isGossiping: Bool) throws {
        for seed in 1...Self.seeds {
            var simulation = try Simulation(seed: seed, isGossiping: isGossiping)
            for _ in 0..<10 {
                for _ in 0..<15 { try simulation.step() }
                try simulation.checkFailover()
            }
        }
    }

    @Test func idleNodesStopOvertakingEachOther() throws {
        var simulation = try Simulation(seed: 1, isGossiping: true)
        for _ in 0..<50 { try simulation.step() }
        try simulation.checkFailover()
        var readings: [[Serial]] = []
        for _ in 0..<5 {
            readings.append(try (0..<3).map { try simulation.read($0) })
            simulation.tick()
        }
        #expect(Set(readings).count == 1)
    }
}
