package import TLS

/// The reason that a query over TCP, TLS or HTTPS got no response. `UpstreamConnections` in the `DNSConnections` module
/// sends those queries.
package struct UpstreamError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The raw values are suitable as metric labels.
    package enum Kind: String, CaseIterable, Sendable {
        /// No response arrived before the deadline.
        case timeout
        /// The server refused the connection.
        case refused
        /// Another network error occurred, or the server's host name cannot be resolved.
        case unreachable
        /// The server closed the connection or reset the request.
        case closed
        /// The server's certificate is untrusted, expired, or for another name.
        case certificate
        /// The TLS handshake failed for another reason.
        case tls
        /// The server responded with an HTTP status other than 2xx.
        case httpStatus = "http_status"
        /// The response violates the protocol.
        case invalidResponse = "invalid_response"
        /// The query was not sent, because too many are in flight or it is not a DNS message.
        case rejected
        /// The caller cancelled the query, or the pool was shut down.
        case cancelled
    }

    package let kind: Kind
    /// A phrase that completes a sentence starting with the server's name: `refused the connection`.
    package let description: String
    /// Set if the TLS handshake failed for a common reason.
    package let tlsCause: TLSFailureCause?

    package init(_ kind: Kind, _ description: String, tlsCause: TLSFailureCause? = nil) {
        self.tlsCause = tlsCause
        self.kind = kind
        self.description = description
    }
}
