import Basics
import HTTPServer
import JSON
import RegistryStore

/// Where a service or check is defined. Consul validates each a little differently.
enum DefinitionSource {
    case agent, catalog, file

    /// Consul's servers validate catalog writes, and their errors reach the client with status 500.
    var failureStatus: HTTPStatus { self == .catalog ? .internalServerError : .badRequest }
}

/// Parsing of service and node registration bodies.
extension ServiceRecord {
    static func members(of body: [UInt8]) throws(APIError) -> JSONMembers {
        let failure = APIError(.badRequest, "Request decode failed", detail: "")
        guard !body.isEmpty else { throw failure.with(detail: "EOF") }
        return try JSONMembers(parsing: body, failure: failure, ignoresUnderscores: true)
    }

    /// Reads a service. Except in the catalog API, that includes its checks.
    ///
    /// - Parameter node: The node that the service runs on.
    init(_ body: JSONMembers, from source: DefinitionSource, on node: NodeRecord) throws(APIError) {
        try (source == .catalog ? BodyFields.catalogService : .agentService).validate(body)
        let nameField = source == .catalog ? "Service" : "Name"
        guard let name = try body.string(nameField), !name.isEmpty else {
            throw APIError(
                source.failureStatus, source == .catalog ? "Must provide service name with ID" : "Missing service name",
                detail: "\(body.location(of: nameField)): missing or empty")
        }
        let id = try body.string("ID") ?? ""
        self.init(name: name, id: id.isEmpty ? name : id, node: node.name, nodeAddress: node.address)
        tags = try body.strings("Tags") ?? []
        address = try body.string("Address") ?? ""
        guard !["0.0.0.0", "::", "[::]"].contains(address) else {
            throw APIError(
                source.failureStatus, "Invalid service address",
                detail: "Address: \"\(address)\", expected an address that clients can connect to")
        }
        port = Int(try body.integer("Port", in: 0...65_535) ?? 0)
        meta = try body.texts("Meta") ?? []
        if let problem = MetaRules.problem(in: meta) {
            throw APIError(source.failureStatus, "Invalid Service Meta", detail: problem)
        }
        try readLocality(body, status: source.failureStatus, on: node)
        enableTagOverride = try body.bool("EnableTagOverride") ?? false
        if let weights = try body.object("Weights") { self.weights = try Weights(weights, from: source) }
        try readTaggedAddresses(body, from: source)
        guard source != .catalog else { return }
        (isOfAgent, isFromFile) = (true, source == .file)
        try readChecks(body)
    }

    /// Reads the `Check` and `Checks` fields.
    private mutating func readChecks(_ body: JSONMembers) throws(APIError) {
        let bodies = try Check.bodies(in: body)
        for (index, members) in bodies.enumerated() {
            let defaultID = bodies.count == 1 ? "service:\(id)" : "service:\(id):\(index + 1)"
            var check = try Check(agent: members, id: defaultID, name: "Service '\(name)' check")
            if let service = try members.string("ServiceID"), !service.isEmpty, service != id {
                throw APIError(
                    .badRequest, "Invalid check",
                    detail: "\(members.location(of: "ServiceID")): \"\(service)\", expected \"\(id)\"")
            }
            check.isFromFile = isFromFile
            checks.append(check)
        }
        checks = checks.withoutDuplicates
    }

    /// Reads `TaggedAddresses`. An agent adds the service's IP address as its LAN and WAN address of that family.
    private mutating func readTaggedAddresses(_ body: JSONMembers, from source: DefinitionSource) throws(APIError) {
        var addresses: [String: (address: String, port: Int64)] = [:]
        for (tag, fields) in try body.objects(byKey: "TaggedAddresses") ?? [] {
            try BodyFields.taggedAddress.validate(fields)
            addresses[tag] = (try fields.string("Address") ?? "", try fields.integer("Port", in: 0...65_535) ?? 0)
        }
        for family in ["ipv4", "ipv6"] where source != .catalog {
            for tag in ["lan_\(family)", "wan_\(family)"] {
                guard let tagged = addresses[tag]?.address else {
                    if Self.family(of: address) == family { addresses[tag] = (address, Int64(port)) }
                    continue
                }
                // Consul does not validate `wan_ipv6`.
                guard Self.family(of: tagged) == family || tag == "wan_ipv6" else {
                    throw APIError(
                        .internalServerError, "Service tagged address \"\(tag)\" must be a valid \(family) address",
                        detail: "got \(PlainText.quoted(tagged))")
                }
            }
        }
        guard !addresses.isEmpty else { return }
        taggedAddresses = .object(
            addresses.sorted { $0.key < $1.key }.map { tag, value in
                (tag, .object([("Address", .string(value.address)), ("Port", .number("\(value.port)"))]))
            })
    }

    private static func family(of address: String) -> String? {
        switch ServiceHost(text: address) {
        case .ipv4: "ipv4"
        case .ipv6: "ipv6"
        case .none, .name: nil
        }
    }
}

extension ServiceRecord.Weights {
    fileprivate init(_ body: JSONMembers, from source: DefinitionSource) throws(APIError) {
        try BodyFields.weights.validate(body)
        let unset: Int64 = source == .file ? 1 : 0
        let passing = try body.integer("Passing", in: .min ... .max) ?? unset
        let warning = try body.integer("Warning", in: .min ... .max) ?? unset
        self.init()
        // The Go client cannot omit the weights of a catalog registration.
        if source == .catalog, passing == 0 { return }
        func invalid(_ rule: String) -> APIError {
            APIError(
                source.failureStatus, "Invalid Weights: \(rule)", detail: "got Passing \(passing), Warning \(warning)")
        }
        guard passing > 0 else { throw invalid("Passing must be greater than 0") }
        guard warning >= 0 else { throw invalid("Warning must be greater or equal than 0") }
        guard max(passing, warning) <= 65_535 else { throw invalid("DNS Weight must be between 0 and 65535") }
        (self.passing, self.warning) = (Int(passing), Int(warning))
    }
}

extension NodeRecord {
    /// Reads the node of a catalog registration.
    init(_ body: JSONMembers, requiresAddress: Bool) throws(APIError) {
        let (name, address) = (try body.string("Node") ?? "", try body.string("Address") ?? "")
        guard !name.isEmpty else { throw Self.missingName }
        guard !address.isEmpty || !requiresAddress else {
            throw APIError(.internalServerError, "Must provide address if SkipNodeUpdate is not set", detail: "")
        }
        self.init(name: name, address: address)
        id = try body.string("ID") ?? ""
        guard id.isEmpty || Self.isUUID(id) else {
            throw APIError(.internalServerError, "Bad node ID", detail: "ID: \(PlainText.quoted(id)), expected a UUID")
        }
        locality = try Locality.read(from: body, status: .internalServerError)
        meta = try body.texts("NodeMeta") ?? []
        taggedAddresses = try body.texts("TaggedAddresses").map { .object($0.map { ($0.name, .string($0.text)) }) }
    }

    static let missingName = APIError(.internalServerError, "Must provide node", detail: "")

    private static func isUUID(_ text: String) -> Bool {
        let groups = text.utf8.split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        return groups.map(\.count) == [8, 4, 4, 4, 12] && groups.joined().allSatisfy { HexText.value($0) != nil }
    }
}
