import APISupport
import Basics
import DNSClient
import DNSServer
import DNSWire
import RegistryStore
import Synchronization

/// Resolves a query with the same code as the DNS server, and explains the result.
///
/// It has its own engine, so it never blocks DNS queries. The caller is identified by its tenant: it sees what the
/// tenant's own clients see, and only the unrestricted names of other tenants. External names are forwarded only if the
/// caller's address is allowed recursion.
final class Explainer: Sendable {
    private let registry: Registry
    private let engine: Mutex<EngineBox>
    private let limiter: LargeListLimiter
    let deferred: DeferredAnswers

    private var view: DNSView { deferred.view }

    init(registry: Registry, engine: EngineBox, deferred: DeferredAnswers, limiter: LargeListLimiter = .shared) {
        self.registry = registry
        self.engine = Mutex(engine)
        self.deferred = deferred
        self.limiter = limiter
    }

    /// - Parameters:
    ///   - client: The caller's address.
    ///   - located: The address whose locality to assume instead of the caller's.
    func explain(
        _ question: Question, for namespace: Namespace, from client: IPAddress, locatedAt located: IPAddress? = nil
    ) async -> AnswerExplanation {
        let notes: AnswerNotes = notes(question, namespace, client, locatedAt: located)
        if located != nil {
            notes.noteClientLocality()
            notes.retain()
        }
        guard let message = try? Message(reading: await answer(question, notes, for: namespace)) else {
            // Not expected: the engine stays silent only for messages that are not queries.
            let failure = Message(id: 0, flags: .response, rcode: .servFail, questions: [question])
            return AnswerExplanation(message: failure, source: .none, reasons: [])
        }
        let source: AnswerSource = source(of: message, notes)
        let hasEndpoints: Bool = question.type == .srv && [.registry, .zone].contains(source) && notes.isOwn
        var reasons: [AnswerReason] = reasons(message, question, notes, namespace)
        let full: String? =
            notes.isOwn && message.answers.isEmpty ? await fullName(of: notes, in: namespace) : nil
        if let full {
            reasons.append(AnswerReason(.domain, "Did you mean \(full)? A service's name includes the domain."))
        }
        return AnswerExplanation(
            message: message, source: source, reasons: reasons, endpoints: hasEndpoints ? notes.endpoints() : nil,
            serviceName: full)
    }

    // MARK: Resolving

    private func notes(
        _ question: Question, _ namespace: Namespace, _ client: IPAddress, locatedAt located: IPAddress? = nil
    ) -> AnswerNotes {
        AnswerNotes(
            question.name.folded.wire, domains: view.domains, derivedNames: view.names.derivedNames,
            tenant: view.domains.number(of: namespace), client: client, locatedAt: located,
            localities: view.configuration.localities)
    }

    private func answer(_ question: Question, _ notes: AnswerNotes, for namespace: Namespace) async -> [UInt8] {
        let bytes = ResponseWriter(limit: 512, id: 0, flags: .recursionDesired, question: question, edns: EDNS())
            .finish()
        let query = DeferredQuery(
            bytes: bytes, deferral: .forward, transport: .tcp,
            path: .tcp(MessageEndpoints(from: notes.caller.client), { _ in }))
        var known: [ExternalQuestion: ExternalAnswer] = [:]
        for _ in 0...DeferredAnswers.maxRounds {
            // A wildcard query can take long, and waiting for the engine must not block the shared task pool.
            let outcome = await limiter.run(for: namespace) {
                engine.withLock { deferred.run($0) { $0.explain(bytes, externals: known, notes: notes) } }
            }
            guard let outcome else { break }
            switch outcome {
            case .response(let response): return response
            case .drop: return []
            case .deferred(.external(let missing)):
                known.merge(await deferred.tracedAnswers(to: missing.questions)) { $1 }
            case .deferred(.forward), .deferred(.stub):
                let outcome = await forward(query, notes)
                guard deferred.isDiverted(outcome, of: query, deferred.snapshot) else {
                    return deferred.response(outcome, to: query)
                }
                notes.retain()
                known[ExternalQuestion(name: notes.queryName, type: question.type)] = ExternalAnswer(outcome)
            // This engine has no step budget, the query has no DO bit, and explanations do not use handlers.
            case .deferred(.slow), .deferred(.sign), .deferred(.handler): return deferred.failure(.servFail, nil, query)
            }
        }
        return deferred.failure(.servFail, nil, query)
    }

