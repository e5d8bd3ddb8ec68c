import Basics
import JSON
import RegistryStore

extension KeyspaceEvent {
    /// Encodes the event as etcd does: the same field order, empty fields omitted, and a trailing newline.
    ///
    /// - Parameter withNodes: False for a write with `noValueOnSuccess`.
    func json(withNodes: Bool = true) -> [UInt8] { encoded(withNodes: withNodes, limit: .max) }

    /// Like `json(withNodes:)`, but stops writing and returns nil once the output exceeds `limit` bytes.
    func json(withNodes: Bool, limit: Int) -> [UInt8]? {
        let bytes = encoded(withNodes: withNodes, limit: limit)
        return bytes.count > limit ? nil : bytes
    }

    /// The result is incomplete if it is longer than `limit`.
    private func encoded(withNodes: Bool, limit: Int) -> [UInt8] {
        JSONWriter.etcdObject(endsWithNewline: true) { json in
            json.member("action", action.rawValue)
            guard withNodes else { return }
            json.name("node")
            json.node(node, limit: limit)
            if let previous {
                json.name("prevNode")
                // An external cluster can expire a key before this node's clock reaches the deadline.
                json.node(previous, isExpired: action == .expire, limit: limit)
            }
        }
    }
}

extension JSONWriter {
    fileprivate mutating func node(_ node: KeyspaceNode, isExpired: Bool = false, limit: Int) {
        beginObject()
        if !node.key.isEmpty {
            name("key")
            string(bytes: node.key)
        }
        var children: [KeyspaceNode] = []
        switch node.kind {
        case .file(let value):
            name("value")
            string(bytes: value)
        case .directory(let nodes):
            member("dir", json: true)
            children = nodes ?? []
        case .removed(let wasDirectory):
            if wasDirectory { member("dir", json: true) }
        }
        if let expiry = node.expiry {
            member("expiration", CivilTime(unixMilliseconds: expiry.expiration).rfc3339)
            if expiry.secondsLeft != 0, !isExpired { member("ttl", expiry.secondsLeft) }
        }
        if !children.isEmpty {
            name("nodes")
            beginArray()
            for child in children {
                guard count <= limit else { return }
                // Growing a large buffer copies it and doubles the peak. Reserved pages cost nothing until written.
                if count > limit / 16 { reserveCapacity(limit + limit / 16) }
                self.node(child, limit: limit)
            }
            endArray()
        }
        if node.modifiedIndex != 0 { member("modifiedIndex", node.modifiedIndex) }
        if node.createdIndex != 0 { member("createdIndex", node.createdIndex) }
        endObject()
    }
}
