import Basics
import NIOCore

/// Long lists of all doors take turns, as many at a time as half the processors, and four at most: others get theirs,
/// few are in memory before they are counted, and clients that ask for them and leave cost no more than a place in the
/// queue.
package final class LongLists: Sendable {
    /// Those of this process.
    package static let shared = LongLists()
    /// A list of so many items takes some milliseconds.
    package static let items = 1_000

    private let turns: Turns

    init(_ count: Int = min(System.coreCount / 2, 4)) { turns = Turns(count) }

    /// Requests whose turn has yet to come.
    package var waitingCount: Int { turns.waitingCount }

    /// Writes a list, when its turn comes if it is long.
    ///
    /// - Parameter count: of the items that are looked at.
    /// - Throws: when the client has closed its side before that.
    package nonisolated(nonsending) func write<List>(
        of count: Int, _ write: () async throws(APIError) -> List
    ) async throws(APIError) -> List {
        guard count >= Self.items else { return try await write() }
        guard let list = try await turns.takeIfWanted(write) else {
            throw APIError(
                .serviceUnavailable, "List request cancelled",
                detail: "the client closed the connection while the request was queued behind other large lists")
        }
        return list
    }
}
