import APISupport
import Catalog
import Discovery
import HealthChecks
import JSON
import RegistryStore

/// The instances of a catalog file. The file name is the namespace.
struct SourceFile: Sendable {
    /// An entry that is not registered, or does not resolve.
    struct InvalidEntry: Sendable {
        let problem: CatalogProblem
        /// Identifies the mistake across edits of the file.
        let text: [UInt8]
        /// Whether it lacks a service or an address. A deployment may have been running with such an entry all along.
        let isIncomplete: Bool
    }

    /// The tag that is added to every registration from a file.
    static let tag = "filesystem"
    /// The most distinct warnings about one file.
    private static let maxWarnings: Int = 100

    private(set) var items: [SourceItem] = []
    private(set) var invalidEntries: [InvalidEntry] = []
    /// The items whose endpoint is plainly a mistyped address, so that they do not resolve.
    private(set) var mistyped: [(id: String, entry: InvalidEntry)] = []
    /// The likely mistakes, each with the location of its first occurrence.
    private(set) var warnings: [(problem: CatalogProblem, occurrences: Int)] = []

    /// Returns the namespace and format for a file name, or nil for an unrelated file.
    static func kind(ofName name: String) -> (namespace: Namespace, format: CatalogFile.Format)? {
        guard let format = CatalogFile.Format(fileName: name), let dot = name.lastIndex(of: ".") else { return nil }
        let namespace = Namespace(String(name[..<dot]))
        return (try? namespace.checkName()) == nil ? nil : (namespace, format)
    }

    /// - Parameter targetPolicy: Decides which addresses the entries' checks may probe.
    init(
        parsing bytes: [UInt8], namespace: Namespace, format: CatalogFile.Format,
        targetPolicy: TargetPolicy = TargetPolicy()
    ) throws(CatalogProblem) {
        let file = try CatalogFile(parsing: bytes, format: format, readsPolicies: false)
        for problem in file.problems { warn(problem) }
        var (explicitIDs, ids): (Set<String>, Set<String>) = ([], [])
        for item in file.instances ?? [] {
            var problems: [CatalogProblem] = []
            do throws(CatalogProblem) {
                let instance = try CatalogInstance(item.value, problems: &problems)
                var id: String = Self.derivedID(of: instance, item.value)
                if instance.hasExplicitID, explicitIDs.insert(instance.id).inserted {
                    id = instance.id
                } else if instance.hasExplicitID {
                    problems.append(
                        CatalogProblem(
                            IgnoredField("instance_id", "used by an earlier entry", remedy: "choose another")))
                }
                if !ids.insert(id).inserted {
                    problems.append(
                        CatalogProblem("duplicate instance \(instance.service) \(instance.endpoint); remove one"))
                }
                let registration: Registration = try Self.registration(of: instance, id: id, targetPolicy)
                items.append(SourceItem(namespace: namespace, registration: registration))
                if let problem = instance.mistypedAddress {
                    let text: [UInt8] = Array(instance.endpoint.utf8)
                    mistyped.append((id, InvalidEntry(problem: item.locating(problem), text: text, isIncomplete: true)))
                }
            } catch {
                invalidEntries.append(
                    InvalidEntry(
                        problem: item.locating(error), text: item.value.serialized(),
                        isIncomplete: Self.isIncomplete(item.value)))
            }
            for problem in problems { warn(item.locating(problem)) }
        }
    }

    private mutating func warn(_ problem: CatalogProblem) {
        if let index = warnings.firstIndex(where: { $0.problem.warning == problem.warning }) {
            warnings[index].occurrences += 1
        } else if warnings.count < Self.maxWarnings {
            warnings.append((problem, 1))
        }
    }

    /// As in Amalgam8, the ID uses the endpoint's type as it is written.
    private static func derivedID(of instance: CatalogInstance, _ json: JSONValue) -> String {
        let written: JSONValue? = json.member("endpoint")
        let type: String? =
            written?.objectValue == nil ? instance.registration.instance?.endpointType : written?.text("type")
        return RegistrationBody.derivedID(service: instance.service, type: type ?? "", value: instance.endpoint)
    }

    private static func isIncomplete(_ json: JSONValue) -> Bool {
        let endpoint: JSONValue = json.member("endpoint") ?? [:]
        let address: JSONValue? = endpoint.objectValue == nil ? endpoint : endpoint.member("value")
        let tags: [JSONValue] = json.member("tags").map { $0.arrayValue ?? [.null] } ?? []
        let texts: [JSONValue?] = [
            json.member("service_name"), json.member("status"), endpoint.member("type"), address,
        ]
        // A wrong type in one of these fields has always made `check-config` fail.
        guard json.objectValue != nil, (texts.compactMap(\.self) + tags).allSatisfy({ $0.stringValue != nil }) else {
            return false
        }
        return json.text("service_name").isEmpty || address ?? "" == ""
    }

    /// Throws if a check's target is not allowed.
    private static func registration(of instance: CatalogInstance, id: String, _ policy: TargetPolicy)
        throws(CatalogProblem) -> Registration
    {
        var registration: Registration = instance.registration
        do throws(RegistryError) {
            for check in instance.checks {
                try policy.validate(
                    ProbeTarget(
                        check: check, instanceHost: registration.host, instancePort: registration.port,
                        hasLocalRegistrant: true))
            }
        } catch {
            throw CatalogProblem(error.shortText)
        }
        registration.instance = registration.instance.map { $0.replacing(id: id, tags: $0.tags + [tag], origin: "") }
        return registration.withHealth(InstanceHealth(checks: instance.checks))
    }
}
