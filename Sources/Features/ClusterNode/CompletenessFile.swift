import Files
import FoundationEssentials
import Logging
import RegistryStore
import Synchronization

/// Persists the gaps that outlast a restart, as their names in the file `completeness` of the data directory. Older
/// releases ignore the file.
final class CompletenessFile: Sendable {
    private static let persistedGaps: [Completeness.Gap] = [.refusedEntries, .neverSynced]
    private static let complete = "complete"

    private let path: String
    private let logger: Logger
    /// The text that was last written, and the text that last failed, so that a failure is logged once.
    private let state = Mutex<(saved: String?, failed: String?)>((nil, nil))

    init(_ directory: String, logger: Logger) {
        path = Self.path(in: directory)
        self.logger = logger
    }

    private static func path(in directory: String) -> String { directory + "/completeness" }

    /// Returns the gaps that a node starts with.
    ///
    /// - Parameter startsEmpty: Whether the node expects peers and has no entries.
    static func initialGaps(in directory: String?, startsEmpty: Bool) -> Set<Completeness.Gap> {
        let bytes = directory.flatMap { try? TextFile.read(path(in: $0), maxBytes: 256) } ?? []
        let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).map(String.init)
        let gaps = Set(persistedGaps.filter { words.contains($0.name) })
        return gaps.isEmpty && startsEmpty && !words.contains(complete) ? [.neverSynced] : gaps
    }

    /// Writes the file if the gaps have changed. It blocks until the disk has it.
    ///
    /// - Parameter isConfirmed: Whether a peer or the operator vouches for the data. Otherwise a node without gaps
    ///   only expects no peers, which its next start may change.
    /// - Returns: False if the file cannot be written.
    @discardableResult
    func save(_ completeness: Completeness, isConfirmed: Bool) -> Bool {
        state.withLock { state in
            let names = Self.persistedGaps.filter(completeness.has).map(\.name)
            // An earlier confirmation stays valid.
            guard !names.isEmpty || isConfirmed || state.saved?.contains(Self.complete) == false else { return true }
            let text = (names.isEmpty && isConfirmed ? [Self.complete] : names).map { $0 + "\n" }.joined()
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
