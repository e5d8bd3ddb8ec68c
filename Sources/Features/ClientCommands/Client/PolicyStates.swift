import Basics
import CommandSupport
import RegistryClient
import ServerRuntime

/// What the routing policies do at the moment. It only adds to a command's output, so it is empty if the server cannot
/// report it.
struct PolicyStates {
    private let policies: [JSONValue]

    /// - Parameter service: Nil for all services.
    init(of service: String?, _ api: APIClient) async {
        policies = (try? await api.http.client.explainedPolicies(of: service)) ?? []
    }

    /// The site that each service has failed over to, by its name in lower case.
    var failoverSites: [String: String] {
        policies.reduce(into: [:]) { $0[$1.text("service")] = $1.member("failover_site")?.stringValue }
    }

    func printWarnings() {
        for policy in policies {
            for warning in policy.strings("warnings") {
                StandardStreams.printError(PlainText.oneLine("regdns: \(policy.text("service")): \(warning)"))
            }
        }
    }
}
