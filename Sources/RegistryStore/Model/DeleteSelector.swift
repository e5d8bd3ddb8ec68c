/// The target of a delete that cannot name its keys, because this node may not have received them yet.
///
/// A selector is recorded as an ordinary tombstone in a reserved namespace, so it is persisted and replicated like any
/// other, including by older nodes that do not interpret it. A node that receives an older write which the selector
/// matches deletes that key (`StoreCore.selectorDeleteTime`).
package enum DeleteSelector: Hashable, Sendable {
    /// The instance with this ID and `InstanceAttributes.origin`, whatever its service.
    case id(String, origin: String)
    /// Every instance with this origin whose ID starts with the prefix.
    case idPrefix(String, origin: String)
    case keys(KeyRange)

    /// The first byte of the tombstone's key: the ASCII letter `i`, `n`, `p` or `r`.
    private enum Tag: UInt8 {
        case id = 0x69
        case idPrefix = 0x6e
        case keyPrefix = 0x70
        /// Followed by the length of the lower bound (two bytes), the lower bound, and the upper bound if any.
        case keyRange = 0x72
    }

    /// Starts like the text of every internal namespace, with a kind that `Namespace.Kind` must never use.
    private static let namespacePrefix = "\u{1}x"

    /// The namespace that holds the selectors for the entries of `namespace`.
    static func namespace(for namespace: Namespace) -> Namespace { Namespace(text: namespacePrefix + namespace.text) }

    /// Whether a tombstone is a selector.
    static func isSelector(in namespace: Namespace) -> Bool { namespace.text.utf8.starts(with: namespacePrefix.utf8) }

    /// Whether a tombstone is a selector that can match many entries, and so cannot be looked up by key.
    static func isRange(_ namespace: Namespace, _ key: [UInt8]) -> Bool {
        isSelector(in: namespace) && key.first != Tag.id.rawValue
    }

    /// The key of the selector's tombstone.
    var key: [UInt8] {
        switch self {
        case .id(let id, let origin): return [Tag.id.rawValue] + Self.qualified(id, origin: origin)
        case .idPrefix(let prefix, let origin): return [Tag.idPrefix.rawValue] + Self.qualified(prefix, origin: origin)
        case .keys(let range):
            if let prefix = range.prefix { return [Tag.keyPrefix.rawValue] + prefix }
            let length = UInt16(clamping: range.lower.count)
            let header: [UInt8] = [Tag.keyRange.rawValue, UInt8(length >> 8), UInt8(length & 0xff)]
            return header + range.lower + (range.upper ?? [])
        }
    }

    /// An instance ID in the form that `matches` compares.
    static func qualified(_ id: String, origin: String) -> [UInt8] { Array(origin.utf8) + [0] + Array(id.utf8) }

    /// Whether the selector that is encoded in `selector` matches an entry. A malformed selector matches nothing.
    static func matches(_ selector: [UInt8], key: [UInt8], id: [UInt8]?) -> Bool {
        let body = selector.dropFirst()
        switch selector.first.flatMap(Tag.init) {
        case .id?: return id?.elementsEqual(body) ?? false
        case .idPrefix?: return id?.starts(with: body) ?? false
        case .keyPrefix?: return key.starts(with: body)
        case .keyRange?:
            guard selector.count >= 3 else { return false }
            let end = 3 + (Int(selector[1]) << 8 | Int(selector[2]))
            guard end <= selector.count else { return false }
            return !key.lexicographicallyPrecedes(selector[3..<end])
                && (end == selector.count || key.lexicographicallyPrecedes(selector[end...]))
        case nil: return false
        }
    }
}

extension Registry {
    /// The intents that make a delete also apply to matching writes that are still on their way from other nodes. Empty
    /// outside a gossip cluster.
    package func intents(deletingUnseen selector: DeleteSelector, in namespace: Namespace) -> [Intent] {
        isReplicating ? [.delete(namespace: DeleteSelector.namespace(for: namespace), key: selector.key)] : []
    }
}
