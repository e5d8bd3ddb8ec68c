import APISupport
import HTTPServer
package import JSON
package import RegistryStore

/// A routing policy in a catalog file: the field `service` and the options.
package struct CatalogPolicy: Sendable {
    /// In lower case.
    package let service: String
    package let policy: RoutingPolicy

    package init(service: String, _ policy: RoutingPolicy) { (self.service, self.policy) = (service, policy) }

    package init(_ json: JSONValue) throws(CatalogProblem) {
        guard let fields = json.objectValue else { throw CatalogInstance.mismatch("policies", json, "an object") }
        let known: [String] = ["service"] + RoutingPolicy.optionNames
        var seen: Set<String> = []
        for (name, _) in fields {
            guard known.contains(name) else {
                let remedy = IgnoredField(name, "unknown field", remedy: "did you mean 'service'?")
                throw CatalogProblem(name == "service_name" ? remedy : IgnoredField(unknown: name, known: known))
            }
            guard seen.insert(name).inserted else { throw CatalogProblem(duplicate: name) }
        }
        guard let name = json.member("service")?.stringValue, !name.isEmpty else {
            throw CatalogInstance.mismatch("service", json.member("service") ?? .null, "the name of a service")
        }
        service = name.lowercased()
        do throws(RegistryError) {
            policy = try RoutingPolicy(.object(fields.filter { $0.0 != "service" }))
        } catch {
            throw CatalogProblem(APIError(error, failing: "").detail)
        }
        do throws(APIError) {
            try RoutingPolicy.check(service: name)
        } catch {
            throw CatalogProblem(error.detail)
        }
    }

    package var json: JSONValue { .object([("service", .string(service))] + (policy.json.objectValue ?? [])) }
}
