import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Receives heartbeats for the TTL checks of containers through the Consul agent API.
extension ContainerChecks {
    private static let checkPathPrefix = "/v1/agent/check/"

    /// Wraps a Consul API operation so that heartbeats for container checks are handled here and never reach it.
    func interceptingHeartbeats(_ operation: APISupport.Operation, at pattern: String) -> APISupport.Operation {
        guard pattern.hasPrefix(Self.checkPathPrefix), let word = pattern.split(separator: "/").dropFirst(3).first,
            ["pass", "warn", "fail", "update"].contains(word)
        else { return operation }
        return operation.intercepted { invocation in
            guard invocation.namespace == .default else { return nil }
            let isHealthy = word == "update" ? Self.isHealthy(invocation.call.body) : word != "fail"
            guard let isHealthy else { return nil }
            let isContainerCheck = self.recordHeartbeat(invocation.parameters[0], isHealthy: isHealthy)
            return isContainerCheck ? HTTPResponse(status: .ok) : nil
        }
    }

    /// Returns whether the body of a check update reports a healthy status. Returns nil for an invalid status, which
    /// the Consul API then rejects.
    private static func isHealthy(_ body: [UInt8]) -> Bool? {
        switch (try? JSONValue.parse(body))?.member("Status")?.stringValue {
        case "passing", "warning": true
        case "critical": false
        default: nil
        }
    }
}
