import DNSWire
import RegistryStore
import Synchronization

/// Composes responses that are not cached.
extension DNSView {
    /// The result of the slow path.
    enum Reply {
        /// A cached response, valid until the caller leaves its epoch.
        case published(AnswerBlock)
        /// An uncached response, which the caller must free. One that `isCacheable` was outdated or found no room.
        case composed(AnswerBlock, isCacheable: Bool)
        /// `maxTTL` limits the zone's negative TTL, in seconds.
        case nxdomain(zone: Int, maxTTL: UInt32 = .max)
        /// The name is outside our zones, or delegated.
        case forward
        /// The name is ours, but its data is currently unavailable.
        case failure(ExtendedErrorCode)
        /// The name is ours, but these questions must be forwarded first.
        case external(MissingAnswers)
        /// The response needs more work than the step budget allows.
        case slow(SlowQueryQueue.Lane)
        /// The response needs a signature that is not cached.
        case sign(SlowQueryQueue.Priority)
    }

    /// Resolves a lowercased query name and caches the response if possible.
    ///
    /// Call this inside an epoch, after checking that `client` may query the domain. `zones` is set to the table that
    /// the reply's zone numbers refer to.
    ///
    /// - Parameter located: The address that gives the client its locality, if that is not its own.
    func resolve(
        _ queryName: [UInt8], _ type: RRType, variant: ResponseVariant, client: IPAddress,
        locatedAt located: IPAddress? = nil, deadlines: LeaseDeadlines, now: Int64, unixSeconds: Int64,
        externals: [ExternalQuestion: ExternalAnswer] = [:], stepBudget: Int? = nil,
        flags: QueryFlags = QueryFlags(), maySign: Bool = false, stubs: StubMatcher? = nil, zones: inout ZoneReader,
        notes: (any LookupObserver)? = nil
    ) -> Reply {
        var isLast = false
        while true {
            let base = self.base
            zones = base.zones.reader
            var inputs = LookupInputs(
                client: client, deadlines: deadlines, now: now, unixSeconds: unixSeconds, externals: externals)
            inputs.variant = variant
            inputs.maySign = maySign
            inputs.caller = notes?.caller
            inputs.knowsRegistry = base.hasContent && isRegistryCurrent(now: now)
            inputs.awaitsSource = awaitsSource
            inputs.lacksEntries = lacksEntries
            var lookup = Lookup(
                queryName: queryName, type: type, tenant: domains.tenant(ofName: queryName), inputs: inputs)
            lookup.locality.origin = .address(located ?? client)
            lookup.stepBudget = stepBudget
            lookup.flags = flags
            lookup.maxNegativeTTL = base.zones.authoritySettings.maxNegativeTTL
            if let notes {
                notes.begin()
                lookup.notes = notes
            }
            let resolver = self.resolver(base, stubs: stubs, &lookup)
            if !lookup.inputs.knowsRegistry, resolver.isInRegistryDomain(queryName), lookup.forwardedAnswer == nil,
                base.zones.hosts?.contains(queryName) != true
            {
                return .failure(.notReady)
            }
            let signer = variant == .dnssec ? base.zones.signing : nil
            var resolution = signer?.resolve(&lookup, using: resolver) ?? resolver.resolve(&lookup)
            if let priority = lookup.slowPriority {
                return .slow(.init(priority: Self.isCacheable(type) ? priority : .low, scope: lookup.slowScope))
            }
            // The response took several tree reads and may mix states from before and after a change. Retry once.
            if !isLast,
                lookup.hasLostName && changeCount != base.changes || hasChanged(lookup.dependencies, since: base)
            {
                isLast = true
                continue
            }
            if resolver.isUnreliableNegative(resolution, &lookup) { return .failure(.invalidData) }
            if resolver.mayDenyUnknownEntry(resolution, &lookup) {
                // An update client finds the zone of a new name with an SOA query, to which no entry has an answer.
                guard type == .soa, signer == nil, base.zones.authoritySettings.allowsUpdates else {
                    return .failure(.notReady)
                }
                resolution = .answer(.noData(.soa), location: nil)
            }
            if lookup.awaitsProvider || lookup.awaitsSite, case .answer(let answer, _) = resolution,
                answer.rcode == .servFail
            {
                return .failure(.notReady)
            }
            if resolution.isNegative { resolver.limitNegativeTTL(of: queryName, types: [type], &lookup) }
            if let signer {
                resolution = signer.addingProof(to: resolution, &lookup, using: resolver)
                if let priority = lookup.slowPriority {
                    return .slow(.init(priority: priority, scope: lookup.slowScope))
                }
            }
            switch lookup.missingSignature {
            case .notCached(let priority)?: return .sign(priority)
            case .signingFailed?: return .failure(.other)
            case nil: break
            }
            switch resolution {
            case .nxdomain(let zone):
                cacheDenial(lookup, zone: zone, base)
                return .nxdomain(zone: zone, maxTTL: lookup.maxNegativeTTL)
            case .forward: return .forward
            case .external(let missing): return .external(missing)
            case .answer(let answer, let location):
                let parent = type == .ds ? resolver.parentZone(ofApex: queryName) : nil
                return reply(answer, location, zone: parent ?? resolver.zone(of: queryName), lookup, base)
            }
        }
    }

