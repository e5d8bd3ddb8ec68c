/// A result that is either available immediately or produced asynchronously.
package enum Answering<Answer: Sendable>: Sendable {
    case now(Answer)
    case later(@Sendable () async -> Answer)
    /// A long poll. Its task is cancelled when the client disconnects or the server shuts down.
    case whileThere(@Sendable () async -> Answer)
    /// Slow work. Its task is cancelled when the client disconnects, but may finish during shutdown.
    case unlessGone(@Sendable () async -> Answer)
}

extension Answering {
    package func map<Other: Sendable>(_ change: @escaping @Sendable (Answer) -> Other) -> Answering<Other> {
        switch self {
        case .now(let answer): .now(change(answer))
        case .later(let wait): .later { change(await wait()) }
        case .whileThere(let wait): .whileThere { change(await wait()) }
        case .unlessGone(let wait): .unlessGone { change(await wait()) }
        }
    }
}
