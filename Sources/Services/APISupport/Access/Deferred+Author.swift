package import HTTPServer
package import RegistryStore

extension WriteAuthor {
    static let ticketHeader = HeaderName("X-Regdns-History-Ticket")
}

extension Deferred {
    /// Attributes the writes of the deferred work to a request.
    package func attributed(to author: WriteAuthor) -> Deferred {
        switch self {
        case .now: self
        case .later(let work): .later { await author.finishing(work) }
        case .longPoll(let work): .longPoll { await author.finishing(work) }
        case .cancelOnDisconnect(let work): .cancelOnDisconnect { await author.finishing(work) }
        }
    }
}
