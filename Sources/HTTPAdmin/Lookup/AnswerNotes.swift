import DNSServer
import DNSWire
import RegistryStore
import Synchronization

/// Collects the facts behind a response while it is composed for `Explainer`.
///
/// The notes belong to one tenant and never include another tenant's registrations.
final class AnswerNotes: LookupObserver {
    /// A registration that the lookup found, and whether it was used.
    struct Candidate: Sendable {
        let member: NameMember
        /// The name that was searched, in tree labels. Nil if the registration was found by its address.
        var top: [UInt8]?
        var use = Use.undecided
        /// Its address or SRV records, from which a policy may select.
        var records: [PlainRecord] = []
        /// Why prefer-local selected it.
        var placement: String?
    }

    /// What became of a candidate.
    enum Use: Sendable {
        /// Not included so far, and no reason for that has been recorded.
        case undecided
        /// Included in the response.
        case answered
        /// Included as an SRV or MX record with this priority. `weights` is nil for MX.
        case served(priority: Int, weights: SRVWeights?)
        /// Omitted for this reason.
        case omitted(String)

        var isAnswered: Bool {
            switch self {
            case .answered, .served: true
            case .undecided, .omitted: false
            }
        }
    }

    struct Contents: Sendable {
        /// The candidates in the order they were found.
        var candidates: [Candidate] = []
        /// Maps each entry to its index in `candidates`.
        fileprivate var positions: [ObjectIdentifier: Int] = [:]
        /// The addresses of the SRV and MX targets that are host names, by lowercased name.
        var hostAddresses: [[UInt8]: [PlainRecord.Data]] = [:]
        var reasons: [AnswerReason] = []
        /// The texts of `reasons`, so that none is added twice.
        fileprivate var texts: Set<String> = []
        var source: AnswerSource?
        /// Whether the query contains SkyDNS wildcards.
        var isPattern = false
        var hasUniformTTL = false
        var awaitsSite: Bool = false
        /// True for a `_udp` query, false for `_tcp`, and nil otherwise.
        var isForUDP: Bool?
        /// Set if weights or max-answers apply to the response.
        var selection: Selection?
    }

    /// The maximum number of candidates, which equals the sample size.
    private static let maxCandidates = ViewTree.sampleMembers
    /// The maximum number of other reasons, such as aliases and records.
    private static let maxReasons = 100

    let domains: Domains
    let derivedNames: DerivedNames
    let queryName: [UInt8]
    let caller: Caller
    let locatedAddress: IPAddress
    let localities: LocalityMap
    /// Whether the tenant may see details, which is true unless the name is in another tenant's domain.
    let isOwn: Bool
    private let state = Mutex(Contents())
    /// The notes that `begin` starts from.
    private let initial = Mutex(Contents())

    /// - Parameter queryName: The lowercased query name.
    init(
        _ queryName: [UInt8], domains: Domains, derivedNames: DerivedNames, tenant: Int?,
        client: IPAddress = IPAddress.unspecified, locatedAt located: IPAddress? = nil, localities: LocalityMap = .empty
    ) {
        locatedAddress = located ?? client
        self.localities = localities
        caller = Caller(tenant: tenant, client: client)
        self.queryName = queryName
        self.domains = domains
        self.derivedNames = derivedNames
        isOwn = domains.owner(of: queryName).map { $0 == tenant } ?? true
    }

    var contents: Contents { state.withLock { $0 } }

    /// Resets the notes before the response is composed again.
    func begin() {
        let initial = initial.withLock { $0 }
        state.withLock { $0 = initial }
    }

    /// Makes `begin` retain the notes taken so far.
    func retain() {
        let contents = contents
        initial.withLock { $0 = contents }
    }

    func note(_ subject: NoteSubject, _ text: String) {
        guard isOwn else { return }
        state.withLock { state in
            guard state.reasons.count < Self.maxReasons, state.texts.insert(text).inserted else { return }
            state.reasons.append(AnswerReason(subject, text))
        }
    }

    func setSource(_ source: AnswerSource) { state.withLock { $0.source = $0.source ?? source } }

    // MARK: Registrations

    /// Records the registrations at or below a name, before any filtering.
    ///
    /// - Parameters:
    ///   - top: The node's original name.
    ///   - total: The size of the whole set, if `members` is a sample.
    func find(_ members: [NameMember], at node: NameNode, named top: [UInt8]?, of total: Int?) {
        let top = top ?? node.name
        if node.name != top { noteDerived(node.name, of: top) }
        if let total {
            note(
                .part,
                "\(text(top)) has \(total) instances; each response has a rotating sample of \(members.count).")
        }
        state.withLock { state in for member in members { _ = position(of: member, top, &state) } }
    }

