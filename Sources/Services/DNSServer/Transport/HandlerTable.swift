import DNSWire
import Synchronization

/// The handlers that all engines of a server share. The first one that accepts a message serves it.
final class HandlerTable: MessageHandler {
    private let handlers: Mutex<[any MessageHandler]>

    init(_ handlers: [any MessageHandler]) { self.handlers = Mutex(handlers) }

    func add(_ handler: any MessageHandler) { handlers.withLock { $0.insert(handler, at: 0) } }

    func accepts(_ query: ParsedQuery) -> Bool { handler(for: query) != nil }

    func respond(to request: HandlerRequest, on responses: inout ResponseStream) async throws {
        // A reload may have turned the handler off since it accepted the message.
        guard let handler = handler(for: request.parsed) else {
            return try await responses.send(request.emptyResponse(request.parsed.disposition.rcode))
        }
        try await handler.respond(to: request, on: &responses)
    }

    func prepare(toResolve request: HandlerRequest) async {
        for handler in handlers.withLock({ $0 }) { await handler.prepare(toResolve: request) }
    }

    private func handler(for query: ParsedQuery) -> (any MessageHandler)? {
        handlers.withLock { $0 }.first { $0.accepts(query) }
    }
}
