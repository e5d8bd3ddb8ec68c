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
        var json = GoJSON()
        json.raw("{\"action\":\"\(action.rawValue)\"")
        if withNodes {
            json.raw(",\"node\":")
            json.node(node, limit: limit)
            if let previous {
                json.raw(",\"prevNode\":")
                // An external cluster can expire a key before this node's clock reaches the deadline.
                json.node(previous, isOver: action == .expire, limit: limit)
            }
        }
        json.raw("}\n")
        return json.bytes
    }
}

extension GoJSON {
    fileprivate mutating func node(_ node: KeyspaceNode, isOver: Bool = false, limit: Int) {
        var separator = "{"
        func member(_ name: String) -> String {
            defer { separator = "," }
            return "\(separator)\"\(name)\":"
        }
        if !node.key.isEmpty {
            raw(member("key"))
            string(node.key)
        }
        var children: [KeyspaceNode] = []
        switch node.kind {
        case .file(let value):
            raw(member("value"))
            string(value)
        case .directory(let nodes):
            raw(member("dir"))
            raw("true")
            children = nodes ?? []
        case .removed(let wasDirectory):
            if wasDirectory {
                raw(member("dir"))
                raw("true")
            }
        }
        if let life = node.life {
            raw(member("expiration"))
            raw("\"\(CivilTime(unixMilliseconds: life.expiration).rfc3339)\"")
            if life.secondsLeft != 0, !isOver {
                raw(member("ttl"))
                number(life.secondsLeft)
            }
        }
        if !children.isEmpty {
            raw(member("nodes"))
            var comma = "["
            for child in children {
                guard bytes.count <= limit else { return }
                // Growing a large buffer copies it and doubles the peak. Reserved pages cost nothing until written.
                if bytes.count > limit / 16 { reserve(limit + limit / 16) }
                raw(comma)
                self.node(child, limit: limit)
                comma = ","
            }
            raw("]")
        }
        if node.modifiedIndex != 0 {
            raw(member("modifiedIndex"))
            number(node.modifiedIndex)
        }
        if node.createdIndex != 0 {
            raw(member("createdIndex"))
            number(node.createdIndex)
        }
        raw("}")
    }
}
