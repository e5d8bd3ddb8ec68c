import DNSServer
import DNSWire
import RegistryStore

/// Formats the notes as sentences.
extension AnswerNotes {
    /// The information that the sentences need in addition to the notes.
    struct Context: Sendable {
        let type: RRType
        let configuration: ViewConfiguration
        let deadlines: LeaseDeadlines
        /// The current time in monotonic milliseconds.
        let now: Int64
        /// The answer section of the response.
        var answers: [ResourceRecord] = []
    }

    /// The maximum number of included instances, and of omitted ones, that get their own sentence.
    private static let maxInstances = 50

    func reasons(_ context: Context) -> [AnswerReason] {
        var contents = contents
        var reasons = contents.reasons
        var answered: [NameMember.Identity: Entry] = [:]
        for candidate in contents.candidates where candidate.use.isAnswered {
            answered[candidate.member.identity] = candidate.member.entry
        }
        if let selection = contents.selection {
            let answers = Set(context.answers.map(PlainRecord.Data.init))
            for (index, candidate) in contents.candidates.enumerated() {
                guard let why = selection.omission(of: candidate, from: answers) else { continue }
                contents.candidates[index].use = .omitted(why)
            }
        }
        let used = contents.candidates.filter(\.use.isAnswered)
        let others = contents.candidates.filter { !$0.use.isAnswered }
        let first = used.compactMap(\.use.priority).min()
        reasons += used.prefix(Self.maxInstances).map { candidate in
            AnswerReason(
                .instance, sentence(candidate, firstPriority: first, contents, context), entry: candidate.localEntry)
        }
        if used.count > Self.maxInstances {
            reasons.append(.init(.instance, "\(used.count - Self.maxInstances) more instances are included."))
        }
        reasons += others.prefix(Self.maxInstances).map { candidate in
            let member = candidate.member
            let why = absence(of: candidate, duplicate: answered[member.identity], contents, context)
            return AnswerReason(.leftOut, "\(label(member.entry)) is omitted: \(why).", entry: candidate.localEntry)
        }
        if others.count > Self.maxInstances {
            reasons.append(.init(.leftOut, "\(others.count - Self.maxInstances) more instances are omitted."))
        }
        if contents.hasUniformTTL {
            reasons.append(.init(.ttl, "All records in the set use the shortest TTL among them."))
        }
        return reasons
    }

    /// Returns a registration's display name: `service/id`, or its key.
    func label(_ entry: Entry) -> String {
        entry.identity.map { "\($0.service)/\($0.id)" } ?? String(decoding: entry.key, as: UTF8.self)
    }

    private func sentence(
        _ candidate: Candidate, firstPriority: Int?, _ contents: Contents, _ context: Context
    ) -> String {
        let member = candidate.member
        var text = "\(label(member.entry)) matches \(matchDescription(to: candidate, contents))"
        if case .served(let priority, let weights) = candidate.use {
            text += ", with priority \(priority)"
            if member.registration.priority == 0 { text += " (the server default)" }
            if let firstPriority, priority > firstPriority {
                text += " (a fallback for priority \(firstPriority))"
            }
            if let weights {
                let weight: Int = member.registration.unscaledWeight
                text += " and weight \(weights.served(weight))"
                text +=
                    weights.isScaled
                    ? " (scaled from \(weight) of \(weights.sum) at this priority)"
                    : member.registration.srvWeight == nil
                        ? " (the default, not scaled)" : " (as registered, not scaled)"
            }
        }
        if let placement = candidate.placement { text += "; " + placement }
        if let weight = contents.selection?.weightDescription(of: candidate) { text += "; " + weight }
        return text + "; " + ttlDescription(of: member, context) + "."
    }

