import Dispatch
import Glibc
import Persistence

// SAFETY: `open`, `rename` and `unlink` read their paths, strings that live through the call; `read` writes at most
// `buffer.count` octets into `buffer`, and `count` is set to what it has written; `write` reads at most as many octets
// as the array has left, which lives through the call. Descriptors are closed once, by `deinit`. The
// result of `realpath` is a C string that is copied and then freed once.

/// A file, or a standard stream, that is read or written piece by piece, whatever its length.
@safe final class StreamFile: Sendable {
    /// What cannot be done, in the system's words.
    struct Failure: Error {
        let why: String

        fileprivate static var now: Failure { Failure(why: unsafe String(cString: strerror(errno))) }
    }

    private let descriptor: Int32
    private let isOwn: Bool
    /// Where the file is written until it is whole, and the name that it gets then.
    private let names: (new: String, final: String)?
    /// Waits for the disk, a pipe or a person hold up nobody else.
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

    /// For this user alone. An ordinary file gets its name in `finish`, so that nobody finds half of it; what stands in
    /// its place until then stays.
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
        guard !path.hasPrefix("/dev/"), !path.hasPrefix("/proc/"), FileTrace(path)?.kind == .file,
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

    /// What comes next; empty at the end.
    func read(octetsMax: Int = 256 << 10) async throws(Failure) -> [UInt8] {
        let result: Result<[UInt8], Failure> = await withCheckedContinuation { continuation in
            Self.queue.async { continuation.resume(returning: Self.piece(of: self.descriptor, octetsMax: octetsMax)) }
        }
        return try result.get()
    }

    /// Blocks its thread.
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

    /// Blocks its thread: who has nothing to wait for but this.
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

    /// Nothing more comes: the file is on the disk when it gets its name.
    func finish() throws(Failure) {
        guard let names else { return }
        guard fsync(descriptor) == 0, unsafe rename(names.new, names.final) == 0 else { throw .now }
        // Makes the rename durable. A directory that cannot be opened for reading cannot be synced.
        let directory = names.final.lastIndex(of: "/").map { String(names.final[...$0]) } ?? "."
        _ = OpenFile(directory, creating: false)?.sync()
    }

    /// Leaves nothing of a file that did not become whole.
    func discard() {
        if let names { _ = unsafe unlink(names.new) }
    }
}
