package import DNSWire
package import NIOCore
import NIOPosix

/// A DNS server that is asked questions: over UDP, and over TCP when the answer was cut.
package struct NameServer: Sendable {
    package let address: SocketAddress
    /// For one attempt over UDP, and for all of an exchange over TCP.
    package var attemptTime: Duration = .seconds(2)
    /// How often it is asked over UDP when it is silent.
    package var attempts = 3

    package init(_ address: SocketAddress) { self.address = address }

    package struct Reply: Sendable {
        package let message: Message
        package let transport: DNSTransport
    }

    /// Why there is no answer, and how it was asked for last.
    package struct Failure: Error, Sendable, CustomStringConvertible {
        package let transport: DNSTransport
        /// Goes on after the server's name.
        package let description: String

        fileprivate init(_ failure: DNSExchange.Failure, _ transport: DNSTransport) {
            let name = transport == .udp ? "UDP" : "TCP"
            self.transport = transport
            description =
                switch failure {
                case .silence: "did not respond over \(name)"
                case .closed: "closed the connection"
                case .unreachable: "cannot be reached over \(name)"
                }
        }

        fileprivate init(overTCP description: String) {
            transport = .tcp
            self.description = description
        }
    }

    /// The whole answer to a question.
    package func ask(_ question: Question) async throws(Failure) -> Reply {
        let reply = try await ask(question, over: .udp)
        return reply.message.flags.contains(.truncated) ? try await ask(question, over: .tcp) : reply
    }

    /// The answer as it comes over one transport; over UDP it may be cut.
    package func ask(_ question: Question, over transport: DNSTransport) async throws(Failure) -> Reply {
        switch try await verdict(on: question, over: transport) {
        case .answer(let message): return Reply(message: message, transport: transport)
        case .other(let why): throw Failure(overTCP: why)
        }
    }

    private func verdict(on question: Question, over transport: DNSTransport) async throws(Failure) -> Verdict {
        let id = UInt16.random(in: .min ... .max)
        let query = ResponseWriter(limit: 512, id: id, flags: .recursionDesired, question: question, edns: EDNS())
            .finish()
        var attempt = 1
        while true {
            do throws(DNSExchange.Failure) {
                return try await DNSExchange.ask(
                    query, at: address, over: transport, group: MultiThreadedEventLoopGroup.singleton,
                    until: .now() + TimeAmount(attemptTime)
                ) { octets, _ in
                    let verdict = Verdict(octets, id: id, question)
                    // A datagram may be anybody's; over TCP the server has spoken.
                    if transport == .udp, case .other = verdict { return Verdict?.none }
                    return verdict
                }
            } catch {
                guard error == .silence, transport == .udp, attempt < attempts else { throw Failure(error, transport) }
                attempt += 1
            }
        }
    }

    /// What a message from the server's address is to our question.
    private enum Verdict: Sendable {
        case answer(Message)
        case other(why: String)

        init(_ octets: [UInt8], id: UInt16, _ question: Question) {
            do {
                let message = try Message(reading: octets)
                self =
                    Self.answers(message, id: id, question)
                    ? .answer(message) : .other(why: "sent a response that does not match the query")
            } catch {
                self = .other(why: "sent a malformed response: \(error)")
            }
        }

        /// Servers that cannot read a query may leave the question out.
        private static func answers(_ message: Message, id: UInt16, _ question: Question) -> Bool {
            guard message.id == id, message.flags.contains(.response) else { return false }
            guard let echoed = message.questions.first else { return message.rcode != .noError }
            return echoed.name.folded == question.name.folded && echoed.type == question.type
                && echoed.rrClass == question.rrClass
        }
    }
}
