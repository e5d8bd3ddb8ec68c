import Glibc
import Settings

/// The width and colour support of an output device.
package struct Screen: Hashable, Sendable {
    /// The semantic style of a piece of text. Each has its own colour.
    package enum Tone: Hashable, Sendable {
        /// A failure, shown in red.
        case down
        /// A degraded or uncertain state, shown in yellow.
        case suspect
        /// Secondary text, shown dimmed.
        case faint

        /// The ANSI SGR parameter that selects the style.
        fileprivate var code: String {
            switch self {
            case .down: "31"
            case .suspect: "33"
            case .faint: "2"
            }
        }
    }

    /// The terminal width, or nil if it is unlimited and nothing is truncated.
    package var columns: Int?
    package var hasColours: Bool

    package init(columns: Int? = nil, hasColours: Bool = false) {
        self.columns = columns
        self.hasColours = hasColours
    }

    /// A file or a pipe.
    static let none = Screen()

    /// Whether the output goes to a terminal.
    package var isTerminal: Bool { columns != nil }

    /// The device that standard output is connected to.
    package static var standardOutput: Screen { of(STDOUT_FILENO, ProcessEnvironment.environment) }

    static func of(_ descriptor: Int32, _ environment: [String: String]) -> Screen {
        guard TerminalDevice.isTerminal(descriptor) else { return .none }
        return Screen(
            columns: TerminalDevice.size(descriptor)?.columns ?? 80, hasColours: wantsColours(environment))
    }

    /// Returns whether the environment allows colour, following no-color.org and bixense.com/clicolors.
    static func wantsColours(_ environment: [String: String]) -> Bool {
        let terminal = environment["TERM"] ?? ""
        return environment["NO_COLOR", default: ""].isEmpty && environment["CLICOLOR"] != "0"
            && !terminal.isEmpty && terminal != "dumb"
    }

    /// Truncates a line to the terminal's width.
    package func fit(_ line: String) -> String { columns.map { TextWidth.cut(line, to: $0) } ?? line }

    /// Returns `text` in the colour of `tone`, or unchanged if the device has no colours.
    package func show(_ text: String, _ tone: Tone?) -> String {
        guard hasColours, let tone, !text.isEmpty else { return text }
        return "\u{1B}[\(tone.code)m\(text)\u{1B}[0m"
    }
}
