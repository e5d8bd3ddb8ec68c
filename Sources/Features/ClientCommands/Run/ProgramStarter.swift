import Basics
import Glibc
import ServerRuntime
import Settings

/// A short-lived regdns process that becomes the program. It does what only the new process itself can do, and what
/// `posix_spawn` therefore cannot: ignore signals, and name its own process ID.
package enum ProgramStarter {
    /// Its `argv[0]`.
    static let processName: String = "run-starter"
    /// The variables in which a service manager names the process that its sockets and its watchdog are for.
    private static let processVariables: [String] = ["LISTEN_PID", "WATCHDOG_PID"]

    /// Returns the arguments that start a program.
    static func arguments(path: [UInt8], command: [[UInt8]], ignoring signals: [Int32]) -> [[UInt8]] {
        [processName, signals.map(String.init).joined(separator: ",")].map { Array($0.utf8) } + [path] + command
    }

    /// Returns the signals that this process ignores. SIGCHLD is left out, because it would cost a program the exit
    /// status of its children.
    static func currentlyIgnoredSignals() -> [Int32] {
        (1...64).filter { number in
            // SAFETY: `action` is a live local that the call writes. A handler is compared, and never called.
            var action = sigaction()
            guard number != SIGCHLD, unsafe sigaction(number, nil, &action) == 0 else { return false }
            return unsafe unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
                == unsafeBitCast(SIG_IGN as sig_t?, to: Int.self)
        }
    }

    /// Returns the last arguments of this process as the kernel passed them, which need not be UTF-8.
    static func lastArguments(_ count: Int) -> [[UInt8]] {
        (0..<Int(CommandLine.argc)).suffix(count).map { index in
            // SAFETY: `unsafeArgv` has `argc` NUL-terminated strings, which live as long as the process.
            guard let text = unsafe CommandLine.unsafeArgv[index] else { return [] }
            return unsafe Array(UnsafeRawBufferPointer(start: text, count: strlen(text)))
        }
    }

    /// If this process was started as a starter, executes the program, or exits as a shell would.
    package static func runIfRequested(by arguments: [String]) {
        guard arguments.count > 3, arguments[0] == processName else { return }
        for name in processVariables where ProcessEnvironment.environment[name] == "\(getppid())" {
            // SAFETY: the call copies both strings, and no other thread reads the environment yet.
            unsafe setenv(name, "\(getpid())", 1)
        }
        for number in arguments[1].split(separator: ",").compactMap({ Int32($0) }) { signal(number, SIG_IGN) }
        // SAFETY: `none` is a live local. `unsafeArgv` has more than three strings, and ends with nil.
        var none = sigset_t()
        unsafe sigprocmask(SIG_SETMASK, &none, nil)
        if let path = unsafe CommandLine.unsafeArgv[2] { unsafe execv(path, CommandLine.unsafeArgv + 3) }
        let error = ProgramLauncher.LaunchError(program: arguments[3], code: errno, wasFound: true)
        StandardStreams.printError(error.message.description)
        exit(error.exitStatus)
    }
}
