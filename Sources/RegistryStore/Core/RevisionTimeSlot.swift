/// The seconds in which a node issues cluster revisions: every `count`th second, starting at `index`.
///
/// Nodes that have the same marker would issue the same revisions for different changes, and a client that moved
/// between them would silently miss events. They take different time slots, so that each revision still identifies its
/// node.
package struct RevisionTimeSlot: Hashable, Sendable {
    private let index: Int64
    private let count: Int64

    /// Every second, for a node that has a marker of its own.
    static let whole = RevisionTimeSlot(index: 0, of: 1)

    /// - Parameters:
    ///   - index: This node's position among the nodes that have its marker, from 0.
    ///   - count: The number of those nodes.
    package init(index: Int, of count: Int) {
        self.count = Int64(max(count, 1))
        self.index = min(Int64(max(index, 0)), self.count - 1)
    }

    func contains(second: Int64) -> Bool { second % count == index }

    /// Returns the first second of this time slot that is not before `second`.
    func first(from second: Int64) -> Int64 { second + (index - second % count + count) % count }
}
