import DNSWire
import Synchronization

/// One owner name of the view: immutable name octets, and the head of its answers, which the writer swaps.
///
/// Layout: see `Offset`. The name is padded with zeros to a multiple of 16 bytes, the width of one comparison.
///
/// Most names of registrations are *short* (`Flag.short`): they store the address of a node that holds their suffix,
/// and only the labels before it, padded to a multiple of 8 bytes. Such a node usually takes 32 bytes.
///
/// SAFETY: the name that a short one ends with belongs to a node above it in the tree, and is not short. It leaves the
/// tree later and is retired later, so that whoever may read the one may read the other.
///
/// SAFETY: a published answer is owned by exactly one of three: the name whose list holds it, the retired blocks, or
/// nobody any more. Every function here that takes an answer out of the list hands it on in the same step.
@safe
struct NameNode: Equatable {
    let block: RawBlock

    /// Byte offsets of the fields.
    enum Offset {
        /// `Atomic<UInt>`: the address of the first answer.
        static var answers: Int { 0 }
        /// `UInt64`: the name's hash or, for a short name, the address of its suffix.
        static var hashOrSuffix: Int { 8 }
        /// `UInt32`.
        static var number: Int { 16 }
        /// `UInt16` each.
        static var flags: Int { 20 }
        static var nameLength: Int { 22 }
        static var name: Int { 24 }
    }

    /// What a zone file says of a name and of those below it; one is of the tree's.
    enum Flag {
        /// At or below this name another server answers (NS records below a zone's apex), or names below it stand for
        /// others (DNAME).
        static let delegated: UInt16 = 1
        /// A wildcard (`*`) exists directly below this name.
        static let hasWildcard: UInt16 = 2
        /// Names below this one may exist although the zone does not have them (`Authority.hasOtherNames`).
        static let unknown: UInt16 = 4
        /// The name was made from another one of the tree, and given to its node.
        static let given: UInt16 = 8
        /// The name is a host name as it is.
        static let host: UInt16 = 16
        /// The octets of its end are another name's.
        static let short: UInt16 = 32
    }
    static let slack = 16

    /// Octets that a name takes with what stands before it and the zeros behind it.
    static func size(_ length: Int) -> Int { Offset.name + (length + 15) & ~15 }

    /// The size of a short node that stores `length` bytes of its name.
    private static func shortSize(_ length: Int) -> Int { Offset.name + (length + 7) & ~7 }

    @inline(__always)
    init(block: RawBlock) { unsafe self.block = block }

    /// The node at an address taken from a table, the tree or a short name.
    @unsafe @inline(__always)
    init(address: UInt) { unsafe block = RawBlock(address: address, size: Self.size(ofNodeAt: address)) }

    /// Computes a node's size from its header, for the bounds checks of debug builds.
    @unsafe private static func size(ofNodeAt address: UInt) -> Int {
        let header = unsafe NameNode(block: RawBlock(address: address, size: Offset.name))
        return header.isShort ? shortSize(header.ownLength) : size(header.nameLength)
    }

    @inline(__always) var address: UInt { unsafe block.address }

    static func == (left: NameNode, right: NameNode) -> Bool { left.address == right.address }

    static func make(name: [UInt8], hash: UInt64, number: UInt32) -> NameNode {
        let node = unsafe NameNode(block: .allocate(size(name.count)))
        node.fill(hash: hash, number: number, length: name.count)
        unsafe node.block.copy(name, at: Offset.name)
        return node
    }

    /// A name for the tree, as short as it can be.
    ///
    /// - Parameter above: the node above; nil for a name that others end with.
    static func make(_ name: NewName, number: UInt32, below above: NameNode?, _ pages: NamePages) -> NameNode {
        let end = above.map { $0.isShort ? $0.end : $0 }
        let own = name.length - (end?.nameLength ?? 0)
        let node = unsafe NameNode(block: pages.allocate(end == nil ? size(own) : shortSize(own)))
        node.fill(hash: end.map { UInt64($0.address) } ?? name.hash, number: number, length: name.length)
        if end != nil { node.set(flag: Flag.short) }
        unsafe node.block.copy(name.octets[..<own], at: Offset.name)
        return node
    }

