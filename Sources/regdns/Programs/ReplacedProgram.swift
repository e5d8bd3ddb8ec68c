import Publishing
package import Settings

/// A program whose command line regdns emulates, when invoked through a link with that name or as `regdns NAME …`.
///
/// Two programs are also recognised by their arguments alone, because their container images are run that way: `regdns
/// consul://10.0.0.5:8500` is Registrator, and `regdns --api_port 9000` is Amalgam8's registry.
package enum ReplacedProgram: String, CaseIterable {
    /// Amalgam8's registry.
    case a8registry
    /// The client and the server of PhysarumSM's service registry.
    case registryCLI = "registry-cli"
    case registryService = "registry-service"
    /// Gliderlabs' Registrator, which registers Docker containers.
    case registrator
    /// The registry of RackHD's neighborhood-manager.
    case registry

    /// What the process does after `run`.
    package enum Outcome {
        /// The program has finished.
        case exit(ExitStatus)
        /// The program continues as `regdns` with these arguments.
        case runRegdns(arguments: [String])
    }

    /// Returns the emulated program that a command line invokes and its arguments, or nil if there is none.
    package static func called(by line: [String]) -> (program: Self, arguments: ArraySlice<String>)? {
        if let name = line.first?.split(separator: "/").last, let program = Self(rawValue: String(name)) {
            return (program, line.dropFirst())
        }
        let arguments = line.dropFirst()
        if let named = arguments.first.flatMap(Self.init) { return (named, arguments.dropFirst()) }
        if arguments.first == "help", let named = arguments.dropFirst().first.flatMap(Self.init) {
            // Only registry-cli has commands. Another program would ignore `--help` after an argument, and start.
            let command = named == .registryCLI ? Array(arguments.dropFirst(2).prefix(1)) : []
            return (named, ArraySlice(command + ["--help"]))
        }
        return inferred(by: arguments).map { ($0, arguments) }
    }

    /// Infers the program from its flags or from a registry URL argument.
    private static func inferred(by arguments: ArraySlice<String>) -> Self? {
        guard let first = arguments.first, let last = arguments.last else { return nil }
        let isAddress = last.contains("://") || (try? TargetAddress(last)) != nil
        if isAddress, arguments.count == 1 || RegistratorProgram.hasFlag(first) { return .registrator }
        return first.hasPrefix("-") && arguments.contains(where: Amalgam8Program.hasOwnFlag) ? .a8registry : nil
    }

    /// Runs the program, or translates its command line if regdns has an equivalent command.
    ///
    /// - Parameter table: All settings of `regdns serve`, which programs that run a source are configured with.
    package func run(_ arguments: ArraySlice<String>, table: SettingTable) async throws(UserError) -> Outcome {
        let translated: [String]
        switch self {
        case .a8registry, .registryService: translated = try settings(arguments) ?? []
        case .registry:
            let path = CommandLine.arguments.first ?? ""
            translated = try await RegistryProgram.run(arguments, as: path, table: table) ?? []
        case .registrator: return .exit(try await RegistratorProgram.run(arguments, table: table))
        case .registryCLI: return .exit(try await RegistryCLIProgram.run(arguments))
        }
        return translated.isEmpty ? .exit(.done) : .runRegdns(arguments: translated)
    }

    /// Returns the equivalent `regdns` arguments and adds the program's variables to `ProcessEnvironment`.
    ///
    /// Returns nil for a program that does not always run a server.
    package func settings(_ arguments: ArraySlice<String>) throws(UserError) -> [String]? {
        switch self {
        case .a8registry: try Amalgam8Program.arguments(arguments)
        case .registryService: try RegistryServiceProgram.arguments(arguments)
        case .registry, .registrator, .registryCLI: nil
        }
    }
}
