import Basics
import Dispatch
import Glibc
import NIOPosix
import Persistence
import ServiceLifecycle
import Synchronization
import TextFiles

/// The files that something was read from. They tell when it is to be read again.
struct FollowedFiles: Sendable {
    private struct Note: Sendable {
        /// Nil: there was no file.
        let trace: FileTrace?
        /// Of what was read; nil when it could not be.
        var hash: UInt64?
        var octets = 0
    }

    private var notes: [String: Note] = [:]

    /// Reads an ordinary file, or the one behind a link, and follows it from now on, also when it cannot be read.
    mutating func read(_ path: String, maxBytes: Int) throws(TextFile.ReadError) -> [UInt8] {
        // Looked at before it is read: what is written meanwhile makes it another one.
        notes[path] = Note(trace: FileTrace(path))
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

    /// Whether one of them came, went, was written to, or is another file now.
    var haveChanged: Bool { notes.contains { path, note in FileTrace(path) != note.trace } }

    /// The same files as they are now, when each can be read and holds what it held; nil otherwise.
    func withSameContent(maxBytes: Int) -> FollowedFiles? {
        var now = FollowedFiles()
        for (path, note) in notes {
            guard (try? now.read(path, maxBytes: maxBytes)) != nil, let read = now.notes[path], read.hash == note.hash,
                read.octets == note.octets
            else { return nil }
        }
        return now
    }
}

/// Has files looked at every two seconds, and when told to, as long as the server runs.
///
/// That happens on a thread of its own that gives way to all others: to read a large file takes seconds.
final class FileFollower: Sendable {
    private static let pause: DispatchTimeInterval = .seconds(2)
    private static let shortPause: DispatchTimeInterval = .milliseconds(250)
    /// How far the thread stands behind the others, as `nice` counts.
    private static let niceness: Int32 = 10

    private let wake = DispatchSemaphore(value: 0)
    private let wantsAll = Atomic<Bool>(false)
    private let isStopping = Atomic<Bool>(false)

    /// Runs until the server is told to stop.
    ///
    /// - Parameter look: looks at the files; true asks for all of them to be read again, changed or not. Returns
    ///   whether it wants to look again soon, as at files that somebody may be about to replace.
    func run(_ look: @escaping @Sendable (_ all: Bool) -> Bool) async throws {
        let thread = NIOThreadPool(numberOfThreads: 1)
        thread.start()
        thread.submit { if $0 == .active { self.follow(look) } }
        defer {
            isStopping.store(true, ordering: .releasing)
            wake.signal()
            // Nobody waits for a file that is just being read.
            thread.shutdownGracefully { _ in }
        }
        try await gracefulShutdown()
    }

    /// Has the files looked at now, or all of them read again.
    func lookNow(all: Bool) {
        if all { wantsAll.store(true, ordering: .releasing) }
        wake.signal()
    }

    private func follow(_ look: (Bool) -> Bool) {
        _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, Self.niceness)
        var isSoon = false
        while true {
            _ = wake.wait(timeout: .now() + (isSoon ? Self.shortPause : Self.pause))
            if isStopping.load(ordering: .acquiring) { return }
            isSoon = look(wantsAll.exchange(false, ordering: .acquiringAndReleasing))
        }
    }
}
