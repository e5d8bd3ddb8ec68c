package import DNSWire
package import NIOCore
import NIOPosix

/// A client for one DNS server. Queries use UDP and fall back to TCP if the response is truncated.
package struct NameServer: Sendable {
    package let address: SocketAddress
    /// The timeout for one UDP attempt, or for a whole TCP exchange.
    package var attemptTimeout: Duration = .seconds(2)
    /// The maximum number of UDP attempts when the server does not respond.
    package var attempts = 3

    package init(_ address: SocketAddress) { self.address = address }

    package struct Reply: Sendable {
        package let message: Message
        package let transport: DNSTransport

        package init(message: Message, transport: DNSTransport) {
            self.message = message
            self.transport = transport
        }
    }

    /// The reason a query failed, and the transport of the last attempt.
    package struct Failure: Error, Sendable, CustomStringConvertible {
        package let transport: DNSTransport
        /// A phrase that completes a sentence starting with the server's name.
        package let description: String

        fileprivate init(_ failure: DNSExchange.Failure, _ transport: DNSTransport) {
            let name = transport == .udp ? "UDP" : "TCP"
            self.transport = transport
            description =
                switch failure {
                case .timedOut: "did not respond over \(name)"
                case .closed: "closed the connection"
                case .unreachable: "cannot be reached over \(name)"
                }
        }

        fileprivate init(overTCP description: String) {
            transport = .tcp
            self.description = description
        }
    }

    /// Sends a query over UDP and retries over TCP if the response is truncated.
    package func query(_ question: Question) async throws(Failure) -> Reply {
        let reply = try await query(question, over: .udp)
        return reply.message.flags.contains(.truncated) ? try await query(question, over: .tcp) : reply
    }

    /// Sends a query over one transport. A UDP response may be truncated.
    package func query(_ question: Question, over transport: DNSTransport) async throws(Failure) -> Reply {
        switch try await exchange(question, over: transport) {
        case .response(let message): return Reply(message: message, transport: transport)
        case .invalid(let why): throw Failure(overTCP: why)
        }
    }

    private func exchange(_ question: Question, over transport: DNSTransport) async throws(Failure) -> Validation {
        let id = UInt16.random(in: .min ... .max)
        let query = ResponseWriter(limit: 512, id: id, flags: .recursionDesired, question: question, edns: EDNS())
            .finish()
        var attempt = 1
        while true {
            do throws(DNSExchange.Failure) {
                return try await DNSExchange.send(
                    query, to: address, over: transport, group: MultiThreadedEventLoopGroup.singleton,
                    until: .now() + TimeAmount(attemptTimeout)
                ) { bytes in
                    let validation = Validation(bytes, id: id, question)
                    // A mismatched datagram may be spoofed, so keep waiting. A TCP message does come from the server.
                    if transport == .udp, case .invalid = validation { return Validation?.none }
                    return validation
                }
            } catch {
                guard error == .timedOut, transport == .udp, attempt < attempts else { throw Failure(error, transport) }
                attempt += 1
            }
        }
    }

    /// Whether a received message is the response to our query.
    private enum Validation: Sendable {
        case response(Message)
        case invalid(why: String)

        init(_ bytes: [UInt8], id: UInt16, _ question: Question) {
            do {
                let message = try Message(reading: bytes)
                self =
                    Self.isResponse(message, id: id, to: question)
                    ? .response(message) : .invalid(why: "sent a response that does not match the query")
            } catch {
                self = .invalid(why: "sent a malformed response: \(error)")
            }
        }

        /// Whether `message` matches the query. A server that cannot parse a query may omit the question section.
        private static func isResponse(_ message: Message, id: UInt16, to question: Question) -> Bool {
            guard message.id == id, message.flags.contains(.response) else { return false }
            guard let echoed = message.questions.first else { return message.rcode != .noError }
            return echoed.name.folded == question.name.folded && echoed.type == question.type
                && echoed.rrClass == question.rrClass
        }
    }
}
