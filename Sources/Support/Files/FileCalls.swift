import Glibc

// SAFETY: `open`, `stat`, `statvfs`, `mkdir`, `chmod`, `rename` and `unlink` only read their path strings, which
// outlive the call. `status` is a local of the type that the call fills. `pread` and `pwrite` get an array that
// outlives the call, and its length. Only `OpenFile` owns descriptors, and it closes each exactly once.

/// An open file descriptor, which is closed on deinitialization.
@safe package final class OpenFile: Sendable {
    private let descriptor: Int32

    /// Opens a file. Returns nil and sets `errno` on failure.
    package init?(_ path: String, creating: Bool) {
        descriptor = unsafe open(path, (creating ? O_RDWR | O_CREAT : O_RDONLY) | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return nil }
    }

    deinit { close(descriptor) }

    /// The identity of the open file, even if it has since been renamed or replaced.
    package var status: FileStatus? { FileStatus(descriptor: descriptor) }

    /// Takes an exclusive lock until the file is closed. Returns false if another process holds the lock.
    package func lock() -> Bool { flock(descriptor, LOCK_EX | LOCK_NB) == 0 }

    /// Syncs the file's data, including writes through other descriptors. Returns false and sets `errno` on failure.
    package func sync() -> Bool { fdatasync(descriptor) == 0 }

    /// Returns up to `count` bytes from the start of the file, or an empty array if it cannot be read.
    package func readPrefix(count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let bytesRead = unsafe bytes.withUnsafeMutableBytes { unsafe pread(descriptor, $0.baseAddress, $0.count, 0) }
        return Array(bytes.prefix(max(0, bytesRead)))
    }

    /// The first 256 bytes of the file as text. Empty if the file cannot be read.
    package var text: String { String(decoding: readPrefix(count: 256), as: UTF8.self) }

    /// Replaces the file's contents with a short text and syncs it. Returns false and sets `errno` on failure.
    package func replace(with text: String) -> Bool {
        guard ftruncate(descriptor, 0) == 0 else { return false }
        let bytes = Array(text.utf8)
        let count = unsafe bytes.withUnsafeBytes { unsafe pwrite(descriptor, $0.baseAddress, $0.count, 0) }
        return count == bytes.count && sync()
    }

    /// The error message for the current `errno`.
    package static var reason: String { unsafe String(cString: strerror(errno)) }
}

/// Path-based file system operations. Failures set `errno`.
package enum FileOperations {
    /// Creates a directory and its missing parents with mode 0700. An existing directory is left unchanged.
    package static func makeDirectory(_ path: String) -> Bool {
        if unsafe mkdir(path, 0o700) == 0 { return true }
        switch errno {
        case EEXIST: return FileStatus(path)?.kind == .directory
        case ENOENT:
            let parent = path.split(separator: "/").dropLast().joined(separator: "/")
            guard !parent.isEmpty, makeDirectory((path.hasPrefix("/") ? "/" : "") + parent) else { return false }
            return unsafe mkdir(path, 0o700) == 0 || errno == EEXIST
        default: return false
        }
    }

    /// Removes all permissions of the group and of other users. Returns true if the file has none now, or is missing.
    package static func restrictToOwner(_ path: String) -> Bool {
        var status = stat()
        guard unsafe stat(path, &status) == 0, status.st_mode & 0o077 != 0 else { return true }
        return unsafe chmod(path, status.st_mode & 0o700) == 0
    }

    /// Renames a file. Fails if the destination exists.
    package static func move(_ old: String, to new: String) -> Bool {
        guard FileStatus(new) == nil else {
            errno = EEXIST
            return false
        }
        return unsafe rename(old, new) == 0
    }

    /// Whether the file system that holds a path has run out of blocks or inodes.
    package static func isFull(_ path: String) -> Bool {
        var status = statvfs()
        guard unsafe statvfs(path, &status) == 0 else { return false }
        return (status.f_blocks > 0 && status.f_bavail == 0) || (status.f_files > 0 && status.f_favail == 0)
    }

    /// The bytes that this user can still write to the file system that holds a path, or nil if that is unknown.
    package static func availableBytes(_ path: String) -> Int? {
        var status = statvfs()
        guard unsafe statvfs(path, &status) == 0, status.f_blocks > 0 else { return nil }
        return Int(exactly: Double(status.f_bavail) * Double(status.f_frsize))
    }

    package static func remove(_ path: String) { _ = unsafe unlink(path) }
}

/// A file's identity, size and ctime, from `stat`. Symbolic links are followed.
///
/// The value changes whenever the file is written, moved or replaced, even if its modification time is restored.
package struct FileStatus: Hashable, Sendable, CustomStringConvertible {
    /// The file type.
    package enum Kind: String, Sendable {
        case file
        case directory = "a directory"
        case pipe = "a pipe"
        case socket = "a socket"
        case device = "a device"
    }

    package let kind: Kind
    package let size: Int
    private let device: UInt64
    /// The inode number.
    package let number: UInt64
    private let changedSeconds: Int
    private let changedNanoseconds: Int

    /// Calls `stat` on a path. Returns nil if it does not exist or is not accessible.
    package init?(_ path: String) {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        self.init(status)
    }

    fileprivate init?(descriptor: Int32) {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { return nil }
        self.init(status)
    }

    private init(_ status: stat) {
        kind =
            switch status.st_mode & S_IFMT {
            case S_IFREG: .file
            case S_IFDIR: .directory
            case S_IFIFO: .pipe
            case S_IFSOCK: .socket
            default: .device
            }
        size = Int(status.st_size)
        device = UInt64(status.st_dev)
        number = UInt64(status.st_ino)
        changedSeconds = status.st_ctim.tv_sec
        changedNanoseconds = status.st_ctim.tv_nsec
    }

    /// Returns whether both refer to the same inode, regardless of changes to its contents.
    package func isSame(as other: FileStatus) -> Bool { device == other.device && number == other.number }

    package var description: String { "\(device) \(number) \(size) \(changedSeconds) \(changedNanoseconds)" }
}
