import Basics
import Settings
import UnixSignals

extension UnixSignal {
    private static let byName: KeyValuePairs<String, UnixSignal> = [
        "TERM": .sigterm, "INT": .sigint, "QUIT": .sigquit, "HUP": .sighup, "USR1": .sigusr1, "USR2": .sigusr2,
        "WINCH": .sigwinch,
    ]

    /// The signals that `regdns run` handles or passes on.
    static var ofRun: [UnixSignal] { byName.map(\.value) }

    /// Parses the value of `--stop-signal`: a name, with or without `SIG`, or a number.
    init(stopSignal text: String) throws(UserError) {
        let name: Substring = text.uppercased().trimmingPrefix("SIG")
        guard let found = Self.byName.first(where: { $0.key == name || "\($0.value.rawValue)" == text }) else {
            throw UserError(
                what: "--stop-signal", why: "\(PlainText.quoted(text)) is not a signal that can stop the program",
                remedy: "use one of \(Self.byName.map(\.key).joined(separator: ", "))")
        }
        self = found.value
    }
}
