import DNSServer
import HTTPServer
import NIOCore

/// A socket inherited from the service manager through socket activation (`LISTEN_FDS` in sd_listen_fds(3)).
///
/// The manager keeps its own copy open, so traffic queues in the socket across restarts. The server must therefore only
/// close it, and never shut it down.
struct InheritedSocket: Hashable, Sendable {
    let descriptor: Int32
    /// The unit's `FileDescriptorName=`, or the manager's default name.
    let name: String
    /// Whether it is a stream socket rather than a datagram socket.
    let isStream: Bool
    let endpoint: SocketEndpoint

    private static let firstDescriptor: Int32 = 3
    private static let countMax = 256

    /// Returns the sockets passed to this process, or none if `LISTEN_PID` names another process.
    static func all(_ environment: [String: String], pid: Int32) throws(UserError) -> [InheritedSocket] {
        guard let owner = environment["LISTEN_PID"], owner == "\(pid)", let text = environment["LISTEN_FDS"] else {
            return []
        }
        guard let count = Int(text), (0...countMax).contains(count) else {
            throw UserError(
                what: "LISTEN_FDS", why: "\(PlainText.quoted(text)) is not a valid socket count",
                remedy: "expected a number from 0 to \(countMax), as set by systemd")
        }
        let names = environment["LISTEN_FDNAMES"].map {
            $0.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        }
        if let names, names.count != count, count > 0 {
            throw UserError(
                what: "LISTEN_FDNAMES", why: "has \(names.count) names for \(count) sockets",
                remedy: "expected one name per socket, as set by systemd")
        }
        return try (0..<count).map { number throws(UserError) in
            try InheritedSocket(firstDescriptor + Int32(number), names?[number] ?? "")
        }
    }

    private init(_ descriptor: Int32, _ name: String) throws(UserError) {
        self.descriptor = descriptor
        self.name = name
        let what = Self.place(descriptor, name)
        func refuse(_ why: String, _ remedy: String) -> UserError { UserError(what: what, why: why, remedy: remedy) }
        guard ServiceManagerSyscalls.setCloseOnExec(descriptor) else {
            throw refuse("is not open", "the service manager must pass as many sockets as LISTEN_FDS specifies")
        }
        let listen = "expected ListenStream= or ListenDatagram= with an IP address and a port"
        guard let statusFields = SocketInfo(descriptor) else { throw refuse("is not a socket", listen) }
        guard let address = statusFields.address, let endpoint = SocketEndpoint(address) else {
            throw refuse("is not an IPv4 or IPv6 socket", listen)
        }
        self.endpoint = endpoint
        isStream = statusFields.isStream
        guard statusFields.isStream || statusFields.isDatagram else {
            throw refuse("is not a stream or datagram socket", listen)
        }
        guard !statusFields.isStream || statusFields.isListening else {
            throw refuse("is a connected socket, not a listening socket", "set Accept=no in its socket unit")
        }
    }

    /// A description of the socket for errors and warnings.
    var place: String { Self.place(descriptor, name) + " (\(endpoint), \(isStream ? "stream" : "datagram"))" }

    private static func place(_ descriptor: Int32, _ name: String) -> String {
        "socket \(descriptor)\(name.isEmpty ? "" : " '\(name)'") from the service manager"
    }
}

/// The inherited sockets, grouped by listener. Each group replaces the addresses in that listener's setting.
struct InheritedSockets: Sendable {
    /// A listener. The raw value is both its setting name and its socket name.
    enum Use: String, CaseIterable, Sendable {
        case dns, http, etcd, gossip, metrics

        var takesDatagrams: Bool { self == .dns || self == .gossip }

        fileprivate func endpoints(_ values: SettingValues) -> [SocketEndpoint] {
            let setting =
                switch self {
                case .dns: ListenerSettings.dns
                case .http: ListenerSettings.http
                case .etcd: ListenerSettings.etcd
                case .gossip: ClusterSettings.gossip
                case .metrics: ListenerSettings.metrics
                }
            return ServeSettings.endpoints(values.list(setting))
        }
    }

