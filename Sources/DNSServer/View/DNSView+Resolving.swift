import DNSWire
import RegistryStore

/// Answers that nobody has asked for since their names changed.
extension DNSView {
    /// How the cold path answered.
    enum Reply {
        /// Published: valid until the caller leaves its epoch.
        case published(AnswerBlock)
        /// For this question alone: the caller frees it.
        case composed(AnswerBlock)
        case nxdomain(zone: Int)
        case forward
        /// Ours, but what there is cannot be told now.
        case failure(ExtendedErrorCode)
        case external(Set<ExternalQuestion>)
        /// The response needs more work than the step budget allows.
        case slow(SlowQueryQueue.Priority)
    }

    /// Answers a folded question from the tree, and publishes the answer where it may be kept. Inside an epoch: `zones`
    /// becomes the table whose numbers the reply has. `client` may ask for the question's domain.
    func resolve(
        _ question: [UInt8], _ type: RRType, client: ClientAddress, deadlines: LeaseDeadlines, now: Int64,
        unixSeconds: Int64, externals: [ExternalQuestion: ExternalAnswer] = [:], stepBudget: Int? = nil,
        zones: inout ZoneReader, notes: AnswerNotes? = nil
    ) -> Reply {
        var isLast = false
        while true {
            let base = self.base
            zones = base.zones.reader
            var lookup = Lookup(
                question: question, type: type, client: client, tenant: domains.tenant(ofQuestion: question),
                deadlines: deadlines, now: now, unixSeconds: unixSeconds, externals: externals)
            lookup.stepBudget = stepBudget
            if let notes {
                notes.begin()
                lookup.notes = notes
            }
            // False: it is not filled yet, or nobody vouches for it.
            lookup.knowsRegistry = base.hasContent && isVouchedFor(now: now)
            lookup.awaitsSource = awaitsSource
            let resolver = self.resolver(base, &lookup)
            if !lookup.knowsRegistry, resolver.isOfRegistry(question) { return .failure(.notReady) }
            let resolution = resolver.resolve(&lookup)
            if let priority = lookup.slowPriority { return .slow(Self.isKept(type) ? priority : .low) }
            // Of what rests on several looks, one may be older than a change and the next one younger.
            if !isLast, lookup.dependsOnOthers || lookup.hasLostName, changeCount != base.changes {
                isLast = true
                continue
            }
            if resolver.isInDoubt(resolution, &lookup) { return .failure(.invalidData) }
            switch resolution {
            case .nxdomain where resolver.mayBeInUnreadSource(question, lookup): return .failure(.notReady)
            case .nxdomain(let zone): return .nxdomain(zone: zone)
            case .forward: return .forward
            case .external(let missing): return .external(missing)
            case .answer(let answer, let place):
                return reply(answer, place, zone: resolver.zone(of: question), lookup, base)
            }
        }
    }

    /// What answers a question from `base` on.
    func resolver(_ base: Base, _ lookup: inout Lookup) -> Resolver {
        lookup.node = table.find(lookup.question)
        return Resolver(
            view: self, zones: base.zones, configuration: configuration, domains: domains, names: names)
    }

    /// Publishes an answer if it may be kept, and nothing that it rests on has changed since `base`.
    func reply(
        _ answer: ComposedAnswer, _ place: Resolver.Place?, zone: Int?, _ lookup: Lookup, _ base: Base
    ) -> Reply {
        var answer = answer
        if let zone { answer.zone = (UInt32(truncatingIfNeeded: zone), base.zones.stamp(zone)) }
        if lookup.dependsOnOthers || place?.isAsked == true { answer.viewStamp = base.changes }
        let kept = place.flatMap { Self.keptType(lookup, at: $0) }
        if let kept { answer.type = kept }
        let block = AnswerBlock.make(answer)
        guard zone != nil, let place, kept != nil, publish(block, lookup, at: place, base) else {
            return .composed(block)
        }
        return .published(block)
    }

    /// Under which type an answer is kept at a place, if so.
    private static func keptType(_ lookup: Lookup, at place: Resolver.Place) -> RRType? {
        guard place.isWildcard else { return isKept(lookup.type) ? lookup.type : nil }
        return WildcardPattern.keptType(lookup)
    }

    /// Types whose answers are kept at a name: the list is bounded, whatever types strangers ask for.
    private static func isKept(_ type: RRType) -> Bool {
        switch type {
        case .a, .aaaa, .srv, .txt, .mx, .cname, .ptr, .ns, .hinfo, .svcb, .https, .dnskey, .ds, .any: true
        default: false
        }
    }
}
