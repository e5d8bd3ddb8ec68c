import Basics
import FoundationEssentials
package import Memberlist
import RegistryStore

/// Peer discovery through a shared directory, as in Amalgam8's registry. Each member writes a file named after its
/// address that contains `{"IP", "Port", "Timestamp"}`.
package struct MemberDirectory: Sendable {
    /// How long after its timestamp a file is valid.
    package static let lifetime: Milliseconds = 30_000
    /// How often this node rewrites its file.
    package static let rewrite: Milliseconds = 7_000
    /// How often the directory is scanned.
    package static let scan: Milliseconds = 5_000
    /// The maximum number of files read per scan.
    static let maxFiles = 1_024
    static let maxFileBytes = 4_096

    private struct Entry: Codable {
        var ip: String
        var port: Int
        var timestamp: String

        enum CodingKeys: String, CodingKey {
            case ip = "IP"
            case port = "Port"
            case timestamp = "Timestamp"
        }
    }

    private let path: String
    var own: GossipAddress

    package init(path: String, own: GossipAddress) {
        self.path = path
        self.own = own
    }

    private var ownFile: String { path + "/" + own.description }

    /// Writes this node's file, creating the directory if necessary.
    package func write(unixMilliseconds: Milliseconds) throws {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        let ip = String(own.description.dropLast(":\(own.port)".count)).filter { $0 != "[" && $0 != "]" }
        let entry = Entry(
            ip: ip, port: Int(own.port), timestamp: CivilTime(unixMilliseconds: unixMilliseconds).rfc3339)
        // Write atomically, so that readers see either the old or the new file.
        try JSONEncoder().encode(entry).write(to: URL(filePath: ownFile), options: .atomic)
    }

    /// Returns the other members with a current file. Unreadable files are skipped, because they may be partly written.
    package func members(unixMilliseconds: Milliseconds) throws -> [GossipAddress] {
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        return try FileManager.default.contentsOfDirectory(atPath: path).sorted().prefix(Self.maxFiles)
            .compactMap { name in
                guard !name.hasPrefix("."), let member = read(path + "/" + name, unixMilliseconds) else { return nil }
                return member == own ? nil : member
            }
    }

    /// Removes this node's file.
    package func remove() throws {
        guard FileManager.default.fileExists(atPath: ownFile) else { return }
        try FileManager.default.removeItem(atPath: ownFile)
    }

    private func read(_ file: String, _ now: Milliseconds) -> GossipAddress? {
        // With FoundationEssentials alone, the size is a `UInt` and does not bridge to `Int`.
        guard let size = try? FileManager.default.attributesOfItem(atPath: file)[.size] as? UInt,
            size <= Self.maxFileBytes, let data = FileManager.default.contents(atPath: file),
            let entry = try? JSONDecoder().decode(Entry.self, from: data),
            let port = UInt16(exactly: entry.port), port > 0,
            let written = CivilTime.unixMilliseconds(rfc3339: entry.timestamp), now - written <= Self.lifetime
        else { return nil }
        return GossipAddress(ipText: entry.ip, port: port)
    }
}
