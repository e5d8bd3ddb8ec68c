import DNSClient
import Dispatch
import NIOCore

/// The results of a series of `getaddrinfo` calls.
struct SystemLookups: Sendable {
    /// The addresses of each call that returned. A failed call has none.
    var results: [Set<String>] = []
    /// Whether a further call was still running at the time limit.
    var didTimeOut: Bool = false

    var count: Int { results.count + (didTimeOut ? 1 : 0) }
    var addresses: Set<String> { Set(results.joined()) }
    var failureCount: Int { count - results.count { !$0.isEmpty } }

    /// Looks up the names in turn. On a slow network it stops early, but not before each name server has had a turn.
    static func run(_ names: [String], limit: Duration) async -> SystemLookups {
        let start: ContinuousClock.Instant = .now
        let queue = DispatchQueue(label: "regdns.getaddrinfo")
        var lookups = SystemLookups()
        for name in names where !lookups.didTimeOut {
            let elapsed: Duration = .now - start
            if elapsed > limit / 3, lookups.count >= ResolvConf.maxNameservers { break }
            let addresses: [SocketAddress]? = await withTimeLimit(limit - elapsed) {
                await withCheckedContinuation { (continuation: CheckedContinuation<[SocketAddress], Never>) in
                    queue.async {
                        continuation.resume(returning: (try? SystemResolver.addresses(of: name).get()) ?? [])
                    }
                }
            }
            if let addresses { lookups.results.append(Set(addresses.compactMap(\.ipAddress))) }
            lookups.didTimeOut = addresses == nil
        }
        return lookups
    }
}
