import HTTPServer
import JSON
import RegistryStore

/// A parsed `?filter=` expression, such as `Service.Meta.v == "2" and "a" in Service.Tags`.
indirect enum UntypedFilter: Sendable {
    case all([UntypedFilter])
    case any([UntypedFilter])
    case not(UntypedFilter)
    case equals(Selector, String)
    /// Matches an element of a list, a key of a map, or a substring of a string.
    case contains(Selector, String)
    case isEmpty(Selector)

    /// The path of field names that leads to a value, such as `["Service", "Meta", "v"]`.
    typealias Selector = [String]

    // MARK: Evaluation

    func matches(_ value: JSONValue) -> Bool {
        switch self {
        case .all(let filters): filters.allSatisfy { $0.matches(value) }
        case .any(let filters): filters.contains { $0.matches(value) }
        case .not(let filter): !filter.matches(value)
        case .equals(let selector, let wanted): Self.find(selector, in: value).map(Self.text) == wanted
        case .contains(let selector, let wanted): Self.has(Self.find(selector, in: value), wanted)
        case .isEmpty(let selector): Self.isEmpty(Self.find(selector, in: value))
        }
    }

    private static func find(_ selector: Selector, in value: JSONValue) -> JSONValue? {
        selector.reduce(value as JSONValue?) { found, name in
            guard case .object(let members)? = found else { return nil }
            return members.first { $0.0 == name }?.1
        }
    }

    private static func text(_ value: JSONValue) -> String {
        value.stringValue ?? String(decoding: value.serialized(), as: UTF8.self)
    }

    private static func has(_ value: JSONValue?, _ wanted: String) -> Bool {
        switch value {
        case .array(let elements)?: elements.contains { text($0) == wanted }
        case .object(let members)?: members.contains { $0.0 == wanted }
        case .string(let text)?: wanted.isEmpty || text.firstRange(of: wanted) != nil
        default: false
        }
    }

    private static func isEmpty(_ value: JSONValue?) -> Bool {
        switch value {
        case nil, .null?, .string("")?: true
        case .array(let elements)?: elements.isEmpty
        case .object(let members)?: members.isEmpty
        default: false
        }
    }
}

/// Parses filter expressions.
struct FilterReader {
    private enum Token: Equatable {
        case word(String)
        /// A quoted string, without its quotes.
        case text(String)
        /// An operator or a bracket.
        case sign(String)
        case end
    }

    /// The maximum nesting depth of parentheses and negations.
    private static let maxDepth = 32

    private var rest: Substring
    private var token = Token.end
    private var depth = 0

    static func read(_ text: String) throws(APIError) -> UntypedFilter {
        var reader = FilterReader(rest: text[...])
        try reader.advance()
        let filter = try reader.readAny()
        guard reader.token == .end else { throw reader.mismatch("\"and\", \"or\" or the end of the filter") }
        return filter
    }

    private init(rest: Substring) { self.rest = rest }

    private func mismatch(_ expected: String) -> APIError {
        let found =
            switch token {
            case .word(let text), .sign(let text): "\"\(text)\""
            case .text(let text): "the string \"\(text)\""
            case .end: "the end"
            }
        return APIError(
            .badRequest, "Failed to create boolean expression evaluator", detail: "expected \(expected), got \(found)")
    }

    // MARK: Tokens

    private mutating func advance() throws(APIError) {
        rest = rest.drop { $0.isWhitespace }
        guard let first = rest.first else {
            token = .end
            return
        }
        if first == "\"" || first == "`" { return try readText(first) }
        for sign in ["==", "!=", "(", ")", "[", "]"] where rest.hasPrefix(sign) {
            rest = rest.dropFirst(sign.count)
            token = .sign(sign)
            return
        }
        let word = rest.prefix { !$0.isWhitespace && !"()[]=!\"`".contains($0) }
        token = .word(String(word))
        guard !word.isEmpty else {
            token = .sign(String(first))
            throw mismatch("a name, a value or an operator")
        }
        rest = rest.dropFirst(word.count)
    }