    private func hasChanged(_ dependencies: Dependencies, since base: Base) -> Bool {
        !dependencies.isEmpty && changeCount != base.changes
            && !scopeChanges.areUnchanged(dependencies.numbers, since: base.changes)
    }

    /// Caches NXDOMAIN at the highest missing ancestor in a provided domain, so that one entry such as
    /// `com.svc.cluster.local` covers every name that a search path produces below it.
    private func cacheDenial(_ lookup: Lookup, zone: Int, _ base: Base) {
        guard let name = lookup.deniedName else { return }
        var answer: ComposedAnswer = .noData(SynthesizedNames.missingType)
        answer.zone = (UInt32(truncatingIfNeeded: zone), base.zones.stamp(zone))
        answer.stamp = (lookup.dependencies, base.changes)
        let block: AnswerBlock = AnswerBlock.make(answer)
        // SAFETY: nothing else refers to a block that was not published.
        if !publish(denial: block, at: name) { unsafe block.free() }
    }

    /// Creates a resolver for the snapshot `base`, and sets `lookup.node`.
    package func resolver(_ base: Base, stubs: StubMatcher? = nil, _ lookup: inout Lookup) -> Resolver {
        lookup.node = table.find(lookup.queryName)
        let configuration = configuration
        return Resolver(
            view: self, zones: base.zones, configuration: configuration, domains: domains, names: names,
            router: RouteSelector(zones: base.zones, table: table, stubs: stubs, configuration: configuration),
            hasPolicies: base.hasPolicies, changes: base.changes)
    }

    /// Packs a response, and publishes it if it is cacheable and its inputs have not changed since `base`.
    func reply(
        _ answer: ComposedAnswer, _ location: NameLocation?, zone: Int?, _ lookup: Lookup, _ base: Base
    ) -> Reply {
        var answer = answer
        answer.variant = lookup.inputs.variant
        if answer.isNoData, lookup.maxNegativeTTL != .max { answer.uniformTTLCap = lookup.maxNegativeTTL }
        // A reverse name outside all zones has dependencies, which include the zones, so any zone's stamp will do.
        let zone = zone ?? (location?.dynamic == nil && location?.synthesized == nil ? nil : 0)
        if let zone { answer.zone = (UInt32(truncatingIfNeeded: zone), base.zones.stamp(zone)) }
        var dependencies: Dependencies = lookup.dependencies
        if dependencies.isEmpty, location?.synthesized != nil { dependencies.insert(.anyChange) }
        if !dependencies.isEmpty { answer.stamp = (dependencies, base.changes) }
        let cacheType = location.flatMap { Self.cacheType(lookup, at: $0) }
        if let cacheType { answer.type = cacheType }
        let audience: Audience? = location?.namedZone.map(Audience.namedZone) ?? lookup.locality.audience
        let block = audience.map { LocalAnswer.make(answer, for: $0) } ?? AnswerBlock.make(answer)
        guard zone != nil, let location, cacheType != nil else { return .composed(block, isCacheable: false) }
        return publish(block, lookup, at: location, base) ? .published(block) : .composed(block, isCacheable: true)
    }

    /// Returns the type under which a response is cached at `location`, or nil if it is not cached.
    private static func cacheType(_ lookup: Lookup, at location: NameLocation) -> RRType? {
        guard location.isWildcard else { return isCacheable(lookup.type) ? lookup.type : nil }
        return WildcardPattern.cacheType(lookup)
    }

    /// Whether responses of this type are cached. A fixed set keeps clients from growing a name's list without limit.
    static func isCacheable(_ type: RRType) -> Bool {
        switch type {
        case .a, .aaaa, .srv, .txt, .mx, .cname, .ptr, .ns, .hinfo, .svcb, .https, .dnskey, .ds, .cds, .cdnskey, .dhcid,
            .any:
            true
        default: false
        }
    }

    /// Runs `body` inside an epoch, for a caller that has no engine. Calls take turns. Returns nil if there is no free
    /// reader slot.
    package func withEpoch<Result>(_ body: () -> Result?) -> Result? {
        var result: Result?
        spareReader.withLock { reader in
            if reader == nil { reader = epochs.register() }
            guard let reader else { return }
            epochs.enter(reader)
            defer { epochs.leave(reader) }
            result = body()
        }
        return result
    }
}
