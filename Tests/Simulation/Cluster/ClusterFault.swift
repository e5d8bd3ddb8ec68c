/// A fault injected for a period of time.
package struct ClusterFault: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        /// `amount` percent of packets are lost. On streams, each loss causes a retransmission delay.
        case loss
        /// `amount` percent of packets are duplicated.
        case duplicate
        /// `amount` percent of packets have one bit flipped.
        case flip
        /// All traffic from `node` to `other` is dropped.
        case cut
        /// A network partition between the nodes whose bits are set in `amount` and the rest. The bits repeat after 63
        /// nodes.
        case split
        /// Each node reaches only its two neighbours.
        case ring
        /// All traffic to and from `node` is dropped.
        case isolate
        /// The latency between `node` and `other` increases by `amount` milliseconds.
        case slow
        /// The process on `node` stalls.
        case pause
        /// The process on `node` crashes and restarts without its data.
        case crash
        /// The process on `node` crashes and restarts from disk. If `amount` is 1, the last second of writes is lost.
        case stop
        /// The machine `node` fails permanently, together with its clients.
        case gone
        /// `node` leaves gracefully and restarts.
        case leave
        /// Ticks on `node` are delayed by up to `amount` milliseconds.
        case late
        /// The wall clock of `node` is off by `amount` milliseconds for the whole run.
        case offset
        /// The clocks of `node` run fast by `amount` parts per million for the whole run.
        case drift
        /// The wall clock of `node` is stepped by `amount` milliseconds, and stepped back at the end.
        case jump
        /// Replayed and malformed messages are injected, `amount` per second.
        case babble
        /// The clients on `node` cannot reach any node, although the nodes reach each other. If `amount` is 1, this
        /// affects all clients.
        case silence
        /// `node` stops and restarts with a disk that is 31 days old, while the others stay current.
        case oldDisk
        /// All nodes stop, and restart 31 days later by their wall clocks.
        case outage
        /// If `node` starts while this is active, it has a new address. The old one is silent from then on.
        case readdress
        /// If `node` starts while this is active, it has a new name.
        case rename
        /// `node` crashes, and restarts on an image of the disk that `other` had at that time.
        case clone

        /// Whether the fault is harmless enough that the cluster still counts as healthy for the checks.
        var isQuiet: Bool {
            switch self {
            case .duplicate, .drift, .flip, .babble, .readdress, .rename: true
            default: false
            }
        }
    }

    package var kind: Kind
    /// Milliseconds since the start of the run.
    package var at: Int64
    package var length: Int64
    package var node = 0
    package var other = 0
    package var amount: Int64 = 0

    package var end: Int64 { at + length }

    package init(_ kind: Kind, at: Int64, length: Int64, node: Int = 0, other: Int = 0, amount: Int64 = 0) {
        self.kind = kind
        self.at = at
        self.length = length
        self.node = node
        self.other = other
        self.amount = amount
    }

    /// The text form, such as `cut@20000+5000:1,2,0`: kind, start, length, node, other node and amount.
    package var text: String { "\(kind.rawValue)@\(at)+\(length):\(node),\(other),\(amount)" }

    package init?(text: String) {
        let parts = text.split(whereSeparator: { "@+:,".contains($0) }).map { String($0) }
        guard parts.count == 6, let kind = Kind(rawValue: parts[0]), let at = Int64(parts[1]),
            let length = Int64(parts[2]), let node = Int(parts[3]), let other = Int(parts[4]),
            let amount = Int64(parts[5]), at >= 0, length >= 0, node >= 0, other >= 0
        else { return nil }
        self.init(kind, at: at, length: length, node: node, other: other, amount: amount)
    }
}
