import DNSClient
import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import TLS

extension UpstreamError {
    static let timeout = UpstreamError(.timeout, "did not respond in time")
    static let closed = UpstreamError(.closed, "closed the connection without a response")
    static let cancelled = UpstreamError(.cancelled, "had not responded when the query was cancelled")
    static let unresolvedHost = UpstreamError(
        .unreachable,
        "has a host name that the system resolver did not resolve; use https://ADDRESS/PATH#NAME, which needs no lookup"
    )

    /// Converts an error from SwiftNIO or TLS.
    init(_ error: any Error) {
        switch error {
        case let error as UpstreamError: self = error
        case let error as NIOConnectionError:
            self = error.connectionErrors.last.map { UpstreamError($0.error) } ?? .unresolvedHost
        case let error as IOError: self.init(errno: error.errnoCode)
        case let error as TLSError:
            let cause = TLSFailureCause(of: error)
            let isCertificate = [.untrustedCertificate, .certificateOutsideValidity, .hostMismatch].contains(cause)
            self.init(isCertificate ? .certificate : .tls, "failed the TLS handshake: \(error)", tlsCause: cause)
        case let error as TLSMaterialError:
            self.init(.tls, "cannot be verified: the CA bundle \(error.why); expected \(error.expected)")
        case ChannelError.connectTimeout: self = .timeout
        case HTTPParserError.invalidEOFState, is ChannelError: self = .closed
        case is HTTPParserError, is NIOHTTPDecoderError: self.init(.invalidResponse, "sent an invalid HTTP response")
        default: self.init(.unreachable, "cannot be reached: \(error)")
        }
    }

    private init(errno code: CInt) {
        switch code {
        case ECONNREFUSED: self.init(.refused, "refused the connection")
        case ECONNRESET, EPIPE: self = .closed
        case ETIMEDOUT: self = .timeout
        case ENETUNREACH, EHOSTUNREACH: self.init(.unreachable, "cannot be reached: no route to host")
        case EACCES, EPERM: self.init(.unreachable, "cannot be reached: permission denied")
        case EMFILE, ENFILE: self.init(.unreachable, "cannot be reached: too many open files")
        default: self.init(.unreachable, "cannot be reached (error \(code))")
        }
    }
}
