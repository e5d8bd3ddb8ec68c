import DNSWire

@testable import DNSServer

/// A naive reference model of the view, using lists and linear search.
///
/// Names are strings without a trailing dot. It supports A and TXT queries, leading query wildcards, zone wildcards,
/// delegations, CNAMEs, DNAMEs, and nested domains of several tenants.
struct ReferenceModel {
    /// The records of one zone file: owner, type, data as text.
    struct File {
        var records: [Record] = []
        struct Record: Hashable {
            var owner: String
            var type: String
            var data: String
        }
    }

    struct Registration {
        var tenant = "default"
        var names: [String]
        var address: String
        /// The instance ID, which is unique per tenant. Nil for a plain key.
        var id: String?
        /// The expiry in monotonic milliseconds, or nil if there is none.
        var end: Int64?
    }

    /// A response: a failure, a referral, or records as `owner type data`.
    enum Answer: Equatable {
        case refused
        case missing
        case referral([String])
        case records(Set<String>)
        /// Aliases that end at a name that does not exist.
        case dangling(Set<String>)
    }

    /// The identity of a registration.
    struct EntryKey: Hashable, Comparable {
        var tenant = "default"
        var key: String

        static func < (a: EntryKey, b: EntryKey) -> Bool { (a.tenant, a.key) < (b.tenant, b.key) }
    }

    /// Maps each domain to its tenant.
    let domains: [String: String]
    /// The zone files by apex.
    var files: [String: File] = [:]
    var registrations: [EntryKey: Registration] = [:]

    mutating func register(_ registration: Registration, at key: String) {
        if let id = registration.id {
            registrations = registrations.filter { $0.value.id != id || $0.key.tenant != registration.tenant }
        }
        registrations[EntryKey(tenant: registration.tenant, key: key)] = registration
    }

    mutating func expire(now: Int64) { registrations = registrations.filter { ($0.value.end ?? .max) > now } }

    static func isAt(_ name: String, orBelow top: String) -> Bool { name == top || name.hasSuffix("." + top) }

    private static func parents(of name: String) -> [String] {
        let labels = name.split(separator: ".")
        return labels.indices.dropFirst().map { labels[$0...].joined(separator: ".") }
    }

    private func apex(of name: String) -> String? {
        ([name] + Self.parents(of: name)).first { domains[$0] != nil || files[$0] != nil }
    }

    private func domain(of name: String) -> String? { ([name] + Self.parents(of: name)).first { domains[$0] != nil } }

    /// Names outside all domains belong to the default namespace.
    private func tenant(of name: String) -> String { domain(of: name).flatMap { domains[$0] } ?? "default" }

    /// Returns the closest enclosing domain whose parent belongs to another tenant.
    private func cut(of name: String) -> String? {
        ([name] + Self.parents(of: name)).first { up in
            guard let owner = domains[up] else { return false }
            return tenant(of: Self.parents(of: up).first ?? "") != owner
        }
    }

    private func records(_ name: String, _ type: String, _ file: File) -> [String] {
        file.records.filter { $0.owner == name && $0.type == type }.map(\.data)
    }

    private func addresses(_ name: String) -> Set<String> {
        let cut = cut(of: name)
        let found = registrations.values.filter { registration in
            registration.names.contains { own in
                Self.isAt(own, orBelow: name) && tenant(of: own) == registration.tenant && self.cut(of: own) == cut
            }
        }
        return Set(found.map(\.address))
    }

    /// Whether a name exists without registrations, through its zone file or as an ancestor of a domain.
    private func isInFile(_ name: String, _ file: File) -> Bool {
        file.records.contains { Self.isAt($0.owner, orBelow: name) }
            || domains.keys.contains { $0 != name && Self.isAt($0, orBelow: name) }
    }

    func answer(_ name: String, _ type: String) -> Answer {
        guard let apex = apex(of: name) else { return .refused }
        let file = files[apex] ?? File()
        let inZone = ([name] + Self.parents(of: name)).filter { Self.isAt($0, orBelow: apex) && $0 != apex }
        if let cut = inZone.last(where: { !records($0, "NS", file).isEmpty }) {
            return .referral(records(cut, "NS", file).sorted())
        }
        if let cut = inZone.last(where: { $0 != name && !records($0, "DNAME", file).isEmpty }),
            let target = records(cut, "DNAME", file).first
        {
            let renamed = String(name.dropLast(cut.count)) + target
            return follow(["\(cut) DNAME \(target)", "\(name) CNAME \(renamed)"], to: renamed, type)
        }
        if let found = wildcard(name, type, apex, file) { return found }
        guard let source = source(of: name, apex, file) else { return .missing }
        if let alias = records(source, "CNAME", file).first {
            // An alias into another tenant's domain is not followed.
            let isOthers = domain(of: alias) != nil && tenant(of: alias) != tenant(of: name)
            if isOthers { return .records(["\(name) CNAME \(alias)"]) }
            return follow(["\(name) CNAME \(alias)"], to: alias, type)
        }
        var data = Set(records(source, type, file))
        if type == "A", source == name { data.formUnion(addresses(name)) }
        return .records(Set(data.map { "\(name) \(type) \($0)" }))
    }

    /// Returns the response for a query that starts with `any` or `*`, or nil if it is treated as an ordinary name.
    private func wildcard(_ name: String, _ type: String, _ apex: String, _ file: File) -> Answer? {
        guard name != apex, name.hasPrefix("any.") || name.hasPrefix("*."), let base = Self.parents(of: name).first,
            !file.records.contains(where: { $0.owner == name })
        else { return nil }
        let found = addresses(base)
        guard domains[apex] != nil || !found.isEmpty else { return nil }
        if found.isEmpty, base != apex, !isInFile(base, file) { return .missing }
        return .records(type == "A" ? Set(found.map { "\(name) A \($0)" }) : [])
    }

    private func follow(_ aliases: Set<String>, to target: String, _ type: String) -> Answer {
        switch answer(target, type) {
        case .records(let more): .records(aliases.union(more))
        case .dangling(let more): .dangling(aliases.union(more))
        case .missing: .dangling(aliases)
        case .refused, .referral: .records(aliases)
        }
    }

    /// Returns the name whose records apply: `name` itself, or the wildcard below its closest encloser.
    private func source(of name: String, _ apex: String, _ file: File) -> String? {
        if name == apex || isInFile(name, file) || !addresses(name).isEmpty { return name }
        for up in Self.parents(of: name) {
            guard up == apex || isInFile(up, file) || !addresses(up).isEmpty else { continue }
            return isInFile("*." + up, file) ? "*." + up : nil
        }
        return nil
    }
}
