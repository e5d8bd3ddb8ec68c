import Glibc

// SAFETY: `mkdir`, `chmod`, `chown` and `rmdir` only read their path strings, which outlive the call.

/// Creates several files and directories, and can remove them all again if a later step fails.
package struct FileTransaction {
    package struct Failure: Error {
        package let path: String
        /// A predicate for a sentence whose subject is the path.
        package let why: String
        /// Whether a file is in the way.
        package var exists: Bool = false
    }

    private enum Step {
        case directory(String)
        case file(String)
        case edit(String, old: [UInt8])
    }

    private static let maxFileBytes: Int = 64 << 20

    private var steps: [Step] = []

    package init() {}

    /// Creates a directory and its missing parents. An existing directory is left unchanged.
    package mutating func makeDirectory(_ path: String, mode: UInt32, owner: FileOwner? = nil) throws(Failure) {
        guard FileStatus(path)?.kind != .directory else { return }
        if let slash = path.lastIndex(of: "/"), slash > path.startIndex {
            try makeDirectory(String(path[..<slash]), mode: 0o755)
        }
        guard unsafe mkdir(path, mode) == 0 else { throw Self.failure(path, OpenFile.reason) }
        steps.append(.directory(path))
        guard unsafe chmod(path, mode) == 0, owner.map({ unsafe chown(path, $0.user, $0.group) == 0 }) ?? true else {
            throw Self.failure(path, OpenFile.reason)
        }
    }

    /// Creates a file. An existing one is accepted only if it has the same content.
    package mutating func create(_ path: String, _ bytes: [UInt8], mode: UInt32, owner: FileOwner?) throws(Failure) {
        if FileStatus(path) != nil {
            guard (try? TextFile.read(path, maxBytes: Self.maxFileBytes)) != bytes else { return }
            throw Failure(path: path, why: "exists, and has other content", exists: true)
        }
        try Self.write(bytes, mode: mode, owner: owner, at: path, opening: StreamFile.creating)
        steps.append(.file(path))
    }

    /// Replaces the content of an existing file, and preserves its mode and owner.
    package mutating func edit(_ path: String, _ bytes: [UInt8]) throws(Failure) {
        do {
            let old: [UInt8] = try TextFile.read(path, maxBytes: Self.maxFileBytes)
            try DurableFile.replace(path, with: bytes)
            steps.append(.edit(path, old: old))
        } catch {
            throw Self.failure(path, (error as? TextFile.ReadError)?.why ?? "\(error)")
        }
    }

    /// Creates or replaces one last file atomically. After that, there is nothing to roll back.
    package mutating func commit(
        replacing path: String, _ bytes: [UInt8], mode: UInt32, owner: FileOwner?
    ) throws(Failure) {
        try Self.write(bytes, mode: mode, owner: owner, at: path, opening: StreamFile.writing)
        steps = []
    }

    /// Undoes all steps, as far as the file system allows.
    package mutating func rollBack() {
        while let step = steps.popLast() {
            switch step {
            case .directory(let path): _ = unsafe rmdir(path)
            case .file(let path): FileOperations.remove(path)
            // The caller is already reporting the failure that led here.
            case .edit(let path, let old): try? DurableFile.replace(path, with: old)
            }
        }
    }

    private static func write(
        _ bytes: [UInt8], mode: UInt32, owner: FileOwner?, at path: String,
        opening open: (String) throws(StreamFile.Failure) -> StreamFile
    ) throws(Failure) {
        var file: StreamFile?
        do throws(StreamFile.Failure) {
            file = try open(path)
            try file?.set(mode: mode, owner: owner)
            try file?.write(bytes)
            try file?.finish()
        } catch {
            file?.discard()
            throw failure(path, error.why)
        }
    }

    private static func failure(_ path: String, _ reason: String) -> Failure {
        Failure(path: path, why: "cannot be written (\(reason.lowercased()))")
    }
}
