import Basics
import NIOCore

/// Extracts the DNS query from a DNS over HTTPS request (RFC 8484 §4.1).
package enum DoHRequest {
    package static let path = "/dns-query"
    /// The size of the largest DNS message, in bytes.
    package static let maxMessageBytes = 65_535
    static let mediaType = "application/dns-message"
    private static let headerBytes = 12

    /// Returns the query of a GET request.
    ///
    /// - Parameter parameters: The URL's query string.
    static func query(inParameters parameters: ArraySlice<UInt8>) throws(DoHError) -> ByteBuffer {
        var rest = parameters
        while !rest.starts(with: "dns=".utf8) {
            guard let separator = rest.firstIndex(of: UInt8(ascii: "&")) else { throw .missingParameter }
            rest = rest[(separator + 1)...]
        }
        var text = rest.dropFirst(4).prefix { $0 != UInt8(ascii: "&") }
        // Padding is not allowed, but some clients send it.
        while text.last == UInt8(ascii: "=") { text.removeLast() }
        guard let message = Base64Text.decode(Array(text), .url) else { throw .invalidEncoding }
        return try validated(ByteBuffer(bytes: message))
    }

    /// Checks the `Content-Type` of a POST request.
    static func check(contentType: String?) throws(DoHError) {
        guard contentType != mediaType else { return }
        let type = contentType?.prefix { $0 != ";" && $0 != " " && $0 != "\t" }.lowercased()
        guard type == mediaType else { throw .contentType(contentType) }
    }

    /// Returns `message` if it has the size and the header of a query. The DNS server checks the rest.
    static func validated(_ message: ByteBuffer) throws(DoHError) -> ByteBuffer {
        guard message.readableBytes <= maxMessageBytes else { throw .tooLarge }
        guard message.readableBytes >= headerBytes else { throw .tooShort(bytes: message.readableBytes) }
        return message
    }
}
