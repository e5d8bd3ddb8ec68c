/// Parses a file that contains one YAML document.
package struct YAMLReader {
    /// A value with its size and depth, for checking `YAMLLimits`.
    private struct Node {
        var value: YAMLValue
        /// The number of values, including this one and all nested ones.
        var count = 1
        /// The nesting depth of lists and maps; 0 for a scalar.
        var depth = 0

        /// Adds a child's size and depth.
        mutating func addChild(_ node: Node) {
            count += node.count
            depth = max(depth, node.depth + 1)
        }
    }

    private let events: YAMLEvents
    private let limits: YAMLLimits
    private var anchors: [String: Node] = [:]
    private var anchorCount = 0
    /// The number of values read so far, with aliases expanded.
    private var count = 0

    private init(_ events: YAMLEvents, _ limits: YAMLLimits) {
        self.events = events
        self.limits = limits
    }

    /// Returns the document's root value; nil if the file has no document.
    ///
    /// - Parameter bytes: UTF-8, in which invalid bytes become U+FFFD, or UTF-16 with a byte order mark.
    package static func read(
        _ bytes: [UInt8], limits: YAMLLimits = YAMLLimits()
    ) throws(YAMLError) -> YAMLValue? {
        guard bytes.count <= limits.maxBytes else {
            let reason = "is too large (\(bytes.count) bytes; the limit is \(limits.maxBytes))"
            throw YAMLError(location: YAMLLocation(line: 1, column: 1), reason: reason)
        }
        let isUTF16 = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
        let text = isUTF16 ? bytes : Array(String(decoding: bytes, as: UTF8.self).utf8)
        var reader = YAMLReader(try YAMLEvents(text), limits)
        return try reader.document()
    }

    private mutating func document() throws(YAMLError) -> YAMLValue? {
        var root: YAMLValue?
        while true {
            let event = try events.next()
            if event.kind == .end { return root }
            guard event.kind == .document else { continue }
            let value = try node(try events.next(), depth: 0).value
            // A stray `---` at either end of a file adds an empty document.
            if root?.isNull ?? true {
                root = value
            } else if !value.isNull {
                throw YAMLError(location: event.location, reason: "has more than one YAML document")
            }
        }
    }

    /// - Parameter depth: The number of enclosing lists and maps.
    private mutating func node(_ event: YAMLEvents.Event, depth: Int) throws(YAMLError) -> Node {
        var node: Node
        switch event.kind {
        case .alias(let name):
            guard let known = anchors[name] else {
                throw YAMLError(location: event.location, reason: "is not valid YAML: found undefined alias")
            }
            try check(depth: depth + known.depth, adding: known.count, event.location)
            return known
        case .text(let text, let isQuoted):
            try check(depth: depth, adding: 1, event.location)
            node = Node(value: YAMLValue(content: .text(text, isQuoted: isQuoted), location: event.location))
        case .list:
            try check(depth: depth + 1, adding: 1, event.location)
            node = try list(from: event.location, depth: depth + 1)
        case .map:
            try check(depth: depth + 1, adding: 1, event.location)
            node = try map(from: event.location, depth: depth + 1)
        case .document, .other, .close, .end:
            throw YAMLError(location: event.location, reason: "is not valid YAML: a value is missing")
        }
        if let anchor = event.anchor {
            anchors[anchor] = node
            anchorCount += 1
        }
        return node
    }

    private mutating func list(from location: YAMLLocation, depth: Int) throws(YAMLError) -> Node {
        var values: [YAMLValue] = []
        var result = Node(value: YAMLValue(content: .list([]), location: location), depth: 1)
        while true {
            let event = try events.next()
            if event.kind == .close { break }
            let node = try node(event, depth: depth)
            values.append(node.value)
            result.addChild(node)
        }
        result.value = YAMLValue(content: .list(values), location: location)
        return result
    }

    private mutating func map(from location: YAMLLocation, depth: Int) throws(YAMLError) -> Node {
        var members: [YAMLValue.Member] = []
        var mergeIndex: Int?
        var result = Node(value: YAMLValue(content: .list([]), location: location), depth: 1)
        while true {
            let event = try events.next()
            if event.kind == .close { break }
            let key = try self.key(event, depth: depth)
            if event.kind == .text("<<", isQuoted: false) { mergeIndex = members.count }
            let anchorsBefore = anchorCount
            let node = try node(try events.next(), depth: depth)
            members.append(
                YAMLValue.Member(
                    key: key, location: event.location, value: node.value, definesAnchor: anchorCount > anchorsBefore))
            result.addChild(node)
        }
        try Self.checkKeys(members)
        if let mergeIndex {
            let merge = members.remove(at: mergeIndex)
            members = try Self.merged(merge, overriddenBy: members) + members
        }
        result.value = YAMLValue(content: .map(members), location: location)
        return result
    }

    /// The members that a merge key adds to a map (yaml.org/type/merge.html). The map's own keys take precedence,
    /// followed by the merged maps in order.
    private static func merged(
        _ merge: YAMLValue.Member, overriddenBy own: [YAMLValue.Member]
    ) throws(YAMLError) -> [YAMLValue.Member] {
        var sources = [merge.value]
        if case .list(let values) = merge.value.content { sources = values }
        var keys = Set(own.map(\.key))
        var added: [YAMLValue.Member] = []
        for source in sources {
            guard case .map(let members) = source.content else {
                throw YAMLError(
                    location: merge.location, reason: "has a merge key (<<) whose value is not a map or a list of maps")
            }
            for member in members where keys.insert(member.key).inserted { added.append(member) }
        }
        return added
    }

    private mutating func key(_ event: YAMLEvents.Event, depth: Int) throws(YAMLError) -> String {
        guard case .text(let text, _) = try node(event, depth: depth).value.content else {
            throw YAMLError(location: event.location, reason: "uses a list or a map as a key")
        }
        return text
    }

    /// Throws if a map has duplicate keys.
    private static func checkKeys(_ members: [YAMLValue.Member]) throws(YAMLError) {
        var locations: [String: YAMLLocation] = [:]
        var repeated: Set<String> = []
        for member in members {
            if locations[member.key] == nil {
                locations[member.key] = member.location
            } else {
                repeated.insert(member.key)
            }
        }
        let names = repeated.sorted()
        guard let first = names.first, let location = locations[first] else { return }
        throw YAMLError(location: location, reason: "has a duplicate key: " + names.joined(separator: ", "))
    }

    private mutating func check(depth: Int, adding values: Int, _ location: YAMLLocation) throws(YAMLError) {
        guard depth <= limits.depth else {
            throw YAMLError(location: location, reason: "is nested more than \(limits.depth) levels deep")
        }
        count += values
        guard count <= limits.values else {
            let reason = "has more than \(limits.values) values after expanding aliases"
            throw YAMLError(location: location, reason: reason)
        }
    }
}
