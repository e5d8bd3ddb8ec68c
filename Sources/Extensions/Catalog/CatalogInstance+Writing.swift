import APISupport
package import JSON
package import RegistryStore

extension CatalogInstance {
    /// Returns the shortest entry that describes an instance. It omits the results of checks, and a drain.
    package static func json(of registration: Registration, checks: [HealthCheck]) -> JSONValue {
        guard let instance = registration.instance else { return [:] }
        let (type, value): (String, String) = (instance.endpointType, instance.endpoint)
        let derivedID: String = RegistrationBody.derivedID(service: instance.service, type: type, value: value)
        let fields: KeyValuePairs<String, JSONValue?> = [
            "service_name": .string(instance.service),
            "instance_id": instance.id == derivedID ? nil : .string(instance.id),
            "endpoint": type == impliedType(of: value)
                ? .string(value) : .object([("type", .string(type)), ("value", .string(value))]),
            "status": instance.ownerStatus == "UP" ? nil : .string(instance.ownerStatus),
            "tags": instance.tags.isEmpty ? nil : .array(instance.tags.map(JSONValue.string)),
            "priority": registration.srvPriority.map { .integer($0) },
            "weight": registration.srvWeight.map { .integer($0) },
            "locality": instance.explicitLocality.map { .string($0.description) },
            "ttl_answer": registration.ttl == 0 ? nil : .integer(Int(registration.ttl)),
            "text": registration.text.isEmpty ? nil : .string(registration.text),
            "metadata": instance.metadata.flatMap { try? JSONValue.parse($0) },
            "checks": checks.isEmpty ? nil : .array(json(of: checks)),
        ]
        return .object(fields.compactMap { name, value in value.flatMap { $0 == .null ? nil : (name, $0) } })
    }

    /// Returns the checks without the fields that have their default values.
    package static func json(of checks: [HealthCheck]) -> [JSONValue] {
        var list: [JSONValue] = checks.map(\.json)
        for index in list.indices {
            for name in ["id", "path", "timeout", "interval", "rise", "fall"] {
                var shorter: [JSONValue] = list
                shorter[index] = .object(list[index].objectValue?.filter { $0.0 != name } ?? [])
                if (try? HealthCheck.list(from: .array(shorter))) == checks { list = shorter }
            }
        }
        return list
    }
}
