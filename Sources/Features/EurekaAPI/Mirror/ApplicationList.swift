import HTTPServer
import JSON
import RegistryStore
import XML

/// A remote Eureka server's response to `apps` or `apps/delta`, in JSON or XML. A single object is accepted in place of
/// a list.
struct ApplicationList: Sendable {
    /// The response is not a valid application list.
    struct ParseError: Error, Hashable, Sendable {
        /// The message, which is logged after the server's name.
        let reason: String
    }

    let instances: [RemoteEurekaInstance]
    /// The hash code of the server's full list; nil if it sends none, like Amalgam8's registry.
    let hash: String?
    /// Whether the server supports deltas.
    let hasChanges: Bool

    static let accept = "application/json, application/xml;q=0.5"

    /// The maximum response size. It holds several hundred thousand instances, more than Eureka's own clients read.
    static let maxBytes = 256 << 20
    private static let limits: XMLLimits = {
        var limits = XMLLimits()
        limits.bytes = maxBytes
        limits.elements = 20_000_000
        return limits
    }()

    init(parsing body: [UInt8]) throws(ParseError) {
        // Skip whitespace and the bytes of a UTF-8 byte order mark.
        let first = body.first { ![0x20, 0x09, 0x0a, 0x0d, 0xef, 0xbb, 0xbf].contains($0) }
        let document = first == UInt8(ascii: "<") ? try Self.xml(body) : try Self.json(body)
        func text(_ names: [String]) -> String? {
            names.lazy.compactMap { document.member($0) }.first.map { InstanceXML.text(of: $0) }
        }
        // An empty registry has an empty hash code.
        hash = text(["apps__hashcode", "apps_hashcode"])
        hasChanges = hash != nil && text(["versions__delta", "versions_delta"]) != "-1"
        instances = Self.list(document.member("application")).flatMap { application in
            let name = application.text("name")
            return Self.list(application.member("instance")).map { RemoteEurekaInstance($0, app: name) }
        }
    }

    /// Returns Eureka's hash code of the instances, which shows whether a change was missed.
    static func hash(of instances: some Sequence<RemoteEurekaInstance>) -> String {
        var counts: [String: Int] = [:]
        for instance in instances { counts[instance.status, default: 0] += 1 }
        return StatusCounts.hash(counts)
    }

    private static func list(_ value: JSONValue?) -> [JSONValue] {
        switch value {
        case .array(let values)?: values
        case .object?: value.map { [$0] } ?? []
        default: []
        }
    }

    private static func json(_ body: [UInt8]) throws(ParseError) -> JSONValue {
        do throws(JSONError) {
            let applications = try JSONValue.parse(body).member("applications")
            if case .object? = applications, let applications { return applications }
        } catch {
            throw ParseError(reason: "returned invalid JSON: \(error)")
        }
        throw ParseError(reason: "did not return a Eureka application list")
    }

    /// Converts an XML response to the JSON form.
    private static func xml(_ body: [UInt8]) throws(ParseError) -> JSONValue {
        let root: XMLElement
        do throws(XMLError) {
            root = try XMLReader.parse(body, limits: limits)
        } catch {
            throw ParseError(reason: "returned invalid XML: \(error)")
        }
        guard root.name == "applications" else {
            throw ParseError(reason: "did not return a Eureka application list")
        }
        return .object(
            [("application", .array(root.children.filter { $0.name == "application" }.map(Self.application)))]
                + root.children.filter { $0.name != "application" }.map { ($0.name, .string($0.text)) })
    }

    private static func application(_ element: XMLElement) -> JSONValue {
        let name = element.children.first { $0.name == "name" }?.text ?? ""
        let instances = element.children.filter { $0.name == "instance" }.map { InstanceXML.value(of: $0) }
        return .object([("name", .string(name)), ("instance", .array(instances))])
    }
}

/// An instance listed by a remote Eureka server.
struct RemoteEurekaInstance: Hashable, Sendable {
    /// The application and instance ID, which identify it in deltas.
    let name: String
    /// The normalized Eureka status, as hash codes count it.
    let status: String
    /// Whether a delta reports it as deleted.
    let isGone: Bool
    /// The registration that mirrors it; nil if it is skipped.
    let registration: Registration?
    /// Why it is skipped. Nil for an instance that the remote server itself mirrors, which is skipped silently:
    /// importing it could create a loop in which it could never be removed.
    let problem: String?

    init(_ value: JSONValue, app: String) {
        func text(_ field: String) -> String { value.member(field).map { InstanceXML.text(of: $0) } ?? "" }
        status = EurekaInstance.normalized(status: text("status"))
        isGone = text("actionType") == "DELETED"
        do throws(APIError) {
            let instance = try EurekaInstance(value, app: app, in: .netflix)
            name = "\(instance.app)/\(instance.instanceID)"
            registration = instance.isMirrored ? nil : instance.mirror
            problem = nil
        } catch {
            name = "\(app)/\(text("instanceId").isEmpty ? text("hostName") : text("instanceId"))"
            registration = nil
            problem = "skipped \(name): \(error.detail)"
        }
    }
}

extension EurekaInstance {
    /// Whether the remote server mirrors this instance from another registry.
    fileprivate var isMirrored: Bool { metadata?.contains { $0.0 == SourceOrigin.mirrorMark } ?? false }

    /// The registration for a mirrored instance. It also records the remote lease duration and the mirror marker.
    fileprivate var mirror: Registration {
        var copy = self
        copy.fields[.leaseDuration] = .number("\(leaseSeconds)")
        copy.metadata = (metadata ?? []) + [(SourceOrigin.mirrorMark, .string(Self.origin))]
        return copy.registration
    }
}