    /// Notes the registrations below a name that its scope hides. Those in `included` are returned for another reason.
    func hide(
        _ members: [NameMember], by scope: ViewTree.Scope, at node: NameNode, keeping included: [NameMember],
        hasSiteFailover: Bool
    ) {
        guard !members.isEmpty else { return }
        let name = text(node.name)
        let why =
            switch scope.hidden {
            case _ where scope.isOverridden:
                "\(name) has a record from a zone file or a dynamic update, which overrides a tag of that name"
            case .tags where hasSiteFailover: "\(name) has a site-failover policy, which overrides a tag of that name"
            case .tags: "\(name) belongs to a Kubernetes namespace or instance, which overrides a tag of that name"
            case .everything: "\(name) is reserved for the service with exactly that name"
            case .nothing, .tagsAndNamespaces:
                "\(name) belongs to a service, which overrides a tag or Kubernetes namespace of that name"
            }
        omit(members + included, but: included) { member in
            let isKey = member.entry.storedValue != nil && member.entry.instance == nil && scope.hiddenKeys != .none
            return isKey
                ? "a scoped token wrote this key, and \(name) belongs to another service or has its own record" : why
        }
        guard included.isEmpty, !scope.isOverridden, scope.hidden != .nothing, !hasSiteFailover else { return }
        note(.name, "\(name) stays reserved while its instances are unhealthy, and for an hour after the last is gone.")
    }

    /// Records why the members that are not in `included` were omitted. In an ANY query, a member used for any type
    /// stays included.
    func omit(_ members: [NameMember], but included: [NameMember], _ why: (NameMember) -> String) {
        guard included.count < members.count else { return }
        let includedIDs = Set(included.map { ObjectIdentifier($0.entry) })
        state.withLock { state in
            for member in members where !includedIDs.contains(ObjectIdentifier(member.entry)) {
                guard let position = position(of: member, nil, &state), !state.candidates[position].use.isAnswered
                else { continue }
                state.candidates[position].use = .omitted(why(member))
            }
        }
    }

    /// Returns a registration's index in the candidates, adding it if needed. Returns nil if it belongs to another
    /// tenant or the list is full.
    private func position(of member: NameMember, _ top: [UInt8]?, _ state: inout Contents) -> Int? {
        guard isOwn, domains.number(of: member.entry.namespace) == caller.tenant else { return nil }
        let id = ObjectIdentifier(member.entry)
        if let position = state.positions[id] {
            if state.candidates[position].top == nil { state.candidates[position].top = top }
            return position
        }
        guard state.candidates.count < Self.maxCandidates else { return nil }
        state.positions[id] = state.candidates.count
        state.candidates.append(Candidate(member: member, top: top))
        return state.candidates.count - 1
    }

    /// Records the registrations that SkyDNS's group rule omitted.
    func group(_ members: [NameMember], _ included: [NameMember]) {
        let group = included.lazy.map(\.registration.group).first { !$0.isEmpty } ?? ""
        omit(members, but: included) { member in
            "its group \"\(member.registration.group)\" differs from \"\(group)\", the group of the shortest name"
        }
    }

    /// Records that a registration is included in the response.
    func include(_ member: NameMember, priority: Int?, weights: SRVWeights?, records: ArraySlice<PlainRecord>) {
        setSource(.registry)
        state.withLock { state in
            guard let position = position(of: member, nil, &state) else { return }
            state.candidates[position].use = priority.map { .served(priority: $0, weights: weights) } ?? .answered
            state.candidates[position].records = Array(records)
        }
    }

    func note(addresses records: [PlainRecord], ofHost target: [UInt8]) {
        let addresses: [PlainRecord.Data] = records.filter { Resolver.addressTypes.contains($0.type) }.map(\.data)
        state.withLock { $0.hostAddresses[TreeName.folded(target)] = addresses }
    }

    func setPlacement(_ text: String, of member: NameMember) {
        state.withLock { state in
            guard let position = position(of: member, nil, &state) else { return }
            state.candidates[position].placement = text
        }
    }

    func setSelection(_ selection: Selection) { state.withLock { $0.selection = selection } }

    func notePattern() { state.withLock { $0.isPattern = true } }

