/// The exit statuses of every verb.
enum ExitStatus: Int32, Sendable {
    /// What was asked for is done.
    case done = 0
    /// The server refused, or there is nothing of that name.
    case refused = 1
    /// Wrong usage, or a configuration that cannot be used.
    case usage = 2
    /// The server does not answer.
    case unreachable = 3
}

/// A failure that the user can act on, told in one line: `regdns: <what>: <why>; <what to do>`.
struct UserError: Error, Hashable, Sendable, CustomStringConvertible {
    let status: ExitStatus
    /// The flag, variable, file and line, name or address concerned.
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

    /// The line, without a line break; control characters of quoted input do not reach the terminal.
    var description: String { "regdns: " + line }

    /// The same without the program's name, for the log and for `status`.
    var line: String { PlainText.oneLine("\(place); \(remedy)") }

    /// What and why alone, where the text goes on.
    var place: String { "\(what): \(why)" }

    /// The refusal of something that a later version brings.
    static func notInThisVersion(_ what: String, remedy: String) -> UserError {
        UserError(what: what, why: "is not available in this version", remedy: remedy)
    }
}

extension UserError {
    /// A listener that cannot be had.
    ///
    /// - Parameter why: what the system said, in its words or in those of the part that listens.
    static func listener(_ flag: String, _ address: String, _ why: String) -> UserError {
        func says(_ words: String...) -> Bool { words.contains { why.lowercased().contains($0) } }
        let remedy =
            if says("permission", "permitted") {
                "ports below 1024 need the CAP_NET_BIND_SERVICE capability: run 'setcap cap_net_bind_service=+ep "
                    + "\(ProcessFacts.binary)', set AmbientCapabilities= in the systemd unit, or choose another "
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

/// Text on its way to a terminal or a log line.
enum PlainText {
    /// The text with every control character replaced by a visible escape, so that it stays one line and cannot steer
    /// the terminal that shows it.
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

    /// The text shortened to `limit` characters, for quoting input in an error.
    static func quoted(_ text: String, limit: Int = 60) -> String {
        text.count <= limit ? "'\(text)'" : "'\(text.prefix(limit))…'"
    }

    /// The text without the characters at both ends that are so.
    static func trimmed(_ text: some StringProtocol, _ isLeftOut: (Character) -> Bool) -> String {
        String(text.drop(while: isLeftOut).reversed().drop(while: isLeftOut).reversed())
    }

    private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value < 0x20 || (0x7F...0x9F).contains(scalar.value)
    }
}
