/// The type of a value that a filter can select. It decides which selectors, operators and literals are valid, so that
/// an invalid filter is rejected even if the list is empty.
indirect enum Schema: Sendable {
    case string
    case integer
    case boolean
    case list(Schema)
    /// A map with arbitrary string keys.
    case map(Schema)
    /// An object with fixed fields. A field that a response omits has its type's zero value, as in Go.
    case object([String: Schema])
}

/// The selectors of each route, as in Consul. They include fields of features that regdns does not have, such as
/// Connect, because clients use them to exclude proxies. Indexes cannot be selected.
extension Schema {
    /// `catalog/nodes`.
    static let node = object([
        "ID": .string, "Node": .string, "Address": .string, "Datacenter": .string, "TaggedAddresses": .map(.string),
        "Meta": .map(.string), "PeerName": .string, "Locality": locality,
    ])

    /// `catalog/service` and `catalog/services`. Both filter instances in the form of `catalog/service`.
    static let catalogService = object([
        "ID": .string, "Node": .string, "Address": .string, "Datacenter": .string, "TaggedAddresses": .map(.string),
        "NodeMeta": .map(.string), "ServiceKind": .string, "ServiceID": .string, "ServiceName": .string,
        "ServiceTags": .list(.string), "ServiceAddress": .string, "ServiceTaggedAddresses": taggedAddresses,
        "ServiceWeights": weights, "ServiceMeta": .map(.string), "ServicePort": .integer, "ServiceSocketPath": .string,
        "ServiceEnableTagOverride": .boolean, "ServiceProxy": proxy, "ServiceConnect": connect, "PeerName": .string,
        "ServiceLocality": locality,
    ])

    /// Each service in `catalog/node` and `catalog/node-services`.
    static let nodeService = object([
        "Kind": .string, "ID": .string, "Service": .string, "Tags": .list(.string), "Address": .string,
        "TaggedAddresses": taggedAddresses, "Meta": .map(.string), "Port": .integer, "SocketPath": .string,
        "Weights": weights, "EnableTagOverride": .boolean, "Proxy": proxy, "Connect": connect, "PeerName": .string,
        "Locality": locality,
    ])

    /// `health/node`, `health/checks` and `health/state`.
    static let check = object([
        "Node": .string, "CheckID": .string, "Name": .string, "Status": .string, "Notes": .string, "Output": .string,
        "ServiceID": .string, "ServiceName": .string, "ServiceTags": .list(.string), "Type": .string,
        "Interval": .string, "Timeout": .string, "ExposedPort": .integer, "PeerName": .string,
    ])

    /// `health/service`.
    static let healthService = object(["Node": node, "Service": nodeService, "Checks": .list(check)])

    /// `agent/services`.
    static let agentService = nodeService

    /// `agent/checks`.
    static let agentCheck = check

    /// `agent/members`.
    static let member = object([
        "Name": .string, "Addr": .string, "Port": .integer, "Tags": .map(.string), "Status": .integer,
        "ProtocolMin": .integer, "ProtocolMax": .integer, "ProtocolCur": .integer, "DelegateMin": .integer,
        "DelegateMax": .integer, "DelegateCur": .integer,
    ])

    private static let weights = object(["Passing": .integer, "Warning": .integer])
    private static let taggedAddresses = map(.object(["Address": .string, "Port": .integer]))
    private static let locality = object(["Region": .string, "Zone": .string])
    private static let connect = object(["Native": .boolean])
    private static let meshGateway = object(["Mode": .string])

    private static let proxy = object([
        "DestinationServiceName": .string, "DestinationServiceID": .string, "LocalServiceAddress": .string,
        "LocalServicePort": .integer, "LocalServiceSocketPath": .string, "Mode": .string, "Upstreams": .list(upstream),
        "MeshGateway": meshGateway, "Expose": .object(["Checks": .boolean, "Paths": .list(exposedPath)]),
        "TransparentProxy": .object(["OutboundListenerPort": .integer, "DialedDirectly": .boolean]),
    ])

    private static let upstream = object([
        "DestinationType": .string, "DestinationNamespace": .string, "DestinationPartition": .string,
        "DestinationPeer": .string, "DestinationName": .string, "Datacenter": .string, "LocalBindAddress": .string,
        "LocalBindPort": .integer, "LocalBindSocketPath": .string, "LocalBindSocketMode": .string,
        "MeshGateway": meshGateway,
    ])

    private static let exposedPath = object([
        "ListenerPort": .integer, "Path": .string, "LocalPathPort": .integer, "Protocol": .string,
        "ParsedFromCheck": .boolean,
    ])
}
