import DNSWire

/// Excludes from `ForwardCache` the responses whose CNAME chain leads to a name with another route, such as one of
/// ours. Worker threads would serve them unchanged, whereas `DeferredAnswers` resolves the rest of the chain again.
///
/// It has at most one entry for each response in the cache.
struct CachedChains {
    private var router: RouteSelector?
    /// The CNAME targets of the published responses that have any.
    private var targets: [QuestionKey: [[UInt8]]] = [:]

    /// Returns whether a response with these CNAME targets may be published, and tracks them if so.
    mutating func admit(_ key: QuestionKey, targets chain: [[UInt8]]) -> Bool {
        guard !chain.isEmpty, !isDiverted(key, chain) else {
            remove(key)
            return chain.isEmpty
        }
        targets[key] = chain
        return true
    }

    mutating func remove(_ key: QuestionKey) {
        if !targets.isEmpty { targets[key] = nil }
    }

    /// Applies new routes, and returns the keys of the published responses that must now be removed.
    mutating func use(_ router: RouteSelector) -> [QuestionKey] {
        self.router = router
        return targets.filter { isDiverted($0.key, $0.value) }.map(\.key)
    }

    private func isDiverted(_ key: QuestionKey, _ chain: [[UInt8]]) -> Bool {
        router?.divertsChain(from: Array(key.name.dropLast()), through: chain, type: key.type) ?? false
    }
}
