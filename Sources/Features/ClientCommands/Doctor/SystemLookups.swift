import Basics
import DNSClient
import Dispatch
import NIOCore

/// The results of a series of `getaddrinfo` calls.
struct SystemLookups: Sendable {
    /// The addresses of each call that returned. A failed call has none.
    var results: [Set<String>] = []
    /// Whether a further call was still running at the time limit.
    var didTimeOut: Bool = false
    var longest: Duration = .zero

    var count: Int { results.count + (didTimeOut ? 1 : 0) }
    var isSlow: Bool { longest >= .seconds(1) }
    var addresses: Set<String> { Set(results.joined()) }
    var failureCount: Int { count - results.count { !$0.isEmpty } }

    /// Looks up the names in turn. It starts no lookup that would probably exceed the limit.
    static func run(_ names: [String], limit: Duration) async -> SystemLookups {
        let start: ContinuousClock.Instant = .now
        let queue = DispatchQueue(label: "regdns.getaddrinfo")
        var lookups = SystemLookups()
        for name in names where !lookups.didTimeOut {
            let elapsed: Duration = .now - start
            if elapsed + lookups.longest * 2 > limit { break }
            let addresses: [SocketAddress]? = await withTimeLimit(limit - elapsed) {
                await withCheckedContinuation { (continuation: CheckedContinuation<[SocketAddress], Never>) in
                    queue.async {
                        continuation.resume(returning: (try? SystemResolver.addresses(of: name).get()) ?? [])
                    }
                }
            }
            if let addresses { lookups.results.append(Set(addresses.compactMap(\.ipAddress))) }
            lookups.longest = max(lookups.longest, .now - start - elapsed)
            lookups.didTimeOut = addresses == nil
        }
        return lookups
    }
}
