package import HTTPServer
package import RegistryStore

/// A request for the instances of one service.
package struct ServiceRead: Sendable {
    /// Returns the services that have an alias. It may block.
    package typealias AliasResolver = @Sendable (_ alias: String, Namespace) -> [String]

    package let service: String
    /// Whether `service` is a name that services can share, such as a VIP address in Eureka.
    package var isAlias: Bool = false
    package let namespace: Namespace
    /// The holder of the request's token.
    package let subject: String?
    package let call: HTTPCall
}

/// Is notified of the requests of operations that were declared as `readingService`. It must not block.
package protocol ServiceReadObserver: Sendable {
    func didRead(_ read: ServiceRead)
    /// Also called for a request that may wait or stream. The result is retained until the request has ended.
    func open(_ read: ServiceRead) -> (any Sendable)?
}

extension ServiceReadObserver {
    /// Reports a request, and returns its result unchanged.
    func observing(_ result: Deferred<Operation.Outcome>, of read: ServiceRead) -> Deferred<Operation.Outcome> {
        didRead(read)
        switch result {
        case .now: return result
        case .later(let work): return .later { await work().map { observing(stream: $0, of: read) } }
        case .cancelOnDisconnect: return result
        case .longPoll(let work):
            return .longPoll {
                let opened: (any Sendable)? = open(read)
                defer { withExtendedLifetime(opened) {} }
                return await work()
            }
        }
    }

    private func observing(stream response: HTTPResponse, of read: ServiceRead) -> HTTPResponse {
        guard case .stream(let body) = response.body else { return response }
        var response: HTTPResponse = response
        response.body = .stream { send in
            let opened: (any Sendable)? = open(read)
            defer { withExtendedLifetime(opened) {} }
            try await body(send)
        }
        return response
    }
}
