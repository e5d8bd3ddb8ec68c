import Synchronization

/// The record of a removed entry. It holds enough to reject older writes of the key, but not the value.
///
/// Every deployment leaves a tombstone for each instance, and their keys differ in little more than a generated ID. A
/// tombstone therefore stores only the middle of its key, and takes the start and the end from a shared `KeyTemplate`.
// SAFETY: `@unchecked Sendable` because Swift checks only final classes. All properties are constant and Sendable, here
// and in `InlineTombstone`, the only subclass.
package class Tombstone: @unchecked Sendable {
    /// What a tombstone records besides its key.
    struct Removal {
        var version: Version
        var removedAt: Int64
        var wasLeased: Bool
        var isUnseen: Bool = false
        var slot: UInt32 = SlotLinks.none
    }

    fileprivate typealias Lengths = (prefix: UInt8, middle: UInt8, suffix: UInt8)

    final let template: KeyTemplate
    /// The fields of `version`, stored separately to avoid its padding.
    private let hlc: UInt64
    private let origin: UInt64
    private let sequence: UInt64
    /// When this node applied the removal, in monotonic milliseconds.
    package final let removedAt: Int64
    /// Its position in the lists of its `TombstoneTable`.
    final let slot: UInt32
    private let kind: OperationKind
    /// Whether the entry had a lease, which shortens the tombstone's retention.
    package final let wasLeased: Bool
    /// Whether it counts towards the per-namespace limit on deletes of unseen keys, which are keys that had no entry on
    /// this node. Another node may still deliver an older write of such a key.
    final let isUnseen: Bool
    /// The lengths of the three parts of the key. Only an `InlineTombstone` uses them.
    fileprivate final let lengths: Lengths

    /// A key gets a template of its own if similar keys would each save this many bytes with it.
    private static let minSaving: Int = 24
    private static let maxMiddle: Int = 246

    /// - Parameter neighbor: A tombstone that is adjacent in key order, whose template is shared if it is similar.
    static func make(_ namespace: Namespace, _ key: [UInt8], _ removal: Removal, beside neighbor: Tombstone?)
        -> Tombstone
    {
        if let neighbor, neighbor.namespace == namespace {
            let middle: Range<Int> = difference(of: key, from: neighbor.template.key)
            let isSimilar: Bool =
                middle.count < minSaving || middle.count - difference(of: key, from: neighbor.key).count < minSaving
            if isSimilar, middle.count <= maxMiddle { return make(key, middle, of: neighbor.template, removal) }
        }
        return Tombstone(KeyTemplate(namespace, key), lengths: (0, 0, 0), removal)
    }

    /// Each capacity fills one of malloc's block sizes.
    private static func make(_ key: [UInt8], _ middle: Range<Int>, of template: KeyTemplate, _ removal: Removal)
        -> Tombstone
    {
        switch middle.count {
        case ...6: InlineTombstone<6>(key, middle, of: template, removal)
        case ...22: InlineTombstone<22>(key, middle, of: template, removal)
        case ...38: InlineTombstone<38>(key, middle, of: template, removal)
        case ...54: InlineTombstone<54>(key, middle, of: template, removal)
        case ...86: InlineTombstone<86>(key, middle, of: template, removal)
        case ...150: InlineTombstone<150>(key, middle, of: template, removal)
        default: InlineTombstone<246>(key, middle, of: template, removal)
        }
    }

    /// Returns the part of `key` between the prefix and the suffix that it shares with `other`.
    private static func difference(of key: [UInt8], from other: [UInt8]) -> Range<Int> {
        let (shorter, longest): (Int, Int) = (min(key.count, other.count), Int(UInt8.max))
        let prefix: Int = ByteOrder.commonPrefixCount(key.span, other.span, limit: min(shorter, longest))
        let suffix: Int = ByteOrder.commonSuffixCount(key.span, other.span, limit: min(shorter - prefix, longest))
        return prefix..<key.count - suffix
    }

    fileprivate init(_ template: KeyTemplate, lengths: Lengths, _ removal: Removal) {
        self.template = template
        self.lengths = lengths
        let version: Version = removal.version
        (hlc, kind, origin, sequence) = (version.hlc, version.kind, version.origin, version.sequence)
        (removedAt, wasLeased) = (removal.removedAt, removal.wasLeased)
        (isUnseen, slot) = (removal.isUnseen, removal.slot)
    }

    /// Builds the key of an `InlineTombstone`. It is not in that class, so that it is compiled only once.
    @inline(never)
    fileprivate static func join(_ shared: Span<UInt8>, _ middle: Span<UInt8>, _ lengths: Lengths) -> [UInt8] {
        let (prefix, count, suffix): (Int, Int, Int) = (Int(lengths.prefix), Int(lengths.middle), Int(lengths.suffix))
        var key = [UInt8](repeating: 0, count: prefix + count + suffix)
        var bytes: MutableSpan<UInt8> = key.mutableSpan
        for index in 0..<prefix { bytes[index] = shared[index] }
        for index in 0..<count { bytes[prefix &+ index] = middle[index] }
        let end: Span<UInt8> = shared.extracting(last: suffix)
        for index in end.indices { bytes[prefix &+ count &+ index] = end[index] }
        return key
    }

    /// Compares `other` with the key that `join` would return.
    @inline(never)
    fileprivate static func compare(
        _ other: Span<UInt8>, _ shared: Span<UInt8>, _ middle: Span<UInt8>, _ lengths: Lengths
    ) -> Int {
        let (prefix, count): (Int, Int) = (Int(lengths.prefix), Int(lengths.middle))
        var order: Int = ByteOrder.compare(other.extracting(first: prefix), shared.extracting(first: prefix))
        guard order == 0 else { return order }
        let rest: Span<UInt8> = other.extracting(droppingFirst: prefix)
        order = ByteOrder.compare(rest.extracting(first: count), middle.extracting(first: count))
        guard order == 0 else { return order }
        return ByteOrder.compare(rest.extracting(droppingFirst: count), shared.extracting(last: Int(lengths.suffix)))
    }

    package final var namespace: Namespace { template.namespace }
    /// The key of the removed entry. Reading it usually allocates.
    package var key: [UInt8] { template.key }
    package final var version: Version { Version(hlc: hlc, kind: kind, origin: origin, sequence: sequence) }

    /// Compares `other` with the key like `ByteOrder.compare`, without allocating.
    func compare(key other: Span<UInt8>) -> Int {
        let key: [UInt8] = template.key
        return ByteOrder.compare(other, key.span)
    }

    /// The estimated memory use in bytes, apart from the template: the object, slots in two trees and the age lists.
    var cost: Int { 152 }
}

