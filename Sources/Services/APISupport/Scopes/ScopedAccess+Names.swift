import Basics
import HTTPServer
package import RegistryStore

/// The rules for DNS names. `Registry.owners(ofName:in:from:)` knows whose they are.
extension ScopedAccess {
    /// Throws unless the token names the service, and its name does not resolve to another service.
    package func check(service name: String, origin: String? = nil) throws(RegistryError) {
        try checkIsWritable()
        guard scope.includes(service: name, origin: origin) else { throw .denied(service: name) }
        try checkNotShared(name)
    }

    /// The same for a policy, which is stored in lowercase and applies to the name in any letter case.
    package func check(policyOf name: String) throws(RegistryError) {
        try checkIsWritable()
        guard scope.includes(serviceInAnyCase: name) else { throw .denied(service: name) }
        try checkNotShared(name)
    }

    /// Throws if a name has the DNS label of another service, or the `_SERVICE` label of its RFC 2782 name.
    ///
    /// The first source that knows the name in any letter case decides. A service that exists there keeps its name,
    /// whatever similar names have appeared since. So does a local one that is restarting.
    ///
    /// - Parameter counts: Selects the other services that count.
    func checkNotShared(_ name: String, counting counts: (NameOwner) -> Bool = { _ in true }) throws(RegistryError) {
        let lowercased: String = name.lowercased()
        for source in NameOwner.Source.allCases {
            let owners: [NameOwner] = registry.owners(ofName: name, in: namespace, from: source)
            if source != .localInstances, !owners.isEmpty, wasRecentlyHere(name) { return }
            let spellings: [NameOwner] = owners.filter { $0.service.lowercased() == lowercased }
            if spellings.contains(where: { $0.service.isExactly(name) && includes($0, from: source) }) { return }
            for other in spellings.isEmpty ? owners : spellings where !includes(other, from: source) && counts(other) {
                throw Self.shared(name, with: other.service)
            }
            if spellings.contains(where: { includes($0, from: source) }) { return }
        }
    }

    /// Whether DNS still reserves the name for one of the token's services, whose last instance has gone.
    private func wasRecentlyHere(_ name: String) -> Bool {
        // A policy's name is in lowercase.
        let spellings: [String] = [name] + scope.services.filter { $0.lowercased() == name }
        return spellings.contains {
            (scope.includes(service: $0) || scope.includes(uppercaseService: $0))
                && registry.isNameReserved(forService: $0, in: namespace)
        }
    }

    /// Throws if `ID.SERVICE` is also the `SERVICE.TAG` name of another service.
    func checkNotTagName(id: String, service: String) throws(RegistryError) {
        let idLabel: [UInt8] = KeyLayout.dnsLabel(id)
        let label: [UInt8] = KeyLayout.dnsLabel(service)
        // A policy has no tags.
        for source in [NameOwner.Source.localInstances, .siteCopy] {
            for other in registry.owners(ofName: id, in: namespace, from: source)
            where KeyLayout.dnsLabel(other.service) == idLabel && !includes(other, from: source) {
                let tags = (other.instances?() ?? []).lazy.flatMap { $0.identity?.tags ?? [] }
                if tags.contains(where: { KeyLayout.dnsLabel($0) == label }) {
                    throw Self.shared("\(id).\(service)", with: other.service)
                }
            }
        }
    }

    /// Throws if a registration adds a generated name, such as `ns.dns` for the ID `ns` of the service `dns`.
    func checkNoGeneratedName(of instance: InstanceAttributes, replacing old: InstanceAttributes?) throws(RegistryError)
    {
        func names(of instance: InstanceAttributes) -> [[String]] {
            let all: [[String]] = [[instance.id, instance.service]] + instance.tags.map { [instance.service, $0] }
            return all.filter(GeneratedName.isBelowDNS)
        }
        try checkNoMarker(
            in: [instance.id, instance.service] + instance.tags,
            replacing: old.map { [$0.id, $0.service] + $0.tags } ?? [])
        let existing: Set<[String]> = Set(old.map(names(of:)) ?? [])
        for labels in names(of: instance) where !existing.contains(labels) {
            throw .needsUnscopedToken("the reserved name \(PlainText.quoted(labels.joined(separator: ".")))")
        }
    }

    /// Throws if a write adds the label `_site` or `_zone`. An entry that has one can still be changed and deleted.
    func checkNoMarker(in labels: [String], replacing old: [String] = []) throws(RegistryError) {
        let existing: Set<String> = Set(old)
        guard let marker = GeneratedName.marker(in: labels.lazy.filter { !existing.contains($0) }) else { return }
        throw .needsUnscopedToken("the reserved label \(PlainText.quoted(marker)) in a service, ID, tag or key")
    }

    /// The denial for a name that would put an instance into the responses for another service.
    package static func shared(_ name: String, with service: String) -> RegistryError {
        .denied(service: service, "the name \(PlainText.quoted(name)) belongs to another service, and")
    }

    private func includes(_ owner: NameOwner, from source: NameOwner.Source) -> Bool {
        guard let instances = owner.instances else { return scope.includes(serviceInAnyCase: owner.service) }
        if scope.includes(service: owner.service) { return true }
        guard source == .localInstances else {
            return !owner.hasExactCase && scope.includes(uppercaseService: owner.service)
        }
        return instances().first.map(scope.includes) ?? true
    }
}
