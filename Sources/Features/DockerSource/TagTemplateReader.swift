import JSON
import RegistryStore

/// Parses a tag template.
struct TagTemplateReader {
    private typealias Problem = TagTemplate.Problem

    private enum Token: Equatable {
        case pipe, open, close, end
        case word(Substring)
        case path([String])
        case text(String)
        case number(Int)
    }

    /// The maximum nesting depth of parentheses.
    private static let maxDepth = 16

    private var rest: Substring
    private var depth = 0

    static func parts(of text: String) throws(TagTemplate.Problem) -> [TagTemplate.Part] {
        var parts: [TagTemplate.Part] = []
        var reader = TagTemplateReader(rest: text[...])
        while let delimiter = reader.rest.firstRange(of: "{{") {
            var plain = reader.rest[..<delimiter.lowerBound]
            reader.rest = reader.rest[delimiter.upperBound...]
            // A dash trims the whitespace on its side.
            if reader.rest.hasPrefix("- ") {
                reader.rest.removeFirst()
                while plain.last?.isWhitespace == true { plain.removeLast() }
            }
            if !plain.isEmpty { parts.append(.text(String(plain))) }
            parts.append(.pipeline(try reader.pipeline(until: .end)))
        }
        if !reader.rest.isEmpty { parts.append(.text(String(reader.rest))) }
        return parts
    }

    private mutating func pipeline(until end: Token) throws(TagTemplate.Problem) -> [TagTemplate.Command] {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Self.maxDepth else { throw Problem("has too many nested parentheses") }
        var commands: [TagTemplate.Command] = []
        var command = TagTemplate.Command()
        while true {
            let token = try next()
            switch token {
            case end, .pipe:
                commands.append(try checked(command, isFirst: commands.isEmpty))
                if token == end { return commands }
                command = TagTemplate.Command()
            case .end, .close: throw Problem("has unbalanced parentheses")
            case .open: command.terms.append(.pipeline(try pipeline(until: .close)))
            case .path(let names): command.terms.append(.path(names))
            case .text(let text): command.terms.append(.text(text))
            case .number(let number): command.terms.append(.number(number))
            case .word(let name):
                guard command.function == nil, command.terms.isEmpty else {
                    throw Problem("uses \(name) as an argument without parentheses around the call")
                }
                command.function = try Self.function(name)
            }
        }
    }

    private static func function(_ name: Substring) throws(TagTemplate.Problem) -> TagTemplate.Function {
        if let function = TagTemplate.Function(rawValue: String(name)) { return function }
        if name == "httpGet" { throw Problem("uses httpGet, which is not supported") }
        let known = TagTemplate.Function.allCases.map(\.rawValue).joined(separator: ", ")
        throw Problem("uses the unknown function \(name) (supported: \(known))")
    }

    /// Validates the argument count. A piped value counts as an argument.
    private func checked(
        _ command: TagTemplate.Command, isFirst: Bool
    ) throws(TagTemplate.Problem) -> TagTemplate.Command {
        let count = command.terms.count + (isFirst ? 0 : 1)
        guard let function = command.function else {
            guard count == 1, isFirst else { throw Problem("has \(count) values where one is expected") }
            return command
        }
        guard function.count.contains(count) else {
            throw Problem("calls \(function.rawValue) with \(count) arguments instead of \(function.count.upperBound)")
        }
        return command
    }

    // MARK: Tokens

    private mutating func next() throws(TagTemplate.Problem) -> Token {
        let hadSpace = rest.first?.isWhitespace == true
        rest = rest.drop(while: \.isWhitespace)
        if rest.hasPrefix("}}") {
            rest = rest.dropFirst(2)
            return .end
        }
        if hadSpace, rest.hasPrefix("-}}") {
            rest = rest.dropFirst(3).drop(while: \.isWhitespace)
            return .end
        }
        guard let first = rest.first else { throw Problem("has an unclosed {{") }
        switch first {
        case "|", "(", ")":
            rest.removeFirst()
            return first == "|" ? .pipe : first == "(" ? .open : .close
        case "`":
            let text = rest.dropFirst().prefix { $0 != "`" }
            guard text.endIndex < rest.endIndex else { throw Problem("has an unterminated string") }
            rest = rest[text.endIndex...].dropFirst()
            return .text(String(text))
        case "\"": return .text(try quoted())
        default:
            let word = rest.prefix { !$0.isWhitespace && !"|()\"`}".contains($0) }
            guard !word.isEmpty else { throw Problem("has \(first) where a value is expected") }
            rest = rest[word.endIndex...]
            if word.hasPrefix(".") { return .path(try Self.path(word)) }
            if let number = Int(word) { return .number(number) }
            guard word.allSatisfy({ $0.isLetter || $0.isNumber }) else {
                throw Problem("has the unsupported syntax \(word)")
            }
            return .word(word)
        }
    }

    private static func path(_ word: Substring) throws(TagTemplate.Problem) -> [String] {
        if word == "." { return [] }
        let names = word.dropFirst().split(separator: ".", omittingEmptySubsequences: false)
        guard names.allSatisfy({ !$0.isEmpty && $0.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" } }) else {
            throw Problem("has the invalid field path \(word) (expected one such as .Config.Image)")
        }
        return names.map(String.init)
    }

    /// Reads a double-quoted string with JSON escapes.
    private mutating func quoted() throws(TagTemplate.Problem) -> String {
        var end = rest.index(after: rest.startIndex)
        var isEscaped = false
        while end < rest.endIndex, isEscaped || rest[end] != "\"" {
            isEscaped = !isEscaped && rest[end] == "\\"
            end = rest.index(after: end)
        }
        guard end < rest.endIndex, let text = try? JSONValue.parse(Array(rest[...end].utf8)).stringValue else {
            throw Problem("has an unterminated string or an invalid escape")
        }
        rest = rest[end...].dropFirst()
        return text
    }
}
