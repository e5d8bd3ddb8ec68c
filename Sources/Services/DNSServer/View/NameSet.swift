/// A set of tree names that stores each first label and each parent once.
///
/// An instance's ID occurs below every one of its tags, so full names would take several times as much memory as the
/// tree itself.
package struct NameSet: Sequence, Sendable {
    /// A name as the indexes of its parts in `labels` and `parents`.
    package struct Member: Hashable, Sendable {
        package let label: UInt32
        package let parent: UInt32
    }

    private struct Parts {
        private(set) var all: [[UInt8]] = []
        private var indexes: [[UInt8]: UInt32] = [:]

        mutating func index(of bytes: ArraySlice<UInt8>) -> UInt32 {
            if all.last?[...] == bytes { return UInt32(all.count - 1) }
            let part = Array(bytes)
            if let index = indexes[part] { return index }
            indexes[part] = UInt32(all.count)
            all.append(part)
            return UInt32(all.count - 1)
        }
    }

    package private(set) var members: Set<Member> = []
    private var labelParts = Parts()
    private var parentParts = Parts()

    package init(_ names: [[UInt8]] = []) { formUnion(names) }

    package var isEmpty: Bool { members.isEmpty }
    /// The first labels, with their length bytes. The root has an empty one, and is its own parent.
    package var labels: [[UInt8]] { labelParts.all }
    package var parents: [[UInt8]] { parentParts.all }

    /// Returns whether the name is new.
    @discardableResult
    package mutating func insert(_ name: [UInt8]) -> Bool {
        let split: Int = name.count > 1 ? 1 + Int(name[0]) : 0
        let member = Member(label: labelParts.index(of: name[..<split]), parent: parentParts.index(of: name[split...]))
        return members.insert(member).inserted
    }

    package mutating func formUnion(_ names: some Sequence<[UInt8]>) {
        for name in names { insert(name) }
    }

    package func makeIterator() -> some IteratorProtocol<[UInt8]> {
        members.lazy.map { [labels, parents] in labels[Int($0.label)] + parents[Int($0.parent)] }.makeIterator()
    }
}
