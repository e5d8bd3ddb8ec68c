import DNSClient
import DNSWire

/// The outcome of sending one message to one server.
enum UpstreamReply: Sendable {
    /// A usable response.
    case answer(ForwardedAnswer)
    /// The response is truncated and must be fetched over TCP.
    case truncated
    /// The server does not support EDNS (RFC 6891 §7).
    case withoutEDNS
    /// SERVFAIL. The server may be tried again.
    case serverFailure(ExtendedErrorCode?)
    /// The server cannot answer this query. The client gets this error if no other server does better.
    case rejected(RCODE, ExtendedErrorCode?)
    /// So many packets did not match the query that spoofing is likely.
    case spoofed
    /// A network, TLS or HTTP error, or a timeout.
    case noResponse(UpstreamFailure)

    /// The error for the server's statistics, if this is one.
    var failure: UpstreamFailure? {
        switch self {
        case .answer, .truncated, .withoutEDNS, .spoofed: nil
        case .serverFailure: UpstreamFailure(.servfail, "responded with SERVFAIL")
        case .rejected(.refused, _): UpstreamFailure(.refused, "responded with REFUSED")
        case .rejected(.servFail, _): UpstreamFailure(.invalid, "sent a referral or a response that cannot be used")
        case .rejected(let rcode, _): UpstreamFailure(.invalid, "responded with \(rcode)")
        case .noResponse(let failure): failure
        }
    }
}

extension UpstreamFailure {
    static let timeout = UpstreamFailure(.timeout, "did not respond in time")
    static let onlyMismatches = UpstreamFailure(.timeout, "sent only malformed responses or ones for another query")

    init(_ error: UpstreamError) {
        switch error.kind {
        case .timeout: self.init(.timeout, error.description)
        case .refused, .unreachable, .closed, .rejected, .cancelled: self.init(.network, error.description)
        case .certificate, .tls: self.init(.tls, error.description)
        case .httpStatus: self.init(.http, error.description)
        case .invalidResponse: self.init(.invalid, error.description)
        }
    }
}
