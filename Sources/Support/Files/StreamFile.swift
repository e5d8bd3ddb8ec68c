import Dispatch
import Glibc
import Persistence

// SAFETY: `open`, `rename` and `unlink` only read their path strings, which outlive the call. `read` writes at most
// `buffer.count` bytes into `buffer`, and `count` is set to the number written. `write` reads at most the remaining
// bytes of an array that outlives the call. Descriptors are closed once, by `deinit`. The C string returned by
// `realpath` is copied and then freed once.

/// A file or standard stream of any length that is read or written in chunks.
@safe final class StreamFile: Sendable {
    /// A failed system call, described by `strerror`.
    struct Failure: Error {
        let why: String

        fileprivate static var now: Failure { Failure(why: unsafe String(cString: strerror(errno))) }
    }

    private let descriptor: Int32
    private let isOwn: Bool
    /// The temporary path that is written, and the path that `finish` renames it to.
    private let names: (new: String, final: String)?
    /// Runs blocking reads, so that waiting for a disk, pipe or terminal does not block the cooperative thread pool.
    private static let queue = DispatchQueue(label: "files")

    private init(_ descriptor: Int32, isOwn: Bool, names: (new: String, final: String)? = nil) {
        self.descriptor = descriptor
        self.isOwn = isOwn
        self.names = names
    }

    deinit { if isOwn { close(descriptor) } }

    static let standardInput = StreamFile(STDIN_FILENO, isOwn: false)
    static let standardOutput = StreamFile(STDOUT_FILENO, isOwn: false)

    static func reading(_ path: String) throws(Failure) -> StreamFile {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .now }
        return StreamFile(descriptor, isOwn: true)
    }

    /// Opens a file for writing with mode 0600.
    ///
    /// A regular file is written under a temporary name and replaces `path` atomically in `finish`.
    static func writing(_ path: String) throws(Failure) -> StreamFile {
        let path = linkTarget(of: path) ?? path
        var status = stat()
        let isPlain = unsafe lstat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG
        let new = isPlain ? "\(path).new-\(getpid())" : path
        // A leftover temporary file may have other permissions, or be a symbolic link.
        if isPlain { _ = unsafe unlink(new) }
        let descriptor = unsafe open(new, O_WRONLY | O_CREAT | O_CLOEXEC | (isPlain ? O_EXCL : O_TRUNC), 0o600)
        guard descriptor >= 0 else { throw .now }
        return StreamFile(descriptor, isOwn: true, names: isPlain ? (new, path) : nil)
    }

    /// The regular file that a path resolves to. Links such as `/dev/stdout` name an open stream and are not followed.
    private static func linkTarget(of path: String) -> String? {
        guard !path.hasPrefix("/dev/"), !path.hasPrefix("/proc/"), FileStatus(path)?.kind == .file,
            let resolved = unsafe realpath(path, nil)
        else { return nil }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    /// Creates a file with mode 0600. Fails if anything exists at `path`, even a dangling symbolic link.
    static func creating(_ path: String) throws(Failure) -> StreamFile {
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .now }
        // With both names equal, `finish` only syncs the file and `discard` removes it.
        return StreamFile(descriptor, isOwn: true, names: (path, path))
    }

    /// Reads the next chunk. Returns an empty array at end of file.
    func read(octetsMax: Int = 256 << 10) async throws(Failure) -> [UInt8] {
        let result: Result<[UInt8], Failure> = await withCheckedContinuation { continuation in
            Self.queue.async { continuation.resume(returning: Self.piece(of: self.descriptor, octetsMax: octetsMax)) }
        }
        return try result.get()
    }

    /// Reads one chunk from `descriptor`, blocking the calling thread.
    static func piece(of descriptor: Int32, octetsMax: Int) -> Result<[UInt8], Failure> {
        var failure: Failure?
        let octets = unsafe [UInt8](unsafeUninitializedCapacity: octetsMax) { buffer, count in
            var result = unsafe Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            while result < 0, errno == EINTR {
                result = unsafe Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            }
            if result < 0 { failure = .now }
            count = max(0, result)
        }
        return failure.map { .failure($0) } ?? .success(octets)
    }

    /// Writes all bytes, blocking the calling thread. Use it only where nothing else has to run meanwhile.
    func write(_ octets: [UInt8]) throws(Failure) {
        var done = 0
        while done < octets.count {
            let count = unsafe octets[done...].withUnsafeBytes {
                unsafe Glibc.write(descriptor, $0.baseAddress, $0.count)
            }
            guard count > 0 || errno == EINTR else { throw .now }
            done += max(count, 0)
        }
    }

    /// Syncs the file to disk and renames it to its final path.
    func finish() throws(Failure) {
        guard let names else { return }
        guard fsync(descriptor) == 0, unsafe rename(names.new, names.final) == 0 else { throw .now }
        // Makes the rename durable. A directory that cannot be opened for reading cannot be synced.
        let directory = names.final.lastIndex(of: "/").map { String(names.final[...$0]) } ?? "."
        _ = OpenFile(directory, creating: false)?.sync()
    }

    /// Deletes an unfinished file.
    func discard() {
        if let names { _ = unsafe unlink(names.new) }
    }
}
