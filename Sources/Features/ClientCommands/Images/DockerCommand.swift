import FoundationEssentials
import JSON
import ServerRuntime
import Settings
import Subprocess
import Synchronization

/// Runs the Docker CLI, which has the user's engine configuration and registry credentials.
///
/// Its output goes to standard error unless the caller passes a line handler.
enum DockerCommand {
    private static let maxOutputBytes = 16 << 20
    /// The number of trailing output lines retained for display on failure.
    private static let maxRetainedLines = 100

    /// Whether `docker` is on `PATH`.
    static var isInstalled: Bool {
        ProcessEnvironment.environment["PATH", default: ""].split(separator: ":").contains {
            FileManager.default.isExecutableFile(atPath: "\($0)/docker")
        }
    }

    /// Runs `docker` and throws if it fails.
    ///
    /// - Parameters:
    ///   - input: The bytes to write to its standard input.
    ///   - remedy: The advice to include in the error.
    ///   - onDockerOutput: Called with each output line. If it is set, output goes to standard error only on failure.
    static func run(
        _ arguments: String..., input: [UInt8] = [], remedy: String, onDockerOutput: (@Sendable (String) -> Void)? = nil
    ) async throws(UserError) {
        // `docker` may exit without reading all of its input.
        ProcessLimits.ignoreBrokenPipes()
        do {
            if let onDockerOutput {
                let lines = Mutex<[String]>([])
                let status = try await follow(arguments, input) { line in
                    onDockerOutput(line)
                    lines.withLock { $0 = $0.suffix(maxRetainedLines - 1) + [line] }
                }
                if status != .exited(0) { for line in lines.withLock({ $0 }) { StandardStreams.printError(line) } }
                return try check(status, arguments, remedy)
            }
            let result = try await Subprocess.run(
                .name("docker"), arguments: Arguments(arguments), input: .inputWriter, output: .currentStandardError,
                error: .currentStandardError
            ) { program in
                // If the write fails, the exit status is the more useful error.
                _ = try? await program.standardInputWriter.write(input)
            }
            try check(result.terminationStatus, arguments, remedy)
        } catch {
            throw failure(arguments, error, remedy)
        }
    }

    private static func follow(
        _ arguments: [String], _ input: [UInt8], _ onLine: @escaping @Sendable (String) -> Void
    ) async throws -> TerminationStatus {
        try await Subprocess.run(
            .name("docker"), arguments: Arguments(arguments), input: .inputWriter, output: .sequence,
            error: .combinedWithOutput
        ) { program in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { for try await line in program.standardOutput.strings() { onLine(line) } }
                _ = try? await program.standardInputWriter.write(input)
                try? await program.standardInputWriter.finish()
                try await group.waitForAll()
            }
        }.terminationStatus
    }

    /// Returns the output of `docker image inspect`.
    static func inspect(_ image: String) async throws(UserError) -> JSONValue {
        let (arguments, remedy) = (["image", "inspect", image], "see docker's output above")
        do {
            let result = try await Subprocess.run(
                .name("docker"), arguments: Arguments(arguments), output: .bytes(limit: maxOutputBytes),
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
