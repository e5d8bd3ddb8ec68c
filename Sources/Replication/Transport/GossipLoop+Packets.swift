import Logging
import Memberlist
import NIOCore

// The UDP side of the loop. Each datagram is one packet.

extension GossipLoop {
    /// The framing bytes per piggybacked message: a two-byte length and the type byte.
    private static let messageCost = 3

    /// Sends an application message to a member. The sender must keep it small enough for one packet.
    func post(_ message: [UInt8], to name: NodeName) {
        let dropped: Int = core.counters.messagesTooLong
        feed(.send(message, to: name))
        guard core.counters.messagesTooLong > dropped,
            let address = core.members.first(where: { $0.name == name })?.address,
            sizeWarnings.isDue(address, now: clock())
        else { return }
        logger.error(
            "dropped a message of \(message.count) bytes that does not fit in a packet; please report this bug",
            metadata: ["member": "\(name)"])
    }

    func send(_ packet: OutgoingPacket) {
        guard let datagrams, let socket = datagrams.localAddress,
            let target = packet.address.socketAddress(isIPv6: socket.protocol == .inet6)
        else {
            counters.unsendablePackets += 1
            return
        }
        var bytes: [UInt8] = markHeader(for: packet.address)
        do {
            bytes += try packetCodec.encode(
                packet.messages + piggybackedMessages(of: packet), checksum: packet.hasChecksum, random: &nonces)
        } catch {
            counters.unsendablePackets += 1
            return
        }
        roundTrips.send(packet, now: .now())
        counters.packetsOut += 1
        counters.packetBytesOut += bytes.count
        do {
            if try !datagrams.sendDatagram(bytes, to: target) { counters.unsentPackets += 1 }
        } catch {
            counters.socketErrors += 1
        }
    }

    /// Returns the application's messages to piggyback on a packet.
    private func piggybackedMessages(of packet: OutgoingPacket) -> [[UInt8]] {
        guard packet.room > Self.messageCost, packet.messages.count < 127 else { return [] }
        var room = packet.room
        var piggybackedMessages: [[UInt8]] = []
        for message in application.messages(for: packet.node, room: room) {
            guard message.count + Self.messageCost <= room, packet.messages.count + piggybackedMessages.count < 127
            else {
                counters.unsendablePackets += 1
                continue
            }
            room -= message.count + Self.messageCost
            piggybackedMessages.append([MessageType.user.rawValue] + message)
        }
        return piggybackedMessages
    }

    func received(_ envelope: AddressedEnvelope<ByteBuffer>) {
        counters.packetsIn += 1
        counters.packetBytesIn += envelope.data.readableBytes
        guard let sender = GossipAddress(envelope.remoteAddress), admits(sender) else {
            counters.disallowedPackets += 1
            return
        }
        let contents: PacketCodec.Contents
        do {
            contents = try packetCodec.decode(Array(envelope.data.readableBytesView))
        } catch {
            switch error {
            case _ where error.isKeyMismatch: counters.undecryptable += 1
            case .wrongLabel: counters.wrongLabel += 1
            default: counters.malformedPackets += 1
            }
            return
        }
        counters.malformedParts += contents.problems.count + contents.lostParts
        roundTrips.receive(contents.messages, from: sender, now: .now())
        if !contents.messages.isEmpty { feed(.packet(contents.messages, from: sender)) }
    }
}

/// Passes received datagrams to the `GossipLoop`.
final class PacketHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    private let loop: GossipLoop

    init(_ loop: GossipLoop) { self.loop = loop }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { loop.received(unwrapInboundIn(data)) }

    /// Counts the error, typically an ICMP rejection of an earlier packet. The socket stays open.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { loop.counters.socketErrors += 1 }
}
