import Foundation

/// The repository's files, as the tidy tests read them.
enum SourceTree {
    /// The folder that contains Package.swift.
    static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    struct File: Sendable, CustomStringConvertible {
        /// The path below the root, such as `Sources/DNSWire/WireError.swift`.
        let path: String
        let text: String

        var name: String { path.split(separator: "/").last.map(String.init) ?? path }
        var lines: [Substring] { text.lines }
        var description: String { path }
    }

    /// Returns the files below `folder` that have one of the suffixes, sorted by path. Hidden files are skipped.
    static func files(below folder: String, ending suffixes: [String]) -> [File] {
        let paths = (try? FileManager.default.subpathsOfDirectory(atPath: root.appending(path: folder).path)) ?? []
        return paths.filter { !"/\($0)".contains("/.") && suffixes.contains(where: $0.hasSuffix) }.sorted()
            .compactMap { file(at: "\(folder)/\($0)") }
    }

    /// Returns nil if `path` is not a text file.
    static func file(at path: String) -> File? {
        (try? String(contentsOf: root.appending(path: path), encoding: .utf8)).map { File(path: path, text: $0) }
    }

    /// The Markdown files in the root folder.
    static var topLevelPages: [File] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: root.path)) ?? []
        return names.filter { $0.hasSuffix(".md") }.compactMap(file)
    }

    /// The Swift files of the product, except generated protobuf code.
    static let sources = files(below: "Sources", ending: [".swift"]).filter { !$0.path.hasSuffix(".pb.swift") }
    /// The Swift files of the tests.
    static let tests = files(below: "Tests", ending: [".swift"])
    /// The files of ``sources`` without comments and string contents.
    static let code = sources.map { File(path: $0.path, text: CodeText.code($0.text)) }
}

extension String {
    var lines: [Substring] {
        utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map(Substring.init)
    }

    /// A byte-wise `contains`, which is much faster in a debug build.
    func containsBytes(of other: String) -> Bool { unsafe strstr(self, other) != nil }
}
