import JSON
import RegistryStore

/// A template that builds tags from a container's description, in a subset of Go's template language:
/// `{{.Config.Hostname}}`.
///
/// It supports field paths, strings, integers, pipes, parentheses and `Function`. Anything else is a parse error.
struct TagTemplate: Hashable, Sendable {
    /// A template error. The message is printed after the name of the setting or container.
    struct Problem: Error, Hashable, Sendable {
        let why: String

        init(_ why: String) { self.why = why }
    }

    indirect enum Term: Hashable, Sendable {
        /// A field path such as `.Config.Env`. An empty path is the whole description.
        case path([String])
        case text(String)
        case number(Int)
        case pipeline([Command])
    }

    /// A function call, or a single term.
    struct Command: Hashable, Sendable {
        var function: Function?
        var terms: [Term] = []
    }

    enum Part: Hashable, Sendable {
        case text(String)
        case pipeline([Command])
    }

    private let parts: [Part]

    static let none = TagTemplate(parts: [])

    private init(parts: [Part]) { self.parts = parts }

    init(_ text: String) throws(Problem) { parts = try TagTemplateReader.parts(of: text) }

    /// Expands the template for a container.
    ///
    /// - Parameter description: Docker's description of the container.
    func text(for description: JSONValue) throws(Problem) -> String {
        var text = ""
        for part in parts {
            switch part {
            case .text(let plain): text += plain
            case .pipeline(let commands): text += Self.goDescription(try Self.value(of: commands, description))
            }
        }
        return text
    }

    // MARK: Values

    private static func value(of commands: [Command], _ description: JSONValue) throws(Problem) -> JSONValue {
        var value: JSONValue?
        for command in commands {
            var values: [JSONValue] = []
            for term in command.terms { values.append(try self.value(of: term, description)) }
            // The piped value is the last argument.
            if let value { values.append(value) }
            value = if let function = command.function { try function.apply(values) } else { values.first }
        }
        return value ?? .null
    }

    private static func value(of term: Term, _ description: JSONValue) throws(Problem) -> JSONValue {
        switch term {
        case .text(let text): return .string(text)
        case .number(let number): return .number("\(number)")
        case .pipeline(let commands): return try value(of: commands, description)
        case .path(let names):
            var value = description
            for (index, name) in names.enumerated() {
                // Label names are arbitrary, so a missing one is not an error.
                if index > 0, names[index - 1] == "Labels" {
                    value = .string(member(name, of: value) ?? "")
                } else if let next = value.member(name) {
                    value = next
                } else if case .object(let fields) = value, fields.contains(where: { $0.0 == name }) {
                    value = .null
                } else {
                    throw Problem("refers to the unknown field .\(names[...index].joined(separator: "."))")
                }
            }
            return value
        }
    }

    /// Returns a map's value for a case-sensitive key, formatted as text.
    static func member(_ name: String, of map: JSONValue) -> String? {
        guard case .object(let fields) = map else { return nil }
        return fields.last { $0.0 == name }.map { goDescription($0.1) }
    }

    /// A value as Go prints it.
    static func goDescription(_ value: JSONValue) -> String {
        switch value {
        case .null: ""
        case .bool(let isTrue): isTrue ? "true" : "false"
        case .number(let text), .string(let text): text
        case .array(let values): "[" + values.map(goDescription).joined(separator: " ") + "]"
        case .object(let fields):
            "map[" + fields.sorted { $0.0 < $1.0 }.map { "\($0.0):\(goDescription($0.1))" }.joined(separator: " ")
                + "]"
        }
    }
}
