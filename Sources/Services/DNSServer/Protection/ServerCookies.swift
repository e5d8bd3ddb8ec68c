import DNSWire

/// Verifies and issues interoperable server cookies (RFC 7873, RFC 9018). It stores nothing about clients.
package struct ServerCookies: Sendable {
    /// The cookie for a response, and what the query's cookie proved.
    struct Cookie {
        enum Status {
            /// The query had no server cookie.
            case clientOnly
            /// The server cookie is expired, or was issued with another secret or to another client.
            case invalid
            /// The client has received an earlier response at its address, so the address is not spoofed.
            case valid
        }

        let status: Status
        let clientCookie: UInt64
        /// The Version, Reserved and Timestamp sub-fields of the server cookie.
        let header: UInt64
        let hash: UInt64
    }

    /// The length of a client cookie and a server cookie together, in bytes.
    static var length: Int { 24 }
    /// The size of the option in a response, including its code and length.
    package static var optionSize: Int { WireFormat.optionHeaderSize &+ length }
    private static var clientCookieLength: Int { 8 }
    private static var version: UInt64 { 1 }
    /// The ages in seconds at which a cookie is accepted, and the age at which it is replaced (RFC 9018 §4.3).
    private static var validAges: ClosedRange<Int32> { -300...3_600 }
    private static var renewalAge: Int32 { 1_800 }

    /// Issues and verifies cookies.
    let primary: CookieSecret
    /// Only verify cookies, during a rotation.
    let others: [CookieSecret]

    /// Checks the cookie of a query that has one, and returns the cookie for the response.
    ///
    /// A recent cookie is returned unchanged, so the usual cases cost one hash.
    func cookie(for parsed: ParsedQuery, in query: RawSpan, client: IPAddress, unixSeconds: Int64) -> Cookie {
        let clientCookie = query.uint64(at: parsed.cookieOffset)
        let now = UInt32(truncatingIfNeeded: unixSeconds)
        var status: Cookie.Status = parsed.cookieLength == Self.clientCookieLength ? .clientOnly : .invalid
        if parsed.cookieLength == Self.length {
            let header = query.uint64(at: parsed.cookieOffset &+ 8)
            let hash = query.uint64(at: parsed.cookieOffset &+ 16)
            // Timestamps are compared as serial numbers (RFC 1982), so they work after 2106.
            let age = Int32(truncatingIfNeeded: now &- UInt32(truncatingIfNeeded: header))
            if header >> 56 == Self.version, Self.validAges.contains(age) {
                if primary.hash(clientCookie: clientCookie, header: header, client: client) == hash {
                    status = .valid
                    if age < Self.renewalAge {
                        return Cookie(status: status, clientCookie: clientCookie, header: header, hash: hash)
                    }
                } else {
                    for secret in others
                    where secret.hash(clientCookie: clientCookie, header: header, client: client) == hash {
                        status = .valid
                    }
                }
            }
        }
        let header = Self.version << 56 | UInt64(now)
        return Cookie(
            status: status, clientCookie: clientCookie, header: header,
            hash: primary.hash(clientCookie: clientCookie, header: header, client: client))
    }
}

extension ParsedQuery {
    /// The number of bytes that the records of a response must leave free for the cookie.
    @inline(__always) var cookieOptionSize: Int { cookieLength == 0 ? 0 : ServerCookies.optionSize }
}