    /// Writes what stands before the name's octets.
    func fill(hash: UInt64, number: UInt32, length: Int) {
        unsafe block.store(hash, at: Offset.hashOrSuffix)
        unsafe block.store(number, at: Offset.number)
        unsafe block.store(UInt16(truncatingIfNeeded: length), at: Offset.nameLength)
    }

    /// The head of the answer list.
    ///
    /// SAFETY: names begin at addresses that 8 divides, in zeroed memory, which is a valid `Atomic<UInt>` of 0.
    @inline(__always)
    private var answersWord: UnsafeMutablePointer<Atomic<UInt>> {
        unsafe block.pointer(at: Offset.answers, count: MemoryLayout<UInt>.size).assumingMemoryBound(
            to: Atomic<UInt>.self)
    }

    /// Address of the first answer, 0 for none.
    @inline(__always)
    var answers: UInt { unsafe answersWord.pointee.load(ordering: .acquiring) }

    private func setAnswers(_ address: UInt) { unsafe answersWord.pointee.store(address, ordering: .releasing) }

    /// Of one that is not short: for others `NameTable.hash(of:)`.
    @inline(__always) var hash: UInt64 { unsafe block.load(Offset.hashOrSuffix, as: UInt64.self) }
    @inline(__always) var isShort: Bool { flags & Flag.short != 0 }
    /// What a short name ends with.
    @inline(__always) var end: NameNode { unsafe NameNode(address: block.load(Offset.hashOrSuffix, as: UInt.self)) }
    /// The name's place with its owner: the tree's node, or the zone's records.
    @inline(__always) var number: UInt32 { unsafe block.load(Offset.number, as: UInt32.self) }
    @inline(__always) var flags: UInt16 { unsafe block.load(Offset.flags, as: UInt16.self) }
    @inline(__always) var nameLength: Int { unsafe Int(block.load(Offset.nameLength, as: UInt16.self)) }
    /// Octets of the name that stand here.
    @inline(__always) private var ownLength: Int { isShort ? nameLength &- end.nameLength : nameLength }

    /// The part of the name that this node stores.
    @inline(__always) var ownBytes: UnsafeRawPointer {
        unsafe UnsafeRawPointer(block.pointer(at: Offset.name, count: ownLength))
    }

    var name: [UInt8] {
        guard isShort else { return unsafe block.bytes(Offset.name, nameLength) }
        var name: [UInt8] = []
        name.reserveCapacity(nameLength)
        append(to: &name)
        return name
    }
    /// The same without an array of its own.
    func append(to bytes: inout [UInt8]) {
        // SAFETY: the block has as many octets there.
        let own = unsafe UnsafeRawBufferPointer(start: ownBytes, count: ownLength)
        unsafe bytes.append(contentsOf: own)
        if isShort { end.append(to: &bytes) }
    }

    /// Writes the name and 16 zeros behind it.
    func write(to octets: UnsafeMutableRawPointer) {
        let own = ownLength
        unsafe octets.copyMemory(from: ownBytes, byteCount: own)
        if isShort { return unsafe end.write(to: octets + own) }
        unsafe (octets + own).initializeMemory(as: UInt8.self, repeating: 0, count: Self.slack)
    }

    /// Whether these are its octets: as many as it has, with 16 zeros behind them.
    @inline(__always)
    func isSpelled(_ name: UnsafeRawPointer) -> Bool {
        let octets = unsafe ownBytes
        guard isShort else { return unsafe NameHash.same(name, octets, nameLength) }
        let (end, own) = (end, ownLength)
        return unsafe NameHash.sameStart(name, octets, own)
            && NameHash.same(name + own, end.ownBytes, end.nameLength)
    }
    /// Whether the first label is `*`.
    var isWildcard: Bool {
        unsafe block.load(Offset.name, as: UInt8.self) == 1 && block.load(Offset.name + 1, as: UInt8.self) == 0x2A
    }

