import Basics
import Dispatch
import Glibc
import NIOPosix
import Persistence
import ServiceLifecycle
import Synchronization
import TextFiles

/// Tracks the files that something was loaded from, to detect when it must be reloaded.
struct WatchedFiles: Sendable {
    private struct Note: Sendable {
        /// Nil if the file did not exist.
        let trace: FileStatus?
        /// The hash of the content, or nil if the file could not be read.
        var hash: UInt64?
        var octets = 0
    }

    private var notes: [String: Note] = [:]

    /// Reads a regular file, following symbolic links, and tracks it from now on, even if reading fails.
    mutating func read(_ path: String, maxBytes: Int) throws(TextFile.ReadError) -> [UInt8] {
        // Record the metadata before reading, so that a concurrent write is detected as a change.
        notes[path] = Note(trace: FileStatus(path))
        let octets = try TextFile.read(path, maxBytes: maxBytes)
        notes[path]?.hash = FNV1a(octets).value
        notes[path]?.octets = octets.count
        return octets
    }

    /// Like `read`, but decodes the text. Bytes that are not valid UTF-8 are left for the parser to judge, because they
    /// are harmless in comments and are valid data in zone files.
    mutating func readText(_ path: String, maxBytes: Int) throws(TextFile.ReadError) -> [UInt8] {
        try TextDecoder.decode(read(path, maxBytes: maxBytes), invalidBytes: .keep)
    }

    /// Whether any of the files has been created, deleted, modified or replaced.
    var haveChanged: Bool { notes.contains { path, note in FileStatus(path) != note.trace } }

    /// Returns a copy with current file metadata if every file is readable and its content is unchanged, otherwise nil.
    func withSameContent(maxBytes: Int) -> WatchedFiles? {
        var now = WatchedFiles()
        for (path, note) in notes {
            guard (try? now.read(path, maxBytes: maxBytes)) != nil, let read = now.notes[path], read.hash == note.hash,
                read.octets == note.octets
            else { return nil }
        }
        return now
    }
}

/// Polls files for changes every two seconds, and on request, while the server runs.
///
/// Polling uses a dedicated low-priority thread, because reading a large file can take seconds.
final class FilePoller: Sendable {
    private static let pause: DispatchTimeInterval = .seconds(2)
    private static let shortPause: DispatchTimeInterval = .milliseconds(250)
    /// The `nice` value of the polling thread.
    private static let niceness: Int32 = 10

    private let wake = DispatchSemaphore(value: 0)
    private let wantsAll = Atomic<Bool>(false)
    private let isStopping = Atomic<Bool>(false)

    /// Polls until graceful shutdown.
    ///
    /// - Parameter look: Checks the files. If `all` is true, it must reload every file, changed or not. It returns
    ///   whether to poll again soon, for example because a file is about to be replaced.
    func run(_ look: @escaping @Sendable (_ all: Bool) -> Bool) async throws {
        let thread = NIOThreadPool(numberOfThreads: 1)
        thread.start()
        thread.submit { if $0 == .active { self.follow(look) } }
        defer {
            isStopping.store(true, ordering: .releasing)
            wake.signal()
            // Do not delay shutdown for a read that is in progress.
            thread.shutdownGracefully { _ in }
        }
        try await gracefulShutdown()
    }

    /// Triggers a poll immediately. If `all` is true, every file is reloaded.
    func pollNow(all: Bool) {
        if all { wantsAll.store(true, ordering: .releasing) }
        wake.signal()
    }

    private func follow(_ look: (Bool) -> Bool) {
        _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, Self.niceness)
        var needsRescan = false
        while true {
            _ = wake.wait(timeout: .now() + (needsRescan ? Self.shortPause : Self.pause))
            if isStopping.load(ordering: .acquiring) { return }
            needsRescan = look(wantsAll.exchange(false, ordering: .acquiringAndReleasing))
        }
    }
}
