import Basics

@testable import Memberlist

/// A byte that selects the security settings, and a gossip packet. Its messages must survive encoding with these
/// settings.
struct GossipPacketPart: FuzzPart {
    var dictionary: [String] {
        ["SeqNo", "Node", "Incarnation", "Addr", "Port", "Meta", "Vsn", "Buf", "Algo", "LTime", "UserMsgLen", "Error"]
    }

    func seeds() throws -> [[UInt8]] {
        let state = SerfState(seen: SeenMessages(limit: 1)).encodedState(carrying: [1])
        let serf = [state, SerfState.leaveIntent("a", time: 1), SerfState.joinIntent("a", time: 2)]
        let alive = Alive(
            incarnation: .max, node: "a", address: Array(1...16), port: 200, meta: MemberTags.encode(["role": "dns"]),
            versions: .serf)
        let ping = Ping(sequence: 1, node: "self", source: PingSource(address: Array(1...16), port: 1, node: "a"))
        let messages =
            [.alive(alive), .ping(ping), .user(SerfState.leaveIntent("self", time: 1))] + serf.map(Message.user)
        // Some encoders write bytes as an array of numbers.
        let ack = [MessageType.ack.rawValue, 0x81, 0xa7] + "Payload".utf8 + [0x92, 1, 2]
        let packets = [ack, try Compound.encode(messages.map(\.encoded))] + messages.map(\.encoded)
        return try Self.vectors(transport: "udp") + packets.map { [0x40] + $0 }
    }

    /// The plaintext of what was recorded from memberlist and serf, after varying security settings.
    static func vectors(transport: String) throws -> [[UInt8]] {
        struct File: Decodable { let vectors: [Vector] }
        struct Vector: Decodable {
            let transport: String
            let hex: String
            let decoded: Decoded
        }
        struct Decoded: Decodable { let encryption: Encryption? }
        struct Encryption: Decodable {
            enum CodingKeys: String, CodingKey { case plainHex = "plain_hex" }
            let plainHex: String?
        }
        return try SeedFiles.json("Conformance/gossip/vectors.json", as: File.self).vectors
            .filter { $0.transport == transport }
            .compactMap { SeedFiles.hex(($0.decoded.encryption?.plainHex ?? $0.hex).utf8) }
            .enumerated().map { [UInt8($0.offset)] + $0.element }
    }

    private static let keys = KeyRing([16, 32].compactMap { GossipKey(bytes: Array(repeating: 7, count: $0)) })

    /// Uses the lower four bits of `options`.
    static func security(_ options: UInt8) -> GossipSecurity {
        GossipSecurity(
            keys: options & 1 == 0 ? KeyRing() : keys, label: options & 2 == 0 ? [] : Array("label".utf8),
            verifiesIncoming: options & 4 == 0, sealVersion: options & 8 == 0 ? .plain : .padded) ?? GossipSecurity()
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let options = input.byte()
        let packet = input.rest()
        try checkEqual(try LZW.decode(LZW.encode(packet), limit: packet.count), packet, "decompressed data")
        let codec = PacketCodec(security: Self.security(options), compresses: options & 16 != 0)
        let contents = (try? codec.decode(packet)) ?? (try? PacketCodec().decode(packet))
        let messages = Array((contents?.messages ?? []).prefix(Compound.maxPartsWritten))
        for message in messages { try checkPayload(of: message) }
        if !messages.isEmpty { Self.deliver(.packet(messages, from: Self.sender), options: options) }

        // A source without an address is not written.
        let normalized = try messages.map { try Message(reading: $0.encoded) }
        for (message, again) in zip(messages, normalized) {
            try checkEqual(again.encoded, message.encoded, "encoding of \(message)")
        }
        let parts = normalized.map(\.encoded)
        guard !parts.isEmpty, parts.reduce(0, { $0 + $1.count }) < Compression.packetLimit / 2 else { return }
        var random = SplitMix64(seed: 1)
        let encoded = try codec.encode(parts, checksum: options & 32 != 0, random: &random)
        try checkEqual(try codec.decode(encoded).messages, normalized, "messages")
    }

    static let sender = GossipAddress(192, 0, 2, 2, port: 7_946)

    /// Lets a new node act on the event, and on the timers that it starts. Bit 6 of `options` selects serf's dialect.
    static func deliver(_ event: CoreEvent, options: UInt8) {
        let dialect: Dialect = options & 0x40 == 0 ? .plain : .serf
        var core = MembershipCore(
            settings: CoreSettings(name: "self", address: GossipAddress(192, 0, 2, 1, port: 7_946), dialect: dialect))
        var random = SplitMix64(seed: 1)
        for (step, event) in [.start, event, .timer].enumerated() {
            _ = core.step(event, now: Milliseconds(step) * 60_000, random: &random)
        }
    }

    private func checkPayload(of message: Message) throws {
        switch message {
        case .alive(let alive):
            guard let tags = alive.meta.flatMap(MemberTags.decode) else { return }
            try checkEqual(MemberTags.decode(MemberTags.encode(tags)), tags, "tags")
        case .user(let bytes):
            var serf = SerfState(seen: SeenMessages(limit: 1))
            if let state = serf.readState(bytes), !state.isEmpty {
                try checkEqual(serf.readState(serf.encodedState(carrying: state)), state, "serf state")
            }
            guard let (name, time) = SerfState.intent(bytes) else { return }
            let again = SerfState.intent(SerfState.leaveIntent(name, time: time))
            try check(again?.name == name && again?.time == time, "the serf intent changed")
        case .ping(let ping):
            guard let address = ping.source.replyAddress else { return }
            try checkEqual(GossipAddress(ip: address.ip, port: address.port), address, "reply address")
            try check(address.description.hasSuffix(":\(address.port)"), "\(address) does not show its port")
        default: break
        }
    }
}