    var isGiven: Bool { flags & Flag.given != 0 }
    var isHost: Bool { flags & Flag.host != 0 }

    /// Whether another name is this one behind one label.
    func isParent(of other: NewName) -> Bool {
        let start = 1 + Int(other.octets[0])
        guard nameLength + start == other.length else { return false }
        // SAFETY: as many octets and their zeros are there.
        return unsafe other.octets.withUnsafeBytes { unsafe isSpelled($0.baseAddress.unsafelyUnwrapped + start) }
    }

    // Only before a reader can see the name.

    func set(number: UInt32) { unsafe block.store(number, at: Offset.number) }
    func set(flag: UInt16) { unsafe block.store(flags | flag, at: Offset.flags) }

    // MARK: the writer, under the view's lock

    /// Takes all answers away; readers that have found them may go on reading. Returns how many there were.
    ///
    /// - Parameter renewed: comes in their place, when there are any. From here on the block is the list's.
    @discardableResult
    func dropAnswers(
        _ retired: inout RetiredBlocks, _ epochs: Epochs, renewed: AnswerBlock? = nil
    ) -> Int {
        var address = answers
        guard address != 0 else { return 0 }
        if let renewed { retired.answers.note(kept: renewed) }
        setAnswers(renewed?.address ?? 0)
        var count = 0
        while address != 0 {
            let answer = unsafe AnswerBlock(address: address)
            let next = answer.next
            retired.answers.note(gone: answer)
            retired.retire(address, epochs)
            address = next
            count += 1
        }
        return count
    }

    /// Takes away the answer for one type.
    func dropAnswer(_ type: RRType, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        replace(type, by: nil, &retired, epochs)
    }

    /// Publishes an answer in place of an older one of the same type. From here on the block is the list's.
    func publish(_ answer: AnswerBlock, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        replace(RRType(rawValue: answer.type), by: answer, &retired, epochs)
    }

    private func replace(
        _ type: RRType, by answer: AnswerBlock?, _ retired: inout RetiredBlocks, _ epochs: Epochs
    ) {
        if let answer { retired.answers.note(kept: answer) }
        var keep: [AnswerBlock] = []
        var replaces = false
        var address = answers
        while address != 0 {
            let old = unsafe AnswerBlock(address: address)
            if old.type == type.rawValue { replaces = true } else { keep.append(old) }
            address = old.next
        }
        guard replaces else {
            answer?.setNext(answers)
            return setAnswers(answer?.address ?? answers)
        }
        // Blocks are immutable once published, so the others are copied behind the new one.
        var next: UInt = 0
        for old in keep.reversed() {
            let copy = old.copy(next: next)
            retired.answers.note(kept: copy)
            next = copy.address
        }
        dropAnswers(&retired, epochs)
        answer?.setNext(next)
        setAnswers(answer?.address ?? next)
    }

    /// Frees the answers of a name that no reader can reach any more.
    func freeAnswers(_ memory: AnswerMemory) {
        var address = answers
        setAnswers(0)
        while address != 0 {
            let answer = unsafe AnswerBlock(address: address)
            address = answer.next
            memory.note(gone: answer)
            unsafe answer.free()
        }
    }

    /// The answer that was made from a `SoleRegistration`, if there is one. Under the view's lock.
    var soleAnswer: AnswerBlock? {
        var address = answers
        while address != 0 {
            let answer = unsafe AnswerBlock(address: address)
            if answer.isSole { return answer }
            address = answer.next
        }
        return nil
    }

    /// Its answers, one after the other. Under the view's lock.
    var answerList: [AnswerBlock] {
        sequence(first: answers) { unsafe AnswerBlock(address: $0).next }.prefix { $0 != 0 }
            .map { unsafe AnswerBlock(address: $0) }
    }

    /// Octets of its answers, counted one by one.
    var answerOctets: Int { answerList.reduce(0) { $0 + $1.octets } }
}
