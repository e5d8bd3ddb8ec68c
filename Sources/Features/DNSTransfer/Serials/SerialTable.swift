import DNSWire
import RegistryStore

/// The serial counters of one node, with the reports of its peers and the saved ceilings. It is a pure state machine.
struct SerialTable: Sendable {
    /// Which other nodes serve the same zones.
    enum Topology: Hashable, Sendable {
        case standalone
        /// The nodes exchange `SerialTag`s.
        case gossip(marker: UInt8)
        /// The nodes know nothing of each other, as with an external store.
        case uncoordinated(marker: UInt8)
    }

    private var topology: Topology
    /// The SOA refresh interval in milliseconds.
    private var refresh: Int64
    private var counters: [OwnerName: SerialCounter] = [:]
    /// The keys of `counters`. The first `SerialTag.maxZones` are reported to the peers.
    private(set) var zones: [OwnerName] = []
    /// The ceilings on disk. They include zones that are no longer served, in case those return.
    private(set) var saved: [OwnerName: Serial]
    /// The last serials of the counters that have been retired.
    private var retired: [OwnerName: Serial] = [:]
    private var peers: [String: SerialTag] = [:]

    init(topology: Topology, refresh: Int64, saved: [OwnerName: Serial]) {
        self.topology = topology
        self.refresh = refresh
        self.saved = saved
    }

    subscript(apex: OwnerName) -> SerialCounter? {
        get { counters[apex] }
        set { if let newValue, counters[apex] != nil { counters[apex] = newValue } }
    }

    /// Gives a zone a counter, unless it has one.
    ///
    /// - Parameter fileSerial: The serial of the zone's file, which a secondary may hold.
    mutating func add(_ apex: OwnerName, fileSerial: Serial? = nil, now: Moment) {
        let isNew = !hasHistory(apex)
        if counters[apex] == nil {
            let last = retired.removeValue(forKey: apex) ?? saved[apex]
            var counter = SerialCounter(policy: policy(at: zones.count), saved: last, now: now)
            for tag in peers.values { for report in tag.reports(for: apex) { counter.receive(report) } }
            counters[apex] = counter
            zones.append(apex)
        }
        guard let fileSerial else { return }
        counters[apex]?.startClock(at: fileSerial)
        // A low file serial looks like a later one once the counter is half a circle past it.
        if isNew || counters[apex]?.isPlausible(fileSerial) == true { counters[apex]?.overtake(fileSerial) }
    }

    /// Removes the counter of a zone whose file has been signed, and returns the highest serial that a secondary may
    /// have from it. Returns nil if this node has never had a counter for the zone.
    mutating func retire(_ apex: OwnerName) -> Serial? {
        if let counter = counters.removeValue(forKey: apex) {
            retired[apex] = counter.report.highest
            zones.removeAll { $0 == apex }
            configure(topology: topology, refresh: refresh)
        }
        return retired[apex] ?? saved[apex]
    }

    /// Whether this node or a peer has had a counter for a zone.
    func hasHistory(_ apex: OwnerName) -> Bool {
        counters[apex] != nil || saved[apex] != nil || retired[apex] != nil
            || peers.values.contains { !$0.reports(for: apex).isEmpty }
    }

    mutating func configure(topology: Topology, refresh: Int64) {
        self.topology = topology
        self.refresh = refresh
        for (index, apex) in zones.enumerated() {
            let policy = policy(at: index)
            counters[apex]?.policy = policy
        }
    }

    private func policy(at index: Int) -> SerialCounter.Policy {
        switch topology {
        case .standalone: SerialCounter.Policy()
        case .gossip(let marker) where index < SerialTag.maxZones: SerialCounter.Policy(marker: marker)
        case .gossip(let marker), .uncoordinated(let marker):
            SerialCounter.Policy(marker: marker, reissueDelay: refresh / 2)
        }
    }

    // MARK: Peers

    var tag: SerialTag {
        var tag = SerialTag()
        for apex in zones.prefix(SerialTag.maxZones) {
            if let counter = counters[apex] { tag.add(counter.report, for: apex) }
        }
        return tag
    }

    /// Applies the tags of all reachable peers, by process.
    mutating func receive(_ tags: [String: SerialTag], now: Moment) {
        for (peer, tag) in peers where tags[peer] == nil {
            for apex in zones {
                for report in tag.reports(for: apex) { counters[apex]?.notePeerLost(now: now, lastReport: report) }
            }
        }
        for (peer, tag) in tags where peers[peer] != tag {
            for apex in zones { for report in tag.reports(for: apex) { counters[apex]?.receive(report) } }
        }
        peers = tags
    }

    // MARK: Persistence

    /// Returns the ceilings to write, or nil if those on disk suffice.
    func ceilings(now: Moment) -> [OwnerName: Serial]? {
        var next = saved.merging(retired) { $1 }
        for (apex, counter) in counters {
            if let ceiling = counter.ceiling(replacing: saved[apex], now: now) { next[apex] = ceiling }
        }
        return next == saved ? nil : next
    }

    /// The ceilings without a reserve, for a node that issues no more serials.
    var finalCeilings: [OwnerName: Serial] {
        saved.merging(retired) { $1 }.merging(counters.mapValues(\.report.highest)) { $1 }
    }

    mutating func didSave(_ ceilings: [OwnerName: Serial]) { saved = ceilings }
}
