import Files
import HTTPServer
import JSON
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import Synchronization

/// Holds this node's invitations, and saves each change before it takes effect, so that no restart brings back a use.
final class InvitationStore: ServerPart {
    struct Counts: Sendable, MetricSet {
        static let metricPrefix: String = "regdns_invitations_"

        @Metric(.gauge("open", "Invitations of this node that can be used.")) var open: Int = 0
        @Metric(.counter("admitted", "Nodes that this node has admitted.")) var admitted: Int = 0
        @Metric(.counter("rejected", "Invalid invitations that clients presented.")) var rejected: Int = 0
        @Metric(.counter("rate_limited", "Attempts to join that were refused after too many invalid invitations."))
        var rateLimited: Int = 0
    }

    private static let fileName: String = "invitations.json"
    private static let maxFileBytes: Int = 4 << 20

    /// Nil without a data directory.
    let directory: String?
    let counts: Mutex<Counts> = Mutex(Counts())
    private let clock: RegistryClock
    private let book: Mutex<InvitationBook>
    /// Held while a change is saved. Readers take only `book`, so they do not wait for the disk.
    private let writing: Mutex<Void> = Mutex(())

    init(directory: String?, clock: RegistryClock, logger: Logger) {
        self.directory = directory
        self.clock = clock
        book = Mutex(directory.map { Self.read($0 + "/" + Self.fileName, logger: logger) } ?? InvitationBook())
    }

    var current: InvitationBook {
        book.withLock { book in
            book.removeExpired(at: clock.unixMilliseconds() / 1_000)
            return book
        }
    }

    /// Applies a change, unless it cannot be saved.
    func change<Result>(_ body: (inout InvitationBook) throws(APIError) -> Result) throws(APIError) -> Result {
        var result: Result?
        try writing.withLock { (_) throws(APIError) in
            let old: InvitationBook = current
            var new: InvitationBook = old
            result = try body(&new)
            guard new != old else { return }
            try save(new)
            book.withLock { [new] in $0 = new }
        }
        guard let result else { preconditionFailure("the change has either returned or thrown") }
        return result
    }

    /// Returns whether the invitation existed. A full disk must not keep a leaked invitation valid, so all invitations
    /// are cancelled if the change cannot be saved.
    func cancel(id: String) -> Bool {
        if let existed = try? change({ $0.cancel(id: id) }) { return existed }
        writing.withLock { _ in
            if let directory { FileOperations.remove(directory + "/" + Self.fileName) }
            book.withLock { $0 = InvitationBook() }
        }
        return true
    }

    func metrics() -> [MetricFamily] {
        var counts: Counts = counts.withLock { $0 }
        counts.open = current.open.count
        return counts.families()
    }

    private func save(_ book: InvitationBook) throws(APIError) {
        guard let directory else { return }
        let path: String = directory + "/" + Self.fileName
        // With an external store, nothing else may have needed the directory. A failure shows in the next step.
        _ = FileOperations.makeDirectory(directory)
        var file: StreamFile?
        do throws(StreamFile.Failure) {
            file = try StreamFile.writing(path)
            try file?.write(JSONValue.array(book.invitations.map(\.stored)).serialized())
            try file?.finish()
        } catch {
            file?.discard()
            throw APIError(
                .serviceUnavailable, "Failed to save the invitations", detail: "\(path): \(error.why.lowercased())")
        }
    }

    private static func read(_ path: String, logger: Logger) -> InvitationBook {
        var book = InvitationBook()
        guard FileStatus(path) != nil else { return book }
        do {
            let items: [JSONValue]? = try JSONValue.parse(TextFile.read(path, maxBytes: maxFileBytes)).arrayValue
            for item in items ?? [.null] {
                guard let invitation = Invitation(stored: item) else { throw TextFile.ReadError(why: "is damaged") }
                try book.add(invitation)
            }
            return book
        } catch {
            let why: String = (error as? TextFile.ReadError)?.why ?? "is damaged"
            logger.warning("\(path) \(why), so the invitations that this node has issued are no longer valid")
            return InvitationBook()
        }
    }
}
