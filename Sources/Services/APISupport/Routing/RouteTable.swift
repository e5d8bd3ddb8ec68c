package import HTTPServer

/// Values of the `{…}` segments of a matched path, decoded, in the order of the pattern.
package struct PathParameters: Sendable {
    private let values: [String]
    package init(_ values: [String] = []) { self.values = values }

    /// The parameter at an index, or an empty string if the pattern has fewer.
    package subscript(_ index: Int) -> String { index >= 0 && index < values.count ? values[index] : "" }
}

/// Maps a method and path to a target, using a trie of path segments.
///
/// In a pattern, `{name}` matches one non-empty segment and a final `{name...}` matches the rest of the path. Literals
/// take precedence over `{name}`, and `{name}` over `{name...}`. A trailing slash is significant.
package struct RouteTable<Target: Sendable>: Sendable {
    package enum Match: Sendable {
        case found(Target, PathParameters)
        /// The path exists but not for this method. Carries the methods for the `Allow` header and one of the path's
        /// targets.
        case methodNotAllowed(allowed: [RequestMethod], other: Target)
        case notFound
        /// A path parameter cannot be percent-decoded.
        case malformed
    }

    private struct Node: Sendable {
        /// The children for literal segments. All children are given as indexes into `nodes`.
        var literals: [(segment: [UInt8], node: Int)] = []
        /// The child for a `{name}` segment.
        var parameter: Int?
        /// The child for a final `{name...}` segment.
        var rest: Int?
        /// A nil method matches every method that has no target of its own.
        var targets: [(method: RequestMethod?, target: Target)] = []
    }

    private static var slash: UInt8 { UInt8(ascii: "/") }

    /// The nodes of the trie. The root is at index 0.
    private var nodes = [Node()]
    /// All routes, in the order they were added.
    package private(set) var routes: [(method: RequestMethod?, pattern: String, target: Target)] = []

    package init() {}

    /// Adds a route for a pattern such as `/api/v1/instances/{id}`. A nil method matches every method.
    package mutating func add(_ method: RequestMethod?, _ pattern: String, _ target: Target) {
        var node = 0
        for segment in pattern.split(separator: "/", omittingEmptySubsequences: false).dropFirst() {
            node = child(of: node, segment)
        }
        assert(!nodes[node].targets.contains { $0.method == method }, "\(pattern) has two routes for one method")
        nodes[node].targets.append((method, target))
        routes.append((method, pattern, target))
    }

    /// Replaces the target of every route.
    mutating func updateTargets(_ transform: (Target) -> Target) {
        for index in routes.indices { routes[index].target = transform(routes[index].target) }
        for index in nodes.indices { nodes[index].targets = nodes[index].targets.map { ($0, transform($1)) } }
    }

    /// Returns the index of a node's child for a pattern segment, and creates the child if necessary.
    private mutating func child(of node: Int, _ segment: Substring) -> Int {
        let next = nodes.count
        if segment.hasSuffix("...}") {
            if let known = nodes[node].rest { return known }
            nodes[node].rest = next
        } else if segment.hasPrefix("{") {
            if let known = nodes[node].parameter { return known }
            nodes[node].parameter = next
        } else {
            let bytes = Array(segment.utf8)
            if let known = nodes[node].literals.first(where: { $0.segment == bytes }) { return known.node }
            nodes[node].literals.append((bytes, next))
        }
        nodes.append(Node())
        return next
    }

    /// Matches a percent-encoded path.
    package func match(_ method: RequestMethod, path: Substring) -> Match { match(method, path.utf8Span.span) }

    /// Matches the path of a request.
    func match(_ call: HTTPCall) -> Match {
        let target = call.target
        let bytes = target.utf8Span.span
        // The slow path, for the rare target that is a full URL.
        guard bytes.count > 0, bytes[0] == Self.slash else { return match(call.method, path: call.path) }
        var end = 1
        while end < bytes.count, bytes[end] != UInt8(ascii: "?") { end &+= 1 }
        return match(call.method, bytes.extracting(0..<end))
    }

    private func match(_ method: RequestMethod, _ path: Span<UInt8>) -> Match {
        var parameterRanges = ParameterRanges()
        guard let node = find(path, 0, below: 0, &parameterRanges) else { return .notFound }
        var values: [String] = []
        values.reserveCapacity(parameterRanges.count)
        for position in 0..<parameterRanges.count {
            guard let value = Self.value(path.extracting(parameterRanges.ranges[position])) else { return .malformed }
            values.append(value)
        }
        for target in nodes[node].targets where target.method == method {
            return .found(target.target, PathParameters(values))
        }
        if let found = nodes[node].targets.first(where: { $0.method == nil }) {
            return .found(found.target, PathParameters(values))
        }
        guard let other = nodes[node].targets.first?.target else { return .notFound }
        return .methodNotAllowed(allowed: nodes[node].targets.compactMap(\.method), other: other)
    }

    /// Percent-decodes a parameter, or returns nil if it is invalid.
    private static func value(_ bytes: Span<UInt8>) -> String? {
        do {
            let text = String(copying: try UTF8Span(validating: bytes))
            for position in 0..<bytes.count where bytes[position] == UInt8(ascii: "%") {
                return URLText.decodePathSegment(text[...])
            }
            return text
        } catch {
            return nil
        }
    }

    /// The ranges of the parameters matched so far, stored inline to avoid an allocation per request.
    private struct ParameterRanges {
        var ranges = InlineArray<8, Range<Int>>(repeating: 0..<0)
        var count = 0

        /// Parameters beyond the eighth are dropped.
        mutating func add(_ part: Range<Int>) {
            if count < ranges.count { ranges[count] = part }
            count = Swift.min(count + 1, ranges.count)
        }
    }

    /// Returns the node that matches the rest of a path.
    ///
    /// - Parameters:
    ///   - start: The index of the slash before the next segment.
    ///   - parameterRanges: Collects the ranges of the parameters.
    private func find(_ path: Span<UInt8>, _ start: Int, below node: Int, _ parameterRanges: inout ParameterRanges)
        -> Int?
    {
        guard start < path.count else { return nodes[node].targets.isEmpty ? nil : node }
        guard path[start] == Self.slash else { return nil }
        var end = start + 1
        while end < path.count, path[end] != Self.slash { end += 1 }
        // Iterate by index to avoid retaining each literal, since most do not match.
        for position in nodes[node].literals.indices
        where nodes[node].literals[position].segment.count == end - start - 1
            && Self.has(path, start + 1, nodes[node].literals[position].segment)
        {
            if let found = find(path, end, below: nodes[node].literals[position].node, &parameterRanges) {
                return found
            }
        }
        let count = parameterRanges.count
        if let next = nodes[node].parameter, end > start + 1 {
            parameterRanges.add((start + 1)..<end)
            if let found = find(path, end, below: next, &parameterRanges) { return found }
            parameterRanges.count = count
        }
        guard let rest = nodes[node].rest else { return nil }
        parameterRanges.add((start + 1)..<path.count)
        return rest
    }

    /// Whether `path` contains `segment` at offset `start`. The caller has checked the length.
    private static func has(_ path: Span<UInt8>, _ start: Int, _ segment: [UInt8]) -> Bool {
        for position in segment.indices where path[start + position] != segment[position] { return false }
        return true
    }
}
