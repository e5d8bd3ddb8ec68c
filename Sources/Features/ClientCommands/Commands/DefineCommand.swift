import ArgumentParser
import CommandSupport
import JSON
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
        client.format.print(
            [(isNew ? "defined " : "replaced the definition of ") + service],
            json: ["service_name": .string(service), "created": .bool(isNew)])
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
