package import DNSWire
package import RegistryStore

/// The flags of a query that affect how it is resolved.
package struct QueryFlags {
    package var isRecursionDesired = true
    /// Whether the query has the loop option, which a server adds when it forwards a query to a stub zone.
    var isFromStubZone = false
    package var isCheckingDisabled = false
}

/// The working state for resolving one query from the view.
package struct Lookup {
    /// A sample cannot show that the whole set belongs to one service, so only the name's own policy may apply to it.
    struct Sample {
        /// The service that the name's first label spells, if it has a policy.
        let service: ServiceKey?
    }

    package let inputs: LookupInputs
    /// The lowercased query name in wire format. It is replaced while an alias target is resolved like a query.
    package var queryName: [UInt8]
    /// The query type. For an ANY query, this is set to each candidate type in turn.
    package var type: RRType
    var locality = LocalityContext()
    /// The tenant whose names the response may show. See `Domains`.
    package var tenant: Int?
    package var flags = QueryFlags()
    /// Another server's response to the query itself, if its CNAME chain may continue on another route.
    package let forwardedAnswer: ExternalAnswer?
    /// The names that were followed before `queryName`, while it is an alias target.
    package var outerChain: [[UInt8]] = []
    /// False if the response may differ between clients, or must not be cached for another reason.
    package var isCacheable = true
    /// The tree node for the query name when the lookup began.
    var node: NameNode?
    /// Whether a name was removed before its registrations could be read.
    var hasLostName = false
    /// The number of tree names visited so far.
    package var steps = 0
    /// How many names the calling thread can afford to visit; nil for no limit.
    package var stepBudget: Int?
    /// Set when a walk was skipped because of `stepBudget`. The result is then incomplete and must be discarded.
    package var slowPriority: SlowQueryQueue.Priority?
    /// The scope of the service whose size made the lookup slow, as far as it is known.
    var slowScope: ChangeScope = .anyChange
    /// Whether the result goes directly to the client of an A or AAAA query, so that it may have `Sections.addresses`.
    var acceptsAddressList: Bool = false
    /// Set when an RRset could not be signed. The result must then be discarded.
    package var missingSignature: MissingSignature?
    /// Whether clients can invent any number of names of this form that all need the same walk.
    package var isOpenEnded = false
    /// Whether a name was looked up in a `RecordProvider` that has yet to be loaded.
    var awaitsProvider = false
    /// Whether a name needed the copy of a site that has yet to be loaded.
    var awaitsSite: Bool = false
    /// The highest ancestor of the query name that a provided domain lacks, if NXDOMAIN may be cached there.
    var deniedName: [UInt8]?
    /// The questions that must be forwarded before the response can be completed.
    package var missing: Set<ExternalQuestion> = []
    /// Whether a registration has an address, even if it is not of the queried family.
    var hasFoundAddress: Bool = false
    /// What the response depends on outside the query name's subtree.
    package var dependencies = Dependencies()
    /// When the response must be recomposed, in monotonic milliseconds. Set for samples of large sets, for example.
    package var validUntil = Int64.max
    /// The limit on the TTL of a negative response, in seconds. See `Resolver.limitNegativeTTL`.
    var maxNegativeTTL: UInt32 = .max
    /// Whether the response depends on `UnavailableNames`.
    var readsUnavailableNames: Bool = false
    /// Whether records were omitted, which sets TC.
    package var isPartial = false
    /// False if the response is a sample of a set that has explicit SRV weights.
    var scalesWeights = true
    /// Set from reading a sample until its policy is looked up, if there are policies.
    var sample: Sample?
    /// How long the response for a large set is cached.
    var sampleMilliseconds: Int64 = Resolver.sampleMilliseconds
    /// The priorities of the zone file's SRV records at the name being resolved; their weights count as explicit.
    package var zoneFilePriorities: Set<Int> = []
    /// The number of aliases that may still be followed. This stops aliases to large sets of aliases from multiplying
    /// the work.
    var chainBudget = 1024
    /// Collects the explanation of the response. Nil for ordinary DNS queries.
    package var notes: (any LookupObserver)?

    package init(queryName: [UInt8], type: RRType, tenant: Int?, inputs: LookupInputs) {
        self.queryName = queryName
        self.type = type
        self.tenant = tenant
        self.inputs = inputs
        forwardedAnswer =
            inputs.externals.isEmpty ? nil : inputs.externals[ExternalQuestion(name: queryName, type: type)]
    }

    /// Lets the response be cached only until a scope changes.
    package mutating func depend(on scope: ChangeScope) { dependencies.insert(scope) }

    /// The same for the data at and below a lowercased name, which need not exist.
    package mutating func depend(onName name: [UInt8]) { dependencies.insert(ChangeScope(name: name)) }

    /// Returns `record` with its TTL and lease limited to those of `other`.
    mutating func shorter(_ record: PlainRecord, _ other: PlainRecord) -> PlainRecord {
        var record = record
        record.ttl = min(record.ttl, other.ttl)
        let slots = (record.deadlineSlot, other.deadlineSlot)
        if slots.0 == LeaseDeadlines.none {
            record.deadlineSlot = slots.1
        } else if slots.1 != LeaseDeadlines.none, slots.0 != slots.1 {
            // A record can track only one lease. Either one may be renewed, so recompose soon.
            validUntil = min(validUntil, inputs.now + 1000)
            let left = inputs.deadlines.answerMilliseconds(slots.0, now: inputs.now)
            if inputs.deadlines.answerMilliseconds(slots.1, now: inputs.now) < left { record.deadlineSlot = slots.1 }
        }
        return record
    }

    /// Removes and returns `notes`, so that additional records don't appear in the explanation. The caller restores
    /// them afterwards.
    package mutating func suspendNotes() -> (any LookupObserver)? {
        guard let notes else { return nil }
        self.notes = nil
        return notes
    }

    /// Returns the slot of the lease that ends later.
    func longerLease(_ slot: UInt32, _ other: UInt32) -> UInt32 {
        guard slot != LeaseDeadlines.none, slot != other else { return slot }
        guard other != LeaseDeadlines.none else { return other }
        let left: Int64 = inputs.deadlines.answerMilliseconds(slot, now: inputs.now)
        return inputs.deadlines.answerMilliseconds(other, now: inputs.now) > left ? other : slot
    }

    /// Lets the response for a large set be cached only briefly, so that its order changes.
    mutating func markLarge() { validUntil = min(validUntil, inputs.now + sampleMilliseconds) }

    /// Marks the response as a sample of a larger set, so that it is cached only briefly.
    package mutating func markSampled() {
        isPartial = true
        let lifetime = inputs.variant == .dnssec ? Self.signedSampleMilliseconds : sampleMilliseconds
        validUntil = min(validUntil, inputs.now + lifetime)
    }

    /// Every sample needs a new signature, and its client repeats the query over TCP, so it is cached for longer.
    private static let signedSampleMilliseconds: Int64 = 1000

    /// The approximate limit on tree names visited for one query, including all aliases that it follows.
    private static let maxSteps = 16 * ViewTree.maxNamesPerRead

    var hasStepsLeft: Bool { steps < Self.maxSteps }

    /// Whether `count` more steps fit into the step budget. If not, marks the lookup as slow.
    ///
    /// - Parameter scope: That of the service that the steps are for. See `SlowQueryQueue`.
    package mutating func canAfford(
        steps count: Int, of scope: ChangeScope = .anyChange, priority: SlowQueryQueue.Priority = .high
    ) -> Bool {
        guard let stepBudget else { return true }
        if slowPriority == nil, steps + count > stepBudget {
            (slowPriority, slowScope) = (isOpenEnded ? .low : priority, scope)
        }
        return slowPriority == nil
    }

    /// Returns the TTL for the SOA, NSEC and NSEC3 records of a negative response from a zone.
    package func negativeTTL(in zone: ServedZone.Authority) -> UInt32 { min(zone.negativeTTL, maxNegativeTTL) }
}

