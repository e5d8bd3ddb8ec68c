import FoundationEssentials
import SystemPackage

/// An append-only file that is rotated to `<path>.1` when it is full, so that at most twice the size limit is used.
struct RotatingFile: Sendable {
    let path: String
    var maxBytes: Int64 = 64 << 20

    /// Appends `bytes`. The file is opened for each call, so other programs may move or delete it.
    func append(_ bytes: [UInt8]) throws {
        var file = try open()
        defer { try? file.close() }
        // Pipes and other special files cannot seek, and never count as full.
        let size = (try? file.seek(offset: 0, from: .end)) ?? 0
        if size > 0, size + Int64(bytes.count) > maxBytes, !isSystemPath {
            try file.close()
            try rotate()
            file = try open()
        }
        _ = try file.writeAll(bytes)
    }

    /// Rotates the file to `<path>.1`, unless it is empty.
    func rotate() throws {
        guard !isSystemPath, FileManager.default.fileExists(atPath: path) else { return }
        let file = try open()
        let size = (try? file.seek(offset: 0, from: .end)) ?? 0
        try file.close()
        guard size > 0 else { return }
        let previous = path + ".1"
        if FileManager.default.fileExists(atPath: previous) { try FileManager.default.removeItem(atPath: previous) }
        try FileManager.default.moveItem(atPath: path, toPath: previous)
    }

    /// Whether the path is a system alias such as `/dev/stdout`, which must never be renamed.
    private var isSystemPath: Bool { path.hasPrefix("/dev/") || path.hasPrefix("/proc/") }

    func open() throws -> FileDescriptor {
        if !FileManager.default.fileExists(atPath: path) {
            guard
                FileManager.default.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: 0o640])
            else { throw CocoaError(.fileWriteUnknown) }
        }
        return try FileDescriptor.open(FilePath(path), .writeOnly, options: .closeOnExec)
    }
}
