import JSON

/// A service definition in the format of PhysarumSM's registry.
struct ServiceInfo: Hashable, Sendable, CustomStringConvertible {
    /// The JSON text, which always has the same fields in the same order.
    let description: String

    init(_ definition: JSONValue) {
        func text(_ name: String) -> JSONValue { .string(definition.member(name)?.stringValue ?? "") }
        func number(_ value: JSONValue?) -> JSONValue {
            if case .number? = value { value ?? .null } else { .number("0") }
        }
        let requirements = definition.member("requirements")
        func rtt(_ strength: String) -> JSONValue {
            let limits = requirements?.member("network")?.member(strength)
            return .object([("RTT", number(limits?.member("rtt")))])
        }
        description =
            JSONValue.object([
                ("ContentHash", text("content_hash")), ("DockerHash", text("docker_hash")),
                ("NetworkSoftReq", rtt("soft")), ("NetworkHardReq", rtt("hard")),
                ("CpuReq", number(requirements?.member("cpu"))), ("MemoryReq", number(requirements?.member("memory"))),
            ]).line
    }
}

extension JSONValue {
    /// Returns this object recursively merged with `other`.
    ///
    /// Fields of `other` take precedence, and fields that only this object has are preserved.
    func overlaid(with other: JSONValue) -> JSONValue {
        guard case .object(var fields) = self, case .object(let others) = other else { return other }
        for (name, value) in others {
            if let index = fields.lastIndex(where: { $0.0 == name }) {
                fields[index].1 = fields[index].1.overlaid(with: value)
            } else {
                fields.append((name, value))
            }
        }
        return .object(fields)
    }
}