    static func text(_ networks: [IPNetwork]) -> String {
        networks.map(\.description).joined(separator: ", ")
    }

    // MARK: Reasons

    private func source(of message: Message, _ notes: AnswerNotes) -> AnswerSource {
        switch message.rcode {
        case .noError, .nxDomain, .yxDomain: break
        default: return .none
        }
        if let source = notes.contents.source { return source }
        if let provided = view.nameScheme(containing: notes.queryName) as? ProvidedDomain { return provided.source }
        let isInRegistryDomain = view.domains.owner(of: notes.queryName) != nil
        return isInRegistryDomain ? .registry : .zone
    }

    private func reasons(
        _ message: Message, _ question: Question, _ notes: AnswerNotes, _ namespace: Namespace
    ) -> [AnswerReason] {
        let name = notes.text(notes.queryName)
        guard notes.isOwn else {
            let why =
                message.rcode == .refused ? "is restricted to certain clients" : "is in another namespace's domain"
            return [AnswerReason(.domain, "\(name) \(why); details are shown only to the namespace that owns it.")]
        }
        let context = AnswerNotes.Context(
            type: question.type, configuration: view.configuration, deadlines: registry.deadlines,
            now: deferred.clock.monotonicMilliseconds(), answers: message.answers)
        let absent = AbsentRegistrations(of: notes.queryName, view, registry, namespace)
        let unserved = (absent?.unserved() ?? []).map { entry, why in
            AnswerReason(.leftOut, "\(notes.label(entry)) is omitted: \(why).", entry: entry)
        }
        var reasons = HealthReasons(view: view, notes: notes).adding(to: notes.reasons(context) + unserved)
        if let owner = view.domains.owner(of: notes.queryName), !view.domains.isOpen(owner) {
            let clients = Self.text(view.domains.tenants[owner].clients)
            reasons.append(AnswerReason(.access, "Only clients in \(clients) may query this name."))
        }
        if let signing = signingReason(message, notes) { reasons.append(signing) }
        if message.flags.contains(.truncated) {
            reasons.append(AnswerReason(.part, "The response is truncated (TC) and does not contain all records."))
        }
        let maxTTL = registry.deadlines.maxAnswerSeconds
        if maxTTL != .max {
            let period: String = registry.isMirror ? "while the store is unreachable" : "until this node has synced"
            let text = "TTLs are capped at \(maxTTL) s \(period)."
            reasons.append(AnswerReason(.ttl, text))
        }
        if let absent { reasons += removals(absent, notes) }
        if message.answers.isEmpty {
            for down in absent?.downServices() ?? [] {
                let time: String = CivilTime(unixMilliseconds: down.since).rfc3339
                reasons.append(AnswerReason(.health, "\(down.service) has been down since \(time): \(down.reason)."))
            }
            reasons.append(AnswerReason(.nothing, emptyAnswerReason(message, question, notes)))
        }
        return reasons
    }

    /// Returns the name with the namespace's domain, if the queried name is a service, or a tag or instance of one.
    private func fullName(of notes: AnswerNotes, in namespace: Namespace) async -> String? {
        guard view.domains.owner(of: notes.queryName) == nil, let tenant = view.domains.number(of: namespace),
            let domain = view.domains.tenants[tenant].domains.first
        else { return nil }
        let full: String = "\(notes.text(notes.queryName)).\(domain.textWithoutFinalDot)"
        // Unlike the text of a DNS name, the name of a service has no escapes.
        let labels: [String] = TreeName.labels(of: notes.queryName).map { String(decoding: $0, as: UTF8.self) }
        let name: String = labels.joined(separator: ".")
        if let service = registry.serviceNames(namespace: namespace, inAnyCaseOf: name).first {
            return ServedNames(view).of(service: service, in: namespace).first ?? full
        }
        // A policy can fail over to another site.
        if registry.downService(name, in: namespace) != nil || registry.policy(of: name, in: namespace) != nil {
            return full
        }
        // Without a service in the name, a wildcard in a zone file would match every external name.
        let hasService: Bool = labels.contains { label in
            !registry.serviceNames(namespace: namespace, inAnyCaseOf: String(label.trimmingPrefix("_"))).isEmpty
        }
        guard hasService, let question = try? Question(full, type: "SRV") else { return nil }
        let response: [UInt8] = await answer(
            question, self.notes(question, namespace, notes.caller.client), for: namespace)
        return (try? Message(reading: response))?.rcode == .noError ? full : nil
    }

