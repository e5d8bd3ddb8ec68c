import Basics
import RegistryStore

/// An instance before it is parsed, with its sort key in lowercase.
struct ListItem {
    enum Source {
        case stored(Entry)
        indirect case server(ConsulMember)
    }

    let node: String
    private let id: String
    let source: Source

    /// Returns stored instances and the `consul` service of `servers`, in Consul's order.
    static func sorted(_ entries: [Entry], servers: [ConsulMember] = []) -> [ListItem] {
        var items: [ListItem] = entries.map { ListItem($0) }
        if !servers.isEmpty {
            // A client may have registered its own service with this ID.
            let taken: Set<String> = Set(items.filter { $0.id == ConsulMember.serviceName }.map(\.node))
            items += servers.map { ListItem($0) }.filter { !taken.contains($0.node) }
        }
        return items.sorted { $0.node == $1.node ? $0.id < $1.id : $0.node < $1.node }
    }

    private init(_ entry: Entry) {
        node = ServiceRecord.node(of: entry).foldedCase
        let storeID: String = entry.indexedID ?? ""
        let hasNode: Bool = entry.instance.map(ServiceRecord.hasConsulFields) ?? false
        id = (hasNode ? NodeServiceID.id(of: storeID) : storeID).foldedCase
        source = .stored(entry)
    }

    private init(_ member: ConsulMember) {
        (node, id, source) = (member.name.lowercased(), ConsulMember.serviceName, .server(member))
    }
}