    /// Records that all answers use the shortest TTL among them.
    func noteUniformTTL() { state.withLock { $0.hasUniformTTL = true } }

    func noteUnloadedSite() { state.withLock { $0.awaitsSite = true } }

    // MARK: Names

    /// Records the zone that contains the query name.
    func note(_ zone: ServedZone) {
        let authority = zone.authority
        let name = text(queryName)
        let apex = text(authority.apex)
        if authority.apex == Localhost.name {
            setSource(.local)
            return note(.domain, "\(name) always resolves to the loopback address.")
        }
        let own = name == apex ? "\(name) is" : "\(name) is in"
        if let scheme = authority.scheme {
            note(.domain, "\(own) the domain \(apex), which serves \(scheme.summary).")
        } else if authority.isDomain {
            note(.domain, "\(own) the domain \(apex), which is served from the registry.")
        } else {
            note(.domain, "\(own) the zone \(apex), which is served from a zone file.")
        }
        if !authority.isKnown { note(.domain, "The zone file for \(apex) failed to load.") }
    }

    /// Records that the query is for the reverse name of a loopback address.
    func noteLocalAddress() {
        setSource(.local)
        note(.domain, "\(text(queryName)) is the reverse name of a loopback address.")
    }

    /// Records the use of an RRset from a zone file. `isSource` is false if the response comes from another server.
    func note(_ file: ZoneNode, _ type: RRType, at owner: [UInt8], isSource: Bool) {
        if isSource, file.zone.authority.apex != Localhost.name { setSource(.zone) }
        let nodeName = text(file.node.name)
        let zone = text(file.zone.authority.apex)
        if type == .ns, file.isDelegation {
            note(.record, "The zone file for \(zone) delegates \(nodeName) to other name servers.")
        } else if type == .dname {
            note(.record, "The zone file for \(zone) has a DNAME at \(nodeName), which redirects all names below it.")
        } else if file.node.isWildcard, file.node.name != TreeName.folded(owner) {
            note(
                .record,
                "The zone file for \(zone) has \(type) records for \(text(owner)) from the wildcard \(nodeName)."
            )
        } else {
            note(.record, "The zone file for \(zone) has \(type) records at \(nodeName).")
        }
    }

    func note(alias name: [UInt8], to target: [UInt8], isShown: Bool) {
        note(
            .alias,
            "\(text(name)) is an alias for \(text(target))"
                + (isShown ? "." : ", which belongs to another namespace and must be queried separately."))
    }

    func note(_ name: [UInt8], aliasOf target: [UInt8]) {
        note(.name, "\(text(name)) maps to \(text(target)) (--local).")
    }

    private func noteDerived(_ name: [UInt8], of own: [UInt8]) {
        let original = TreeName.labels(of: own).map { label in
            String(decoding: TreeLabel.original(label), as: UTF8.self)
        }.joined(separator: ".")
        note(.name, "\(text(name)) is the DNS-safe name for \(original).")
    }

    func note(_ name: VirtualName) {
        switch name {
        case .branch(let under): note(.name, "\(text(queryName)) is a parent of the SRV names in \(text(under)).")
        case .service(let label, let isUDP, let under):
            state.withLock { $0.isForUDP = isUDP }
            note(
                .name,
                "\(text(queryName)) selects the instances at \(text(TreeName.join([label], under: under))) "
                    + "whose endpoint type is \(isUDP ? "udp" : "tcp, http or https").")
        case .instance(let label, let service, let isUDP, let under):
            state.withLock { $0.isForUDP = isUDP }
            note(
                .name, "\(text(queryName)) selects the instance \(text(TreeName.join([label, service], under: under)))."
            )
        case .browsing(let domain): note(.name, "\(text(queryName)) lists the services of \(text(domain)) (DNS-SD).")
        }
    }

    /// Formats a name as a client would query it, without the trailing dot.
    func text(_ name: [UInt8]) -> String {
        let queried = (try? OwnerName(wire: name)) ?? derivedNames.plain(name).flatMap { try? OwnerName(wire: $0) }
        return queried?.textWithoutFinalDot ?? "?"
    }

    /// Records whether the PTR record of an instance points to its service, as `--ptr-names service` requests.
    func notePointer(toService service: [UInt8], isUsed: Bool) {
        note(
            .name,
            isUsed
                ? "The PTR record points to the service name \(text(service)) (--ptr-names service)."
                : "The PTR record points to the instance, because \(text(service)) is too large or does not always "
                    + "return this address (--ptr-names service).")
    }
}