    private mutating func readText(_ quote: Character) throws(APIError) {
        rest = rest.dropFirst()
        var text = ""
        while let next = rest.popFirst() {
            if next == quote {
                token = .text(text)
                return
            }
            // As in Go, double quotes allow escapes and backticks do not.
            if next == "\\", quote == "\"", let escaped = rest.popFirst() {
                text.append(escaped)
            } else {
                text.append(next)
            }
        }
        token = .end
        throw mismatch("a closing \(quote)")
    }

    private mutating func take(word: String) throws(APIError) -> Bool {
        guard token == .word(word) else { return false }
        try advance()
        return true
    }

    private mutating func take(sign: String) throws(APIError) -> Bool {
        guard token == .sign(sign) else { return false }
        try advance()
        return true
    }

    // MARK: Expressions

    /// Reads operands joined by `or`, which has the lowest precedence.
    private mutating func readAny() throws(APIError) -> UntypedFilter {
        var filters = [try readAll()]
        while try take(word: "or") { filters.append(try readAll()) }
        return filters.count == 1 ? filters[0] : .any(filters)
    }

    /// Reads operands joined by `and`.
    private mutating func readAll() throws(APIError) -> UntypedFilter {
        var filters = [try readOne()]
        while try take(word: "and") { filters.append(try readOne()) }
        return filters.count == 1 ? filters[0] : .all(filters)
    }

    /// Reads a negation, an expression in parentheses or a single comparison.
    private mutating func readOne() throws(APIError) -> UntypedFilter {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Self.maxDepth else { throw mismatch("at most \(Self.maxDepth) levels of nesting") }
        if try take(word: "not") { return .not(try readOne()) }
        if try take(sign: "(") {
            let filter = try readAny()
            guard try take(sign: ")") else { throw mismatch("\")\"") }
            return filter
        }
        return try readMatch()
    }

    private mutating func readMatch() throws(APIError) -> UntypedFilter {
        if case .text(let text) = token {
            try advance()
            return try readIn(text)
        }
        let selector = try readSelector()
        if try take(sign: "==") { return .equals(selector, try readValue()) }
        if try take(sign: "!=") { return .not(.equals(selector, try readValue())) }
        if try take(word: "contains") { return .contains(selector, try readValue()) }
        if try take(word: "is") {
            let isNot = try take(word: "not")
            guard try take(word: "empty") else { throw mismatch("empty") }
            return isNot ? .not(.isEmpty(selector)) : .isEmpty(selector)
        }
        if selector.count == 1, token == .word("in") || token == .word("not") { return try readIn(selector[0]) }
        if try take(word: "not") {
            guard try take(word: "contains") else { throw mismatch("contains") }
            return .not(.contains(selector, try readValue()))
        }
        throw mismatch("one of ==, !=, in, contains, is empty")
    }

    /// Reads the rest of `VALUE in SELECTOR` or `VALUE not in SELECTOR`.
    private mutating func readIn(_ value: String) throws(APIError) -> UntypedFilter {
        let isNot = try take(word: "not")
        guard try take(word: "in") else { throw mismatch("in") }
        let filter = UntypedFilter.contains(try readSelector(), value)
        return isNot ? .not(filter) : filter
    }

    /// `Service.Meta.v`, or `Service.Meta["v"]`.
    private mutating func readSelector() throws(APIError) -> UntypedFilter.Selector {
        guard case .word(let word) = token else { throw mismatch("a name") }
        try advance()
        var selector = word.split(separator: ".").map(String.init)
        while try take(sign: "[") {
            selector.append(try readValue())
            guard try take(sign: "]") else { throw mismatch("\"]\"") }
        }
        return selector
    }

    private mutating func readValue() throws(APIError) -> String {
        switch token {
        case .word(let text), .text(let text):
            try advance()
            return text
        default: throw mismatch("a value")
        }
    }
}
