import Basics
import CommandSupport
import JSON
import ServerRuntime
package import Settings

/// Emulates PhysarumSM's `registry-cli`, which manages service definitions, on top of the HTTP API.
package enum RegistryCLIProgram {
    static let name = "registry-cli"

    private static let flags = [
        GoFlags.Flag(
            name: "bootstrap",
            summary: "Server as /ip4/HOST/tcp/HTTP_PORT or a URL. Can be repeated, or set in P2P_BOOTSTRAPS",
            isList: true),
        GoFlags.Flag(name: "psk", summary: "Ignored. Set REGDNS_TOKEN if the server requires authentication"),
    ]

    enum Subcommand: String, CaseIterable {
        case add, get, list, delete

        fileprivate var summary: String {
            switch self {
            case .add: "Build and push a service's image, and store its definition"
            case .get: "Show the definition of a service"
            case .list: "List all service definitions"
            case .delete: "Delete the definition of a service"
            }
        }

        fileprivate var usage: String {
            switch self {
            case .add: "[FLAGS] CONFIG IMAGE SERVICE"
            case .get, .delete: "SERVICE"
            case .list: ""
            }
        }

        fileprivate var example: String {
            switch self {
            case .add: "add service-conf.json example/web:1.0 web:1.0"
            case .get, .delete: "\(rawValue) web:1.0"
            case .list: "list"
            }
        }

        fileprivate var flags: [GoFlags.Flag] { self == .add ? RegistryCLIAddition.flags : [] }
    }

    package static func run(_ arguments: some Collection<String>) async throws(UserError) {
        let line = try GoFlags(arguments, of: name, flags: flags)
        if line.isHelpRequested { return StandardStreams.print(help) }
        guard let argument = line.rest.first else {
            throw UserError(
                .refused, what: name, why: "the command is missing", remedy: "see '\(name) --help'")
        }
        guard let subcommand = Subcommand(rawValue: argument) else {
            throw UserError(
                .refused, what: name, why: "\(PlainText.quoted(argument)) is not a valid command",
                remedy: "see '\(name) --help'")
        }
        let options = try GoFlags(
            line.rest.dropFirst(), of: "\(name) \(subcommand.rawValue)", flags: subcommand.flags)
        if options.isHelpRequested { return StandardStreams.print(help(subcommand)) }
        // The usage text determines the number of arguments: every word that is not in brackets is required.
        let count = subcommand.usage.split(separator: " ").count { !$0.hasPrefix("[") }
        guard options.rest.count == count else {
            throw UserError(
                what: "\(name) \(subcommand.rawValue)",
                why:
                    "expected \(count) argument\(count == 1 ? "" : "s") after the flags, got \(options.rest.count)",
                remedy: "use '\(name) \(subcommand.rawValue) \(subcommand.usage)'")
        }
        let api = try APIClient(
            servers: servers(line), token: ProcessEnvironment.environment[ClientVariables.token],
            certificates: .ofClient())
        do throws(UserError) {
            try await run(subcommand, options, api)
        } catch  where error.status == .unreachable && error.what.hasPrefix("server") {
            throw error.with(remedy: "start a server with 'regdns serve', or select another with -bootstrap")
        }
    }

    private static func run(_ subcommand: Subcommand, _ line: GoFlags, _ api: APIClient) async throws(UserError) {
        let service = line.rest.last ?? ""
        switch subcommand {
        case .add: try await RegistryCLIAddition(line).run(api)
        case .get:
            guard let definition = try await definition(of: service, api) else {
                throw UserError(
                    .refused, what: service, why: "is not in the registry",
                    remedy: "run '\(name) list' to see all services")
            }
            respond(ServiceInfo(definition).description)
        case .list:
            respond(
                try await api.definitions().map { service, definition in
                    "Service Name: \(PlainText.oneLine(service)), Info: \(ServiceInfo(definition))"
                })
        case .delete:
            respond(
                try await api.undefine(service)
                    ? "Deleted 1 entry from hash lookup" : "Error: Failed to delete any entries from hash lookup")
        }
    }

    /// Returns the parsed definition of a service, or nil if it has none.
    static func definition(of service: String, _ api: APIClient) async throws(UserError) -> JSONValue? {
        guard let text = try await api.definition(of: service) else { return nil }
        do throws(JSONError) {
            return try JSONValue.parse(text)
        } catch {
            throw UserError(
                .refused, what: service, why: "has an invalid definition \(error)",
                remedy: "inspect it with 'regdns describe' and replace it with 'regdns define'")
        }
    }

    /// Prints `lines` on standard output under a `Response:` heading, as the original does.
    static func respond(_ lines: String...) { respond(lines) }

    private static func respond(_ lines: [String]) {
        StandardStreams.print((["Response:"] + lines).joined(separator: "\n"))
    }

    /// Returns the servers from `-bootstrap` or `P2P_BOOTSTRAPS`.
    private static func servers(_ line: GoFlags) throws(UserError) -> [ServerURL] {
        let (texts, source) = Multiaddress.bootstraps(line)
        guard !texts.isEmpty else {
            throw UserError(
                .refused, what: "-bootstrap", why: "is required unless P2P_BOOTSTRAPS is set",
                remedy: "use the HTTP port of a regdns server, such as /ip4/127.0.0.1/tcp/8080")
        }
        var servers: [ServerURL] = []
        for text in texts {
            let url = Multiaddress(text).map { "http://" + $0.hostPort } ?? (text.contains("://") ? text : nil)
            guard let url else {
                throw UserError(
                    .refused, what: source, why: "\(PlainText.quoted(text)) is not a valid server address",
                    remedy: "use the HTTP port of a regdns server, such as /ip4/127.0.0.1/tcp/8080")
            }
            servers.append(try ServerURL(url))
        }
        return servers
    }

    // MARK: Help

    private static var help: String {
        CommandHelp.page(
            "\(name) [FLAGS] COMMAND",
            CommandHelp.wrap(
                "Runs regdns as a replacement for PhysarumSM's registry-cli."),
            "Commands:\n"
                + GoFlags.help(
                    Subcommand.allCases.map { GoFlags.Flag(name: $0.rawValue, summary: $0.summary) }, dashes: ""),
            "Flags:\n" + GoFlags.help(flags),
            CommandHelp.wrap(
                "See '\(name) COMMAND --help' for details."),
            example: "\(name) -bootstrap /ip4/127.0.0.1/tcp/8080 list")
    }

    private static func help(_ subcommand: Subcommand) -> String {
        CommandHelp.page(
            PlainText.trimmed("\(name) \(subcommand.rawValue) \(subcommand.usage)", \.isWhitespace),
            CommandHelp.wrap(subcommand.summary + "."), GoFlags.help(subcommand.flags),
            example: "\(name) \(subcommand.example)")
    }
}
