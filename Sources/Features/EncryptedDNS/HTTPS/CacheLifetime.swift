import DNSWire
import NIOCore

/// Computes how long an HTTP cache may store a DNS response (RFC 8484 §5.1).
enum CacheLifetime {
    /// Returns the smallest TTL of the answer records and the negative TTL of an SOA record in the authority section.
    /// Returns 0 if there is neither, and for error responses and truncated or malformed ones.
    static func seconds(of response: ByteBuffer) -> Int {
        var message = response
        guard
            let (_, flags, questionCount, answers, authorities, _) = message.readMultipleIntegers(
                as: (UInt16, UInt16, UInt16, UInt16, UInt16, UInt16).self)
        else { return 0 }
        let (rcode, isTruncated) = (RCODE(rawValue: flags & 0xF), flags & 0x200 != 0)
        guard rcode == .noError || rcode == .nxDomain, !isTruncated else { return 0 }
        for _ in 0..<questionCount {
            guard skipName(&message), message.readInteger(as: UInt32.self) != nil else { return 0 }
        }
        var smallest: UInt32?
        for index in 0..<Int(answers) + Int(authorities) {
            guard skipName(&message),
                let (type, _, ttl, length) = message.readMultipleIntegers(as: (UInt16, UInt16, UInt32, UInt16).self),
                message.readableBytes >= length
            else { return 0 }
            message.moveReaderIndex(forwardBy: Int(length))
            // A TTL with the high bit set means 0 (RFC 2181 §8).
            let seconds = ttl > Int32.max ? 0 : ttl
            if index < answers {
                smallest = min(seconds, smallest ?? .max)
            } else if type == RRType.soa.rawValue, length >= 4 {
                // MINIMUM is the last field of the record (RFC 2308 §5).
                let minimum = response.getInteger(at: message.readerIndex - 4, as: UInt32.self) ?? 0
                smallest = min(seconds, minimum, smallest ?? .max)
            }
        }
        return Int(smallest ?? 0)
    }

    /// Skips a name, which ends with the root label or a compression pointer. Returns false if it is incomplete.
    private static func skipName(_ message: inout ByteBuffer) -> Bool {
        while let length = message.readInteger(as: UInt8.self) {
            if length == 0 { return true }
            if length >= 0xC0 { return message.readInteger(as: UInt8.self) != nil }
            guard message.readableBytes >= length else { return false }
            message.moveReaderIndex(forwardBy: Int(length))
        }
        return false
    }
}
