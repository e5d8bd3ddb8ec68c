import APISupport
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle

/// Ends the open requests of revoked tokens, and writes again the revocations that the store has lost.
struct RevocationPart: ServerPart, Service {
    let list: RevocationList
    let openRequests: OpenRequests?
    let writer: any RegistryWriter
    /// Nil unless the nodes share an external store.
    let mark: EnforcementMark?
    let logger: Logger

    private static let interval: Duration = .seconds(1)

    func run() async {
        await cancelWhenGracefulShutdown {
            await withTaskGroup { group in
                // A store that does not respond must not delay this, so it has its own task.
                group.addTask { for await _ in list.changes { openRequests?.revalidate() } }
                var mark: EnforcementMark? = mark
                repeat {
                    await replaceLostRecords()
                    await mark?.renewIfDue(through: writer)
                } while (try? await Task.sleep(for: Self.interval)) != nil
            }
        }
    }

    func replaceLostRecords() async {
        var count = 0
        for revocation in list.lostRecords() {
            // The next pass tries again.
            guard (try? await writer.apply([revocation.put])) != nil else { break }
            count += 1
        }
        if count > 0 { logger.warning("restored revocations that the store had lost", metadata: ["count": "\(count)"]) }
    }

    func metrics() -> [MetricFamily] {
        [.gauge("regdns_tokens_revocations", "Stored revocations of tokens and subjects.", list.stored.count)]
    }
}
