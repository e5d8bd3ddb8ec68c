import DNSServer
import HTTPServer
import NIOCore

/// A socket that the service manager has opened for this process (`LISTEN_FDS` of sd_listen_fds(3)).
///
/// The manager has it, too, and goes on to: what comes between two runs of the server waits in it. So it is closed here
/// at the end, and never shut down.
struct GivenSocket: Hashable, Sendable {
    let descriptor: Int32
    /// `FileDescriptorName=` of its unit, or what the manager says without one.
    let name: String
    /// Whether it takes connections; else datagrams.
    let isStream: Bool
    let endpoint: SocketEndpoint

    private static let firstDescriptor: Int32 = 3
    private static let countMax = 256

    /// Those of this process; none when they are for another one.
    static func all(_ environment: [String: String], pid: Int32) throws(UserError) -> [GivenSocket] {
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
            try GivenSocket(firstDescriptor + Int32(number), names?[number] ?? "")
        }
    }

    private init(_ descriptor: Int32, _ name: String) throws(UserError) {
        self.descriptor = descriptor
        self.name = name
        let what = Self.place(descriptor, name)
        func refuse(_ why: String, _ remedy: String) -> UserError { UserError(what: what, why: why, remedy: remedy) }
        guard ManagerCalls.keepFromChildren(descriptor) else {
            throw refuse("is not open", "the service manager must pass as many sockets as LISTEN_FDS specifies")
        }
        let listen = "expected ListenStream= or ListenDatagram= with an IP address and a port"
        guard let facts = SocketFacts(descriptor) else { throw refuse("is not a socket", listen) }
        guard let address = facts.address, let endpoint = SocketEndpoint(address) else {
            throw refuse("is not an IPv4 or IPv6 socket", listen)
        }
        self.endpoint = endpoint
        isStream = facts.isStream
        guard facts.isStream || facts.isDatagram else {
            throw refuse("is not a stream or datagram socket", listen)
        }
        guard !facts.isStream || facts.isListening else {
            throw refuse("is a connected socket, not a listening socket", "set Accept=no in its socket unit")
        }
    }

    /// How errors and warnings name it.
    var place: String { Self.place(descriptor, name) + " (\(endpoint), \(isStream ? "stream" : "datagram"))" }

    private static func place(_ descriptor: Int32, _ name: String) -> String {
        "socket \(descriptor)\(name.isEmpty ? "" : " '\(name)'") from the service manager"
    }
}

/// What the manager's sockets are for: each kind takes the place of the addresses of a setting.
struct GivenSockets: Sendable {
    /// The name of the setting, and of the sockets.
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

    private(set) var byUse: [Use: [GivenSocket]] = [:]

    static let none = GivenSockets()

    private init() {}

    /// Tells for each what it is for. Those of a setting that somebody has turned off are left alone.
    ///
    /// - Parameter values: what the settings say without them; then what they say with them.
    init(_ sockets: [GivenSocket], _ values: inout SettingValues) throws(UserError) {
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
        if use == .dns { values.withdrawNotes(on: "SKYDNS_SYSTEMD") }
        values.replace(name, by: SettingValues.Entry(text: shown, origin: .manager(socket: name)))
    }

    /// In their order, each once.
    private static func addresses(_ sockets: [GivenSocket]) -> [SocketEndpoint] {
        sockets.reduce(into: []) { if !$0.contains($1.endpoint) { $0.append($1.endpoint) } }
    }

    /// By its name, else by what only one can be.
    private static func use(
        of socket: GivenSocket, beside others: [GivenSocket], _ values: SettingValues
    ) throws(UserError) -> Use {
        if let use = Use(rawValue: socket.name) { return use }
        let possible = Use.allCases.filter { socket.isStream || $0.takesDatagrams }
        // Who has the same address in the settings, or the same port, or the other socket of the same address.
        let tests: [(Use) -> Bool] = [
            { $0.endpoints(values).contains(socket.endpoint) },
            { $0.endpoints(values).contains { $0.port == socket.endpoint.port } },
            { use in others.contains { $0.name == use.rawValue && $0.endpoint == socket.endpoint } },
            { $0 == .dns && socket.endpoint.port == 53 },
            // Nobody else takes datagrams.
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

    // MARK: For those who listen

    /// The addresses of a setting that takes connections, with the sockets that are open there already.
    func addresses(_ endpoints: [SocketEndpoint], _ use: Use) -> [ListenAddress] {
        endpoints.flatMap { endpoint in
            let open = (byUse[use] ?? []).filter { $0.isStream && $0.endpoint == endpoint }
            guard !open.isEmpty else { return [endpoint.listenAddress] }
            return open.map { ListenAddress(host: endpoint.host, port: endpoint.port, socket: $0.descriptor) }
        }
    }

    /// Those of the DNS.
    var ofDNS: [OpenSocket] {
        (byUse[.dns] ?? []).compactMap { socket in
            socket.endpoint.socketAddress.map {
                OpenSocket(descriptor: socket.descriptor, address: $0, isStream: socket.isStream)
            }
        }
    }

    /// That of the gossip for connections, or for datagrams.
    func ofGossip(isStream: Bool) -> Int32? { byUse[.gossip]?.first { $0.isStream == isStream }?.descriptor }
}

extension SocketEndpoint {
    /// Nil for an address without a port.
    init?(_ address: SocketAddress) {
        guard let host = address.scopedIPAddress, let port = address.port else { return nil }
        self.init(host: host, port: port, isIPv6: address.protocol == .inet6)
    }
}
