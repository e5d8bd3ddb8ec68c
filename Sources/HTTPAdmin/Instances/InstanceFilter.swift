import APISupport
import Basics
import HTTPServer
import JSON
import RegistryStore

/// The filters of the routes that list instances.
struct InstanceFilter {
    private(set) var id: String?
    private(set) var service: String?
    private var status: String?
    private var tags: [String]?
    private var needsHealthy: Bool = false
    /// Selects the instances that a client in this locality gets.
    private(set) var locality: Locality?
    private(set) var fields = InstanceFields.standard
    private(set) var warnings: [String] = []

    init(query: String?) throws(APIError) {
        guard let query, !query.isEmpty else { return }
        guard let items = URLText.queryItems(query) else {
            throw Self.malformed.with(detail: "query: \(URLText.invalidEncodingDetail)")
        }
        var seen: [String: String] = [:]
        for item in items where counts(item.name, item.value, seen: &seen) { try set(item.name, to: item.value) }
    }

    /// Parses the query of `GET /api/v1/services/{name}`. Amalgam8 ignores it, and 0.3.0 reads only `healthy`,
    /// so unknown parameters and the invalid values of the others are only warnings.
    ///
    /// - Parameter instances: The service's instances. One from a source or an import can have any status.
    init(service: String, query: String?, among instances: [Entry]) throws(APIError) {
        self.service = service
        var seen: [String: String] = [:]
        for parameter in query?.split(separator: "&") ?? [] {
            let name = String(parameter.prefix { $0 != "=" })
            let value: String =
                URLText.queryItems(String(parameter))?.first?.value ?? String(parameter.dropFirst(name.count + 1))
            guard counts(name, value, seen: &seen) else { continue }
            switch name {
            case "healthy": try set(name, to: value)
            case "status", "tags", "locality":
                guard !value.isEmpty else { continue }
                if let expected = Self.expectedForm(of: name, unlike: value, among: instances) {
                    warn(IgnoredInput.warning(name, .string(value), expected: expected))
                } else {
                    try set(name, to: value)
                }
            default:
                warn(
                    "unknown parameter \(PlainText.quoted(name)) was ignored; "
                        + "expected healthy, status, tags or locality"
                )
            }
        }
    }

    /// Returns whether to apply a parameter. Repeated tags add up. Of any other parameter only the first value counts,
    /// as in Amalgam8.
    ///
    /// - Parameter seen: The first value of each parameter so far.
    private mutating func counts(_ name: String, _ value: String, seen: inout [String: String]) -> Bool {
        guard let first = seen[name] else {
            seen[name] = value
            return true
        }
        if name == "tags" { return !value.isEmpty }
        if value != first {
            warn("\(PlainText.quoted(name)) is repeated, so \(PlainText.quoted(value)) was ignored; expected one value")
        }
        return false
    }

    private mutating func warn(_ text: String) { if warnings.count < Self.maxWarnings { warnings.append(text) } }

    /// Returns what `status`, `tags` or `locality` should be, or nil if the value is valid.
    private static func expectedForm(of name: String, unlike value: String, among instances: [Entry]) -> String? {
        switch name {
        case "status":
            let isValid: Bool =
                ["ALL", "UP", "STARTING", "OUT_OF_SERVICE"].contains(value.uppercased())
                || ["DOWN", "UNKNOWN"].contains(value) || instances.contains { $0.instance?.status == value }
            return isValid ? nil : "ALL, UP, STARTING, OUT_OF_SERVICE, DOWN or UNKNOWN"
        case "tags":
            let hasEmptyTag: Bool = value.split(separator: ",", omittingEmptySubsequences: false).contains("")
            return hasEmptyTag ? "comma-separated tags" : nil
        default: return Locality(value) == nil ? Locality.expectedForm : nil
        }
    }

    private mutating func set(_ name: String, to value: String) throws(APIError) {
        switch name {
        case "id": id = value
        case "service_name": service = value
        case "status": status = value
        case "tags":
            // An empty parameter matches nothing if it is the only one, as in Amalgam8.
            if tags == [""] { tags = nil }
            tags = (tags ?? []) + value.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        case "locality": locality = try Locality.parse(value, failing: Self.invalid)
        case "fields": fields = try InstanceFields(parsing: value)
        case "healthy":
            guard let isSet = value.isEmpty ? true : Bool(value) else {
                throw APIError(
                    .badRequest, Self.invalid, detail: "healthy: \(PlainText.quoted(value)), expected true or false")
            }
            needsHealthy = isSet
        default:
            throw Self.malformed.with(
                detail: "unknown parameter \"\(name)\"; expected id, service_name, status, tags, healthy, "
                    + "locality or fields")
        }
    }

    func matches(tags own: [String]) -> Bool { tags?.allSatisfy { tag in own.contains { $0.isExactly(tag) } } ?? true }

    func matches(_ instance: InstanceView) -> Bool {
        if let id, !instance.id.isExactly(id) { return false }
        if let service, !instance.service.isExactly(service) { return false }
        if !matches(tags: instance.tags) || needsHealthy && !instance.isHealthy { return false }
        guard let status else {
            // An unfiltered list is used for discovery, so it omits instances that are not ready for traffic.
            let isUnfiltered = id == nil && service == nil && tags == nil
            return !isUnfiltered || instance.isDiscoverable
        }
        let known = status.uppercased()
        switch known {
        case "ALL": return true
        case "UP", "STARTING", "OUT_OF_SERVICE": return instance.status == known
        default: return instance.status == status
        }
    }

    private static let maxWarnings: Int = 10
    private static let invalid: String = "Invalid instance filter"
    private static let malformed = APIError(
        .badRequest, "Malformed or invalid instance selection criteria", detail: "query: the query string is malformed")
}
