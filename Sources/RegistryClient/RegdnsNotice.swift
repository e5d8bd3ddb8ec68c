/// Something that a client does by itself, and that an operator may want to read in a log.
public struct RegdnsNotice: Hashable, Sendable, CustomStringConvertible {
    /// What it is about. More may come: a `switch` needs a `default`.
    public struct Kind: Hashable, Sendable {
        private let name: String

        /// A server fails, and another is asked in its place.
        public static let movedOn = Kind(name: "movedOn")
        /// The same while changes are read: what happened in between was missed, so that the whole list comes next.
        public static let missedChanges = Kind(name: "missedChanges")
        /// No server answers; it is tried again.
        public static let waiting = Kind(name: "waiting")
        /// A server answers again.
        public static let recovered = Kind(name: "recovered")
        /// A registration was gone, and is made again.
        public static let registeredAgain = Kind(name: "registeredAgain")
        /// The lease ends before a server's answer is here. A longer one is asked for.
        public static let shortLease = Kind(name: "shortLease")
        /// A registration could not be deregistered, and stays until its lease ends.
        public static let leftBehind = Kind(name: "leftBehind")
    }

    /// What it is about.
    public let kind: Kind
    /// The registration concerned; nil when it is none.
    public let id: String?
    /// What went wrong before; nil when nothing did.
    public let failure: RegdnsError?
    /// The server that is asked now.
    public let server: String

    init(_ kind: Kind, id: String? = nil, failure: RegdnsError? = nil, server: String) {
        self.kind = kind
        self.id = id
        self.failure = failure
        self.server = server
    }

    /// The notice in one line.
    public var description: String {
        let what =
            switch kind {
            case .movedOn: "switching to \(server)"
            case .missedChanges: "switching to \(server) and reloading the instance list"
            case .waiting: "retrying"
            case .recovered: "\(server) is reachable again"
            case .registeredAgain: "the instance is no longer registered; registering it again"
            case .shortLease: "the lease is shorter than the round trip; requesting a longer one"
            case .leftBehind: "the instance stays registered until its lease expires"
            default: "\(kind)"
            }
        return [id, failure?.description, what].compactMap { $0 }.joined(separator: ": ")
    }
}