    private(set) var byUse: [Use: [InheritedSocket]] = [:]

    static let none = InheritedSockets()

    private init() {}

    /// Assigns each socket to a listener. Sockets for a listener that is explicitly disabled are left unused.
    ///
    /// - Parameter values: The settings, whose listen addresses are replaced by those of the sockets.
    init(_ sockets: [InheritedSocket], _ values: inout SettingValues) throws(UserError) {
        for socket in sockets {
            let use = try Self.use(of: socket, beside: sockets, values)
            guard socket.isStream || use.takesDatagrams else {
                throw UserError(
                    what: socket.place, why: "--\(use.rawValue) needs a stream socket, not a datagram socket",
                    remedy: "use ListenStream= in its socket unit")
            }
            byUse[use, default: []].append(socket)
        }
        let gossip = byUse[.gossip] ?? []
        let streams = gossip.count { $0.isStream }
        guard streams <= 1, gossip.count - streams <= 1, Set(gossip.map(\.endpoint)).count <= 1 else {
            throw UserError(
                what: gossip.last?.place ?? "",
                why: "--gossip needs one stream and one datagram socket on the same address",
                remedy: "configure exactly one ListenStream= and one ListenDatagram= with the same address")
        }
        for use in Use.allCases { take(use, &values) }
    }

    private mutating func take(_ use: Use, _ values: inout SettingValues) {
        guard let sockets = byUse[use] else { return }
        let name = use.rawValue
        let addresses = Self.addresses(sockets)
        let shown = addresses.map(\.description).joined(separator: ",")
        if let entry = values.entry(name), entry.origin != .byDefault {
            let given = use.endpoints(values)
            if given.isEmpty {
                byUse[use] = nil
                return values.note(
                    "\(sockets.map(\.place).joined(separator: ", ")): has no effect: \(values.place(name)) is off, "
                        + "so clients that connect to it will hang; stop its socket unit")
            }
            if Set(given) != Set(addresses) {
                values.note("\(values.place(name)) has no effect: the service manager has opened \(shown)")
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
            what: socket.place, why: "cannot determine which listener it is for",
            remedy: nearest
                + "set FileDescriptorName= in its socket unit to \(names.dropLast().joined(separator: ", ")) "
                + "or \(names.last ?? "")")
    }

    // MARK: Sockets by listener

    /// Returns the listen addresses for a TCP listener, with the inherited socket for each address that has one.
    func addresses(_ endpoints: [SocketEndpoint], _ use: Use) -> [ListenAddress] {
        endpoints.flatMap { endpoint in
            let open = (byUse[use] ?? []).filter { $0.isStream && $0.endpoint == endpoint }
            guard !open.isEmpty else { return [endpoint.listenAddress] }
            return open.map { ListenAddress(host: endpoint.host, port: endpoint.port, socket: $0.descriptor) }
        }
    }

    /// The inherited DNS sockets.
    var dnsSockets: [OpenSocket] {
        (byUse[.dns] ?? []).compactMap { socket in
            socket.endpoint.socketAddress.map {
                OpenSocket(descriptor: socket.descriptor, address: $0, isStream: socket.isStream)
            }
        }
    }

    /// Returns the descriptor of the inherited gossip stream or datagram socket, if there is one.
    func gossipSocket(isStream: Bool) -> Int32? { byUse[.gossip]?.first { $0.isStream == isStream }?.descriptor }
}

extension SocketEndpoint {
    /// Returns nil unless `address` is an IP address with a port.
    init?(_ address: SocketAddress) {
        guard let host = address.scopedIPAddress, let port = address.port else { return nil }
        self.init(host: host, port: port, isIPv6: address.protocol == .inet6)
    }
}
