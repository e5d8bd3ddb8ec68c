import Memberlist
import NIOCore

/// Measures UDP ping round-trip times. The core's millisecond clock is too coarse for a LAN.
struct RoundTrips {
    /// The maximum number of outstanding pings. Beyond it, the oldest is considered lost.
    static let maxPings = 64

    private struct Sent {
        let sequence: UInt32
        let address: GossipAddress
        let node: NodeName
        let at: NIODeadline
    }

    private var sent: [Sent] = []
    /// The latest round-trip time of each member.
    private(set) var last: [NodeName: TimeAmount] = [:]

    /// Used only to decode outgoing pings.
    private static let codec = PacketCodec(compresses: false)

    mutating func send(_ packet: OutgoingPacket, now: NIODeadline) {
        for message in packet.messages where message.first == MessageType.ping.rawValue {
            guard case .ping(let ping)? = try? Self.codec.decode(message).messages.first else { continue }
            if sent.count >= Self.maxPings { sent.removeFirst() }
            sent.append(Sent(sequence: ping.sequence, address: packet.address, node: ping.node, at: now))
        }
    }

    /// Matches acks to pings. An ack from another address was relayed by an indirect ping and is ignored.
    mutating func receive(_ messages: [Message], from sender: GossipAddress, now: NIODeadline) {
        for case .ack(let ack) in messages {
            guard let index = sent.firstIndex(where: { $0.sequence == ack.sequence && $0.address == sender }) else {
                continue
            }
            let ping = sent.remove(at: index)
            last[ping.node] = now - ping.at
        }
    }

    /// Drops the measurements of former members.
    mutating func prune(keeping members: [Member]) {
        guard last.count > members.count else { return }
        let names = Set(members.map(\.name))
        last = last.filter { names.contains($0.key) }
    }
}
