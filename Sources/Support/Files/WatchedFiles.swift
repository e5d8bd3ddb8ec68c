import Basics

/// Tracks the files that something was loaded from, to detect when it must be reloaded.
package struct WatchedFiles: Sendable {
    private struct Fingerprint: Sendable {
        /// Nil if the file did not exist.
        let status: FileStatus?
        /// The hash of the content, or nil if the file could not be read.
        var hash: UInt64?
        var byteCount = 0
    }

    private var fingerprints: [String: Fingerprint] = [:]

    package init() {}

    /// Reads a regular file, following symbolic links, and tracks it from now on, even if reading fails.
    package mutating func read(_ path: String, maxBytes: Int) throws(TextFile.ReadError) -> [UInt8] {
        // Record the metadata before reading, so that a concurrent write is detected as a change.
        fingerprints[path] = Fingerprint(status: FileStatus(path))
        let bytes = try TextFile.read(path, maxBytes: maxBytes)
        fingerprints[path]?.hash = FNV1a(bytes).value
        fingerprints[path]?.byteCount = bytes.count
        return bytes
    }

    /// Like `read`, but decodes the text. Bytes that are not valid UTF-8 are left for the parser to judge, because they
    /// are harmless in comments and are valid data in zone files.
    package mutating func readText(_ path: String, maxBytes: Int) throws(TextFile.ReadError) -> [UInt8] {
        try TextDecoder.decode(read(path, maxBytes: maxBytes), invalidBytes: .keep)
    }

    /// Whether any of the files has been created, deleted, modified or replaced.
    package var haveChanged: Bool {
        fingerprints.contains { path, fingerprint in FileStatus(path) != fingerprint.status }
    }

    /// Returns a copy with current file metadata if every file is readable and its content is unchanged, otherwise nil.
    package func withSameContent(maxBytes: Int) -> WatchedFiles? {
        var current = WatchedFiles()
        for (path, fingerprint) in fingerprints {
            guard (try? current.read(path, maxBytes: maxBytes)) != nil, let read = current.fingerprints[path],
                read.hash == fingerprint.hash,
                read.byteCount == fingerprint.byteCount
            else { return nil }
        }
        return current
    }
}