    /// Describes how the query name matched a registration.
    private func matchDescription(to candidate: Candidate, _ contents: Contents) -> String {
        let member = candidate.member
        if member.isRemote { return "in the other site" }
        guard let top = candidate.top else { return "by its address" }
        if contents.isPattern, let meanings = wildcardMeanings(member) { return "with \(meanings)" }
        let depth = TreeName.labelCount(member.name) - TreeName.labelCount(top)
        guard depth > 0 else { return "by its own name" }
        let labels = TreeName.labels(of: member.name)
        let domain = domains.domainOffset(member.name).map { TreeName.labelCount(Array(member.name[$0...])) }
        guard member.entry.instance != nil, let domain, (2...3).contains(labels.count - domain) else {
            return "through the subdomain \(text(member.name))"
        }
        let tag = labels.count - domain == 3 ? String(decoding: TreeLabel.original(labels[2]), as: UTF8.self) : nil
        // The first value is the number of labels that the searched name has below the domain.
        switch (labels.count - domain - depth, tag) {
        case (0, _): return "as an instance in the domain"
        case (1, nil): return "as an instance of the service"
        case (1, let tag?): return "by its tag \(tag)"
        case (_, let tag): return "as an instance of the service with the tag \(tag ?? "")"
        }
    }

    /// Describes what each wildcard in the query matched, or returns nil if the names don't line up.
    private func wildcardMeanings(_ member: NameMember) -> String? {
        let queried = TreeName.labels(of: queryName).reversed().map(Array.init)
        let found = Array(TreeName.labels(of: member.name).reversed())
        guard found.count >= queried.count else { return nil }
        let meanings = zip(queried, found).filter { WildcardPattern.isWildcard($0.0) }.map { wildcard, label in
            let meaning = String(decoding: TreeLabel.original(label), as: UTF8.self)
            return "\(String(decoding: wildcard, as: UTF8.self)) = \(meaning)"
        }
        return meanings.isEmpty ? nil : meanings.reversed().joined(separator: " and ")
    }

    /// Describes a registration's TTL and where it comes from.
    private func ttlDescription(of member: NameMember, _ context: Context) -> String {
        let own = Int64(member.registration.ttl)
        if member.isRemote { return "its TTL is limited to \(own) s" }
        let slot = member.entry.deadlineSlot
        let left = context.deadlines.answerMilliseconds(slot, now: context.now)
        let seconds = left == .max ? left : (left + 999) / 1000
        if own > 0, own <= seconds { return "its TTL of \(own) s is set on the instance" }
        if InstanceTTL(member.entry).isDefault, context.configuration.ttl <= seconds {
            return "its TTL of \(context.configuration.ttl) s is the default (--ttl)"
        }
        if left == .max { return "its lease does not expire" }
        if context.deadlines.isPreserved(slot) {
            return "its lease has expired but --preservation retains it, with a TTL of \(seconds) s"
        }
        return "its TTL of \(seconds) s is the time left on its lease"
    }

    /// Describes why a matching registration has no record in the response.
    ///
    /// - Parameter duplicate: The included registration with the same `NameMember.Identity`, if any.
    private func absence(
        of candidate: Candidate, duplicate: Entry?, _ contents: Contents, _ context: Context
    ) -> String {
        if case .omitted(let why) = candidate.use { return why }
        let member = candidate.member
        let registration = member.registration
        if let duplicate, duplicate !== member.entry {
            return "\(label(duplicate)) already provides an identical record"
        }
        if let isForUDP = contents.isForUDP, let type = member.entry.instance?.endpointType, !type.isEmpty,
            isForUDP != (type == "udp")
        {
            return "its endpoint type is \(type)"
        }
        switch (context.type, registration.host) {
        case (_, .none):
            var host = registration
            host.text = ""
            return host.unresolvedReason ?? "it has text but no host"
        case (.aaaa, .ipv4): return "it has an IPv4 address; query type A instead"
        case (.a, .ipv6): return "it has an IPv6 address; query type AAAA instead"
        case (.a, .name(let host)), (.aaaa, .name(let host)): return "its host \(host) has no address of this type"
        case (.txt, _): return "it has no text for a TXT record"
        case (.mx, _): return "it is not registered as a mail server"
        case (.cname, _): return "a CNAME is returned only for a name with a single value that is a host name"
        case (.srv, _): return "it has no host name to use as the SRV target"
        default: return "instances have no \(context.type) records"
        }
    }
}

extension AnswerNotes.Candidate {
    /// Nil for an instance of another site, whose ID means nothing here.
    fileprivate var localEntry: Entry? { member.isRemote ? nil : member.entry }
}

extension AnswerNotes.Use {
    fileprivate var priority: Int? {
        if case .served(let priority, _) = self { return priority }
        return nil
    }
}
