/// Consul's rules for the metadata of a service or an agent.
enum MetaRules {
    private static let maxPairs = 64
    private static let maxKeyBytes = 128
    private static let maxValueBytes = 512
    private static let reservedPrefix = "consul-"

    /// Describes the first violation in Consul's words, or returns nil if the metadata is valid.
    static func problem(in meta: [(name: String, text: String)]) -> String? {
        guard meta.count <= maxPairs else {
            return "Node metadata cannot contain more than \(maxPairs) key/value pairs"
        }
        for (key, value) in meta {
            guard let problem = problem(key: key, value: value) else { continue }
            let pair = "('\(key.prefix(2 * maxKeyBytes))', '\(value.prefix(2 * maxValueBytes))')"
            return "Couldn't load metadata pair \(pair): \(problem)"
        }
        return nil
    }

    private static func problem(key: String, value: String) -> String? {
        if key.isEmpty { return "Key cannot be blank" }
        if !key.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_" || $0 == "-") }) {
            return "Key contains invalid characters"
        }
        if key.utf8.count > maxKeyBytes { return "Key is too long (limit: \(maxKeyBytes) characters)" }
        if key.hasPrefix(reservedPrefix) { return "Key prefix '\(reservedPrefix)' is reserved for internal use" }
        return value.utf8.count > maxValueBytes ? "Value is too long (limit: \(maxValueBytes) characters)" : nil
    }
}
