/// Sees a node that is alone where others should be, or will be so after its next restart. It serves all the same.
struct SolitudeWatch: Sendable {
    enum Trouble: Hashable, Sendable {
        /// Settings name others, and none has been there since the start.
        case nobodyAnswers
        /// The last run knew others, no setting names any, and none has been there since the start.
        case nobodyIsNamed
        /// Others are there, and a restart would know of none.
        case willForget

        var text: String {
            switch self {
            case .nobodyAnswers:
                "no other member has responded since startup, so names registered on other nodes get NXDOMAIN; "
                    + "check --join or --join-dir, and that the other nodes are running and reachable"
            case .nobodyIsNamed:
                "no seed nodes are configured and no previous peer responds, so names registered on other "
                    + "nodes get NXDOMAIN; list all nodes in --join"
            case .willForget:
                "no seed nodes are configured: after a restart, names registered on other nodes get NXDOMAIN "
                    + "until a peer reconnects, for up to 30 s; list all nodes in --join"
            }
        }
    }

    /// Whether settings say where others are.
    let isTold: Bool
    /// Whether known peers are kept over a restart.
    let remembers: Bool
    /// Whether the last run knew any.
    let knewPeers: Bool
    private var hasPeers = false
    private(set) var trouble: Trouble?

    init(isTold: Bool, remembers: Bool, knewPeers: Bool) {
        self.isTold = isTold
        self.remembers = remembers
        self.knewPeers = knewPeers
    }

    /// - Parameter present: members that are there now, this node included.
    /// - Returns: what is new and wrong.
    mutating func look(_ present: Int) -> Trouble? {
        hasPeers = hasPeers || present > 1
        let now: Trouble? =
            switch (hasPeers, isTold) {
            case (true, false): remembers ? nil : .willForget
            case (true, true): nil
            case (false, true): .nobodyAnswers
            case (false, false): knewPeers ? .nobodyIsNamed : nil
            }
        defer { trouble = now }
        return now == trouble ? nil : now
    }
}
