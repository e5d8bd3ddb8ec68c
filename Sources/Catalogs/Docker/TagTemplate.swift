package import JSON
import RegistryStore

/// Tags that are made of what an engine says of a container: text with parts in the template language of Go, like
/// `{{.Config.Hostname}}`, as far as tags need it.
///
/// Covered are paths into the description, texts, whole numbers, pipes, parentheses, and `Function`. What is not is
/// refused as the template is read.
package struct TagTemplate: Hashable, Sendable {
    /// Goes on after the name of the setting, or after that of the container.
    package struct Problem: Error, Hashable, Sendable {
        package let why: String

        init(_ why: String) { self.why = why }
    }

    indirect enum Term: Hashable, Sendable {
        /// `.Config.Env`; without names the whole description.
        case path([String])
        case text(String)
        case number(Int)
        case pipeline([Command])
    }

    /// A function with its arguments, or one term that stands for itself.
    struct Command: Hashable, Sendable {
        var function: Function?
        var terms: [Term] = []
    }

    enum Part: Hashable, Sendable {
        case text(String)
        case pipeline([Command])
    }

    private let parts: [Part]

    package static let none = TagTemplate(parts: [])

    private init(parts: [Part]) { self.parts = parts }

    package init(_ text: String) throws(Problem) { parts = try TagTemplateReader.parts(of: text) }

    /// The text for a container.
    ///
    /// - Parameter description: what the engine says of it.
    package func text(for description: JSONValue) throws(Problem) -> String {
        var text = ""
        for part in parts {
            switch part {
            case .text(let plain): text += plain
            case .pipeline(let commands): text += Self.shown(try Self.value(of: commands, description))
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
            // What came through the pipe is the last argument.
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
            for (place, name) in names.enumerated() {
                // Labels are free names, of which any may be missing.
                if place > 0, names[place - 1] == "Labels" {
                    value = .string(member(name, of: value) ?? "")
                } else if let next = value.member(name) {
                    value = next
                } else if case .object(let members) = value, members.contains(where: { $0.0 == name }) {
                    value = .null
                } else {
                    throw Problem("refers to the unknown field .\(names[...place].joined(separator: "."))")
                }
            }
            return value
        }
    }

    /// The text that a map has by a name, in which letter case counts.
    static func member(_ name: String, of map: JSONValue) -> String? {
        guard case .object(let members) = map else { return nil }
        return members.last { $0.0 == name }.map { shown($0.1) }
    }

    /// A value as Go prints it.
    static func shown(_ value: JSONValue) -> String {
        switch value {
        case .null: ""
        case .bool(let isTrue): isTrue ? "true" : "false"
        case .number(let text), .string(let text): text
        case .array(let values): "[" + values.map(shown).joined(separator: " ") + "]"
        case .object(let members):
            "map[" + members.sorted { $0.0 < $1.0 }.map { "\($0.0):\(shown($0.1))" }.joined(separator: " ") + "]"
        }
    }
}
