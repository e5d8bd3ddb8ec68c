import Publishing

/// The programs that regdns replaces and whose command lines it takes, when it is called by their name: by a link
/// beside the binary, or as `regdns NAME …`.
///
/// Two are also known without their name, since their images are run so: `regdns consul://10.0.0.5:8500` is
/// Registrator, `regdns --api_port 9000` Amalgam8's registry.
enum ReplacedProgram: String, CaseIterable {
    /// Amalgam8's registry.
    case a8registry
    /// The client and the server of PhysarumSM's service registry.
    case registryCLI = "registry-cli"
    case registryService = "registry-service"
    /// Gliderlabs' bridge from Docker to registries.
    case registrator
    /// That of RackHD's neighborhood-manager.
    case registry

    /// The program that a command line calls, and what follows its name.
    static func called(by line: [String]) -> (program: Self, arguments: ArraySlice<String>)? {
        if let own = line.first?.split(separator: "/").last, let program = Self(rawValue: String(own)) {
            return (program, line.dropFirst())
        }
        let words = line.dropFirst()
        if let named = words.first.flatMap(Self.init) { return (named, words.dropFirst()) }
        if words.first == "help", let named = words.dropFirst().first.flatMap(Self.init) {
            // Only registry-cli has commands. Another program would ignore `--help` after an argument, and start.
            let command = named == .registryCLI ? Array(words.dropFirst(2).prefix(1)) : []
            return (named, ArraySlice(command + ["--help"]))
        }
        return meant(by: words).map { ($0, words) }
    }

    /// The program that flags, or the address of a registry, were written for.
    private static func meant(by words: ArraySlice<String>) -> Self? {
        guard let first = words.first, let last = words.last else { return nil }
        let isAddress = last.contains("://") || (try? TargetAddress(last)) != nil
        if isAddress, words.count == 1 || RegistratorProgram.hasFlag(first) { return .registrator }
        return first.hasPrefix("-") && words.contains(where: Amalgam8Program.hasOwnFlag) ? .a8registry : nil
    }

    /// Does what the arguments ask for, and returns the exit status.
    func run(_ arguments: ArraySlice<String>) async throws(UserError) -> Int32 {
        let own: [String]
        switch self {
        case .a8registry, .registryService: own = try settings(arguments) ?? []
        case .registry:
            own = try await RegistryProgram.run(arguments, as: CommandLine.arguments.first ?? "") ?? []
        case .registrator: return try await RegistratorProgram.run(arguments).rawValue
        case .registryCLI: return try await RegistryCLIProgram.run(arguments).rawValue
        }
        return own.isEmpty ? ExitStatus.done.rawValue : await Main.run(own)
    }

    /// The arguments of `regdns` that come to the same, with variables in `ProcessFacts`; nil for a program that is no
    /// server, or may be none.
    func settings(_ arguments: ArraySlice<String>) throws(UserError) -> [String]? {
        switch self {
        case .a8registry: try Amalgam8Program.arguments(arguments)
        case .registryService: try RegistryServiceProgram.arguments(arguments)
        case .registry, .registrator, .registryCLI: nil
        }
    }
}
