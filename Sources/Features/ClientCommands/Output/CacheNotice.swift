import Basics
import RegistryClient
import ServerRuntime
import Settings

/// How long DNS caches may still hold the addresses that `regdns drain` took out of service.
struct CacheNotice: Sendable {
    private(set) var seconds: Int64 = 0
    /// Whether the time rests on a guess of the server's `--ttl`.
    private var assumesDefaultTTL: Bool = false

    /// How much longer than a TTL the commands wait. nginx counts whole seconds, so it uses a response for up to one
    /// second more, and the other second lets the change reach other nodes, sites and proxies that poll.
    static let margin: Duration = .seconds(2)

    private static let defaultTTL: Int64 = 3600

    /// Includes one drain.
    ///
    /// - Parameter reported: The server's figure. Earlier releases have none, so it is derived from `instances`.
    mutating func add(_ reported: Duration?, of instances: [ServiceInstance]) {
        if let reported {
            seconds = max(seconds, reported.components.seconds)
            return
        }
        for instance in instances {
            let limit: Int64? = [instance.answerTTL, instance.lease].compactMap { $0?.components.seconds }.min()
            if limit == nil { assumesDefaultTTL = true }
            seconds = max(seconds, limit ?? Self.defaultTTL)
        }
    }

    /// Prints the notice, and then waits for that time and the margin if `waits` is set.
    func report(_ subject: String, waits: Bool) async {
        let time: String =
            DurationText.format(.seconds(seconds)) + (assumesDefaultTTL ? ", if the server has the default --ttl" : "")
        let wait: Duration = .seconds(seconds) + Self.margin
        let notice: UserError =
            seconds == 0
            ? UserError(what: subject, why: "is no longer in DNS caches", remedy: "there is no need to wait")
            : UserError(
                what: subject, why: "may stay in DNS caches for \(time)",
                remedy: waits ? "waiting \(DurationText.format(wait))" : "use --wait to wait that long")
        StandardStreams.printError(notice.description)
        if waits, seconds > 0 { try? await Task.sleep(for: wait) }
    }
}
