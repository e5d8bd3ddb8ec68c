package import RegistryStore

/// Looks up DNS names for the HTTP API, so that this module does not depend on the DNS server.
package struct DNSNames: Sendable {
    /// Returns whether a namespace has a DNS domain. If not, responses omit DNS names, as Amalgam8's do.
    let hasDomain: @Sendable (Namespace) -> Bool
    /// Returns the names that currently resolve to an entry, or an empty array.
    let ofEntry: @Sendable (Entry) -> [String]
    /// Returns the names that resolve to all instances of a service in a namespace.
    let ofService: @Sendable (String, Namespace) -> [String]

    package init(
        hasDomain: @escaping @Sendable (Namespace) -> Bool = { _ in true },
        ofEntry: @escaping @Sendable (Entry) -> [String],
        ofService: @escaping @Sendable (String, Namespace) -> [String]
    ) {
        self.hasDomain = hasDomain
        self.ofEntry = ofEntry
        self.ofService = ofService
    }

    /// Returns whether any name starts with the lowercased service name and a dot.
    static func isExpected(_ names: [String], of service: String) -> Bool {
        let prefix = service.lowercased() + "."
        return names.contains { $0.hasPrefix(prefix) }
    }
}
