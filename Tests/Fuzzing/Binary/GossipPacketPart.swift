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
        return try Self.vectors(transport: "udp") + serf.map { [0] + Message.user($0).encoded }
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
        default: break
        }
    }
}
