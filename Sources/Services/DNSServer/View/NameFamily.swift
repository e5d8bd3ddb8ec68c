/// The node of a tree name, followed in the same allocation by the nodes of the names that are derived from it. A
/// derived node is in the table only while no other node has a better claim on its name.
///
/// A leaf's names store neither their suffixes, which are in the parent's family, nor, with tags, their first labels.
/// Each therefore takes 24 or 32 bytes, however long the ID and the tag are.
///
/// SAFETY: a family is immutable once readers can see it, and is retired as a whole, after all its nodes left the
/// table.
struct NameFamily: Sequence, IteratorProtocol {
    /// A name for which to make a node.
    struct Member {
        let name: NewName
        var flags: UInt16 = 0
    }

    private var node: NameNode?

    /// The given node and those that follow it.
    init(_ first: NameNode?) { node = first }

    /// The nodes after the first.
    var derived: NameFamily {
        var rest: NameFamily = self
        _ = rest.next()
        return rest
    }

    mutating func next() -> NameNode? {
        defer { node = node?.next }
        return node
    }

    /// Allocates the nodes, and returns the first.
    ///
    /// - Parameters:
    ///   - parent: The parent's node, or nil to store full names so that descendants can share them.
    ///   - donor: The family in which to look for equal labels, or nil to store the labels in the nodes.
    static func make(
        _ members: [Member], number: UInt32, below parent: NameNode? = nil, sharingWith donor: NameFamily? = nil,
        _ pages: NamePages
    ) -> NameNode {
        func layout(_ position: Int) -> Layout {
            let name: NewName = members[position].name
            let suffix: NameNode? =
                position == 0
                ? parent.map { $0.isShort ? $0.suffix : $0 }
                : NameFamily(parent).first { !$0.isShort && $0.isParent(of: name) }
            return Layout(name, suffix: suffix, mayShare: donor != nil, hasNext: position + 1 < members.count)
        }
        let block: RawBlock = unsafe pages.allocate(members.indices.reduce(0) { $0 + layout($1).size })
        var (offset, first): (Int, NameNode?) = (0, nil)
        for (position, member) in members.enumerated() {
            let (name, layout): (NewName, Layout) = (member.name, layout(position))
            let node = unsafe NameNode(block: block.slice(at: offset, count: layout.size))
            node.fill(hash: layout.suffix.map { UInt64($0.address) } ?? name.hash, number: number, length: name.length)
            node.set(flag: member.flags | layout.flags)
            let own: ArraySlice<UInt8> = name.bytes[..<layout.ownLength]
            if layout.sharesLabel {
                let known: SharedLabel? = donor?.label(own) ?? NameFamily(first).label(own, amongFirst: position)
                let label: SharedLabel = known ?? SharedLabel(own, pages)
                label.users += 1
                node.set(label)
            } else {
                unsafe node.block.copy(own, at: NameNode.Offset.name)
            }
            (offset, first) = (offset + layout.size, first ?? node)
        }
        return unsafe NameNode(address: block.address)
    }

    /// Retires the nodes, and the labels that no other family uses.
    func retire(_ retired: inout RetiredBlocks, _ epochs: Epochs) {
        for member in self where member.sharesLabel {
            let label: SharedLabel = member.sharedLabel
            label.users -= 1
            if label.users == 0 { retired.retire(pageBlock: label.address, epochs) }
        }
        if let node { retired.retire(pageBlock: node.address, epochs) }
    }

    private func label(_ text: ArraySlice<UInt8>, amongFirst count: Int = .max) -> SharedLabel? {
        prefix(count).first { $0.sharesLabel && $0.sharedLabel.equals(text) }?.sharedLabel
    }

    private struct Layout {
        let suffix: NameNode?
        let ownLength: Int
        let sharesLabel: Bool
        let hasNext: Bool

        init(_ name: NewName, suffix: NameNode?, mayShare: Bool, hasNext: Bool) {
            (self.suffix, self.hasNext) = (suffix, hasNext)
            ownLength = name.length - (suffix?.nameLength ?? 0)
            sharesLabel = mayShare && suffix != nil && ownLength > MemoryLayout<UInt>.size
        }

        var flags: UInt16 {
            let form: UInt16 = (suffix == nil ? 0 : NameNode.Flag.short) | (sharesLabel ? NameNode.Flag.sharesLabel : 0)
            return hasNext ? form | NameNode.Flag.hasNext : form
        }

        var size: Int {
            guard suffix != nil else { return NameNode.size(ownLength) }
            return sharesLabel ? NameNode.sharingSize(hasNext: hasNext) : NameNode.shortSize(ownLength)
        }
    }
}

/// The first label of an instance's names, stored once for all its tags: a count of users, and the zero-padded bytes.
///
/// SAFETY: only the writer accesses the count. The label is retired together with the last node that points to it.
@safe
struct SharedLabel {
    private static var bytesOffset: Int { MemoryLayout<Int>.size }

    let address: UInt
    private let length: Int

    @unsafe @inline(__always)
    init(address: UInt, length: Int) { (self.address, self.length) = (address, length) }

    fileprivate init(_ text: ArraySlice<UInt8>, _ pages: NamePages) {
        let block: RawBlock = unsafe pages.allocate(Self.bytesOffset + (text.count + 7) & ~7)
        unsafe block.copy(text, at: Self.bytesOffset)
        (address, length) = unsafe (block.address, text.count)
    }

    @inline(__always) private var block: RawBlock { unsafe RawBlock(address: address, size: Self.bytesOffset + length) }

    @inline(__always) var bytes: UnsafeRawPointer {
        unsafe UnsafeRawPointer(block.pointer(at: Self.bytesOffset, count: length))
    }

    /// The number of nodes that point to the label.
    fileprivate(set) var users: Int {
        get { unsafe block.load(0, as: Int.self) }
        nonmutating set { unsafe block.store(newValue, at: 0) }
    }

    fileprivate func equals(_ text: ArraySlice<UInt8>) -> Bool {
        unsafe text.count == length && text.elementsEqual(UnsafeRawBufferPointer(start: bytes, count: length))
    }
}
