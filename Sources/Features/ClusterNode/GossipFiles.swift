import Basics
import Files
import FoundationEssentials
package import Replication
package import Settings

/// The gossip state that a node persists in its data directory.
package struct GossipFiles: Sendable {
    private let directory: String

    /// Returns nil if there is no data directory.
    package init?(_ directory: String?) {
        guard let directory else { return nil }
        self.directory = directory
    }

    /// The file of known peers.
    package var candidates: CandidateFile { CandidateFile(path: directory + "/gossip-peers.json") }

    /// Whether this node has been part of a cluster before.
    var knowsPeers: Bool { (try? candidates.read().isEmpty) == false }

    private var epochFile: String { directory + "/gossip-epoch" }

    /// Returns the saved key epoch, which selects the key derived from the passphrase, or nil if none was saved.
    ///
    /// - Throws: If the file does not contain a number.
    package func epoch() throws(UserError) -> UInt32? {
        guard FileManager.default.fileExists(atPath: epochFile) else { return nil }
        do {
            let text = String(decoding: try TextFile.read(epochFile, maxBytes: 64), as: UTF8.self)
            guard let epoch = UInt32(PlainText.trimmed(text, \.isWhitespace)) else {
                throw TextFile.ReadError(why: "does not contain a number")
            }
            return epoch
        } catch {
            throw UserError(
                what: epochFile, why: (error as? TextFile.ReadError)?.why ?? "cannot be read",
                remedy: "write the key epoch to this file; 'GET /api/v1/cluster/keys' on another node shows it")
        }
    }

    package func save(epoch: UInt32) throws {
        try Data("\(epoch)\n".utf8).write(to: URL(filePath: epochFile), options: .atomic)
    }
}
