/// A result that is either available immediately or produced asynchronously.
package enum Deferred<Value: Sendable>: Sendable {
    case now(Value)
    case later(@Sendable () async -> Value)
    /// A long poll. Its task is cancelled when the client disconnects or the server shuts down.
    case longPoll(@Sendable () async -> Value)
    /// Slow work. Its task is cancelled when the client disconnects, but may finish during shutdown.
    case cancelOnDisconnect(@Sendable () async -> Value)
}

extension Deferred {
    package func map<Other: Sendable>(_ transform: @escaping @Sendable (Value) -> Other) -> Deferred<Other> {
        switch self {
        case .now(let value): .now(transform(value))
        case .later(let wait): .later { transform(await wait()) }
        case .longPoll(let wait): .longPoll { transform(await wait()) }
        case .cancelOnDisconnect(let wait): .cancelOnDisconnect { transform(await wait()) }
        }
    }
}
