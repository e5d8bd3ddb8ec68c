import Basics
package import Settings

/// The inherited sockets, grouped by listener. Each group replaces the addresses in that listener's setting.
package struct InheritedSockets: Sendable {
    /// A listener. The raw value is both its setting name and its socket name.
    package enum Use: String, CaseIterable, Sendable {
        case dns, http, etcd, gossip, metrics
        case dnsOverTLS = "dns-tls"
        case dnsOverHTTPS = "dns-https"

        var takesDatagrams: Bool { self == .dns || self == .gossip }

        fileprivate func endpoints(_ values: SettingValues) -> [SocketEndpoint] { values.endpoints(rawValue) }
    }

    package private(set) var byUse: [Use: [InheritedSocket]] = [:]

    package static let none = InheritedSockets()

    private init() {}

    /// Assigns each socket to a listener. Sockets for a listener that is explicitly disabled are left unused.
    ///
    /// - Parameter values: The settings, whose listen addresses are replaced by those of the sockets.
    package init(_ sockets: [InheritedSocket], _ values: inout SettingValues) throws(UserError) {
        for socket in sockets {
            let use = try Self.use(of: socket, beside: sockets, values)
            guard socket.isStream || use.takesDatagrams else {
                throw UserError(
                    what: socket.location, why: "--\(use.rawValue) needs a stream socket, not a datagram socket",
                    remedy: "use ListenStream= in its socket unit")
            }
            byUse[use, default: []].append(socket)
        }
        let gossip = byUse[.gossip] ?? []
        let streams = gossip.count { $0.isStream }
        guard streams <= 1, gossip.count - streams <= 1, Set(gossip.map(\.endpoint)).count <= 1 else {
            throw UserError(
                what: gossip.last?.location ?? "",
                why: "--gossip needs one stream and one datagram socket on the same address",
                remedy: "configure exactly one ListenStream= and one ListenDatagram= with the same address")
        }
        for use in Use.allCases { overrideSetting(use, &values) }
    }

    /// Replaces a listener's setting with the addresses of its sockets, and warns if they conflict.
    private mutating func overrideSetting(_ use: Use, _ values: inout SettingValues) {
        guard let sockets = byUse[use] else { return }
        let name = use.rawValue
        let addresses = Self.addresses(sockets)
        let shown = addresses.map(\.description).joined(separator: ",")
        if let entry = values.entry(name), entry.origin != .byDefault {
            let configured = use.endpoints(values)
            if configured.isEmpty {
                byUse[use] = nil
                return values.note(
                    "\(sockets.map(\.location).joined(separator: ", ")): has no effect: "
                        + "\(values.location(of: name)) is off, "
                        + "so clients that connect to it will hang; stop its socket unit")
            }
            if Set(configured) != Set(addresses) {
                values.note("\(values.location(of: name)) has no effect: the service manager has opened \(shown)")
            }
        }
        if use == .dns { values.removeNotes(on: "SKYDNS_SYSTEMD") }
        values.replace(name, by: SettingValues.Entry(text: shown, origin: .manager(socket: name)))
    }

    /// Returns the sockets' addresses in order, without duplicates.
    private static func addresses(_ sockets: [InheritedSocket]) -> [SocketEndpoint] {
        sockets.reduce(into: []) { if !$0.contains($1.endpoint) { $0.append($1.endpoint) } }
    }

    /// Determines a socket's listener from its name, or else from the first rule that matches exactly one listener.
    private static func use(
        of socket: InheritedSocket, beside others: [InheritedSocket], _ values: SettingValues
    ) throws(UserError) -> Use {
        if let use = Use(rawValue: socket.name) { return use }
        let possible = Use.allCases.filter { socket.isStream || $0.takesDatagrams }
        // Match on the configured address, then on the configured port, then on a named socket with the same address.
        let tests: [(Use) -> Bool] = [
            { $0.endpoints(values).contains(socket.endpoint) },
            { $0.endpoints(values).contains { $0.port == socket.endpoint.port } },
            { use in others.contains { $0.name == use.rawValue && $0.endpoint == socket.endpoint } },
            { $0 == .dns && socket.endpoint.port == 53 },
            // With gossip off, only DNS uses datagrams.
            { $0 == .dns && !socket.isStream && Use.gossip.endpoints(values).isEmpty },
        ]
        for test in tests {
            let found = possible.filter(test)
            if found.count == 1, let use = found.first { return use }
        }
        let names = Use.allCases.map(\.rawValue)
        let nearest = EditDistance.nearest(to: socket.name, among: names).map { "did you mean '\($0)'? " } ?? ""
        throw UserError(
            what: socket.location, why: "cannot determine which listener it is for",
            remedy: nearest
                + "set FileDescriptorName= in its socket unit to \(names.dropLast().joined(separator: ", ")) "
                + "or \(names.last ?? "")")
    }

    // MARK: Sockets by listener

    /// Returns the descriptor of the inherited gossip stream or datagram socket, if there is one.
    package func gossipSocket(isStream: Bool) -> Int32? {
        byUse[.gossip]?.first { $0.isStream == isStream }?.descriptor
    }
}
