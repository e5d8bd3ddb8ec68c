import ClientCommands
import Settings

#if Discovery
    import DockerSource
    import SSDPSource
#endif

/// A program whose command line regdns emulates, when invoked through a link with that name or as `regdns NAME …`.
///
/// Two programs are also recognized by their arguments alone, because their container images are run that way: `regdns
/// consul://10.0.0.5:8500` is Registrator, and `regdns --api_port 9000` is Amalgam8's registry.
enum ReplacedProgram: String, CaseIterable {
    /// Amalgam8's registry.
    case a8registry
    /// The client and the server of PhysarumSM's service registry.
    case registryCLI = "registry-cli"
    case registryService = "registry-service"
    /// Gliderlabs' Registrator, which registers Docker containers.
    case registrator
    /// The registry of RackHD's neighborhood-manager.
    case registry

    /// The programs of this build.
    static var available: [Self] {
        #if Discovery
            allCases
        #else
            allCases.filter { $0 != .registrator && $0 != .registry }
        #endif
    }

    /// Returns the emulated program that a command line invokes and its arguments, or nil if there is none.
    static func called(by line: [String]) -> (program: Self, arguments: ArraySlice<String>)? {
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
        #if Discovery
            if RegistratorProgram.recognizes(arguments) { return .registrator }
        #else
            if arguments.count == 1, arguments.first?.contains("://") == true { return .registrator }
        #endif
        let startsWithFlag: Bool = arguments.first?.hasPrefix("-") == true
        return startsWithFlag && arguments.contains(where: Amalgam8Program.hasOwnFlag) ? .a8registry : nil
    }

    /// Runs the program, or translates its command line if regdns has an equivalent command.
    ///
    /// - Returns: The `regdns` arguments to continue with. Empty if the program has finished.
    func run(_ arguments: ArraySlice<String>) async throws(UserError) -> [String] {
        switch self {
        case .a8registry, .registryService: return try settings(arguments) ?? []
        case .registryCLI: try await RegistryCLIProgram.run(arguments)
        #if Discovery
            case .registrator: try await RegistratorProgram.run(arguments, table: .server)
            case .registry:
                return try await RegistryProgram.run(arguments, as: CommandLine.arguments.first ?? "", table: .server)
                    ?? []
        #else
            case .registrator, .registry: throw UserError.notInThisBuild(rawValue, trait: "Discovery")
        #endif
        }
        return []
    }

    /// Returns the equivalent `regdns` arguments and adds the program's variables to `ProcessEnvironment`.
    ///
    /// Returns nil for a program that does not always run a server.
    func settings(_ arguments: ArraySlice<String>) throws(UserError) -> [String]? {
        switch self {
        case .a8registry: try Amalgam8Program.arguments(arguments)
        case .registryService: try RegistryServiceProgram.arguments(arguments)
        case .registry, .registrator, .registryCLI: nil
        }
    }
}
