/// Replaces secrets in a text, in time that is linear in the size of both. A client chooses the secrets and the text,
/// and all probes share one thread, so it uses the Aho-Corasick automaton instead of one search for each secret.
struct Redactor {
    /// Shorter values are not redacted, because they would match ordinary text.
    static let minSecretBytes = 6
    private static let placeholder = Array("[redacted]".utf8)

    /// A prefix of a secret. The first node is the empty prefix.
    private struct Node {
        var length = 0
        /// The node of the longest proper suffix of this prefix.
        var fallback = 0
        /// The length of the longest secret that this prefix ends with, or 0.
        var matchLength = 0
    }

    private var nodes = [Node()]
    /// The children of the nodes, by `edge`.
    private var children: [Int: Int] = [:]

    /// Returns `text` with one placeholder for each secret, or group of overlapping secrets.
    ///
    /// - Parameter isTruncated: Whether the text may end within a secret, whose start is then redacted too.
    static func redact(_ secrets: [[UInt8]], in text: [UInt8], isTruncated: Bool) -> [UInt8] {
        let secrets = secrets.filter { $0.count >= minSecretBytes }
        guard !secrets.isEmpty else { return text }
        var (result, position): ([UInt8], Int) = ([], 0)
        for range in Redactor(secrets, maxLength: text.count).matches(in: text, isTruncated: isTruncated) {
            result += text[position..<range.lowerBound]
            result += placeholder
            position = range.upperBound
        }
        return result + text[position...]
    }

    /// Adds the prefixes in order of length, so that each one's fallback is already complete.
    private init(_ secrets: [[UInt8]], maxLength: Int) {
        var pending = secrets.map { (secret: $0, node: 0) }
        var length = 0
        while !pending.isEmpty, length < maxLength {
            length += 1
            for index in pending.indices {
                let (secret, parent) = pending[index]
                let node = addChild(of: parent, for: secret[length - 1])
                if secret.count == length { nodes[node].matchLength = length }
                pending[index].node = node
            }
            pending.removeAll { $0.secret.count == length }
        }
    }

    private mutating func addChild(of parent: Int, for byte: UInt8) -> Int {
        if let child = children[Self.edge(parent, byte)] { return child }
        let fallback = parent == 0 ? 0 : next(after: nodes[parent].fallback, byte)
        children[Self.edge(parent, byte)] = nodes.count
        nodes.append(
            Node(length: nodes[parent].length + 1, fallback: fallback, matchLength: nodes[fallback].matchLength))
        return nodes.count - 1
    }

    /// Returns the ranges to redact, in order and without overlaps.
    private func matches(in text: [UInt8], isTruncated: Bool) -> [Range<Int>] {
        var (ranges, node): ([Range<Int>], Int) = ([], 0)
        for (index, byte) in text.enumerated() {
            node = next(after: node, byte)
            let end = index + 1
            let length = isTruncated && end == text.count ? nodes[node].length : nodes[node].matchLength
            guard length >= Self.minSecretBytes else { continue }
            var start = end - length
            while let last = ranges.last, last.upperBound > start {
                start = min(start, ranges.removeLast().lowerBound)
            }
            ranges.append(start..<end)
        }
        return ranges
    }

    private func next(after node: Int, _ byte: UInt8) -> Int {
        var node = node
        while true {
            if let child = children[Self.edge(node, byte)] { return child }
            if node == 0 { return 0 }
            node = nodes[node].fallback
        }
    }

    private static func edge(_ node: Int, _ byte: UInt8) -> Int { node << 8 | Int(byte) }
}
