import HTTPServer
import JSON
import RegistryStore

/// Parsing of service and node registration bodies.
extension ServiceRecord {
    static func members(of body: [UInt8]) throws(APIError) -> JSONMembers {
        try JSONMembers(
            parsing: body, failure: APIError(.badRequest, "Request decode failed", detail: ""),
            ignoresUnderscores: true)
    }

    /// - Parameters:
    ///   - nameMember: The field with the service name: `Name` in the agent API, `Service` in the catalog API.
    ///   - node: The node that the service runs on.
    init(_ body: JSONMembers, nameMember: String, on node: NodeRecord) throws(APIError) {
        guard let name = try body.string(nameMember), !name.isEmpty else {
            throw APIError(.badRequest, "Missing service name", detail: "\(nameMember): missing or empty")
        }
        let id = try body.string("ID") ?? ""
        self.init(name: name, id: id.isEmpty ? name : id, node: node.name, nodeAddress: node.address)
        tags = try body.strings("Tags") ?? []
        address = try body.string("Address") ?? ""
        guard !["0.0.0.0", "::", "[::]"].contains(address) else {
            throw APIError(
                .badRequest, "Invalid service address",
                detail: "Address: \"\(address)\", expected an address that clients can connect to")
        }
        port = Int(try body.integer("Port", in: 0...65_535) ?? 0)
        meta = try body.texts("Meta") ?? []
        if case .object(let members)? = body.any("TaggedAddresses") { taggedAddresses = .object(members) }
        enableTagOverride = try body.bool("EnableTagOverride") ?? false
        if let weights = try body.object("Weights") {
            func weight(_ name: String) throws(APIError) -> Int {
                // Consul's Go client sends 0 for an unset weight.
                max(1, Int(try weights.integer(name, in: 0...65_535) ?? 1))
            }
            self.weights = Weights(passing: try weight("Passing"), warning: try weight("Warning"))
        }
    }

    /// Reads the `Check` and `Checks` fields of an agent registration.
    mutating func readChecks(_ body: JSONMembers) throws(APIError) {
        let bodies = try Check.bodies(in: body)
        for (index, check) in bodies.enumerated() {
            let id = bodies.count == 1 ? "service:\(self.id)" : "service:\(self.id):\(index + 1)"
            let check = try Check(check, id: id, name: "Service '\(name)' check", isOfAgent: true)
            checks.append(check)
        }
        checks = checks.withoutDuplicates
    }
}

extension NodeRecord {
    /// Reads the node of a catalog registration.
    init(_ body: JSONMembers, requiresAddress: Bool) throws(APIError) {
        let (name, address) = (try body.string("Node") ?? "", try body.string("Address") ?? "")
        guard !name.isEmpty, !address.isEmpty || !requiresAddress else {
            throw APIError(.badRequest, "Must provide node and address", detail: "")
        }
        self.init(name: name, address: address)
        id = try body.string("ID") ?? ""
        meta = try body.texts("NodeMeta") ?? []
        if case .object(let members)? = body.any("TaggedAddresses") { taggedAddresses = .object(members) }
    }
}
