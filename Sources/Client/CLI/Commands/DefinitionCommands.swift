import ArgumentParser
import Basics
import Files
import Glibc
import HTTPServer
import JSON
import RegistryStore
import ServerRuntime
import Settings

/// `regdns define`: stores the definition of a service.
struct DefineCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "define", abstract: "Store the definition of a service.",
        usage: "regdns define [<options>] <SERVICE> [<FILE>]",
        discussion: CommandHelp.discussion(
            """
            A definition is a JSON object that describes a service, whether or not the service has instances. It is \
            stored as written until 'regdns undefine' deletes it. Any field is allowed. regdns displays \
            content_hash, docker_hash, requirements.network.soft.rtt, requirements.network.hard.rtt, \
            requirements.cpu and requirements.memory.
            """,
            examples: "regdns define web web.json", #"regdns define web '{"requirements": {"cpu": 2}}'"#,
            "regdns define web --build service-conf.json example/web:1.0"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @Argument(
        help: ArgumentHelp(
            "Definition file, '-' for standard input, or inline JSON. With --build, the image name.",
            valueName: "FILE"),
        completion: .file())
    var source: String?

    @Option(
        help: ArgumentHelp("Definition file, or '-' for standard input.", valueName: "FILE"), completion: .file()
    )
    var file: String?

    @Option(
        name: .customLong("build"),
        help: ArgumentHelp(
            "Build an image from this PhysarumSM service configuration, push it, and define the service from the "
                + "configuration and the image's hashes.", valueName: "CONFIG"), completion: .file())
    var config: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.api()
        let isNew = try await api.define(service, try await text(api))
        switch client.format {
        case .table:
            StandardStreams.print((isNew ? "defined " : "replaced the definition of ") + PlainText.oneLine(service))
        case .json:
            StandardStreams.print(
                JSONValue.object([("service_name", .string(service)), ("created", .bool(isNew))]).line)
        }
    }

    private func text(_ api: APIClient) async throws(UserError) -> [UInt8] {
        guard let config else { return try DefinitionSource(argument: source, file: file).read() }
        guard let image = source, file == nil else {
            throw UserError(
                what: "--build", why: "the image name is missing",
                remedy: "use 'regdns define SERVICE --build CONFIG IMAGE'")
        }
        // Detect an unreachable server before spending time on the build.
        _ = try await api.definition(of: service)
        return try await ServiceImage.definition(of: service, building: config, as: image).serialized()
    }
}

/// `regdns describe`: shows the definition of a service.
struct DescribeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe", abstract: "Show the definition of a service.",
        usage: "regdns describe [<options>] <SERVICE>",
        discussion: CommandHelp.discussion(
            """
            JSON output is the text given to 'regdns define', with control characters escaped. Exits with status 1 \
            if the service has no definition.
            """,
            examples: "regdns describe web"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        guard let text = try await client.api().definition(of: service) else { throw UserError.undefined(service) }
        switch client.format {
        case .table:
            var reader = JSONReader(text, skipsByteOrderMark: true)
            guard let definition = try? reader.readValue() else {
                throw UserError(
                    .refused, what: service, why: "its definition is not valid JSON",
                    remedy: "replace it with 'regdns define'")
            }
            StandardStreams.print(DefinitionReport.table(definition).text(on: .standardOutput))
        case .json:
            let lineBreak = text.last == UInt8(ascii: "\n") ? [] : [UInt8(ascii: "\n")]
            StandardStreams.output(TerminalSafeJSON.escaped(text) + lineBreak)
        }
    }
}

/// `regdns definitions`: lists all service definitions.
struct DefinitionsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "definitions", abstract: "List all service definitions.",
        usage: "regdns definitions [<options>]",
        discussion: CommandHelp.discussion(
            examples: "regdns definitions"))

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let definitions = try await client.api().definitions()
        switch client.format {
        case .table: StandardStreams.print(DefinitionReport.table(definitions).text(on: .standardOutput))
        case .json: StandardStreams.print(JSONValue.object(definitions).line)
        }
        if definitions.isEmpty, client.format == .table {
            StandardStreams.printError("regdns: no services are defined; add one with 'regdns define SERVICE FILE'")
        }
    }
}

/// `regdns undefine`: deletes the definition of a service.
struct UndefineCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undefine", abstract: "Delete the definition of a service.",
        usage: "regdns undefine [<options>] <SERVICE>",
        discussion: CommandHelp.discussion(
            """
            The service's instances stay registered.
            """,
            examples: "regdns undefine web"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        guard try await client.api().undefine(service) else { throw UserError.undefined(service) }
        switch client.format {
        case .table: StandardStreams.print("deleted the definition of \(PlainText.oneLine(service))")
        case .json: StandardStreams.print(JSONValue.object([("deleted", .texts([service]))]).line)
        }
    }
}

extension UserError {
    fileprivate static func undefined(_ service: String) -> UserError {
        UserError(
            .refused, what: service, why: "has no definition",
            remedy: "run 'regdns definitions' to list the defined services")
    }
}

/// Where `regdns define` reads the definition from.
enum DefinitionSource: Equatable {
    case text(String)
    case standardInput
    case file(String)

    /// The largest request body that a server accepts.
    private static let maxBytes = HTTPLimits().bodyBytes

    /// Selects the source from the command line.
    ///
    /// - Parameters:
    ///   - argument: The positional argument. It is inline JSON if it starts with `{`, which file names rarely do.
    ///   - file: The value of `--file`.
    init(argument: String?, file: String?) throws(UserError) {
        switch (argument, file) {
        case (nil, nil):
            throw UserError(
                what: "define", why: "the definition is missing",
                remedy: "pass a file, '-' for standard input, or an inline JSON object")
        case (_?, _?):
            throw UserError(
                what: "--file", why: "the definition is given twice", remedy: "use either the argument or --file")
        case (nil, let path?): self = path == "-" ? .standardInput : .file(path)
        case (let text?, nil):
            let isObject = text.first { !$0.isWhitespace } == "{"
            self = text == "-" ? .standardInput : isObject ? .text(text) : .file(text)
        }
    }

    func read() throws(UserError) -> [UInt8] {
        switch self {
        case .text(let text): return Array(text.utf8)
        case .standardInput: return try Self.readStandardInput()
        case .file(let path):
            do throws(TextFile.ReadError) {
                return try TextFile.utf8(path, maxBytes: Self.maxBytes)
            } catch {
                throw UserError(
                    what: PlainText.quoted(path), why: error.why,
                    remedy: "pass a file that contains a JSON object, or '-' for standard input")
            }
        }
    }

    private static func readStandardInput() throws(UserError) -> [UInt8] {
        var bytes: [UInt8] = []
        while case let byte = getchar(), byte >= 0 {
            guard bytes.count < maxBytes else {
                throw UserError(
                    what: "standard input", why: "is too large (the limit is \(maxBytes) bytes)",
                    remedy: "shorten the definition")
            }
            bytes.append(UInt8(truncatingIfNeeded: byte))
        }
        do throws(TextFile.ReadError) {
            return try TextDecoder.decode(bytes)
        } catch {
            throw UserError(what: "standard input", why: error.why, remedy: "send the definition as UTF-8 text")
        }
    }
}
