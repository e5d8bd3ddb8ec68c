import Glibc

// SAFETY: `open`, `stat`, `statvfs`, `mkdir`, `rename` and `unlink` read their paths, strings that live through the
// call; `status` is a local of the type that the call fills. `pread` and `pwrite` get an array that lives through the
// call, and its length. Descriptors are owned by `OpenFile` alone, which closes each once.

/// A file that is open for its descriptor alone.
@safe package final class OpenFile: Sendable {
    private let descriptor: Int32

    /// Nil with `errno` when it cannot be had.
    package init?(_ path: String, creating: Bool) {
        descriptor = unsafe open(path, (creating ? O_RDWR | O_CREAT : O_RDONLY) | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return nil }
    }

    deinit { close(descriptor) }

    /// Of the file itself, whatever has its name now.
    var trace: FileTrace? { FileTrace(descriptor: descriptor) }

    /// Takes the file for this process alone, until it is closed; false when another process has it.
    func lock() -> Bool { flock(descriptor, LOCK_EX | LOCK_NB) == 0 }

    /// Waits until the disk has what was written to the file, by whatever descriptor. False with `errno`.
    package func sync() -> Bool { fdatasync(descriptor) == 0 }

    /// The beginning of the file; empty when it cannot be read.
    package func beginning(octets: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: octets)
        let count = unsafe bytes.withUnsafeMutableBytes { unsafe pread(descriptor, $0.baseAddress, $0.count, 0) }
        return Array(bytes.prefix(max(0, count)))
    }

    /// A short text that is all there is in the file; empty when it cannot be read.
    var text: String { String(decoding: beginning(octets: 256), as: UTF8.self) }

    /// Puts a short text in the place of all that the file holds, and waits until the disk has it. False with `errno`.
    func replace(with text: String) -> Bool {
        guard ftruncate(descriptor, 0) == 0 else { return false }
        let bytes = Array(text.utf8)
        let count = unsafe bytes.withUnsafeBytes { unsafe pwrite(descriptor, $0.baseAddress, $0.count, 0) }
        return count == bytes.count && sync()
    }

    /// The text of `errno` now.
    static var reason: String { unsafe String(cString: strerror(errno)) }
}

/// Files and folders by their names. What fails leaves its reason in `errno`.
enum FileNames {
    /// Makes a folder for this user alone, and those above it. One that is there stays as it is.
    static func makeFolder(_ path: String) -> Bool {
        if unsafe mkdir(path, 0o700) == 0 { return true }
        switch errno {
        case EEXIST: return FileTrace(path)?.kind == .folder
        case ENOENT:
            let above = path.split(separator: "/").dropLast().joined(separator: "/")
            guard !above.isEmpty, makeFolder((path.hasPrefix("/") ? "/" : "") + above) else { return false }
            return unsafe mkdir(path, 0o700) == 0 || errno == EEXIST
        default: return false
        }
    }

    /// Gives a file another name, which must be free.
    static func move(_ old: String, to new: String) -> Bool {
        guard FileTrace(new) == nil else {
            errno = EEXIST
            return false
        }
        return unsafe rename(old, new) == 0
    }

    /// Whether the file system that holds a path has run out of blocks or inodes.
    static func isFull(_ path: String) -> Bool {
        var status = statvfs()
        guard unsafe statvfs(path, &status) == 0 else { return false }
        return (status.f_blocks > 0 && status.f_bavail == 0) || (status.f_files > 0 && status.f_favail == 0)
    }

    static func remove(_ path: String) { _ = unsafe unlink(path) }
}

/// What changes whenever somebody writes, moves or replaces a file, also when its times are put back. Of a link it is
/// what stands behind it.
package struct FileTrace: Hashable, Sendable, CustomStringConvertible {
    /// What a path may lead to.
    package enum Kind: String, Sendable {
        case file
        case folder = "a directory"
        case pipe = "a pipe"
        case socket = "a socket"
        case device = "a device"
    }

    package let kind: Kind
    package let octets: Int
    private let device: UInt64
    /// Of its inode.
    let number: UInt64
    private let changedSeconds: Int
    private let changedNanoseconds: Int

    /// Looks at a path without opening it; nil when it leads to nothing that this user may reach.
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
            case S_IFDIR: .folder
            case S_IFIFO: .pipe
            case S_IFSOCK: .socket
            default: .device
            }
        octets = Int(status.st_size)
        device = UInt64(status.st_dev)
        number = UInt64(status.st_ino)
        changedSeconds = status.st_ctim.tv_sec
        changedNanoseconds = status.st_ctim.tv_nsec
    }

    /// Whether both are one file or folder, whatever was written to it in between.
    package func isSame(as other: FileTrace) -> Bool { device == other.device && number == other.number }

    package var description: String { "\(device) \(number) \(octets) \(changedSeconds) \(changedNanoseconds)" }
}
