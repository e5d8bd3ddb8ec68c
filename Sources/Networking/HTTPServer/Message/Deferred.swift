/// A result that is either available immediately or produced asynchronously.
package enum Deferred<Answer: Sendable>: Sendable {
    case now(Answer)
    case later(@Sendable () async -> Answer)
    /// A long poll. Its task is cancelled when the client disconnects or the server shuts down.
    case longPoll(@Sendable () async -> Answer)
    /// Slow work. Its task is cancelled when the client disconnects, but may finish during shutdown.
    case cancelOnDisconnect(@Sendable () async -> Answer)
}

extension Deferred {
    package func map<Other: Sendable>(_ change: @escaping @Sendable (Answer) -> Other) -> Deferred<Other> {
        switch self {
        case .now(let response): .now(change(response))
        case .later(let wait): .later { change(await wait()) }
        case .longPoll(let wait): .longPoll { change(await wait()) }
        case .cancelOnDisconnect(let wait): .cancelOnDisconnect { change(await wait()) }
        }
    }
}
