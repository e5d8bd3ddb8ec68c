import HTTPServer
import JSON
package import RegistryStore
import XML

/// What a server of Eureka answers who reads all its applications, or what has changed there: JSON or XML, and one
/// thing where lists are usual.
package struct ApplicationList: Sendable {
    /// Why an answer is no such list.
    package struct Fault: Error, Hashable, Sendable {
        /// As it goes on after the name of the server.
        package let reason: String
    }

    package let instances: [ListedElsewhere]
    /// The hash code of everything that the server has now; nil where it says none, as Amalgam8's registry.
    package let hash: String?
    /// Whether it tells changes at all.
    package let hasChanges: Bool

    package static let accept = "application/json, application/xml;q=0.5"

    /// More than Eureka's own clients read: some hundred thousand instances.
    package static let bytesMax = 256 << 20
    private static let limits: XMLLimits = {
        var limits = XMLLimits()
        limits.bytes = bytesMax
        limits.elements = 20_000_000
        return limits
    }()

    package init(parsing body: [UInt8]) throws(Fault) {
        let first = body.first { ![0x20, 0x09, 0x0a, 0x0d, 0xef, 0xbb, 0xbf].contains($0) }
        let whole = first == UInt8(ascii: "<") ? try Self.xml(body) : try Self.json(body)
        func text(_ names: [String]) -> String? {
            names.lazy.compactMap { whole.member($0) }.first.map { InstanceXML.text(of: $0) }
        }
        // An empty registry has the empty one.
        hash = text(["apps__hashcode", "apps_hashcode"])
        hasChanges = hash != nil && text(["versions__delta", "versions_delta"]) != "-1"
        instances = Self.list(whole.member("application")).flatMap { application in
            let name = application.member("name")?.stringValue ?? ""
            return Self.list(application.member("instance")).map { ListedElsewhere($0, app: name) }
        }
    }

    /// Eureka's hash code of all instances, by which a reader knows whether it has missed something.
    package static func hash(of instances: some Sequence<ListedElsewhere>) -> String {
        var counts: [String: Int] = [:]
        for instance in instances { counts[instance.status, default: 0] += 1 }
        return EurekaLists.hash(counts)
    }

    private static func list(_ value: JSONValue?) -> [JSONValue] {
        switch value {
        case .array(let values)?: values
        case .object?: value.map { [$0] } ?? []
        default: []
        }
    }

    private static func json(_ body: [UInt8]) throws(Fault) -> JSONValue {
        do throws(JSONError) {
            let applications = try JSONValue.parse(body).member("applications")
            if case .object? = applications, let applications { return applications }
        } catch {
            throw Fault(reason: "returned invalid JSON: \(error)")
        }
        throw Fault(reason: "did not return a Eureka application list")
    }

    /// The document in the form that the JSON has.
    private static func xml(_ body: [UInt8]) throws(Fault) -> JSONValue {
        let root: XMLElement
        do throws(XMLError) {
            root = try XMLReader.parse(body, limits: limits)
        } catch {
            throw Fault(reason: "returned invalid XML: \(error)")
        }
        guard root.name == "applications" else {
            throw Fault(reason: "did not return a Eureka application list")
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

/// An instance of another server of Eureka.
package struct ListedElsewhere: Hashable, Sendable {
    /// Application and id, by which lists of changes name it.
    package let name: String
    /// In Eureka's words, as hash codes count it.
    package let status: String
    /// In a list of changes: it is there no more.
    package let isGone: Bool
    /// What the registry has of it; nil when it is to be left out.
    package let registration: Registration?
    /// Why it is left out; nil for what that server mirrors itself: it would come back to where it came from, and
    /// nobody could ever remove it.
    package let problem: String?

    init(_ value: JSONValue, app: String) {
        func text(_ member: String) -> String { value.member(member).map { InstanceXML.text(of: $0) } ?? "" }
        status = EurekaInstance.known(status: text("status"))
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
    /// Whether the server has it from another registry.
    fileprivate var isMirrored: Bool { metadata?.contains { $0.0 == CatalogOrigin.mirrorMark } ?? false }

    /// What a mirror keeps: also how long the lease is there, for that is no matter of our own, and that it is one.
    fileprivate var mirror: Registration {
        var copy = self
        copy.fields[.leaseDuration] = .number("\(leaseSeconds)")
        copy.metadata = (metadata ?? []) + [(CatalogOrigin.mirrorMark, .string(Self.origin))]
        return copy.registration
    }
}
