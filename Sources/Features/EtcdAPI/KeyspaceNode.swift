/// One node of etcd's v2 tree: a key with its value, or a directory.
struct KeyspaceNode: Sendable {
    enum Kind: Sendable {
        case file(value: [UInt8])
        /// `nodes` is nil if the children were not requested.
        case directory(nodes: [KeyspaceNode]?)
        /// A deleted node, which has no value or children.
        case removed(wasDirectory: Bool)
    }

    /// The whole path; empty for the root, which has no indices either.
    var key: [UInt8]
    var kind: Kind
    var expiry: KeyspaceExpiry?
    var modifiedIndex: Int64
    var createdIndex: Int64

    /// This node as it appears in a delete event.
    var removed: KeyspaceNode {
        var wasDirectory = false
        if case .directory = kind { wasDirectory = true }
        return KeyspaceNode(
            key: key, kind: .removed(wasDirectory: wasDirectory), modifiedIndex: modifiedIndex,
            createdIndex: createdIndex)
    }

    /// Whether listings omit a node with this name, which is the case if it starts with `_`.
    static func isHidden(_ name: ArraySlice<UInt8>) -> Bool { name.first == UInt8(ascii: "_") }
}

/// A node's `expiration` and `ttl`.
struct KeyspaceExpiry: Sendable, Equatable {
    /// The expiry time in Unix milliseconds, unless the node is refreshed.
    let expiration: Int64
    /// The remaining seconds, rounded up, or 0 if expired.
    let secondsLeft: Int64

    /// - Parameters:
    ///   - expiresAt: The expiry time in Unix milliseconds.
    ///   - millisecondsLeft: The remaining time on the monotonic clock. Negative if expired.
    init(expiresAt: Int64, millisecondsLeft: Int64) {
        expiration = expiresAt
        secondsLeft = millisecondsLeft > 0 ? (millisecondsLeft &+ 999) / 1000 : 0
    }
}

/// The result of a v2 read or write.
struct KeyspaceEvent: Sendable {
    enum Action: String, Sendable, CaseIterable {
        case get, set, create, update, compareAndSwap, delete, compareAndDelete, expire
    }

    var action: Action
    var node: KeyspaceNode
    var previous: KeyspaceNode?
    /// The index of the store after the operation.
    var index: Int64

    /// Whether the operation created the node, for which etcd responds with 201.
    var isCreation: Bool { action == .create || (action == .set && previous == nil) }
}
