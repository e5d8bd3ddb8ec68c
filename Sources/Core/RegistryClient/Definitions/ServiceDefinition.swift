/// A description of a service: its image and its requirements. JSON fields without a property here are preserved.
public struct ServiceDefinition: Hashable, Sendable {
    /// The definition as a JSON object.
    public var json: JSONValue

    /// Creates a definition from a JSON object, or an empty one.
    public init(_ json: JSONValue = [:]) { self.json = json }

    private static func rtt(_ strength: String) -> [String] { ["requirements", "network", strength, "rtt"] }

    /// The hash of the image's content.
    public var contentHash: String? {
        get { json.at(["content_hash"])?.stringValue }
        set { json.set(["content_hash"], to: newValue.map(JSONValue.string)) }
    }
    /// The repository and digest of the image.
    public var dockerHash: String? {
        get { json.at(["docker_hash"])?.stringValue }
        set { json.set(["docker_hash"], to: newValue.map(JSONValue.string)) }
    }
    /// The preferred maximum round-trip time, in milliseconds.
    public var softRoundTrip: Double? {
        get { json.at(Self.rtt("soft"))?.doubleValue }
        set { json.set(Self.rtt("soft"), to: newValue.map(JSONValue.number)) }
    }
    /// The required maximum round-trip time, in milliseconds.
    public var hardRoundTrip: Double? {
        get { json.at(Self.rtt("hard"))?.doubleValue }
        set { json.set(Self.rtt("hard"), to: newValue.map(JSONValue.number)) }
    }
    /// The number of CPUs that the service needs.
    public var processors: Double? {
        get { json.at(["requirements", "cpu"])?.doubleValue }
        set { json.set(["requirements", "cpu"], to: newValue.map(JSONValue.number)) }
    }
    /// The memory that the service needs, in a unit of the author's choice.
    public var memory: Double? {
        get { json.at(["requirements", "memory"])?.doubleValue }
        set { json.set(["requirements", "memory"], to: newValue.map(JSONValue.number)) }
    }

    /// Compares the JSON documents.
    public static func == (one: Self, other: Self) -> Bool { one.json == other.json }

    /// Hashes `contentHash` and `dockerHash`.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(contentHash)
        hasher.combine(dockerHash)
    }
}

extension JSONValue {
    /// NaN and infinity become null, because JSON cannot represent them.
    fileprivate static func number(_ value: Double) -> JSONValue {
        if let whole = Int64(exactly: value) { return .number("\(whole)") }
        return value.isFinite ? .number("\(value)") : .null
    }

    fileprivate func at(_ path: some Collection<String>) -> JSONValue? {
        path.reduce(Optional(self)) { $0?.member($1) }
    }

    /// Sets the value at a path, creating intermediate objects. Nil removes the value.
    fileprivate mutating func set(_ path: some Collection<String>, to value: JSONValue?) {
        guard let name = path.first else { return }
        var members: [(String, JSONValue)] = []
        if case .object(let existing) = self { members = existing }
        let index = members.lastIndex { $0.0 == name }
        var inner = value
        if path.count > 1 {
            var object = index.map { members[$0].1 } ?? [:]
            object.set(path.dropFirst(), to: value)
            inner = object
        }
        if let index, let inner {
            members[index].1 = inner
        } else if let inner {
            members.append((name, inner))
        } else {
            members.removeAll { $0.0 == name }
        }
        self = .object(members)
    }
}
