import Basics
import DNSWire

/// The error thrown when a name and type do not form a valid DNS question.
package struct QuestionParseError: Error, Sendable {
    /// The invalid field: `name` or `type`.
    package let field: String
    package let why: String
    package let remedy: String
}

extension Question {
    /// Parses a question from user input.
    ///
    /// An IP address is converted to its reverse name. The default type is PTR for an address and A otherwise.
    package init(_ name: String, type: String?) throws(QuestionParseError) {
        let reverse = ReverseLookupName.of(name)
        let typeName = type ?? (reverse == nil ? "A" : "PTR")
        guard let type = RRType(name: typeName) else {
            throw QuestionParseError(
                field: "type", why: "\(PlainText.quoted(typeName)) is not a valid record type",
                remedy: "use a type such as A, SRV, TXT or TYPE65")
        }
        do {
            self.init(name: try DomainName(reverse ?? name), type: type)
        } catch {
            throw QuestionParseError(
                field: "name", why: "\(PlainText.quoted(name)) is not a domain name: \(error)",
                remedy: "use a name such as web.skydns.local")
        }
    }
}

/// Builds reverse DNS names (RFC 1035 section 3.5, RFC 3596 section 2.5).
package enum ReverseLookupName {
    /// Returns the name that holds the PTR records of an address, or nil if `text` is not an IP address.
    package static func of(_ text: String) -> String? {
        if let address = IPAddressText.ipv4(text.utf8) {
            // Reverse names start with the least significant part: 10.0.0.1 becomes 1.0.0.10.in-addr.arpa.
            let octets = (0..<4).map { String((address >> (8 * UInt32($0))) & 0xFF) }
            return octets.joined(separator: ".") + ".in-addr.arpa."
        }
        guard let address = IPAddressText.ipv6(text.utf8) else { return nil }
        let nibbles = [address.low, address.high].flatMap { half in
            (0..<16).map { String((half >> (4 * UInt64($0))) & 0xF, radix: 16) }
        }
        return nibbles.joined(separator: ".") + ".ip6.arpa."
    }
}
