import DNSServer
import DNSWire

/// The result of a query, before it is encoded for a particular client.
enum Resolution: Sendable {
    case answer(ForwardedAnswer, ForwardedAnswer.Age, from: UpstreamServer)
    case failed(RCODE, ExtendedErrorCode?)

    /// The server that gave the response.
    var server: UpstreamServer? { if case .answer(_, _, let server) = self { server } else { nil } }

    func outcome(for request: ForwardRequest) -> ForwardOutcome {
        switch self {
        case .answer(let answer, let age, _): .message(answer.message(for: request, age: age))
        case .failed(let rcode, let reason): .failure(rcode, reason)
        }
    }
}
