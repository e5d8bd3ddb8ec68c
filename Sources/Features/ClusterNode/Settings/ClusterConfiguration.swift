import Basics
import FoundationEssentials
package import Memberlist
package import Replication
import ServerRuntime
package import Settings

/// The validated cluster settings of this node.
package struct ClusterConfiguration: Sendable {
    package let bind: GossipAddress
    /// The address to advertise, or nil to derive it from `bind`.
    package let advertise: GossipAddress?
    let timing: GossipTiming
    package let dialect: Dialect
    package let keys: GossipKeys
    /// The members to join (`--join`).
    package let seeds: [Seed]
    /// The DNS names whose records list the members to join (`--join-dns`).
    package let names: [Seed]
    /// The shared directory in which members announce themselves (`--join-dir`).
    package let directory: String?
    /// How long a new node looks for peers before it becomes ready on its own.
    let joinTimeout: Duration
    /// The expected number of members, or 0 for no expectation.
    package let size: Int
    let minPeers: Int
    let allowsSkew: Bool
    package let preservation: Bool
    /// Whether unencrypted gossip is allowed on a public address.
    let isInsecure: Bool

    /// Returns nil for a standalone node.
    ///
    /// - Parameter externalStore: The name of the external store, if there is one.
    package init?(_ values: SettingValues, externalStore: String?) throws(UserError) {
        try Self.rejectZones(values)
        guard case .endpoint(let endpoint)? = values.value(ClusterSettings.gossip),
            let bind = GossipAddress(endpoint), !Self.isIgnored(values, externalStore)
        else {
            try Self.rejectUnusedSettings(values)
            return nil
        }
        self.bind = bind
        if let externalStore {
            throw UserError(
                what: values.location(of: "gossip") + " \(endpoint)",
                why: "the store is \(externalStore), so the nodes already share their data",
                remedy: "remove either --gossip or --store")
        }
        advertise = try Self.advertise(values)
        timing =
            switch values.value(ClusterSettings.profile) {
            case "wan": .wan
            case "local": .local
            case "fast": .fast
            default: .lan
            }
        dialect = values.value(ClusterSettings.dialect) == "serf" ? .serf : .plain
        keys = try GossipKeys(values)
        seeds = values.list(ClusterSettings.join)
        names = [values.value(ClusterSettings.joinDNS)].compactMap { $0 }
        directory = values.value(ClusterSettings.joinDirectory)
        joinTimeout = values.value(ClusterSettings.joinTimeout) ?? .seconds(10)
        size = values.value(ClusterSettings.size) ?? 0
        minPeers = values.value(ClusterSettings.minPeers) ?? 0
        allowsSkew = values.value(ClusterSettings.allowSkew) ?? false
        preservation = values.value(ClusterSettings.preservation) ?? false
        // Amalgam8 clusters have no encryption keys, and must keep working unchanged.
        isInsecure = values.value(RuntimeSettings.insecure) == true || Amalgam8Cluster.isRequested(values)
        try checkExposure(values)
        try checkDirectory(values)
    }

    /// Gossip sends addresses to other nodes, where the name of one of our interfaces has no meaning.
    private static func rejectZones(_ values: SettingValues) throws(UserError) {
        var endpoints = [("advertise", values.value(ClusterSettings.advertise))]
        if case .endpoint(let bind)? = values.value(ClusterSettings.gossip) { endpoints.append(("gossip", bind)) }
        for case (let name, let endpoint?) in endpoints where endpoint.hasZone {
            throw UserError(
                what: values.location(of: name) + " \(endpoint)",
                why: "gossip cannot use an address with an interface zone",
                remedy: "use an address that is not link-local")
        }
    }

    /// The IP address of `bind`, or for a wildcard the one that gossip chooses.
    package var bindHost: String? {
        SocketEndpoint.parse("\(Exposure.advertised(for: bind))")?.host
    }

    /// Returns the IP address in `--advertise`, which the Consul API reports with or without gossip.
    package static func advertisedHost(_ values: SettingValues) throws(UserError) -> String? {
        try advertise(values).flatMap { SocketEndpoint.parse("\($0)")?.host }
    }

    private static func advertise(_ values: SettingValues) throws(UserError) -> GossipAddress? {
        guard let endpoint = values.value(ClusterSettings.advertise) else { return nil }
        guard let address = GossipAddress(endpoint), address.ip.contains(where: { $0 != 0 }) else {
            throw UserError(
                what: values.location(of: "advertise") + " \(endpoint)",
                why: "other nodes cannot connect to a wildcard address",
                remedy: "use the IP address at which other nodes reach this node")
        }
        return address
    }

    /// Throws if gossip would run unencrypted on a public address without `--insecure`.
    private func checkExposure(_ values: SettingValues) throws(UserError) {
        guard keys.isEmpty, !isInsecure else { return }
        do throws(GossipNodeError) {
            try Exposure.check(bind: bind, advertise: advertise)
        } catch {
            guard case .publicWithoutKey(let address) = error else { throw UserError(gossip: error, at: "\(bind)") }
            throw UserError(
                what: values.location(of: "gossip") + " \(bind)",
                why: "without a gossip key, anyone who can reach the public address \(address) could join",
                remedy: "add --gossip-key or --passphrase-file, listen on a private address, or add --insecure")
        }
    }

    /// Validates `--join-dir` if it exists. A missing directory is created at startup.
    private func checkDirectory(_ values: SettingValues) throws(UserError) {
        guard let directory, FileManager.default.fileExists(atPath: directory) else { return }
        guard FileManager.default.fileExists(atPath: directory + "/.") else {
            throw UserError(
                what: values.location(of: "join-dir") + " \(directory)", why: "is not a directory",
                remedy: "specify a directory that all nodes share; regdns creates it if needed")
        }
        guard FileManager.default.isWritableFile(atPath: directory) else {
            throw UserError(
                what: values.location(of: "join-dir") + " \(directory)", why: "is not writable by this user",
                remedy: "change its owner or permissions, or choose another directory")
        }
    }

    // MARK: Without gossip

    /// Throws if a cluster setting is given without `--gossip`, unless it comes from the variable of a program that
    /// regdns replaces.
    private static func rejectUnusedSettings(_ values: SettingValues) throws(UserError) {
        for spec in ClusterSettings.gossipOptions
        where isSetExplicitly(spec, values) && !values.isFromDropInVariable(spec) {
            throw UserError(
                what: values.location(of: spec.name), why: "clustering is off without --gossip",
                remedy: "add --gossip IP:PORT such as 10.0.0.1:7946, or remove this setting")
        }
    }

    /// Returns whether Amalgam8 variables request a cluster although an external store is configured. Amalgam8 allows
    /// this, so the request is ignored.
    private static func isIgnored(_ values: SettingValues, _ externalStore: String?) -> Bool {
        externalStore != nil && Amalgam8Cluster.isRequested(values)
    }

    /// Returns warnings about ignored cluster variables and about unencrypted gossip.
    package static func warnings(_ values: SettingValues, externalStore: String?) -> [String] {
        let flag = values.location(of: ClusterSettings.gossip.spec.name)
        guard case .endpoint(let bind)? = values.value(ClusterSettings.gossip) else {
            return ClusterSettings.gossipOptions.filter { isSetExplicitly($0, values) }.map {
                "\(values.location(of: $0.name)) has no effect: clustering is off without --gossip"
            }
        }
        if let externalStore, isIgnored(values, externalStore) {
            return [
                "\(flag) has no effect: the store is \(externalStore), so the nodes already share their data"
            ]
        }
        let keys = [ClusterSettings.key.spec, ClusterSettings.keyFile.spec, ClusterSettings.passphraseFile.spec]
        guard Amalgam8Cluster.isRequested(values) || isPublic(bind, values),
            !keys.contains(where: { isSetExplicitly($0, values) })
        else { return [] }
        return [
            "\(flag): without a gossip key, anyone who can reach port \(bind.port) can join the cluster and change "
                + "registrations; set --gossip-key-file or --passphrase-file"
        ]
    }

    /// Returns whether `--insecure`, which the container image sets for HTTP, also exposes gossip on a public address.
    private static func isPublic(_ bind: SocketEndpoint, _ values: SettingValues) -> Bool {
        guard values.value(RuntimeSettings.insecure) == true, let bind = GossipAddress(bind) else { return false }
        let advertised = try? advertise(values)
        return (try? Exposure.check(bind: bind, advertise: advertised ?? nil)) == nil
    }

    /// Returns whether the setting was explicitly given a non-default value.
    private static func isSetExplicitly(_ spec: SettingSpec, _ values: SettingValues) -> Bool {
        guard let entry = values.entry(spec.name) else { return false }
        return entry.origin != .byDefault && entry.text != spec.defaultText
    }

    // MARK: Component settings

    var mark: ClusterMark { ClusterMark(clusterName: keys.clusterName) }

    /// Whether any seed node or other way to discover peers is configured.
    var hasPeerDiscovery: Bool { !seeds.isEmpty || !names.isEmpty || directory != nil }

    /// - Parameters:
    ///   - meta: The node's initial metadata.
    ///   - chain: The keys from `GossipKeys.chain`.
    package func settings(node: String, meta: [UInt8], chain: KeyChain) -> GossipSettings {
        var settings = GossipSettings(name: NodeName(node), bind: bind)
        settings.advertise = advertise
        settings.meta = meta
        settings.dialect = dialect
        settings.timing = timing
        settings.keys = chain
        settings.mark = mark
        settings.isInsecure = isInsecure
        return settings
    }

    /// - Parameter isKnown: Whether peers are known from a previous run.
    func replicatorSettings(node: String, knowsPeers: Bool) -> ReplicatorSettings {
        var settings = ReplicatorSettings(
            node: node, expectsPeers: knowsPeers || hasPeerDiscovery)
        settings.soloAfter = joinTimeout.wholeMilliseconds
        settings.minPeers = minPeers
        settings.allowsSkew = allowsSkew
        settings.preservation = preservation ? Preservation() : nil
        return settings
    }

    /// - Parameters:
    ///   - own: This node's advertised address.
    ///   - candidates: The file in which known peers are persisted.
    func joinSettings(own: GossipAddress, candidates: CandidateFile?) -> JoinSettings {
        var settings = JoinSettings()
        settings.seeds = seeds
        settings.names = names
        settings.directory = directory.map { MemberDirectory(path: $0, own: own) }
        settings.candidates = candidates
        settings.timeout = joinTimeout.wholeMilliseconds
        return settings
    }
}

extension GossipAddress {
    package init?(_ endpoint: SocketEndpoint) {
        guard let port = UInt16(exactly: endpoint.port) else { return nil }
        self.init(ipText: endpoint.host, port: port)
    }
}

extension UserError {
    /// Creates an error for a gossip node that failed to start.
    package init(gossip error: GossipNodeError, at address: String) {
        switch error {
        case .cannotBind(_, let reason): self = .listener("--gossip", address, reason)
        default:
            self.init(
                what: "--gossip \(address)", why: "\(error)", remedy: "check the cluster settings")
        }
    }
}
