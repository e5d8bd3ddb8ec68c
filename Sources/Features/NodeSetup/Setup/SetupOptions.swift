import ArgumentParser
import Basics
import CommandSupport
import Files
import Glibc
import Settings

/// The options of `regdns init` and `regdns join`, besides the settings of the server.
package struct SetupOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Directory for the node's files (default: /etc/regdns and /var/lib/regdns with the package, and otherwise "
                + "~/.config/regdns).", valueName: "DIR"), completion: .directory)
    var dir: String?

    @Option(
        help: ArgumentHelp(
            "IP address at which clients and other nodes reach this one (default: the machine's only address).",
            valueName: "IP"))
    var address: String?

    @Option(help: ArgumentHelp("Output format (default: table).", valueName: "FORMAT"))
    var output: OutputFormat?

    package init() {}
}

/// How `regdns join` gets its invitation, and reaches the node that issued it.
package struct JoinOptions: ParsableArguments {
    private static let maxBytes: Int = 4_096

    @Argument(
        help: ArgumentHelp(
            "The token from 'regdns invite', a file that contains it, or - for standard input.", valueName: "TOKEN"))
    var token: String?

    @Option(help: ArgumentHelp("Read the token from a file.", valueName: "FILE"), completion: .file())
    var tokenFile: String?

    @Option(
        help: ArgumentHelp(
            "PEM client certificate, if the cluster requires one (environment: \(ClientVariables.certificate)).",
            valueName: "FILE"), completion: .file())
    var cert: String?

    @Option(
        help: ArgumentHelp(
            "PEM private key of the client certificate (default: the --cert file; environment: "
                + "\(ClientVariables.key)).", valueName: "FILE"), completion: .file())
    var key: String?

    package init() {}

    /// Errors never quote the token, or an argument that may be a part of one.
    func invitation() async throws(UserError) -> InvitationToken {
        guard token == nil || tokenFile == nil,
            let source = token ?? tokenFile ?? (isatty(STDIN_FILENO) == 1 ? nil : "-")
        else {
            throw UserError(what: "join", why: "needs exactly one token", remedy: "run 'regdns invite' on a node")
        }
        let isFile: Bool = tokenFile != nil || source == "-" || FileStatus(source) != nil
        let text: String = isFile ? try await Self.read(source) : source
        // The file may hold the whole command that `invite` printed.
        guard let token = text.split(whereSeparator: \.isWhitespace).last.flatMap(InvitationToken.init) else {
            throw UserError(
                what: source == "-" ? "standard input" : isFile ? source : "TOKEN",
                why: text.contains(InvitationToken.prefix)
                    ? "the invitation is incomplete or has been altered"
                    : isFile ? "does not contain an invitation" : "is neither an invitation nor a file",
                remedy: "copy the whole token that 'regdns invite' prints, which starts with \(InvitationToken.prefix)")
        }
        return token
    }

    /// Also reads a pipe, such as that of a secret manager.
    private static func read(_ path: String) async throws(UserError) -> String {
        var bytes: [UInt8] = []
        do throws(StreamFile.Failure) {
            let file: StreamFile = path == "-" ? .standardInput : try StreamFile.reading(path)
            while bytes.count < maxBytes, case let chunk = try await file.read(maxBytes: maxBytes), !chunk.isEmpty {
                bytes += chunk
            }
        } catch {
            throw UserError(
                what: path.hasPrefix(InvitationToken.prefix) ? "--token-file" : path,
                why: "cannot be read (\(error.why.lowercased()))", remedy: "name a file that contains the token")
        }
        return String(decoding: (try? TextDecoder.decode(bytes, invalidBytes: .keep)) ?? bytes, as: UTF8.self)
    }
}
