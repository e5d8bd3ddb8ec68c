/// A report of an automatic action by the client, such as a failover, intended for logging.
public struct RegdnsNotice: Hashable, Sendable, CustomStringConvertible {
    /// The kind of notice. More kinds may be added, so a `switch` needs a `default`.
    public struct Kind: Hashable, Sendable {
        /// Visible when a program prints a kind, so it stays the same when a constant is renamed.
        private let name: String

        /// A server failed, and the client switched to another.
        public static let failedOver = Kind(name: "movedOn")
        /// The client switched servers while watching changes. Some may have been missed, so the complete list follows.
        public static let missedChanges = Kind(name: "missedChanges")
        /// No server is reachable, and the client is retrying.
        public static let waiting = Kind(name: "waiting")
        /// A server is reachable again.
        public static let recovered = Kind(name: "recovered")
        /// The server no longer had a registration, so the client is registering it again.
        public static let registeredAgain = Kind(name: "registeredAgain")
        /// The lease was shorter than the registration's round trip, so the client is requesting a longer one.
        public static let shortLease = Kind(name: "shortLease")
        /// Deregistration failed, so the instance stays until its lease expires.
        public static let deregistrationFailed = Kind(name: "leftBehind")
        /// A registration replaced the instance of another service that had the same ID.
        public static let replacedInstance = Kind(name: "replacedInstance")
        /// An instance with another service or endpoint has taken the ID, and the client waits until it is free.
        public static let idTaken = Kind(name: "idTaken")
        /// The ID is free again, and the client has registered the instance.
        public static let idRegained = Kind(name: "idRegained")
        /// The instance was not removed, because another client keeps the same service and endpoint registered.
        public static let stillShared = Kind(name: "stillShared")
        /// The locality is invalid, or the server is too old to store one. The instance is registered without it.
        public static let localityIgnored: Kind = Kind(name: "localityIgnored")
    }

    /// The kind of notice.
    public let kind: Kind
    /// The ID of the affected instance, if any.
    public let id: String?
    /// The error that caused the notice, if any.
    public let failure: RegdnsError?
    /// The server that the client now uses.
    public let server: String
    /// For ``Kind/replacedInstance``, the instance that was replaced.
    public internal(set) var replaced: RegdnsClient.ReplacedInstance?

    init(_ kind: Kind, id: String? = nil, failure: RegdnsError? = nil, server: String) {
        self.kind = kind
        self.id = id
        self.failure = failure
        self.server = server
    }

    /// A one-line description of the notice.
    public var description: String {
        let what =
            switch kind {
            case .failedOver: "switching to \(server)"
            case .missedChanges: "switching to \(server) and reloading the instance list"
            case .waiting: "retrying"
            case .recovered: "\(server) is reachable again"
            case .registeredAgain: "the instance is no longer registered; registering it again"
            case .shortLease: "the lease is shorter than the round trip; requesting a longer one"
            case .deregistrationFailed: "the instance stays registered until its lease expires"
            case .replacedInstance:
                "replaced the instance of \(replaced?.service ?? "") at \(replaced?.endpoint ?? ""), which had this ID"
            case .idTaken: "waiting until the ID is free"
            case .idRegained: "the ID is free, and the instance is registered again"
            case .stillShared: "the instance stays registered, because another copy shares it"
            case .localityIgnored:
                "\(server) ignored the locality; it must be REGION/ZONE or ZONE, and a server before 0.4.0 stores "
                    + "only the metadata key \"zone\""
            default: "\(kind)"
            }
        return [id, failure?.description, what].compactMap { $0 }.joined(separator: ": ")
    }
}
