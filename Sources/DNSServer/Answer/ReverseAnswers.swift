import DNSWire
import RegistryStore

/// Names outside every zone file: reverse names of registrations and SkyDNS's arpa keys; everything else is forwarded.
/// Who may not ask for what a reverse name leads to gets the answer that he would get without it: none is kept.
extension Resolver {
    func findReverse(_ lookup: inout Lookup) -> Finding {
        guard lookup.type == .ptr, ReverseName.isReverse(lookup.question) else { return .forward }
        var records: [PlainRecord] = []
        var authoritative = false
        if let address = ReverseName.address(lookup.question) {
            let (entries, isWhole) = view.entries(at: address)
            guard lookup.canAfford(steps: entries.count, priority: .low) else { return .sections(Sections(), nil) }
            if !isWhole { lookup.showsPart() }
            for entry in entries {
                guard isTold(entry, lookup), let registration = entry.registration,
                    let target = view.entryNames.names(of: entry).first.flatMap(names.hostName)
                else { continue }
                let member = Member(entry: entry, registration: registration, name: target)
                authoritative = true
                lookup.notes?.use(member)
                records.append(
                    .init(
                        owner: lookup.question, type: .ptr, ttl: ttl(of: member), deadlineSlot: entry.deadlineSlot,
                        data: .name(target)))
            }
        }
        if let node = names.node(of: lookup.question) {
            for entry in look(&lookup, { $0.entries(atLeaf: node) }) {
                guard isTold(entry, lookup), let registration = entry.registration,
                    let target = Self.hostName(registration.host)
                else { continue }
                let member = Member(entry: entry, registration: registration, name: lookup.question)
                lookup.notes?.use(member)
                records.append(
                    .init(
                        owner: lookup.question, type: .ptr, ttl: ttl(of: member), deadlineSlot: entry.deadlineSlot,
                        data: .name(target)))
            }
        }
        if records.isEmpty, Localhost.reverseNames.contains(lookup.question) {
            lookup.notes?.noteLocalAddress()
            authoritative = true
            records = [
                .init(owner: lookup.question, type: .ptr, ttl: Localhost.ttl, data: .name(Localhost.name))
            ]
        }
        guard !records.isEmpty else { return .forward }
        return .sections(Sections(answers: records, isAuthoritative: authoritative), nil)
    }

    /// Whether who asks may ask for the domains of an entry's tenant.
    private func isTold(_ entry: Entry, _ lookup: Lookup) -> Bool {
        if domains.isOpenToAll { return true }
        guard let tenant = domains.number(of: entry.namespace) else { return false }
        return lookup.notes?.mayAsk(tenant) ?? domains.clients.allow(lookup.client, tenant)
    }

    /// The host of an arpa key as a name, even when it is an address (SkyDNS).
    private static func hostName(_ host: ServiceHost) -> [UInt8]? {
        switch host {
        case .name(let text): TreeName.make(text: text)
        case .ipv4(let address):
            TreeName.make(
                text: [24, 16, 8, 0].map { String(UInt8(truncatingIfNeeded: address >> $0)) }.joined(separator: "."))
        case .ipv6, .none: nil
        }
    }
}
