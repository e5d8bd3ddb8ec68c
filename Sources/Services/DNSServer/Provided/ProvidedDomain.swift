package import DNSWire
import Synchronization

/// A domain whose records come from another module's `RecordProvider` instead of the registry.
///
/// Changes are numbered. Each scope stores the number of its last change, and each cached response the number that was
/// current before its data was read. A response is valid until its scope has a later change.
///
/// SAFETY: `lastChanges` has `ChangeScope.count` initialized elements for the lifetime of this object, and every index
/// is masked to that range.
@safe
package final class ProvidedDomain: NameScheme, @unchecked Sendable {
    package let name: OwnerName
    package let summary: String
    package let source: AnswerSource
    let provider: any RecordProvider
    private let ttlSeconds: Atomic<UInt32>
    private let changes = Atomic<UInt64>(0)
    private let lastChanges: UnsafeMutablePointer<Atomic<UInt64>>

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
        unsafe lastChanges = .allocate(capacity: ChangeScope.count)
        for index in 0..<ChangeScope.count { unsafe (lastChanges + index).initialize(to: Atomic(0)) }
    }

    deinit {
        unsafe lastChanges.deinitialize(count: ChangeScope.count)
        unsafe lastChanges.deallocate()
    }

    /// Invalidates the cached responses of `scopes`. Call this after the provider's data has changed.
    package func invalidate(_ scopes: some Sequence<ChangeScope>) {
        let change = changes.add(1, ordering: .sequentiallyConsistent).newValue
        for scope in scopes { unsafe lastChanges[Int(scope.number)].max(change, ordering: .releasing) }
    }

    /// Changes the TTL, and invalidates all cached responses of `view`.
    package func setTTL(_ seconds: UInt32, in view: DNSView) {
        ttlSeconds.store(seconds, ordering: .releasing)
        view.changeAuthority(rebuilding: true) { _ in }
    }

    var ttl: UInt32 { ttlSeconds.load(ordering: .acquiring) }

    /// The number of the latest change. Read it before the provider's data.
    var changeCount: UInt64 { changes.load(ordering: .sequentiallyConsistent) }

    /// Returns the number of the latest change in the scope with this number.
    @inline(__always)
    func lastChange(inScope number: UInt32) -> UInt64 {
        unsafe lastChanges[Int(number) & (ChangeScope.count - 1)].load(ordering: .acquiring)
    }

    // MARK: NameScheme

    package var permanentNames: [[UInt8]] { [] }

    /// It is not a registry domain, so its names resolve whatever the state of the registry is.
    package var authority: ServedZone.Authority {
        let ttl = ttl
        return ServedZone.Authority(apex: name.wire, timers: (7_200, 1_800, 86_400, ttl), ttl: ttl, isDomain: false)
    }

}