/// The result of a lookup, before it is encoded as a response.
package enum LookupResult {
    /// Zero or more records. If a location is given, the response is cached there.
    case sections(Sections, NameLocation?)
    case nxdomain(zone: Int)
    /// The name is outside our zones, or delegated.
    case forward
}

/// The outcome of resolving a query.
package enum ComposedResult {
    /// Records or NODATA. If `location` is given, the response is cached there.
    case answer(ComposedAnswer, location: NameLocation?)
    case nxdomain(zone: Int)
    /// The name is outside our zones.
    case forward
    /// The name is ours, but these questions must be forwarded first.
    case external(MissingAnswers)

    /// Whether the result is NXDOMAIN or NODATA.
    var isNegative: Bool {
        switch self {
        case .answer(let answer, _): answer.isNoData
        case .nxdomain: true
        case .forward, .external: false
        }
    }
}

/// The record sections of a response.
package struct Sections {
    package var answers: [PlainRecord] = []
    package var authorities: [PlainRecord] = []
    package var additionals: [PlainRecord] = []
    /// A compact alternative to `answers`, for the A records of a large service. See `Lookup.acceptsAddressList`.
    var addresses: [ComposedAnswer.Address] = []
    /// Whether all answers share one TTL, capped by the configured TTL, as in SkyDNS. False for zone data and for
    /// alias chains that SkyDNS does not support.
    package var unifiesTTL = true
    var isAuthoritative = true
    /// False if the answers must stay in order even with `--round-robin`.
    package var rotates = true
    /// Whether UDP clients without EDNS get only a few of the answers, as in Consul.
    package var limitsAnswerCount = false
    /// The status of the last name, if the answers are an alias chain or empty.
    package var end = ChainEnd.records
    /// The policy whose weights and max-answers apply to the answers that are not aliases.
    package var policy: RoutingPolicy?

    package init(
        answers: [PlainRecord] = [], authorities: [PlainRecord] = [], additionals: [PlainRecord] = [],
        unifiesTTL: Bool = true, isAuthoritative: Bool = true, end: ChainEnd = .records
    ) {
        (self.answers, self.authorities, self.additionals) = (answers, authorities, additionals)
        (self.unifiesTTL, self.isAuthoritative, self.end) = (unifiesTTL, isAuthoritative, end)
    }
}

/// The data at one name: registrations, zone file records and dynamic records.
package struct NameLocation {
    /// The tree node, if there are registrations at or below the name.
    package var node: NameNode?
    package var file: ZoneNode?
    /// The dynamic records, if there are any at or below the name.
    package var dynamic: DynamicRRsets?
    /// Whether the query is a wildcard for everything below `node`. See `WildcardPattern.cacheType`.
    var isWildcard = false
    /// Set if the responses are cached in `SynthesizedNames`.
    var synthesized: SynthesizedNames.Kind?
    /// The zone of a `ZoneName` whose response is cached at the `node` of its service.
    var namedZone: [UInt8]?
    var site: SiteContent?

    /// Whether this site has no data at the name.
    var isEmpty: Bool { node == nil && file == nil && dynamic == nil }

    package static var synthesized: NameLocation { NameLocation(synthesized: .registry) }
    static var provided: NameLocation { NameLocation(synthesized: .provided) }

    /// Returns a location that has only dynamic records.
    package static func only(_ dynamic: DynamicRRsets?) -> NameLocation { NameLocation(dynamic: dynamic) }
}
