/// The keys of memberlist's msgpack maps. They are Go field names and are case-sensitive.
package enum Field: UInt8, CaseIterable, Sendable {
    case addr
    case algo
    case buf
    case error
    case from
    case incarnation
    case join
    case meta
    case nack
    case name
    case node
    case nodes
    case payload
    case port
    case seqNo
    case sourceAddr
    case sourceNode
    case sourcePort
    case state
    case target
    case userMsgLen
    case userStateLen
    case vsn
    // serf's fields, used in user messages and user state.
    case eventLTime
    case events
    case lTime
    case leftMembers
    case prune
    case queryLTime
    case regdns
    case statusLTimes

    /// The name on the wire.
    package var text: String {
        switch self {
        case .lTime: "LTime"
        case .eventLTime: "EventLTime"
        case .queryLTime: "QueryLTime"
        case .statusLTimes: "StatusLTimes"
        default:
            "\(self)".prefix(1).uppercased() + "\(self)".dropFirst()
        }
    }

    /// The UTF-8 names, indexed by raw value.
    static let encodedNames: [[UInt8]] = allCases.map { Array($0.text.utf8) }

    private static let byName: [[UInt8]: Field] = Dictionary(
        uniqueKeysWithValues: allCases.map { (Array($0.text.utf8), $0) })

    /// Returns nil for an unknown field name.
    init?(bytes: ArraySlice<UInt8>) {
        guard bytes.count <= 16, let field = Self.byName[Array(bytes)] else { return nil }
        self = field
    }
}
