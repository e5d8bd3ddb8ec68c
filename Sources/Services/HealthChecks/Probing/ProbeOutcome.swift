import Glibc
import NIOCore
import RegistryStore
import TLS

/// The result of one probe.
package struct ProbeOutcome: Hashable, Sendable {
    /// The raw values are the `result` label of the probe counter.
    package enum Kind: String, CaseIterable, Sendable {
        case passing, warning, critical
        /// The target did not respond in time.
        case timeout
        /// The target policy does not allow the address, so nothing was sent.
        case blocked
        /// The server ran out of file descriptors or memory, which says nothing about the target.
        case skipped
    }

    /// How far a failed probe got.
    enum Progress: Sendable { case unconnected, connected, responded }

    var kind: Kind
    var output: String
    var progress: Progress = .unconnected

    package init(_ kind: Kind, _ output: String) {
        self.kind = kind
        self.output = output
    }

    /// Returns the outcome of a probe to which the backend responded with an error.
    package static func errorResponse(_ output: String) -> ProbeOutcome {
        var outcome = ProbeOutcome(.critical, output)
        outcome.progress = .responded
        return outcome
    }

    /// Describes a network, TLS or protocol error in words that an operator can act on.
    init(_ error: any Error) {
        switch error {
        case let error as IOError: self.init(errno: error.errnoCode)
        case let error as TLSError where error.isProtocolFailure: self = .errorResponse(error.description)
        case let error as TLSError: self.init(.critical, error.description)
        case let error as TLSMaterialError: self.init(.critical, "the system trust store \(error.why)")
        case ChannelError.connectTimeout: self.init(.timeout, "connection timed out")
        case is ChannelError: self = .closed
        case ProbeResponseReader.Failure.headersTooLarge: self = .errorResponse("the response headers are too large")
        case ProbeResponseReader.Failure.notHTTP: self = .errorResponse("the response is not valid HTTP")
        default: self.init(.critical, "the connection failed")
        }
    }

    private init(errno code: Int32) {
        switch code {
        case ECONNREFUSED: self.init(.critical, Self.refusal)
        case ECONNRESET, EPIPE: self.init(.critical, "connection reset")
        case ETIMEDOUT: self.init(.timeout, "connection timed out")
        case EHOSTUNREACH, EHOSTDOWN: self.init(.critical, "no route to host")
        case ENETUNREACH, ENETDOWN, EAFNOSUPPORT: self.init(.critical, "network is unreachable")
        case EADDRNOTAVAIL: self.init(.critical, "no local address or port is available")
        case EACCES, EPERM: self.init(.critical, "permission denied")
        case EMFILE, ENFILE, ENOBUFS, ENOMEM: self = .outOfResources
        default: self.init(.critical, "the connection failed (errno \(code))")
        }
    }

    /// How an output ends if the host has refused the connection.
    static let refusal: String = "connection refused"
    static let closed = ProbeOutcome(.critical, "connection closed without a response")
    static let noAddress = ProbeOutcome(.critical, "there is no address and port to connect to")
    static let outOfResources = ProbeOutcome(.skipped, "the server is out of file descriptors or memory")

    /// The state that the probe observed, or nil if it observed nothing.
    var state: HealthState? {
        switch kind {
        case .passing: .passing
        case .warning: .warning
        case .critical, .timeout, .blocked: .critical
        case .skipped: nil
        }
    }

    /// Why the probe failed, or nil if it did not.
    var cause: FailureCause? {
        guard state == .critical else { return nil }
        return kind == .blocked ? .blocked : progress == .responded ? .response : .silence
    }

    /// Returns the output cut to `limit` bytes, with control characters other than newlines replaced by spaces.
    func printableOutput(limit: Int) -> String {
        var (text, bytes) = ("", 0)
        for scalar in output.unicodeScalars where scalar != "\r" {
            let isControl = scalar.value < 0x20 && scalar != "\n" || 0x7f...0x9f ~= scalar.value
            bytes += isControl ? 1 : UTF8.width(scalar)
            guard bytes <= limit else { break }
            text.unicodeScalars.append(isControl ? " " : scalar)
        }
        return text
    }
}
