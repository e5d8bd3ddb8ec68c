import Basics
import FoundationEssentials
// SAFETY: this gives access to the global `__environ`, which regdns never changes.
@preconcurrency @unsafe import Glibc
import Settings

/// Starts the program of `regdns run` as a shell would: found on `PATH`, with the environment, file descriptors
/// and ignored signals that this process inherited, and an empty signal mask.
struct ProgramLauncher: Sendable {
    /// Why a program cannot start.
    struct LaunchError: Error {
        let program: String
        /// The `errno` value.
        let code: Int32
        /// Whether the executable file was found. ENOENT then refers to its interpreter.
        var wasFound: Bool = false

        /// The exit status that shells use (POSIX, Shell Command Language §2.8.2).
        var exitStatus: Int32 { code == ENOENT || code == ENOTDIR ? 127 : 126 }

        var message: UserError {
            // SAFETY: `strerror` returns a NUL-terminated string, which is copied immediately.
            let reason = unsafe String(cString: strerror(code)).lowercased()
            return UserError(
                what: PlainText.quoted(program, limit: 256), why: "cannot be started: \(reason)",
                remedy: remedy)
        }

        private var remedy: String {
            guard wasFound, code == ENOENT || code == ENOEXEC else {
                return exitStatus == 127 ? "check the name and PATH" : "check that it is an executable file"
            }
            return "check that it was built for this system, or that its #! line names an installed interpreter"
        }
    }

    /// The program followed by its arguments.
    private let command: [[UInt8]]
    /// The descriptors that were open before this process opened its own, such as sockets from a service manager.
    private let inheritedDescriptors = Self.openDescriptors()
    private let ignoredSignals: [Int32] = ProgramStarter.currentlyIgnoredSignals()

    /// - Parameter argumentCount: How many of this process's last arguments are the command.
    init(argumentCount: Int) { command = ProgramStarter.lastArguments(argumentCount) }

    private var program: String { String(decoding: command.first ?? [], as: UTF8.self) }

    /// Returns the path of the executable.
    func locate() throws(LaunchError) -> [UInt8] {
        let searchPath = ProcessEnvironment.environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin"
        let directories = searchPath.split(separator: ":", omittingEmptySubsequences: false)
        let name: [UInt8] = command.first ?? []
        let candidates: [[UInt8]] =
            name.isEmpty || name.contains(UInt8(ascii: "/"))
            ? [name] : directories.map { Array("\($0.isEmpty ? "." : $0)/".utf8) + name }
        var code = ENOENT
        for path in candidates {
            var info = stat()
            let text: [CChar] = Self.cString(path)
            // SAFETY: both calls read `text` and write `info` only while they run.
            guard unsafe stat(text, &info) == 0 else { continue }
            if info.st_mode & S_IFMT == S_IFREG, unsafe access(text, X_OK) == 0 { return path }
            code = EACCES
        }
        throw LaunchError(program: program, code: code)
    }

    /// Starts the program.
    ///
    /// It gets its own process group, so that a signal to this process's group does not stop it before the instance is
    /// deregistered. If standard input is a terminal, it stays in this group instead, so that job control and the other
    /// commands of a pipeline work as without `run`.
    ///
    /// - Parameter watchdog: Stops the program within `stopTimeout` if this process dies.
    func launch(
        watchedBy watchdog: ProgramWatchdog?, stopSignal: Int32, stopTimeout: Duration
    ) throws(LaunchError) -> ChildProgram {
        // A script's background commands ignore SIGINT and SIGQUIT, which would defeat such a stop signal.
        let arguments: [[UInt8]] = ProgramStarter.arguments(
            path: try locate(), command: command, ignoring: ignoredSignals.filter { $0 != stopSignal })
        let hasOwnGroup = isatty(STDIN_FILENO) != 1
        let pid: pid_t = try Self.spawn(
            program, arguments, hasOwnGroup: hasOwnGroup,
            closing: Self.openDescriptors().subtracting(inheritedDescriptors))
        let child = ChildProgram(pid: pid, hasOwnGroup: hasOwnGroup)
        if let watchdog {
            let message: String = ProgramWatchdog.message(child, stopSignal: stopSignal, stopTimeout: stopTimeout)
            // SAFETY: the call reads the string's bytes only while it runs. The pipe is empty, so it writes them all.
            _ = unsafe write(watchdog.pipe, message, message.utf8.count)
        }
        return child
    }

