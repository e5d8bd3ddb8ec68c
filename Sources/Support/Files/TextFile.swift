import FoundationEssentials
import Glibc

// SAFETY: `stat` and `open` only read their path, a string that outlives the call. `Glibc.read` writes at most
// `buffer.count` bytes into the array that lends it the pointer. `strerror` returns a NUL-terminated string, which is
// copied immediately.

/// Reads the files that users write: configuration, secrets, certificates, zones and catalogs.
package enum TextFile {
    /// Why a file cannot be read or decoded.
    package struct ReadError: Error, Equatable, Sendable {
        /// A predicate for a sentence whose subject is the file, such as "does not exist".
        package let why: String

        package init(why: String) { self.why = why }
    }

    /// The text of a file, decoded by ``TextDecoder``.
    package static func text(
        _ path: String, maxBytes: Int, invalidBytes: TextDecoder.InvalidBytes = .reject
    ) throws(ReadError) -> String {
        String(decoding: try utf8(path, maxBytes: maxBytes, invalidBytes: invalidBytes), as: UTF8.self)
    }

    /// The text of a file as UTF-8 bytes, decoded by ``TextDecoder``.
    package static func utf8(
        _ path: String, maxBytes: Int, invalidBytes: TextDecoder.InvalidBytes = .reject
    ) throws(ReadError) -> [UInt8] {
        try TextDecoder.decode(read(path, maxBytes: maxBytes), invalidBytes: invalidBytes)
    }

    /// Whether a file starts with the byte order mark of UTF-8 or UTF-16, or is UTF-16 without one. False if it cannot
    /// be read.
    package static func hasByteOrderMarkOrIsUTF16(_ path: String, maxBytes: Int) -> Bool {
        guard let bytes = try? read(path, maxBytes: maxBytes) else { return false }
        return bytes.starts(with: [0xef, 0xbb, 0xbf]) || TextDecoder.Encoding(of: bytes) != .utf8
    }

    /// The undecoded bytes of a regular file of at most `maxBytes`. Follows symbolic links and never blocks on a pipe.
    package static func read(_ path: String, maxBytes: Int) throws(ReadError) -> [UInt8] {
        var content: [UInt8] = []
        content.reserveCapacity(min(FileStatus(path)?.size ?? 0, maxBytes))
        try readChunks(path, maxBytes: maxBytes) { content += $0 }
        return content
    }

    /// Like `read`, but passes the bytes to `body` in chunks instead of collecting them.
    package static func readChunks(
        _ path: String, maxBytes: Int, _ body: (ArraySlice<UInt8>) throws(ReadError) -> Void
    ) throws(ReadError) {
        let size = try sizeOfRegularFile(path)
        guard size <= maxBytes else {
            throw ReadError(why: "is too large (\(size) bytes; the limit is \(maxBytes))")
        }
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
        guard descriptor >= 0 else { throw failure(errno) }
        defer { close(descriptor) }

        // Files in /proc report a size of 0, and any file can grow, so read until the end.
        var total = 0
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while true {
            let count = unsafe buffer.withUnsafeMutableBytes { unsafe Glibc.read(descriptor, $0.baseAddress, $0.count) }
            if count == 0 { return }
            if count < 0 {
                let code = errno
                if code == EINTR { continue }
                throw failure(code)
            }
            total += count
            guard total <= maxBytes else { throw ReadError(why: "is too large (the limit is \(maxBytes) bytes)") }
            try body(buffer[..<count])
        }
    }

    /// Describes an error of `FileManager` in the same words as ``ReadError``.
    package static func reason(of error: any Error) -> String {
        guard let error = error as? CocoaError else { return "cannot be read" }
        return switch error.code {
        case .fileReadNoSuchFile, .fileNoSuchFile: failure(ENOENT).why
        case .fileReadNoPermission: failure(EACCES).why
        default: "cannot be read"
        }
    }

    private static func sizeOfRegularFile(_ path: String) throws(ReadError) -> Int {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else {
            let cause = failure(errno)
            guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path) else { throw cause }
            throw ReadError(why: "is a link to \(target), which \(cause.why)")
        }
        switch status.st_mode & S_IFMT {
        case S_IFREG: return Int(status.st_size)
        case S_IFDIR: throw ReadError(why: "is a directory")
        case S_IFIFO: throw ReadError(why: "is a pipe, not a regular file")
        case S_IFSOCK: throw ReadError(why: "is a socket, not a regular file")
        default: throw ReadError(why: "is a device, not a regular file")
        }
    }

    private static func failure(_ code: Int32) -> ReadError {
        switch code {
        case ENOENT: return ReadError(why: "does not exist")
        case EACCES, EPERM: return ReadError(why: "cannot be read (permission denied)")
        default:
            let text = unsafe String(cString: strerror(code))
            return ReadError(why: "cannot be read (\(text.lowercased()))")
        }
    }
}
