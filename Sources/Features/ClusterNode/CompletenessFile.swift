import Files
import FoundationEssentials
import Logging
import RegistryStore
import Replication
import Synchronization

/// Persists the gaps that outlast a restart, as their names in the file `completeness` of the data directory. Without
/// gaps, the file has the word `complete`, and `synced` or `declared`. Readers ignore words that they do not know.
final class CompletenessFile: Sendable {
    private static let persistedGaps: [Completeness.Gap] = [.refusedEntries, .neverSynced]
    private static let complete: String = "complete"
    private static let synced: String = "synced"
    private static let declared: String = "declared"

    private let path: String
    private let logger: Logger
    /// The text that was last written, and the text that last failed, so that a failure is logged once.
    private let state = Mutex<(saved: String?, failed: String?)>((nil, nil))

    init(_ directory: String, logger: Logger) {
        path = Self.path(in: directory)
        self.logger = logger
    }

    private static func path(in directory: String) -> String { directory + "/completeness" }

    /// What the previous run saved.
    struct Content {
        private let words: [String]

        init(in directory: String?) {
            let bytes: [UInt8] = directory.flatMap { try? TextFile.read(path(in: $0), maxBytes: 256) } ?? []
            words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).map(String.init)
        }

        /// Returns the gaps that a node starts with.
        ///
        /// - Parameter startsEmpty: Whether the node expects peers and has no entries.
        func gaps(startsEmpty: Bool) -> Set<Completeness.Gap> {
            let gaps = Set(persistedGaps.filter { words.contains($0.name) })
            return gaps.isEmpty && startsEmpty && !words.contains(complete) ? [.neverSynced] : gaps
        }

        /// Releases up to 0.4.0 do not save who confirmed the data. It was the operator if the node never had a peer.
        func isDeclared(knowsPeers: Bool) -> Bool { words.contains(declared) || words == [complete] && !knowsPeers }
    }

    /// Writes the file if its content has changed. It blocks until the disk has it.
    ///
    /// - Returns: False if the file cannot be written.
    @discardableResult
    func save(_ completeness: Completeness, _ confirmation: DataConfirmation) -> Bool {
        state.withLock { state in
            var words: [String] = Self.persistedGaps.filter(completeness.has).map(\.name)
            if words.isEmpty, confirmation == .synced || confirmation == .declared {
                words = [Self.complete, confirmation == .synced ? Self.synced : Self.declared]
            }
            // An earlier confirmation stays valid. A node without one may only expect no peers, which its next start
            // can change.
            guard !words.isEmpty || state.saved?.contains(Self.complete) == false else { return true }
            let text: String = words.map { $0 + "\n" }.joined()
            guard text != state.saved else { return true }
            do {
                if !FileManager.default.fileExists(atPath: path) { try Data().write(to: URL(filePath: path)) }
                try DurableFile.replace(path, with: Array(text.utf8))
                state = (text, nil)
            } catch {
                if state.failed != text {
                    logger.error(
                        "failed to save whether this node is complete",
                        metadata: ["file": "\(path)", "reason": "\(error)"])
                }
                state.failed = text
            }
            return state.failed == nil
        }
    }
}