/// A tombstone whose key differs from its template's in at most `capacity` consecutive bytes.
// SAFETY: See `Tombstone`.
private final class InlineTombstone<let capacity: Int>: Tombstone, @unchecked Sendable {
    private let middle: InlineArray<capacity, UInt8>

    init(_ key: [UInt8], _ range: Range<Int>, of template: KeyTemplate, _ removal: Removal) {
        var middle = InlineArray<capacity, UInt8>(repeating: 0)
        for offset in 0..<range.count { middle[offset] = key[range.lowerBound + offset] }
        self.middle = middle
        super.init(
            template, lengths: (UInt8(range.lowerBound), UInt8(range.count), UInt8(key.count - range.upperBound)),
            removal)
    }

    override var key: [UInt8] {
        let (shared, own): ([UInt8], InlineArray<capacity, UInt8>) = (template.key, middle)
        return Self.join(shared.span, own.span, lengths)
    }

    override func compare(key other: Span<UInt8>) -> Int {
        let (shared, own): ([UInt8], InlineArray<capacity, UInt8>) = (template.key, middle)
        return Self.compare(other, shared.span, own.span, lengths)
    }

    override var cost: Int { super.cost + capacity - 6 }
}

/// A namespace and a whole key, which the tombstones of similar keys share.
final class KeyTemplate: Sendable {
    let namespace: Namespace
    let key: [UInt8]
    /// The number of tombstones in the table that use it. Only the table changes it.
    let users = Atomic<Int>(0)

    fileprivate init(_ namespace: Namespace, _ key: [UInt8]) {
        self.namespace = namespace
        self.key = key
    }

    /// The estimated memory use in bytes.
    var cost: Int { 112 + key.count }
}
