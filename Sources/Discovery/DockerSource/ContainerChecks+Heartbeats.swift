import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Receives heartbeats for the TTL checks of containers through the Consul agent API.
extension ContainerChecks {
    private static let checkPathPrefix = "/v1/agent/check/"
    private static let statesByPath: [Substring: HealthState] = ["pass": .passing, "warn": .warning, "fail": .critical]

    /// Wraps a Consul API operation so that heartbeats for container checks are handled here and never reach it.
    func interceptingHeartbeats(_ operation: APISupport.Operation, at pattern: String) -> APISupport.Operation {
        guard pattern.hasPrefix(Self.checkPathPrefix), let word = pattern.split(separator: "/").dropFirst(3).first,
            word == "update" || Self.statesByPath[word] != nil
        else { return operation }
        return operation.intercepted { invocation in
            let note = URLText.queryItems(invocation.call.query ?? "")?.first { $0.name == "note" }?.value ?? ""
            guard invocation.namespace == .default,
                let (state, output) = Self.statesByPath[word].map({ ($0, note) }) ?? Self.update(invocation.call.body),
                self.recordHeartbeat(invocation.parameters[0], state: state, output: output)
            else { return nil }
            return HTTPResponse(status: .ok)
        }
    }

    /// Reads the body of a check update. Returns nil for an invalid status, which the Consul API then rejects.
    private static func update(_ body: [UInt8]) -> (HealthState, String)? {
        guard let json = try? JSONValue.parse(body),
            let state = json.member("Status")?.stringValue.flatMap(HealthState.init), state != .maintenance
        else { return nil }
        return (state, json.member("Output")?.stringValue ?? "")
    }
}
