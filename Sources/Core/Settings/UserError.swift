import Basics

/// The exit statuses of all commands.
///
/// A subcommand that has already reported its errors throws a status to exit without a further message.
package enum ExitStatus: Int32, Error {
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
package struct UserError: Error, Hashable, Sendable, CustomStringConvertible {
    package let status: ExitStatus
    /// The subject of the error: a flag, variable, file and line, name or address.
    package let what: String
    package let why: String
    /// What the user can do about it.
    package let remedy: String

    package init(_ status: ExitStatus = .usage, what: String, why: String, remedy: String) {
        self.status = status
        self.what = what
        self.why = why
        self.remedy = remedy
    }

    /// The full message, without a newline. Control characters from the input are escaped.
    package var description: String { "regdns: " + line }

    /// The message without the program name, for the log and `regdns status`.
    package var line: String { PlainText.oneLine("\(summary); \(remedy)") }

    /// The subject and the reason without the remedy, for use in a longer message.
    package var summary: String { "\(what): \(why)" }

    /// Returns the same error with other advice.
    package func with(remedy: String) -> UserError { UserError(status, what: what, why: why, remedy: remedy) }

    /// Returns the error for a feature that was left out of this build.
    package static func notInThisBuild(_ what: String, trait: String) -> UserError {
        UserError(
            what: what, why: "needs the trait \(trait), which this build of regdns lacks",
            remedy: "remove it, or use the default build")
    }

    /// Returns the error for a feature that is reserved for a later version.
    package static func notInThisVersion(_ what: String, remedy: String) -> UserError {
        UserError(what: what, why: "is not available in this version", remedy: remedy)
    }
}

extension UserError {
    /// Returns the error for a listener that cannot be opened, with a remedy that fits the cause.
    ///
    /// - Parameter why: The error message from the system or from the listener.
    package static func listener(_ flag: String, _ address: String, _ why: String) -> UserError {
        func mentions(_ words: String...) -> Bool { words.contains { why.lowercased().contains($0) } }
        let remedy =
            if mentions("permission", "permitted") {
                "ports below 1024 need the CAP_NET_BIND_SERVICE capability: run 'setcap cap_net_bind_service=+ep "
                    + "\(ProcessEnvironment.binary)', set AmbientCapabilities= in the systemd unit, or choose another "
                    + "port with \(flag)"
            } else if mentions("cannot assign", "no such address") {
                "choose an address of this machine with \(flag)"
            } else if mentions("invalid argument"), address.hasPrefix("[fe80:"), !address.contains("%") {
                "a link-local address needs its interface, as in \(flag) '[fe80::1%eth0]:PORT'"
            } else {
                "stop the process that uses it, or choose another address with \(flag)"
            }
        return UserError(what: "\(flag) \(address)", why: why, remedy: remedy)
    }
}
