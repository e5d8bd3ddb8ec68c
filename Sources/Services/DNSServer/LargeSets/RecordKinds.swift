import DNSWire
import RegistryStore

/// A set of the record types that only some registrations have.
struct RecordKinds: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    static let a = RecordKinds(rawValue: 1)
    static let aaaa = RecordKinds(rawValue: 2)
    static let srv = RecordKinds(rawValue: 4)
    static let txt = RecordKinds(rawValue: 8)
    static let mx = RecordKinds(rawValue: 16)

    /// Whether a registration with these records matters to a query. Any does if the query is for none of the types.
    func serves(_ queried: RecordKinds) -> Bool { queried.isEmpty || !isDisjoint(with: queried) }
}

extension RecordKinds {
    init(queried types: Set<RRType>) {
        self = []
        for type in types {
            switch type {
            case .a: insert(.a)
            case .aaaa: insert(.aaaa)
            case .srv: insert(.srv)
            case .txt: insert(.txt)
            case .mx: insert(.mx)
            default: break
            }
        }
    }

    /// A host name may resolve to either address family.
    init(of registration: Registration) {
        switch registration.host {
        case .ipv4: self = [.a, .srv]
        case .ipv6: self = [.aaaa, .srv]
        case .name: self = [.a, .aaaa, .srv]
        case .none: self = []
        }
        if registration.isPortlessPod { remove(.srv) }
        if !registration.text.isEmpty { insert(.txt) }
        if registration.mail { insert(.mx) }
    }
}
