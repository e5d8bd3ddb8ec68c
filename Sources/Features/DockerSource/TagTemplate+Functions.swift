import JSON
import RE2
import RegistryStore

extension TagTemplate {
    /// Registrator's template functions that have no side effects.
    enum Function: String, CaseIterable, Sendable {
        case strSlice, sIndex, mIndex, toUpper, toLower, replace, join, split, splitIndex
        case matchFirstElement, matchAllElements, jsonParse

        /// The maximum length of a result of `join` or `replace`. Each call in a pipeline can multiply the length.
        static let maxResultBytes = 256 << 10
        /// The maximum work of matching one list, in pattern instructions. It takes a fraction of a second.
        static let maxMatchSteps = 20_000_000

        /// The allowed number of arguments, including the piped one.
        var count: ClosedRange<Int> {
            switch self {
            case .toUpper, .toLower: 1...1
            case .sIndex, .mIndex, .join, .split, .matchFirstElement, .matchAllElements, .jsonParse: 2...2
            case .strSlice: 2...3
            case .splitIndex: 3...3
            case .replace: 4...4
            }
        }

        func apply(_ arguments: [JSONValue]) throws(Problem) -> JSONValue {
            guard count.contains(arguments.count) else { throw argumentError("\(arguments.count) arguments") }
            switch self {
            case .toUpper: return .string(try text(arguments[0]).uppercased())
            case .toLower: return .string(try text(arguments[0]).lowercased())
            case .strSlice: return .string(try slice(arguments))
            case .sIndex: return .string(try element(try number(arguments[0]), of: try texts(arguments[1])))
            case .mIndex: return .string(TagTemplate.member(try text(arguments[0]), of: arguments[1]) ?? "")
            case .replace: return .string(try replace(arguments))
            case .join: return .string(try joined(texts(arguments[1]), by: text(arguments[0])))
            case .split: return .array(try parts(arguments[1], by: arguments[0]).map(JSONValue.string))
            case .splitIndex:
                return .string(try element(try number(arguments[0]), of: try parts(arguments[2], by: arguments[1])))
            case .matchFirstElement: return .string(try matches(arguments).first ?? "")
            case .matchAllElements: return .array(try matches(arguments).map(JSONValue.string))
            case .jsonParse: return try member(arguments)
            }
        }

        // MARK: Arguments

        private func argumentError(_ what: String) -> Problem { Problem("calls \(rawValue) with \(what)") }

        private func text(_ value: JSONValue) throws(Problem) -> String {
            guard let text = value.stringValue else { throw argumentError("a value that is not a string") }
            return text
        }

        private func number(_ value: JSONValue) throws(Problem) -> Int {
            guard let number = value.int64Value.flatMap({ Int(exactly: $0) }) else {
                throw argumentError("a value that is not an integer")
            }
            return number
        }

        private func texts(_ value: JSONValue) throws(Problem) -> [String] {
            // Docker returns null for an empty list.
            if case .null = value { return [] }
            guard let values = value.arrayValue else { throw argumentError("a value that is not a list") }
            return values.map(TagTemplate.goDescription)
        }

        // MARK: Functions

        /// Returns a byte range of a string, or the whole string if it is too short.
        private func slice(_ arguments: [JSONValue]) throws(Problem) -> String {
            let whole = try text(arguments[0])
            let bytes = Array(whole.utf8)
            let start = try number(arguments[1])
            let end = arguments.count == 3 ? try number(arguments[2]) : bytes.count
            guard start >= 0, end >= 0 else { throw argumentError("a negative index") }
            guard start <= bytes.count, end <= bytes.count else { return whole }
            return String(decoding: bytes[start..<(end < start ? bytes.count : end)], as: UTF8.self)
        }

        /// Negative indexes count from the end. Out-of-range indexes are clamped.
        private func element(_ index: Int, of list: [String]) throws(Problem) -> String {
            guard let first = list.first, let last = list.last else { throw argumentError("an empty list") }
            if index >= 0 { return index < list.count ? list[index] : last }
            return index > -list.count ? list[list.count + index] : first
        }

        /// Splits on bytes, as Go does. Swift's characters would hide the LF of a CRLF, for example.
        private func parts(_ value: JSONValue, by separator: JSONValue, maxSplits: Int = .max) throws(Problem)
            -> [String]
        {
            let (whole, separator) = (try text(value), try text(separator))
            if separator.isEmpty { return whole.unicodeScalars.map { String($0) } }
            return Array(whole.utf8).split(
                separator: Array(separator.utf8), maxSplits: maxSplits, omittingEmptySubsequences: false
            )
            .map { String(decoding: $0, as: UTF8.self) }
        }

        /// A negative count replaces all occurrences.
        private func replace(_ arguments: [JSONValue]) throws(Problem) -> String {
            let (count, old, new) = (try number(arguments[0]), try text(arguments[1]), try text(arguments[2]))
            guard !old.isEmpty else { throw argumentError("an empty search string") }
            return try joined(parts(arguments[3], by: arguments[1], maxSplits: count < 0 ? .max : count), by: new)
        }

        private func joined(_ parts: [String], by separator: String) throws(Problem) -> String {
            let length = parts.reduce(0) { $0 + $1.utf8.count } + (parts.count - 1) * separator.utf8.count
            guard length <= Self.maxResultBytes else {
                throw argumentError("values that produce more than \(Self.maxResultBytes) bytes")
            }
            return parts.joined(separator: separator)
        }

        /// Returns the elements of the list `arguments[1]` that match the regular expression `arguments[0]`.
        private func matches(_ arguments: [JSONValue]) throws(Problem) -> [String] {
            let source = try text(arguments[0])
            var (instructions, steps) = (Pattern.maxInstructions, Self.maxMatchSteps)
            let pattern: Pattern
            do {
                pattern = try Pattern(source, budget: &instructions)
            } catch {
                throw argumentError("an invalid regular expression (\(error.message))")
            }
            let found = try texts(arguments[1]).filter { steps >= 0 && pattern.occurs(in: $0, remainingSteps: &steps) }
            guard steps >= 0 else {
                throw argumentError("a regular expression that takes more than \(Self.maxMatchSteps) steps")
            }
            return found
        }

        /// Looks up a `::`-separated path in a JSON string.
        private func member(_ arguments: [JSONValue]) throws(Problem) -> JSONValue {
            guard var value = try? JSONValue.parse(Array(try text(arguments[0]).utf8)) else {
                throw argumentError("invalid JSON")
            }
            for name in try text(arguments[1]).split(separator: "::") {
                guard case .object(let fields) = value, let found = fields.last(where: { $0.0 == name }) else {
                    return .string("")
                }
                value = found.1
            }
            return .string(value.stringValue ?? String(decoding: value.serialized(), as: UTF8.self))
        }
    }
}
