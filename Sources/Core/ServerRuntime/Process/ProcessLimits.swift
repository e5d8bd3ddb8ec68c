import FoundationEssentials
import Glibc

/// The process's resource limits and signal setup.
package enum ProcessLimits {
    /// Raises the open file limit to the hard limit, because every connection needs a descriptor.
    package static func raiseOpenFiles() {
        guard var limit = openFilesLimit else { return }
        limit.rlim_cur = limit.rlim_max
        // SAFETY: `limit` is a live local that the call reads; it keeps no pointer.
        _ = unsafe setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }

    private static var openFilesLimit: rlimit? {
        var limit = rlimit()
        // SAFETY: `limit` is a live local that the call writes; it keeps no pointer.
        guard unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return nil }
        return limit
    }

    /// The maximum number of open file descriptors, or nil if it is unknown.
    static var maxOpenFiles: Int? { openFilesLimit.map { Int(clamping: $0.rlim_cur) } }

    /// Returns an eighth of the open file limit, capped at `limit`.
    package static func shareOfOpenFiles(limit: Int) -> Int { maxOpenFiles.map { min(limit, max(1, $0 / 8)) } ?? limit }

    /// The number of open file descriptors, or nil if it is unknown, for example because none is left to read `/proc`.
    static var openFiles: Int? {
        // Subtract the descriptor used to list the directory.
        (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")).map { $0.count - 1 }
    }

    /// Ignores SIGPIPE, so that writing to a closed pipe is an error and does not terminate the process.
    package static func ignoreBrokenPipes() { signal(SIGPIPE, SIG_IGN) }

    /// Lets a command finish its last short steps although the user interrupts it or the terminal closes.
    package static func ignoreInterruptions() {
        for number in [SIGINT, SIGTERM, SIGHUP] { signal(number, SIG_IGN) }
    }

    /// Makes SIGTERM and SIGINT exit immediately with status 0, until the service group installs its own handlers.
    ///
    /// Nothing has been served yet, so there is nothing to drain. Without a handler, PID 1 in a container would ignore
    /// these signals.
    package static func exitOnStopSignals() {
        for number in [SIGTERM, SIGINT] { signal(number) { _ in _exit(0) } }
    }
}
