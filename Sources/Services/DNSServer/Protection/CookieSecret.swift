import Basics
import DNSWire
import RegistryStore

/// The 128-bit secret from which server cookies are computed (RFC 9018 §4.4).
package struct CookieSecret: Hashable, Sendable {
    package static let byteCount = 16

    private let key: KeyedHash.Key

    /// Returns nil unless there are 16 bytes.
    package init?(bytes: [UInt8]) {
        guard bytes.count == Self.byteCount else { return nil }
        let octets = bytes.span.octets
        key = KeyedHash.Key(low: octets.uint64(at: 0).byteSwapped, high: octets.uint64(at: 8).byteSwapped)
    }

    /// Parses 32 hex digits, the form that BIND, Knot, NSD and Unbound use.
    init?(hex: String) {
        guard let bytes = HexText.decode(Array(hex.utf8)) else { return nil }
        self.init(bytes: bytes)
    }

    private init(key: KeyedHash.Key) { self.key = key }

    static func random() -> CookieSecret { CookieSecret(key: .random()) }

    /// Returns the Hash sub-field of a server cookie. All numbers hold their bytes in network order.
    ///
    /// - Parameter header: The Version, Reserved and Timestamp sub-fields.
    func hash(clientCookie: UInt64, header: UInt64, client: IPAddress) -> UInt64 {
        // SipHash reads and writes little-endian words.
        var hash = KeyedHash(key)
        hash.append(clientCookie.byteSwapped)
        hash.append(header.byteSwapped)
        if client.isIPv4 {
            let address = UInt32(truncatingIfNeeded: client.bits)
            return hash.value(tail: UInt64(address.byteSwapped), tailByteCount: 4).byteSwapped
        }
        hash.append(client.high.byteSwapped)
        hash.append(client.low.byteSwapped)
        return hash.value().byteSwapped
    }
}

extension KeyedHash.Key {
    static func random() -> Self { Self(low: .random(in: 0 ... .max), high: .random(in: 0 ... .max)) }
}
