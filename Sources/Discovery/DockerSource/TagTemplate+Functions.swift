import JSON
import RegistryStore

extension TagTemplate {
    /// Registrator's template functions that have no side effects.
    enum Function: String, CaseIterable, Sendable {
        case strSlice, sIndex, mIndex, toUpper, toLower, replace, join, split, splitIndex
        case matchFirstElement, matchAllElements, jsonParse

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

        func apply(_ given: [JSONValue]) throws(Problem) -> JSONValue {
            guard count.contains(given.count) else { throw argumentError("\(given.count) arguments") }
            switch self {
            case .toUpper: return .string(try text(given[0]).uppercased())
            case .toLower: return .string(try text(given[0]).lowercased())
            case .strSlice: return .string(try slice(given))
            case .sIndex: return .string(try element(try number(given[0]), of: try texts(given[1])))
            case .mIndex: return .string(TagTemplate.member(try text(given[0]), of: given[1]) ?? "")
            case .replace: return .string(try replace(given))
            case .join: return .string(try texts(given[1]).joined(separator: try text(given[0])))
            case .split: return .array(try parts(given[1], by: given[0]).map(JSONValue.string))
            case .splitIndex:
                return .string(try element(try number(given[0]), of: try parts(given[2], by: given[1])))
            case .matchFirstElement: return .string(try matches(given).first ?? "")
            case .matchAllElements: return .array(try matches(given).map(JSONValue.string))
            case .jsonParse: return try member(given)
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
        private func slice(_ given: [JSONValue]) throws(Problem) -> String {
            let whole = try text(given[0])
            let bytes = Array(whole.utf8)
            let start = try number(given[1])
            let end = given.count == 3 ? try number(given[2]) : bytes.count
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

        private func parts(_ value: JSONValue, by separator: JSONValue) throws(Problem) -> [String] {
            let (whole, separator) = (try text(value), try text(separator))
            if separator.isEmpty { return whole.map { String($0) } }
            return whole.split(separator: separator, omittingEmptySubsequences: false).map { String($0) }
        }

        /// A negative count replaces all occurrences.
        private func replace(_ given: [JSONValue]) throws(Problem) -> String {
            let (count, old, new) = (try number(given[0]), try text(given[1]), try text(given[2]))
            guard !old.isEmpty else { throw argumentError("an empty search string") }
            return try text(given[3]).replacing(old, with: new, maxReplacements: count < 0 ? .max : count)
        }

        /// Returns the elements of the list `given[1]` that match the regular expression `given[0]`.
        private func matches(_ given: [JSONValue]) throws(Problem) -> [String] {
            let pattern = try text(given[0])
            guard let expression = try? Regex(pattern) else { throw argumentError("an invalid regular expression") }
            return try texts(given[1]).filter { $0.firstMatch(of: expression) != nil }
        }

        /// Looks up a `::`-separated path in a JSON string.
        private func member(_ given: [JSONValue]) throws(Problem) -> JSONValue {
            guard var value = try? JSONValue.parse(Array(try text(given[0]).utf8)) else {
                throw argumentError("invalid JSON")
            }
            for name in try text(given[1]).split(separator: "::") {
                guard case .object(let members) = value, let found = members.last(where: { $0.0 == name }) else {
                    return .string("")
                }
                value = found.1
            }
            return .string(value.stringValue ?? String(decoding: value.serialized(), as: UTF8.self))
        }
    }
}
