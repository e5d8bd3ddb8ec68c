import Foundation

/// Loads seeds from the project's test vectors. Paths are relative to the `Tests` folder.
enum SeedFiles {
    static let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()

    static func bytes(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: tests.appending(path: path))) }

    static func json<Value: Decodable>(_ path: String, as type: Value.Type) throws -> Value {
        try JSONDecoder().decode(type, from: Data(bytes(path)))
    }

    /// Returns the files below `folder` whose names end in `suffix`, sorted by path. A missing folder has no files.
    static func files(in folder: String, suffix: String = "") throws -> [(name: String, bytes: [UInt8])] {
        let root = tests.appending(path: folder)
        guard FileManager.default.fileExists(atPath: root.path) else { return [] }
        return try FileManager.default.subpathsOfDirectory(atPath: root.path).sorted()
            .filter {
                $0.hasSuffix(suffix) && !root.appending(path: $0, directoryHint: .checkFileSystem).hasDirectoryPath
            }
            .map { ($0, try bytes("\(folder)/\($0)")) }
    }
}
