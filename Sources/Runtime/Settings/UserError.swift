/// The exit statuses of all commands.
enum ExitStatus: Int32, Sendable {
    /// The command succeeded.
    case done = 0
    /// The server rejected the request, or the named object does not exist.
    case refused = 1
    /// The arguments or the configuration are invalid.
    case usage = 2
    /// The server could not be reached.
    case unreachable = 3
}

/// An error that the user can act on, printed as one line: `regdns: <what>: <why>; <remedy>`.
struct UserError: Error, Hashable, Sendable, CustomStringConvertible {
    let status: ExitStatus
    /// The subject of the error: a flag, variable, file and line, name or address.
    let what: String
    let why: String
    /// What the user can do about it.
    let remedy: String

    init(_ status: ExitStatus = .usage, what: String, why: String, remedy: String) {
        self.status = status
        self.what = what
        self.why = why
        self.remedy = remedy
    }

    /// The full message, without a newline. Control characters from the input are escaped.
    var description: String { "regdns: " + line }

    /// The message without the program name, for the log and `regdns status`.
    var line: String { PlainText.oneLine("\(place); \(remedy)") }

    /// The subject and the reason without the remedy, for use in a longer message.
    var place: String { "\(what): \(why)" }

    /// Returns the error for a feature that is reserved for a later version.
    static func notInThisVersion(_ what: String, remedy: String) -> UserError {
        UserError(what: what, why: "is not available in this version", remedy: remedy)
    }
}

extension UserError {
    /// Returns the error for a listener that cannot be opened, with a remedy that fits the cause.
    ///
    /// - Parameter why: The error message from the system or from the listener.
    static func listener(_ flag: String, _ address: String, _ why: String) -> UserError {
        func says(_ words: String...) -> Bool { words.contains { why.lowercased().contains($0) } }
        let remedy =
            if says("permission", "permitted") {
                "ports below 1024 need the CAP_NET_BIND_SERVICE capability: run 'setcap cap_net_bind_service=+ep "
                    + "\(ProcessEnvironment.binary)', set AmbientCapabilities= in the systemd unit, or choose another "
                    + "port with \(flag)"
            } else if says("cannot assign", "no such address", "no interface") {
                "choose an address of this machine with \(flag)"
            } else if says("invalid argument"), address.hasPrefix("[fe80:"), !address.contains("%") {
                "a link-local address needs its interface, as in \(flag) '[fe80::1%eth0]:PORT'"
            } else {
                "stop the process that uses it, or choose another address with \(flag)"
            }
        return UserError(what: "\(flag) \(address)", why: why, remedy: remedy)
    }
}

/// Helpers for text that is written to a terminal or a log.
enum PlainText {
    /// Replaces every control character with a visible escape, so that the text stays on one line and cannot control
    /// the terminal.
    static func oneLine(_ text: String) -> String {
        guard text.unicodeScalars.contains(where: isControl) else { return text }
        var result = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\n": result += "\\n"
            case "\t": result += "\\t"
            case "\r": result += "\\r"
            default:
                if isControl(scalar) {
                    result += "\\u{" + String(scalar.value, radix: 16) + "}"
                } else {
                    result.unicodeScalars.append(scalar)
                }
            }
        }
        return result
    }

    /// Quotes user input for an error message, truncated to `limit` characters.
    static func quoted(_ text: String, limit: Int = 60) -> String {
        text.count <= limit ? "'\(text)'" : "'\(text.prefix(limit))…'"
    }

    /// Removes the leading and trailing characters for which `shouldTrim` returns true.
    static func trimmed(_ text: some StringProtocol, _ shouldTrim: (Character) -> Bool) -> String {
        String(text.drop(while: shouldTrim).reversed().drop(while: shouldTrim).reversed())
    }

    private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value < 0x20 || (0x7F...0x9F).contains(scalar.value)
    }
}
