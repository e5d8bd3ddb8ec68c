import ArgumentParser
import Basics
import Glibc
package import JSON
import ServerRuntime

/// The output format of a subcommand.
package enum OutputFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case table
    case json

    /// A table if standard output is a terminal, and JSON otherwise.
    package static var automatic: OutputFormat { isatty(STDOUT_FILENO) == 1 ? .table : .json }

    /// Prints the result of a command as lines of text, with control characters escaped, or as JSON.
    package func print(_ lines: [String], json: JSONValue) {
        guard self == .table else { return StandardStreams.print(json.line) }
        for line in lines { StandardStreams.print(PlainText.oneLine(line)) }
    }

    /// Prints the result of a command as a table or as JSON.
    package func print(table: @autoclosure () -> TextTable, json: @autoclosure () -> JSONValue) {
        StandardStreams.print(self == .table ? table().text(on: .standardOutput) : json().line)
    }
}
