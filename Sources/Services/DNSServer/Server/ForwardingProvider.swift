package import DNSWire
package import ServerRuntime
package import Settings

/// The server part that supplies `DNSPart` with a forwarder and decides which clients may use it.
package protocol ForwardingProvider: Sendable {
    var queryForwarder: any QueryForwarder { get }
    /// The policy at startup.
    var initialRecursion: RecursionPolicy { get }

    /// Returns the policy under the new settings, and whether any of its settings changed.
    func recursion(after change: SettingChange) throws(UserError) -> (policy: RecursionPolicy, hasChanged: Bool)
}

/// Whether the server resolves external names, and for which clients.
package struct RecursionPolicy: Sendable {
    /// Whether external names outside all forward zones are forwarded. False for `--forward off`.
    let isAvailable: Bool
    /// The client networks whose queries are forwarded. Other clients get REFUSED.
    let clients: [IPNetwork]
    /// The apexes of the forward zones.
    let zones: [OwnerName]

    package init(isAvailable: Bool, clients: [IPNetwork], zones: [OwnerName] = []) {
        self.isAvailable = isAvailable
        self.clients = clients
        self.zones = zones
    }
}
