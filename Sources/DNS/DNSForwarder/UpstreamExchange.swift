import DNSClient
import DNSServer
import DNSWire
import NIOCore

/// The outcome of one attempt at one server.
enum ExchangeOutcome: Sendable {
    case answer(Message)
    /// Retry over TCP, because the response was truncated or too many packets did not match.
    case needsTCP
    /// Retry without EDNS.
    case withoutEDNS
    /// The attempt timed out.
    case timedOut
    /// A network error occurred, or the server closed the connection.
    case unreachable
}

/// Sends one query to one upstream server.
struct UpstreamExchange: Sendable {
    /// The number of mismatched packets after which spoofing is assumed and the query switches to TCP.
    static let maxUnsuitable = 16

    let group: any EventLoopGroup
    var tap: ForwarderTap?
    /// Called on an event loop for each ignored packet.
    let onMismatch: @Sendable () -> Void

    /// Sends `query` and waits for its response until `deadline`.
    func send(
        _ query: UpstreamQuery, at server: SocketAddress, over transport: DNSTransport, until deadline: NIODeadline
    ) async -> ExchangeOutcome {
        let reportMismatch = onMismatch
        let tap = tap.map { $0.recordQuery(query.octets, server, transport) }
        do {
            return try await DNSExchange.ask(
                query.octets, at: server, over: transport, group: group, until: deadline
            ) { message, ignoredCount in
                let verdict = query.validate(message)
                if case .mismatched = verdict {} else { tap?(message) }
                switch verdict {
                case .answer(let message): return .answer(message)
                case .truncated: return .needsTCP
                case .withoutEDNS: return .withoutEDNS
                case .mismatched:
                    reportMismatch()
                    return ignoredCount + 1 < Self.maxUnsuitable ? nil : ExchangeOutcome.needsTCP
                }
            }
        } catch {
            tap?([])
            return error == .timedOut ? .timedOut : .unreachable
        }
    }
}
