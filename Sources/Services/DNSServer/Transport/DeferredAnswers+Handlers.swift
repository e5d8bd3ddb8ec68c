import DNSWire

/// Messages that a `MessageHandler` serves.
extension DeferredAnswers {
    /// Lets a handler respond to a message that is in flight.
    func serve(_ accepted: DeferredQuery, with handler: any MessageHandler) async {
        let request = HandlerRequest(
            bytes: accepted.bytes, client: accepted.client, isTCP: accepted.transport.isStream,
            resolve: { bytes in
                await handler.prepare(
                    toResolve: HandlerRequest(
                        bytes: bytes, client: accepted.client, isTCP: accepted.transport.isStream))
                return await self.resolve(bytes, for: accepted)
            })
        var responses = ResponseStream(maxMessageSize: limit(accepted), writer: accepted.streamWriter) {
            self.protection.finish(
                $0, for: accepted.bytes, transport: accepted.transport, client: accepted.client, reserving: $1)
        }
        var query = accepted
        query.origin = .responseStream
        do {
            try await handler.respond(to: request, on: &responses)
        } catch {
            // SERVFAIL also ends a stream that has already begun (RFC 5936 §2.2).
            return complete(query, with: responses.finish(failure(.servFail, nil, query)))
        }
        complete(query, with: responses.first ?? [], isWritten: query.streamWriter != nil)
    }

    /// Answers a handler's query with the permissions and the size limit of the client that sent `original`.
    private func resolve(_ bytes: [UInt8], for original: DeferredQuery) async -> [UInt8] {
        await withCheckedContinuation { continuation in
            var query = DeferredQuery(
                bytes: bytes, deferral: .slow(.high), transport: original.transport,
                path: .tcp(original.path.endpoints) { continuation.resume(returning: $0) })
            query.origin = .handler
            submit(query)
        }
    }
}
