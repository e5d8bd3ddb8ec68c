import Basics
import Memberlist

/// A byte that selects the security settings and the chunk size, and the start of a gossip stream. The message must not
/// depend on the chunks, and must survive encoding with these settings.
struct GossipStreamPart: FuzzPart {
    func seeds() throws -> [[UInt8]] {
        let messages: [StreamMessage] = [.user([1, 2]), .error([3]), .own(type: 208, body: [4, 5])]
        return try GossipPacketPart.vectors(transport: "tcp") + messages.map { [0] + $0.encoded }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let options = input.byte()
        let stream = input.rest()
        let (security, chunkSize) = (GossipPacketPart.security(options), 1 + 5 * Int(options >> 5))
        var found: StreamMessage?
        for security in [security, GossipSecurity()] {
            let whole = try? Self.decode(stream, security, chunkSize: .max)
            try checkEqual(try? Self.decode(stream, security, chunkSize: chunkSize), whole, "message from chunks")
            found = whole ?? found
        }
        guard let found, found.encoded.count < Self.limits.plainBytes else { return }
        GossipPacketPart.deliver(.streamRequest(found, stream: 1, from: GossipPacketPart.sender), options: options)
        var random = SplitMix64(seed: 1)
        let encoded = try StreamEncoder(security: security, compresses: options & 16 != 0)
            .encode(found, side: .dialler, random: &random)
        try checkEqual(try Self.decode(encoded, security, chunkSize: .max)?.encoded, found.encoded, "encoding")
    }

    private static let limits = {
        var limits = StreamLimits()
        // A short input can expand to megabytes, which only slows the fuzzer down.
        limits.plainBytes = 16_384
        return limits
    }()

    private static func decode(_ stream: [UInt8], _ security: GossipSecurity, chunkSize: Int) throws -> StreamMessage? {
        var decoder = StreamDecoder(side: .dialler, security: security, limits: limits)
        for start in stride(from: 0, to: stream.count, by: chunkSize) {
            if let message = try decoder.append(stream[start...].prefix(chunkSize)) { return message }
        }
        return nil
    }
}