    /// Describes the signatures of an authoritative response. Returns nil if its zone is not signed.
    private func signingReason(_ message: Message, _ notes: AnswerNotes) -> AnswerReason? {
        let zones = view.base.zones
        guard [.registry, .zone, .hosts, .kubernetes].contains(source(of: message, notes)),
            message.flags.contains(.authoritative),
            let number = zones.number(of: notes.queryName, view.table), zones.isSigned(number),
            let zone = zones.zones[number]
        else { return nil }
        let apex = notes.text(zone.authority.apex)
        let online = zones.signing.flatMap { $0.signsOnline(zone) ? $0.denialName : nil }
        let keys = online.map { "with the keys of \(apex) (--dnssec-denial \($0))" } ?? "in the zone file of \(apex)"
        return AnswerReason(.domain, "The response is signed \(keys). Queries with the DO bit get its DNSSEC records.")
    }

    /// Returns reasons for matching registrations that were recently removed.
    private func removals(_ absent: AbsentRegistrations, _ notes: AnswerNotes) -> [AnswerReason] {
        absent.recentRemovals().compactMap { change in
            guard let entry = change.previous else { return nil }
            // The time is unknown for lease expiry and for changes made by an earlier process.
            let time = change.unixMilliseconds.map { " at " + CivilTime(unixMilliseconds: $0).rfc3339 } ?? ""
            let how: String =
                switch (change.kind, change.removalCause) {
                case (_, .lost): "was lost by the external store"
                case (.expiry, _): "expired because its lease was not renewed"
                default: "was deregistered"
                }
            return AnswerReason(.leftOut, "\(notes.label(entry)) \(how)\(time).", entry: entry)
        }
    }

    /// Describes why the response has no answers.
    private func emptyAnswerReason(_ message: Message, _ question: Question, _ notes: AnswerNotes) -> String {
        let (name, type) = (notes.text(notes.queryName), question.type)
        let isFromOtherServer = notes.contents.source == .forward || notes.contents.source == .cache
        switch message.rcode {
        case .noError where message.authorities.contains { $0.type == .ns }:
            return "\(name) is delegated to the name servers in the authority section."
        case .noError: return "\(name) exists but has no \(type) records."
        case .nxDomain: return "\(name) does not exist."
        case .refused where isFromOtherServer: return "The server that the query was forwarded to refused it."
        case .refused where deferred.snapshot.router.forwardRoute(of: notes.queryName) == .unavailable:
            return "This server is not authoritative for \(name), and forwarding is disabled (--forward off)."
        case .refused: return "This server is not authoritative for \(name) and did not forward the query."
        default: break
        }
        let code = message.edns?.options.first { $0.code == .extendedError && $0.data.count >= 2 }.map {
            ExtendedErrorCode(rawValue: UInt16($0.data[0]) << 8 | UInt16($0.data[1]))
        }
        switch code {
        case .notReady? where view.nameScheme(containing: notes.queryName) is ProvidedDomain:
            return "\(name) cannot be resolved until the data of its domain has been loaded."
        case .notReady? where notes.contents.awaitsSite:
            return "\(name) cannot be resolved until this node has the other site's instances; see 'regdns status'."
        case .notReady? where registry.completeness.missingConfirmation != nil && view.isFilled:
            return "This node does not know \(name), but has not synced with a peer yet; see 'regdns status'."
        case .notReady?: return "The registry has not finished loading or may be out of date."
        case .invalidData?: return "\(name) cannot be resolved because its zone file failed to load."
        case .noReachableAuthority?, .networkError?: return "No upstream server could be reached."
        case .cachedError?: return "A recent upstream failure for this query is cached."
        default:
            return isFromOtherServer
                ? "No server that the query was forwarded to gave a usable response." : "\(name) could not be resolved."
        }
    }
}

extension DNSView {
    /// Returns the name scheme of the domain that contains a lowercased name, if it has one.
    func nameScheme(containing name: [UInt8]) -> (any NameScheme)? {
        domains.domainOffset(name).flatMap { configuration.nameScheme(of: Array(name[$0...])) }
    }
}
