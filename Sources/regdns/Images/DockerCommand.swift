import FoundationEssentials
import JSON
import RegistryStore
import Subprocess
import Synchronization

/// The `docker` program, which knows its user's engine and passwords. What it prints goes to standard error, unless
/// somebody watches it.
enum DockerCommand {
    private static let answerMax = 16 << 20
    /// Lines that are kept to be shown when it fails.
    private static let linesMax = 100

    /// Whether `docker` is on `PATH`.
    static var isInstalled: Bool {
        ProcessFacts.environment["PATH", default: ""].split(separator: ":").contains {
            FileManager.default.isExecutableFile(atPath: "\($0)/docker")
        }
    }

    /// - Parameters:
    ///   - input: for its standard input.
    ///   - remedy: what may help when it fails.
    ///   - watch: gets each line that it prints; they go to standard error only when it fails.
    static func run(
        _ arguments: String..., input: [UInt8] = [], remedy: String, watch: (@Sendable (String) -> Void)? = nil
    ) async throws(UserError) {
        // It may end without reading all of its input.
        ProcessLimits.ignoreBrokenPipes()
        do {
            if let watch {
                let lines = Mutex<[String]>([])
                let status = try await follow(arguments, input) { line in
                    watch(line)
                    lines.withLock { $0 = $0.suffix(linesMax - 1) + [line] }
                }
                if status != .exited(0) { for line in lines.withLock({ $0 }) { StandardStreams.complain(line) } }
                return try check(status, arguments, remedy)
            }
            let result = try await Subprocess.run(
                .name("docker"), arguments: Arguments(arguments), input: .inputWriter, output: .currentStandardError,
                error: .currentStandardError
            ) { program in
                // Then its status says more than this error.
                _ = try? await program.standardInputWriter.write(input)
            }
            try check(result.terminationStatus, arguments, remedy)
        } catch {
            throw failure(arguments, error, remedy)
        }
    }

    private static func follow(
        _ arguments: [String], _ input: [UInt8], _ take: @escaping @Sendable (String) -> Void
    ) async throws -> TerminationStatus {
        try await Subprocess.run(
            .name("docker"), arguments: Arguments(arguments), input: .inputWriter, output: .sequence,
            error: .combinedWithOutput
        ) { program in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { for try await line in program.standardOutput.strings() { take(line) } }
                _ = try? await program.standardInputWriter.write(input)
                try? await program.standardInputWriter.finish()
                try await group.waitForAll()
            }
        }.terminationStatus
    }

    /// What the engine says of an image.
    static func inspect(_ image: String) async throws(UserError) -> JSONValue {
        let (arguments, remedy) = (["image", "inspect", image], "see docker's output above")
        do {
            let result = try await Subprocess.run(
                .name("docker"), arguments: Arguments(arguments), output: .bytes(limit: answerMax),
                error: .currentStandardError)
            try check(result.terminationStatus, arguments, remedy)
            return try JSONValue.parse(result.standardOutput)
        } catch {
            throw failure(arguments, error, remedy)
        }
    }

    private static func check(
        _ status: TerminationStatus, _ arguments: [String], _ remedy: String
    ) throws(UserError) {
        switch status {
        case .exited(0): break
        case .exited(let status): throw failure(arguments, "exited with status \(status)", remedy)
        case .signaled(let signal): throw failure(arguments, "was killed by signal \(signal)", remedy)
        }
    }

    private static func failure(_ arguments: [String], _ error: any Error, _ remedy: String) -> UserError {
        switch error {
        case let error as UserError: return error
        case let error as SubprocessError where error.code == .executableNotFound:
            return UserError(
                .refused, what: "docker", why: "is not installed, and is needed to build, push and pull images",
                remedy: "install the Docker CLI, or use -use-existing-image with -content-id")
        case is JSONError: return failure(arguments, "did not print valid JSON", remedy)
        default: return failure(arguments, "cannot be run: \(error)", remedy)
        }
    }

    private static func failure(_ arguments: [String], _ why: String, _ remedy: String) -> UserError {
        UserError(.refused, what: (["docker"] + arguments).joined(separator: " "), why: why, remedy: remedy)
    }
}
