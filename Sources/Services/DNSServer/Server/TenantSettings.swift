import Basics
package import DNSWire
import RegistryStore
package import Settings

/// The namespaces served over DNS, with their domains and allowed clients, from `--domain`, `--namespace-domain` and
/// `--namespace-clients`.
package struct TenantSettings: Sendable {
    /// The default namespace.
    package private(set) var defaultTenant: Tenant
    /// The other namespaces, in the configured order.
    package private(set) var additional: [Tenant] = []

    /// All namespaces, starting with the default one.
    package var all: [Tenant] { [defaultTenant] + additional }

    package init(_ values: SettingValues) throws(UserError) {
        let location = values.location(of: DNSSettings.domain.spec.name)
        let domains = try values.list(DNSSettings.domain).map { text throws(UserError) in
            try Self.domain(text, location)
        }
        guard let first = domains.first else {
            throw UserError(what: location, why: "is empty", remedy: "use a name such as skydns.local")
        }
        defaultTenant = Tenant(.default, domain: first)
        for domain in domains { Self.add(domain, to: &defaultTenant) }
        for entry in values.list(DNSSettings.namespaceDomain) { try add(entry, values) }
        for entry in values.list(DNSSettings.namespaceClients) { try add(entry, values) }
    }

    /// Parses a domain that the server is to serve. `location` names its setting in errors.
    package static func domain(_ text: String, _ location: String) throws(UserError) -> OwnerName {
        let domain = try SettingValues.domainName(text, location: location)
        guard !domain.isRoot else {
            throw UserError(
                what: location, why: "the DNS root cannot be used as a domain",
                remedy: "use a name such as skydns.local")
        }
        return domain
    }

    private static func add(_ domain: OwnerName, to tenant: inout Tenant) {
        if !tenant.domains.contains(domain) { tenant.otherDomains.append(domain) }
    }

    private mutating func add(_ entry: NamespaceDomain, _ values: SettingValues) throws(UserError) {
        let location = values.location(of: DNSSettings.namespaceDomain.spec.name)
        let domain = try Self.domain(entry.domain, location)
        let namespace = entry.namespace
        do throws(RegistryError) {
            try namespace.checkName()
        } catch {
            throw UserError(
                what: location, why: "\(PlainText.quoted(namespace.tenant)) is not a valid namespace name",
                remedy: "use at most 1024 bytes and no control characters")
        }
        if namespace == .default {
            guard !defaultTenant.domains.contains(domain) else { return }
            throw UserError(
                what: location,
                why: "\(domain) is assigned to the default namespace, which takes its domains from --domain",
                remedy: "use --domain \(domain.textWithoutFinalDot)")
        }
        if let owner = all.first(where: { $0.namespace != namespace && $0.domains.contains(domain) }) {
            throw UserError(
                what: location,
                why: "\(domain) is assigned to both of the namespaces \(owner.namespace) and \(namespace)",
                remedy: "give each namespace its own domain")
        }
        if let index = additional.firstIndex(where: { $0.namespace == namespace }) {
            Self.add(domain, to: &additional[index])
        } else {
            additional.append(Tenant(namespace, domain: domain))
        }
    }

    private mutating func add(_ entry: NamespaceClients, _ values: SettingValues) throws(UserError) {
        if entry.namespace == .default {
            defaultTenant.clients.append(entry.network)
        } else if let index = additional.firstIndex(where: { $0.namespace == entry.namespace }) {
            additional[index].clients.append(entry.network)
        } else {
            throw UserError(
                what: values.location(of: DNSSettings.namespaceClients.spec.name),
                why: "the namespace \(PlainText.quoted(entry.namespace.tenant)) has no DNS domain",
                remedy: "add --namespace-domain \(entry.namespace)=NAME")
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
        let (before, after) = (text[..<sign], text[text.index(after: sign)...])
        // "a=a.test b=b.test" is a list without its comma, not a namespace called "a=a.test b".
        if let first = before.firstIndex(of: "="), before[first...].contains(where: { $0.isWhitespace || $0 == ";" }) {
            return nil
        }
        return before.isEmpty || after.isEmpty ? nil : (String(before), String(after))
    }
}
