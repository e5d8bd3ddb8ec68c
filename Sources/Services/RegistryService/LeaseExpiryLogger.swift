import Logging
import RegistryStore
import Synchronization

/// Logs instances whose leases expired, so that operators can find out why an instance disappeared.
///
/// A few expiries get a line each, and larger numbers share one line. At most `maxLines` lines are written per second.
final class LeaseExpiryLogger: RegistryObserver {
    static let maxLines = 5

    private struct State {
        var count = 0
        /// The first expired entries, up to `maxLines`.
        var first: [Entry] = []
    }

    private let state = Mutex(State())

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        // Use a span, because copying would touch every entry of a large batch.
        let changes = batch.changes.span
        for index in changes.indices where changes[index].kind == .expiry {
            // Do not log keys that are not instances. Locks, for example, expire all the time.
            guard changes[index].current == nil, let entry = changes[index].previous, entry.registration != nil else {
                continue
            }
            // The caller of `Intent.expire`, and a store that has lost keys, log the reason themselves.
            guard entry.lease != nil, changes[index].removalCause != .lost else { continue }
            state.withLock { state in
                state.count += 1
                if state.first.count < Self.maxLines { state.first.append(entry) }
            }
        }
    }

    /// Logs the expiries since the last call.
    func log(_ logger: Logger) {
        let ended = state.withLock { state in
            defer { state = State() }
            return state
        }
        guard ended.count > ended.first.count else {
            for entry in ended.first {
                logger.info("instance expired: lease was not renewed", metadata: Self.fields(entry))
            }
            return
        }
        logger.info(
            "instances expired: leases were not renewed",
            metadata: [
                "count": "\(ended.count)",
                "first": "\(ended.first.map(Self.name).joined(separator: ", "))",
            ])
    }

    private static func fields(_ entry: Entry) -> Logger.Metadata {
        guard let identity = entry.identity else { return ["key": "\(name(entry))"] }
        var fields: Logger.Metadata = ["service": "\(identity.service)", "id": "\(identity.id)"]
        if let registration = entry.registration {
            let endpoint = SkyDNSMessage.defaultEndpoint(registration.host, registration.port)
            fields["endpoint"] = "\(registration.instance?.endpoint ?? endpoint)"
        }
        return fields
    }

    private static func name(_ entry: Entry) -> String {
        entry.identity.map { "\($0.service)/\($0.id)" } ?? String(decoding: entry.key, as: UTF8.self)
    }
}
