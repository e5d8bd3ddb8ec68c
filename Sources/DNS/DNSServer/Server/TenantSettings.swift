import Basics
import DNSWire
import RegistryStore
import Settings

/// The namespaces served over DNS, with their domains and allowed clients, from `--domain`, `--namespace-domain` and
/// `--namespace-clients`.
package struct TenantSettings: Sendable {
    /// The default namespace.
    package private(set) var own: Tenant
    /// The other namespaces, in the configured order.
    package private(set) var others: [Tenant] = []

    /// All namespaces, starting with the default one.
    package var all: [Tenant] { [own] + others }

    init(_ values: SettingValues) throws(UserError) {
        let place = values.place(DNSSettings.domain.spec.name)
        let domains = try values.list(DNSSettings.domain).map { text throws(UserError) in
            try Self.domain(text, place)
        }
        guard let first = domains.first else {
            throw UserError(what: place, why: "is empty", remedy: "use a name such as skydns.local")
        }
        own = Tenant(.default, domain: first)
        for domain in domains { Self.add(domain, to: &own) }
        for given in values.list(DNSSettings.namespaceDomain) { try add(given, values) }
        for given in values.list(DNSSettings.namespaceClients) { try add(given, values) }
    }

    private static func domain(_ text: String, _ place: String) throws(UserError) -> OwnerName {
        let domain = try SettingValues.domainName(text, location: place)
        guard !domain.isRoot else {
            throw UserError(
                what: place, why: "the DNS root cannot be used as a domain", remedy: "use a name such as skydns.local")
        }
        return domain
    }

    /// Parses `--consul-domain`, which must not be the domain of any namespace.
    func consulDomain(_ values: SettingValues) throws(UserError) -> OwnerName? {
        guard let text = values.value(DNSSettings.consulDomain), text != "off" else { return nil }
        let place = values.place(DNSSettings.consulDomain.spec.name)
        let domain = try Self.domain(text, place)
        guard let owner = all.first(where: { $0.domains.contains(domain) }) else { return domain }
        throw UserError(
            what: place, why: "\(domain) is already a domain of the namespace \(owner.namespace)",
            remedy: "use a separate domain, such as consul")
    }

    private static func add(_ domain: OwnerName, to tenant: inout Tenant) {
        if !tenant.domains.contains(domain) { tenant.otherDomains.append(domain) }
    }

    private mutating func add(_ given: NamespaceDomain, _ values: SettingValues) throws(UserError) {
        let place = values.place(DNSSettings.namespaceDomain.spec.name)
        let domain = try Self.domain(given.domain, place)
        let namespace = given.namespace
        do throws(RegistryError) {
            try namespace.checkName()
        } catch {
            throw UserError(
                what: place, why: "\(PlainText.quoted(namespace.tenant)) is not a valid namespace name",
                remedy: "use at most 1024 bytes and no control characters")
        }
        if namespace == .default {
            guard !own.domains.contains(domain) else { return }
            throw UserError(
                what: place,
                why: "\(domain) is assigned to the default namespace, which takes its domains from --domain",
                remedy: "use --domain \(domain.textWithoutFinalDot)")
        }
        if let owner = all.first(where: { $0.namespace != namespace && $0.domains.contains(domain) }) {
            throw UserError(
                what: place, why: "\(domain) is assigned to both of the namespaces \(owner.namespace) and \(namespace)",
                remedy: "give each namespace its own domain")
        }
        if let number = others.firstIndex(where: { $0.namespace == namespace }) {
            Self.add(domain, to: &others[number])
        } else {
            others.append(Tenant(namespace, domain: domain))
        }
    }

    private mutating func add(_ given: NamespaceClients, _ values: SettingValues) throws(UserError) {
        if given.namespace == .default {
            own.clients.append(given.network)
        } else if let number = others.firstIndex(where: { $0.namespace == given.namespace }) {
            others[number].clients.append(given.network)
        } else {
            throw UserError(
                what: values.place(DNSSettings.namespaceClients.spec.name),
                why: "the namespace \(PlainText.quoted(given.namespace.tenant)) has no DNS domain",
                remedy: "add --namespace-domain \(given.namespace)=NAME")
        }
    }
}

/// One value of `--namespace-domain`.
package struct NamespaceDomain: Sendable {
    let namespace: Namespace
    /// The domain as written, not yet validated.
    let domain: String
}

/// One value of `--namespace-clients`.
package struct NamespaceClients: Sendable {
    let namespace: Namespace
    let network: IPNetwork
}

extension ValueParser where Value == NamespaceDomain {
    static let namespaceDomain = ValueParser(
        noun: "a namespace and a domain", example: "NS=DOMAIN such as team=team.example"
    ) { text in
        parts(text).map { NamespaceDomain(namespace: Namespace($0), domain: $1) }
    }
}

extension ValueParser where Value == NamespaceClients {
    static let namespaceClients = ValueParser(
        noun: "a namespace and a network", example: "NS=CIDR such as team=10.0.0.0/8"
    ) { text in
        guard let (namespace, network) = parts(text), let network = IPNetwork.parse(network) else { return nil }
        return NamespaceClients(namespace: Namespace(namespace), network: network)
    }
}

extension ValueParser {
    /// Splits `text` at the last `=`, because a namespace name may contain one. Returns nil if either side is empty.
    fileprivate static func parts(_ text: String) -> (String, String)? {
        guard let sign = text.lastIndex(of: "=") else { return nil }
        let (before, behind) = (text[..<sign], text[text.index(after: sign)...])
        // "a=a.test b=b.test" is a list without its comma, not a namespace called "a=a.test b".
        if let first = before.firstIndex(of: "="), before[first...].contains(where: { $0.isWhitespace || $0 == ";" }) {
            return nil
        }
        return before.isEmpty || behind.isEmpty ? nil : (String(before), String(behind))
    }
}
