import Foundation
import Subprocess
import SystemPackage

/// A child process whose output a test can read while it runs.
package final class ChildProcess: Sendable {
    /// The exit status and output of a finished process.
    package struct Outcome: Sendable {
        /// The exit status, or 128 plus the signal number if a signal killed the process, as in shells.
        package let status: Int32
        package let output: String
        package let errors: String
    }

    /// The process ID.
    package let pid: Int32
    /// Standard output so far.
    package let output = OutputBuffer()
    /// Standard error so far.
    package let errors = OutputBuffer()
    /// The timeout of each wait. Exceeding it indicates a bug.
    package let timeLimit: Duration
    private let status: OutputBuffer

    /// Starts the program at `path` with this environment and an empty standard input.
    ///
    /// The only inherited variable is `ASAN_OPTIONS`, so that a child's sanitizer report goes where the tests' do.
    ///
    /// - Throws: `SubprocessError` when it cannot be started.
    package init(
        _ path: String, _ arguments: [String], environment: [String: String], timeLimit: Duration = .seconds(90)
    ) async throws {
        let (output, errors, status) = (output, errors, OutputBuffer())
        self.timeLimit = timeLimit
        self.status = status
        let inherited = ProcessInfo.processInfo.environment.filter { $0.key == "ASAN_OPTIONS" }
        let environment = inherited.merging(environment) { $1 }
        let variables = environment.reduce(into: [:]) { $0[Environment.Key(stringLiteral: $1.key)] = $1.value }
        let (started, continuation) = AsyncThrowingStream<Int32, any Error>.makeStream()
        Task {
            defer { for text in [output, errors, status] { text.end() } }
            do {
                let result = try await Subprocess.run(
                    .path(.init(path)), arguments: .init(arguments), environment: .custom(variables), input: .none,
                    output: .sequence, error: .sequence
                ) { execution in
                    continuation.yield(Int32(execution.processIdentifier.value))
                    try await withThrowingTaskGroup(of: Void.self) { group in
                        for (stream, text) in [(execution.standardOutput, output), (execution.standardError, errors)] {
                            group.addTask {
                                for try await buffer in stream { text.add(Data(buffer: buffer)) }
                            }
                        }
                        try await group.waitForAll()
                    }
                }
                Self.reportCrash(of: path, result.terminationStatus, errors: errors.text)
                switch result.terminationStatus {
                case .exited(let code): status.add(Data("\(code)".utf8))
                case .signaled(let signal): status.add(Data("\(128 + signal)".utf8))
                }
                continuation.finish()
            } catch {
                errors.add(Data("\(error)".utf8))
                continuation.finish(throwing: error)
            }
        }
        var pids = started.makeAsyncIterator()
        guard let pid = try await pids.next() else { throw CancellationError() }
        self.pid = pid
    }

    /// Logs a crash, which the test itself may see only as a closed connection. The test scripts look for this line.
    private static func reportCrash(of path: String, _ status: TerminationStatus, errors: String) {
        let signals: [Int32] = [SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV]
        // A test may kill the process while it is still printing its backtrace.
        let messages: [String] = ["Fatal error", "*** Signal", "Sanitizer"]
        guard signals.contains(where: { status == .signaled($0) }) || messages.contains(where: errors.contains) else {
            return
        }
        FileHandle.standardError.write(Data("error: the program crashed: \(path): \(status)\n\(errors)\n".utf8))
    }

    /// Sends a signal, unless the process has exited.
    package func signal(_ number: Int32) {
        if !status.isClosed { kill(pid, number) }
    }

    /// Waits for the process to exit and for all of its output.
    package func end() async throws -> Outcome {
        let status = Int32(try await status.whole(within: timeLimit)) ?? -1
        return Outcome(
            status: status, output: try await output.whole(within: timeLimit),
            errors: try await errors.whole(within: timeLimit))
    }
}
