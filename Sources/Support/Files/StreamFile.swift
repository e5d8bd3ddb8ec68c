import Dispatch
import Glibc

// SAFETY: `open`, `rename` and `unlink` only read their path strings, which outlive the call. `read` writes at most
// `buffer.count` bytes into `buffer`, and `count` is set to the number written. `write` reads at most the remaining
// bytes of an array that outlives the call. Descriptors are closed once, by `deinit`. The C string returned by
// `realpath` is copied and then freed once. `poll` gets one request, which outlives the call.

/// A file or standard stream of any length that is read or written in chunks.
@safe package final class StreamFile: Sendable {
    /// A failed system call, described by `strerror`.
    package struct Failure: Error {
        package let why: String

        fileprivate static var fromErrno: Failure { Failure(why: unsafe String(cString: strerror(errno))) }
    }

    private let descriptor: Int32
    private let ownsDescriptor: Bool
    /// The temporary path that is written, and the path that `finish` renames it to.
    private let names: (new: String, final: String)?
    /// Runs blocking reads, so that waiting for a disk, pipe or terminal does not block the cooperative thread pool.
    private static let queue = DispatchQueue(label: "files")

    private init(_ descriptor: Int32, ownsDescriptor: Bool, names: (new: String, final: String)? = nil) {
        self.descriptor = descriptor
        self.ownsDescriptor = ownsDescriptor
        self.names = names
    }

    deinit { if ownsDescriptor { close(descriptor) } }

    package static let standardInput = StreamFile(STDIN_FILENO, ownsDescriptor: false)
    package static let standardOutput = StreamFile(STDOUT_FILENO, ownsDescriptor: false)

    package static func reading(_ path: String) throws(Failure) -> StreamFile {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .fromErrno }
        return StreamFile(descriptor, ownsDescriptor: true)
    }

    /// Opens a file for writing with mode 0600.
    ///
    /// A regular file is written under a temporary name and replaces `path` atomically in `finish`.
    package static func writing(_ path: String) throws(Failure) -> StreamFile {
        let path = linkTarget(of: path) ?? path
        var status = stat()
        let isRegular = unsafe lstat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG
        let new = isRegular ? "\(path).new-\(getpid())" : path
        // A leftover temporary file may have other permissions, or be a symbolic link.
        if isRegular { _ = unsafe unlink(new) }
        let descriptor = unsafe open(new, O_WRONLY | O_CREAT | O_CLOEXEC | (isRegular ? O_EXCL : O_TRUNC), 0o600)
        guard descriptor >= 0 else { throw .fromErrno }
        return StreamFile(descriptor, ownsDescriptor: true, names: isRegular ? (new, path) : nil)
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
    package static func creating(_ path: String) throws(Failure) -> StreamFile {
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .fromErrno }
        // With both names equal, `finish` only syncs the file and `discard` removes it.
        return StreamFile(descriptor, ownsDescriptor: true, names: (path, path))
    }

    /// Reads the next chunk. Returns an empty array at end of file.
    package func read(maxBytes: Int = 256 << 10) async throws(Failure) -> [UInt8] {
        let result: Result<[UInt8], Failure> = await withCheckedContinuation { continuation in
            Self.queue.async {
                continuation.resume(returning: Self.readChunk(from: self.descriptor, maxBytes: maxBytes))
            }
        }
        return try result.get()
    }

    /// Returns whether `read` has something to return within the time, as it does at end of file.
    package func waitForInput(milliseconds: Int32) async -> Bool {
        await withCheckedContinuation { continuation in
            Self.queue.async {
                var request = pollfd(fd: self.descriptor, events: Int16(POLLIN), revents: 0)
                continuation.resume(returning: unsafe poll(&request, 1, milliseconds) != 0)
            }
        }
    }

    /// Reads one chunk from `descriptor`, blocking the calling thread.
    package static func readChunk(from descriptor: Int32, maxBytes: Int) -> Result<[UInt8], Failure> {
        var failure: Failure?
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: maxBytes) { buffer, count in
            var result = unsafe Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            while result < 0, errno == EINTR {
                result = unsafe Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            }
            if result < 0 { failure = .fromErrno }
            count = max(0, result)
        }
        return failure.map { .failure($0) } ?? .success(bytes)
    }

    /// Writes all bytes, blocking the calling thread. Use it only where nothing else has to run meanwhile.
    package func write(_ bytes: [UInt8]) throws(Failure) {
        var done = 0
        while done < bytes.count {
            let count = unsafe bytes[done...].withUnsafeBytes {
                unsafe Glibc.write(descriptor, $0.baseAddress, $0.count)
            }
            guard count > 0 || errno == EINTR else { throw .fromErrno }
            done += max(count, 0)
        }
    }

    /// Sets the permissions and, unless `owner` is nil, the owner.
    func set(mode: mode_t, owner: FileOwner?) throws(Failure) {
        guard owner.map({ fchown(descriptor, $0.user, $0.group) == 0 }) ?? true, fchmod(descriptor, mode) == 0 else {
            throw .fromErrno
        }
    }

    /// Syncs the file to disk and renames it to its final path.
    package func finish() throws(Failure) {
        guard let names else { return }
        guard fsync(descriptor) == 0, unsafe rename(names.new, names.final) == 0 else { throw .fromErrno }
        // Makes the rename durable. A directory that cannot be opened for reading cannot be synced.
        let directory = names.final.lastIndex(of: "/").map { String(names.final[...$0]) } ?? "."
        _ = OpenFile(directory, creating: false)?.sync()
    }

    /// Deletes an unfinished file.
    package func discard() {
        if let names { _ = unsafe unlink(names.new) }
    }
}
