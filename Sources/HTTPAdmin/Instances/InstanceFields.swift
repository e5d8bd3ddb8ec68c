import APISupport
import HTTPServer
import RegistryStore

/// A name allowed in `fields=`. Amalgam8's fields come first, then the regdns extensions.
enum InstanceField: String, CaseIterable {
    case id
    case endpoint
    case serviceName = "service_name"
    case ttl
    case status
    case metadata
    case lastHeartbeat = "last_heartbeat"
    case tags
    /// Accepted, but only registration responses contain links.
    case links
    /// Whether the instance resolves; `dnsReason` explains why not.
    case dns
    case dnsReason = "dns_reason"
    /// The names that resolve to the instance. Empty if it does not resolve.
    case dnsNames = "dns_names"
    /// The entry's key in the etcd APIs.
    case key
    /// Where the instance came from: the API (`amalgam8`, `eureka`, `consul` or `etcd`), or a source and the nodes that
    /// see it there, such as `docker@node1,node2`.
    case source
    /// The name under which `regdns apply` manages the instance.
    case managedBy = "managed_by"
    case priority
    case weight
    /// The locality that the instance states. It also comes with `dns`.
    case locality
    case text
    case ttlAnswer = "ttl_answer"
    /// The definitions of the instance's health checks.
    case checks
    /// The health state and its reason, the result of each check, and the drain.
    case health
    /// The status that the owner set. By default it is included only while health overrides it.
    case ownerStatus = "owner_status"
}

/// The fields to include in a response. If `selected` is nil, the default fields are included.
struct InstanceFields {
    let selected: Set<InstanceField>?

    static let standard = InstanceFields(selected: nil)

    init(selected: Set<InstanceField>?) { self.selected = selected }

    /// Parses the value of `fields=`: comma-separated names without spaces. The ID and endpoint are always included.
    init(parsing text: String) throws(APIError) {
        var selected: Set<InstanceField> = [.id, .endpoint]
        if !text.isEmpty {
            for name in text.split(separator: ",", omittingEmptySubsequences: false) {
                guard let field = InstanceField(rawValue: String(name)) else {
                    let known = InstanceField.allCases.map(\.rawValue).joined(separator: ", ")
                    throw Self.undefined.with(detail: "fields: \"\(name)\" is not one of \(known)")
                }
                selected.insert(field)
            }
        }
        self.selected = selected
    }

    /// Returns whether to include a field. The default is Amalgam8's fields plus the extensions that have a value.
    func wants(_ field: InstanceField) -> Bool {
        if let selected { return selected.contains(field) }
        switch field {
        case .dns, .dnsReason, .links, .source: return false
        default: return true
        }
    }

    /// Whether the response has `standby` and `share`. They come with `dns`, so that a client needs no field name that
    /// an earlier release would reject.
    var needsPolicyEffects: Bool { wants(.dns) }

    private static let undefined = APIError(
        .badRequest, "Undefined or malformed instance fields in filter", detail: "fields: the list is malformed")
}
