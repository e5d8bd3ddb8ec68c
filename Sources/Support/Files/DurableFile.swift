import Glibc

// SAFETY: path strings outlive the calls that read them. `status` is a local of the type that `stat` fills. `write`
// reads only the remaining bytes of an array that outlives the call. The descriptor is closed once, by `defer`.

/// Replaces small files atomically and durably.
package enum DurableFile {
    /// The step that failed, with the system's error message.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String

        package init(_ step: String) { description = "\(step): \(OpenFile.reason)" }
    }

    /// Atomically replaces the contents of a file.
    ///
    /// The new file is synced before it is renamed, so readers see either the old or the new contents, even after a
    /// power failure. It gets the old file's permissions and, where allowed, its owner.
    ///
    /// - Parameter path: The path of an existing file. A symbolic link would be replaced rather than followed.
    package static func replace(_ path: String, with bytes: [UInt8]) throws(Failure) {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { throw Failure(path) }
        let new = "\(path).new-\(getpid())"
        try write(bytes, to: new, like: status)
        guard unsafe rename(new, path) == 0 else { throw failed("rename", leaving: new) }
        let parent = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
        guard let directory = OpenFile(parent.isEmpty ? "/" : parent, creating: false), directory.sync() else {
            throw Failure("cannot sync the directory")
        }
    }

    private static func write(_ bytes: [UInt8], to path: String, like old: stat) throws(Failure) {
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw Failure("cannot create a temporary file in its directory") }
        defer { close(file) }
        // If the owner cannot be changed, preserve at least the group.
        if fchown(file, old.st_uid, old.st_gid) != 0 { _ = fchown(file, uid_t.max, old.st_gid) }
        guard fchmod(file, old.st_mode & 0o7777) == 0 else { throw failed("chmod", leaving: path) }
        var done = 0
        while done < bytes.count {
            let count = unsafe bytes[done...].withUnsafeBytes { unsafe Glibc.write(file, $0.baseAddress, $0.count) }
            guard count > 0 || errno == EINTR else { throw failed("write", leaving: path) }
            done += max(count, 0)
        }
        guard fsync(file) == 0 else { throw failed("sync", leaving: path) }
    }

    /// Captures `errno` as a failure, then deletes the temporary file at `path`.
    private static func failed(_ step: String, leaving path: String) -> Failure {
        let failure = Failure(step)
        _ = unsafe unlink(path)
        return failure
    }
}