    /// Starts a watchdog. It has its own process group and blocks signals, so that it outlives this process.
    func launchWatchdog() throws(LaunchError) -> ProgramWatchdog {
        var ends: [Int32] = [-1, -1]
        // SAFETY: the call writes two descriptors to the array, and keeps no pointer.
        guard unsafe pipe(&ends) == 0 else { throw LaunchError(program: ProgramWatchdog.processName, code: errno) }
        defer { close(ends[0]) }
        do throws(LaunchError) {
            let pid: pid_t = try Self.spawn(
                ProgramWatchdog.processName, [Array(ProgramWatchdog.processName.utf8)], hasOwnGroup: true,
                input: ends[0],
                closing: Self.openDescriptors().subtracting([STDIN_FILENO, STDERR_FILENO]))
            return ProgramWatchdog(pid: pid, pipe: ends[1])
        } catch {
            close(ends[1])
            throw error
        }
    }

    /// Starts another regdns process, with all signals blocked.
    ///
    /// - Parameters:
    ///   - name: The subject of an error.
    ///   - input: The descriptor that replaces standard input, if any.
    private static func spawn(
        _ name: String, _ command: [[UInt8]], hasOwnGroup: Bool, input: Int32? = nil, closing descriptors: Set<Int32>
    ) throws(LaunchError) -> pid_t {
        // An inherited SIG_IGN would make the kernel discard the exit status.
        signal(SIGCHLD, SIG_DFL)
        // SAFETY: every pointer refers to a local or to a copy from `strdup`. All are released after `posix_spawn` has
        // returned, and it keeps none. The argument list ends with nil.
        var attributes = posix_spawnattr_t()
        var actions = unsafe posix_spawn_file_actions_t()
        let arguments: [UnsafeMutablePointer<CChar>?] = unsafe command.map { unsafe strdup(cString($0)) } + [nil]
        unsafe posix_spawnattr_init(&attributes)
        unsafe posix_spawn_file_actions_init(&actions)
        defer {
            unsafe posix_spawnattr_destroy(&attributes)
            unsafe posix_spawn_file_actions_destroy(&actions)
            for index in command.indices { unsafe free(arguments[index]) }
        }
        var (blocked, allSignals) = (sigset_t(), sigset_t())
        unsafe sigfillset(&blocked)
        // `sigfillset` omits the two signals that glibc reserves, which the program would then start with ignored.
        unsafe memset(&allSignals, 0xff, MemoryLayout<sigset_t>.size)
        unsafe posix_spawnattr_setsigmask(&attributes, &blocked)
        unsafe posix_spawnattr_setsigdefault(&attributes, &allSignals)
        let flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (hasOwnGroup ? POSIX_SPAWN_SETPGROUP : 0)
        unsafe posix_spawnattr_setflags(&attributes, Int16(flags))
        if let input { unsafe posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO) }
        for descriptor in descriptors {
            unsafe posix_spawn_file_actions_addclose(&actions, descriptor)
        }
        var pid: pid_t = 0
        let code = unsafe posix_spawn(&pid, "/proc/self/exe", &actions, &attributes, arguments, __environ)
        guard code == 0 else { throw LaunchError(program: name, code: code) }
        return pid
    }

    private static func cString(_ bytes: [UInt8]) -> [CChar] { bytes.map { CChar(truncatingIfNeeded: $0) } + [0] }

    private static func openDescriptors() -> Set<Int32> {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
        // The list includes the descriptor that was used to read it, which is closed by now.
        return Set(names.compactMap { Int32($0) }.filter { fcntl($0, F_GETFD) != -1 })
    }
}
