package import DNSWire
import Synchronization

/// A domain whose records come from another module's `RecordProvider` instead of the registry.
package final class ProvidedDomain: NameScheme {
    package let name: OwnerName
    package let summary: String
    package let source: AnswerSource
    package let provider: any RecordProvider
    private let ttlSeconds: Atomic<UInt32>
    private let observers = Mutex<[@Sendable ([ChangeScope]) -> Void]>([])

    /// - Parameters:
    ///   - summary: What the names are called in explanations.
    ///   - ttl: The TTL of records and of negative responses, in seconds.
    package init(
        _ name: OwnerName, summary: String, source: AnswerSource = .local, ttl: UInt32, provider: any RecordProvider
    ) {
        self.name = name
        self.summary = summary
        self.source = source
        self.provider = provider
        ttlSeconds = Atomic(ttl)
    }

    /// Invalidates the cached responses of `scopes`. Call this after the provider's data has changed.
    package func invalidate(_ scopes: some Sequence<ChangeScope>) {
        let scopes: [ChangeScope] = scopes.map(own)
        for observer in observers.withLock({ $0 }) where !scopes.isEmpty { observer(scopes) }
    }

    /// Returns the view's scope for one of the provider's, which other providers may define too.
    func own(_ scope: ChangeScope) -> ChangeScope { ChangeScope([name.hashValue, Int(scope.number)]) }

    /// Passes the calls of `invalidate` on to a view that serves the domain.
    func attach(to view: DNSView) { observers.withLock { $0.append { [weak view] in view?.invalidate($0) } } }

    /// Changes the TTL, and invalidates all cached responses of `view`.
    package func setTTL(_ seconds: UInt32, in view: DNSView) {
        ttlSeconds.store(seconds, ordering: .releasing)
        view.changeAuthority(rebuilding: true) { _ in }
    }

    var ttl: UInt32 { ttlSeconds.load(ordering: .acquiring) }

    // MARK: NameScheme

    package var permanentNames: [[UInt8]] { [] }

    /// It is not a registry domain, so its names resolve whatever the state of the registry is.
    package var authority: ServedZone.Authority {
        let ttl = ttl
        return ServedZone.Authority(apex: name.wire, timers: (7_200, 1_800, 86_400, ttl), ttl: ttl, isDomain: false)
    }

}
