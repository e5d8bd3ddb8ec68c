import ArgumentParser
import Glibc

/// The output format of a subcommand.
package enum OutputFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case table
    case json

    /// A table if standard output is a terminal, and JSON otherwise.
    package static var automatic: OutputFormat { isatty(STDOUT_FILENO) == 1 ? .table : .json }
}
