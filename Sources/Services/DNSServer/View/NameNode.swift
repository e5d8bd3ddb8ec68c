import DNSWire
import Synchronization

/// One owner name in the view: the immutable name and the head of its response list, which the writer swaps atomically.
///
/// See `Offset` for the layout. The name is zero-padded to a multiple of 16 bytes, the width of one comparison.
///
/// Most registered names are *short* (`Flag.short`): they store the address of a node that holds their suffix, and only
/// the labels before it, padded to a multiple of 8 bytes. Such a node usually takes 32 bytes. `NameFamily` allocates
/// them.
///
/// In a node with `Flag.sharesLabel`, the addresses of the suffix and the label take six bytes each, and the second
/// displaces the number. All nodes of a family have the same number, so only the last stores it, in place of a name.
/// SAFETY: a short node's suffix is in an ancestor's family, and is not short itself. The ancestor is removed and
/// retired later, so any reader that can see the short node can also read its suffix.
/// SAFETY: a published response is owned by the list of its name, then by the retired blocks, and is then freed. Every
/// function here that unlinks a response transfers its ownership in the same step.
@safe
package struct NameNode: Equatable {
    let block: RawBlock

    /// Byte offsets of the fields.
    enum Offset {
        /// `Atomic<UInt>`: the address of the first answer.
        static var answers: Int { 0 }
        /// `UInt64`: the name's hash or, for a short name, the address of its suffix.
        static var hashOrSuffix: Int { 8 }
        /// The address of the `SharedLabel`.
        static var sharedLabel: Int { 14 }
        /// `UInt32`.
        static var number: Int { 16 }
        /// `UInt16` each.
        static var flags: Int { 20 }
        static var nameLength: Int { 22 }
        static var name: Int { 24 }
    }

    /// The node's flags. The first three apply to zone file names, and the rest to tree names.
    enum Flag {
        /// The name is at or below a delegation or a DNAME.
        static let delegated: UInt16 = 1
        /// A wildcard (`*`) exists directly below this name.
        static let hasWildcard: UInt16 = 2
        /// Names below this one may exist although the zone does not have them (`Authority.hasOtherNames`).
        static let unknown: UInt16 = 4
        /// The name is derived from another tree name and points to that name's node.
        static let derived: UInt16 = 8
        /// The name is a valid host name.
        static let host: UInt16 = 16
        /// The name's suffix is stored in another node.
        static let short: UInt16 = 32
        /// The name is not in the tree and exists only because of dynamic records (`DynamicNames`).
        static let placeholder: UInt16 = 64
        /// A short name that stores the address of a `SharedLabel` instead of its bytes.
        static let sharesLabel: UInt16 = 128
        /// Another name of its `NameFamily` follows this node.
        static let hasNext: UInt16 = 256
        /// Where the two bits of a derived name's rank begin.
        static let rankShift: UInt16 = 9
    }
    /// The number of zero bytes that must follow a name so that `NameHash` can read it 16 bytes at a time.
    static let slack = 16
    private static var addressMask: UInt { 1 << 48 - 1 }

    /// Returns the size of a node, including its header and padding, for a name of `length` bytes.
    static func size(_ length: Int) -> Int { Offset.name + (length + 15) & ~15 }

    /// The size of a short node that stores `length` bytes of its name.
    static func shortSize(_ length: Int) -> Int { Offset.name + (length + 7) & ~7 }

    /// The size of a node that shares its label.
    static func sharingSize(hasNext: Bool) -> Int { shortSize(hasNext ? 0 : MemoryLayout<UInt32>.size) }

    @inline(__always)
    init(block: RawBlock) { unsafe self.block = block }

    /// The node at an address taken from a table, the tree or a short name.
    @unsafe @inline(__always)
    init(address: UInt) { unsafe block = RawBlock(address: address, size: Self.size(ofNodeAt: address)) }

    /// Computes a node's size from its header, for the bounds checks of debug builds.
    @unsafe private static func size(ofNodeAt address: UInt) -> Int {
        unsafe NameNode(block: RawBlock(address: address, size: Offset.name)).size
    }

    var size: Int {
        if sharesLabel { return Self.sharingSize(hasNext: hasNext) }
        return isShort ? Self.shortSize(ownLength) : Self.size(nameLength)
    }

    private var hasNext: Bool { flags & Flag.hasNext != 0 }

    /// The next node of the `NameFamily`.
    var next: NameNode? { unsafe hasNext ? NameNode(address: address + UInt(size)) : nil }

    @inline(__always) var address: UInt { unsafe block.address }

    package static func == (left: NameNode, right: NameNode) -> Bool { left.address == right.address }

    static func make(name: [UInt8], hash: UInt64, number: UInt32) -> NameNode {
        let node = unsafe NameNode(block: .allocate(size(name.count)))
        node.fill(hash: hash, number: number, length: name.count)
        unsafe node.block.copy(name, at: Offset.name)
        return node
    }

    /// Writes the header.
    func fill(hash: UInt64, number: UInt32, length: Int) {
        unsafe block.store(hash, at: Offset.hashOrSuffix)
        unsafe block.store(number, at: Offset.number)
        unsafe block.store(UInt16(truncatingIfNeeded: length), at: Offset.nameLength)
    }

    /// The head of the answer list.
    ///
    /// SAFETY: nodes are 8-byte aligned and zero-initialized, and zeroed memory is a valid `Atomic<UInt>`.
    @inline(__always)
    private var answersWord: UnsafeMutablePointer<Atomic<UInt>> {
        unsafe block.pointer(at: Offset.answers, count: MemoryLayout<UInt>.size).assumingMemoryBound(
            to: Atomic<UInt>.self)
    }

    /// Address of the first answer, 0 for none.
    @inline(__always)
    var answers: UInt { unsafe answersWord.pointee.load(ordering: .acquiring) }

    private func setAnswers(_ address: UInt) { unsafe answersWord.pointee.store(address, ordering: .releasing) }

    /// The name's hash. Not valid for short nodes; use `NameTable.hash(of:)` for those.
    @inline(__always) var hash: UInt64 { unsafe block.load(Offset.hashOrSuffix, as: UInt64.self) }
    @inline(__always) var isShort: Bool { flags & Flag.short != 0 }
    /// The node that holds a short name's suffix.
    @inline(__always) var suffix: NameNode { unsafe NameNode(address: suffixWord & Self.addressMask) }
    /// The address of `suffix`, unless the node shares its label.
    @inline(__always) private var suffixWord: UInt { unsafe block.load(Offset.hashOrSuffix, as: UInt.self) }
    /// The name's index in its owner: the tree or the zone.
    @inline(__always) var number: UInt32 {
        unsafe sharesLabel ? familyNumber : block.load(Offset.number, as: UInt32.self)
    }
    @inline(never) private var familyNumber: UInt32 { unsafe next?.number ?? block.load(Offset.name, as: UInt32.self) }
    @inline(__always) var flags: UInt16 { unsafe block.load(Offset.flags, as: UInt16.self) }
    @inline(__always) package var nameLength: Int { unsafe Int(block.load(Offset.nameLength, as: UInt16.self)) }
    @inline(__always) var sharesLabel: Bool { flags & Flag.sharesLabel != 0 }
    /// Valid only with `sharesLabel`.
    @inline(__always) var sharedLabel: SharedLabel {
        unsafe SharedLabel(address: block.load(Offset.sharedLabel, as: UInt.self) & Self.addressMask, length: ownLength)
    }
    /// The number of name bytes that are not in the suffix.
    @inline(__always) var ownLength: Int { isShort ? nameLength &- suffix.nameLength : nameLength }

    /// The part of the name that is not in the suffix.
    @inline(__always) var ownBytes: UnsafeRawPointer { unsafe sharesLabel ? sharedLabel.bytes : inlineBytes }

    @inline(__always) private var inlineBytes: UnsafeRawPointer {
        unsafe UnsafeRawPointer(block.pointer(at: Offset.name, count: ownLength))
    }

    package var name: [UInt8] {
        guard isShort else { return unsafe block.bytes(Offset.name, nameLength) }
        var name: [UInt8] = []
        name.reserveCapacity(nameLength)
        append(to: &name)
        return name
    }
    /// Appends the full name to `bytes`.
    func append(to bytes: inout [UInt8]) {
        // SAFETY: the block stores `ownLength` bytes there.
        let own = unsafe UnsafeRawBufferPointer(start: ownBytes, count: ownLength)
        unsafe bytes.append(contentsOf: own)
        if isShort { suffix.append(to: &bytes) }
    }

    /// Writes the full name followed by 16 zeros.
    func write(to bytes: UnsafeMutableRawPointer) {
        let own = ownLength
        unsafe bytes.copyMemory(from: ownBytes, byteCount: own)
        if isShort { return unsafe suffix.write(to: bytes + own) }
        unsafe (bytes + own).initializeMemory(as: UInt8.self, repeating: 0, count: Self.slack)
    }

    /// Whether the node's name equals `name`, which must have the same length and be followed by 16 zeros.
    @inline(__always)
    func hasName(_ name: UnsafeRawPointer) -> Bool {
        // The most common kind of node takes one test.
        if flags & (Flag.short | Flag.sharesLabel) == Flag.short {
            return unsafe hasName(name, start: inlineBytes, suffix: NameNode(address: suffixWord))
        }
        guard isShort else { return unsafe NameHash.same(name, inlineBytes, nameLength) }
        return unsafe hasName(name, start: sharedLabel.bytes, suffix: suffix)
    }

    /// The same for a short node, given its own bytes.
    @inline(__always)
    private func hasName(_ name: UnsafeRawPointer, start: UnsafeRawPointer, suffix: NameNode) -> Bool {
        assert(!suffix.isShort && suffix.nameLength < nameLength)
        let own: Int = nameLength &- suffix.nameLength
        return unsafe NameHash.sameStart(name, start, own)
            && NameHash.same(name + own, suffix.inlineBytes, suffix.nameLength)
    }

    /// Whether the first label is `*`.
    package var isWildcard: Bool {
        unsafe ownBytes.load(as: UInt8.self) == 1 && ownBytes.load(fromByteOffset: 1, as: UInt8.self) == 0x2A
    }

    var isDerived: Bool { flags & Flag.derived != 0 }
    var isPlaceholder: Bool { flags & Flag.placeholder != 0 }
    /// See `DerivedNames.claimed(by:)`.
    var rank: UInt8 { UInt8(flags >> Flag.rankShift & 3) }
    var isHost: Bool { flags & Flag.host != 0 }

    /// Whether this name is the parent of `other`.
    func isParent(of other: NewName) -> Bool {
        let start = 1 + Int(other.bytes[0])
        guard nameLength + start == other.length else { return false }
        assert(other.bytes.count >= other.length + Self.slack)
        // SAFETY: the lengths match, and `other` includes its zero padding.
        return unsafe other.bytes.withUnsafeBytes { unsafe hasName($0.baseAddress.unsafelyUnwrapped + start) }
    }

    // Call these setters only before a reader can see the node.

    func set(flag: UInt16) { unsafe block.store(flags | flag, at: Offset.flags) }

    /// Completes a node whose header and flags have been written.
    func set(_ label: SharedLabel) {
        if !hasNext { unsafe block.store(block.load(Offset.number, as: UInt32.self), at: Offset.name) }
        assert(label.address <= Self.addressMask)
        // The platforms are little-endian, so the word ends with the flags.
        unsafe block.store(label.address | UInt(flags) << 48, at: Offset.sharedLabel)
    }

    // MARK: Writing, under the view's lock

    /// Retires all responses and returns their number. Readers that already found one can still use it.
    ///
    /// - Parameter renewed: A response that replaces them, if there were any. The list takes ownership of it.
    @discardableResult
    func dropAnswers(
        _ retired: inout RetiredBlocks, _ epochs: Epochs, renewed: AnswerBlock? = nil
    ) -> Int {
        var address = answers
        guard address != 0 else { return 0 }
        if let renewed { retired.answers.record(added: renewed) }
        setAnswers(renewed?.address ?? 0)
        var count = 0
        while address != 0 {
            let answer = unsafe AnswerBlock(address: address)
            let next = answer.next
            retired.answers.record(removed: answer)
            retired.retire(address, epochs)
            address = next
            count += 1
        }
        return count
    }

    /// Retires the responses of all variants for one type.
    func dropAnswer(_ type: RRType, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        replace(by: nil, &retired, epochs) { (LocalAnswer($0)?.type ?? $0.type) == type.rawValue }
    }

    /// Publishes a response, replacing any of the same type, variant and audience. The list takes ownership of it.
    func publish(_ answer: AnswerBlock, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        guard let local = LocalAnswer(answer) else {
            return replace(by: answer, &retired, epochs) { $0.type == answer.type && $0.variant == answer.variant }
        }
        if answerList.count >= LocalAnswer.maxPerName { retired.answers.record(dropped: dropAnswers(&retired, epochs)) }
        replace(by: answer, &retired, epochs) {
            $0.variant == answer.variant && LocalAnswer($0).map(local.supersedes) == true
        }
    }

    /// Replaces the obsolete responses with `answer`, or removes them if it is nil.
    private func replace(
        by answer: AnswerBlock?, _ retired: inout RetiredBlocks, _ epochs: Epochs, isObsolete: (AnswerBlock) -> Bool
    ) {
        if let answer { retired.answers.record(added: answer) }
        var retained: [AnswerBlock] = []
        var replaces = false
        var address = answers
        while address != 0 {
            let old = unsafe AnswerBlock(address: address)
            if isObsolete(old) { replaces = true } else { retained.append(old) }
            address = old.next
        }
        guard replaces else {
            answer?.setNext(answers)
            return setAnswers(answer?.address ?? answers)
        }
        // Published blocks are immutable, so copy the others to relink them.
        var next: UInt = 0
        for old in retained.reversed() {
            let copy = old.copy(next: next)
            retired.answers.record(added: copy)
            next = copy.address
        }
        dropAnswers(&retired, epochs)
        answer?.setNext(next)
        setAnswers(answer?.address ?? next)
    }

    /// Frees the responses of a name that no reader can reach any more.
    func freeAnswers(_ memory: AnswerMemory) {
        var address = answers
        setAnswers(0)
        while address != 0 {
            let answer = unsafe AnswerBlock(address: address)
            address = answer.next
            memory.record(removed: answer)
            unsafe answer.free()
        }
    }

    /// The `SoleRegistration` response, if there is one. Requires the view's lock.
    var soleAnswer: AnswerBlock? {
        var address = answers
        while address != 0 {
            let answer = unsafe AnswerBlock(address: address)
            if answer.isSole { return answer }
            address = answer.next
        }
        return nil
    }

    /// All cached responses of this name. Requires the view's lock.
    var answerList: [AnswerBlock] {
        sequence(first: answers) { unsafe AnswerBlock(address: $0).next }.prefix { $0 != 0 }
            .map { unsafe AnswerBlock(address: $0) }
    }

    /// The total size of this name's responses in bytes.
    var responseBytes: Int { answerList.reduce(0) { $0 + $1.allocatedBytes } }
}
