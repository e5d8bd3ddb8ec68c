import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The form for registering an instance manually.
struct RegisterPage {
    let pageRequest: PageRequest
    /// Returns the value entered so far for a field name.
    let value: @Sendable (String) -> String
    /// Why the last submission was rejected; empty before the first.
    let problem: String

    private static let types = ["tcp", "udp", "http", "https", "user"]

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: "Register an instance")
        if !problem.isEmpty { html.add(.p, .class("error"), .init(.role, "alert"), text: problem) }
        html.form(pageRequest.link(.register), pageRequest, .class("fields")) { html in
            if pageRequest.visibility == .all {
                field("ns", "Namespace", &html, hint: "The tenant that the instance belongs to", isRequired: true)
            }
            field("service", "Service", &html, hint: "Determines the DNS name", isRequired: true)
            field(
                "endpoint", "Endpoint", &html, hint: "For example, 10.0.0.7:8000 or http://host:8000", isRequired: true)
            html.select("type", label: "Type", Self.types.map { ($0, $0) }, chosen: valueOrDefault("type", "tcp"))
            field("tags", "Tags", &html, hint: "Separated by commas")
            html.select(
                "status", label: "Status", ["UP", "STARTING", "OUT_OF_SERVICE"].map { ($0, $0) },
                chosen: valueOrDefault("status", "UP"))
            field(
                "lease", "Lease in seconds", &html,
                hint: "The instance expires after this long without a heartbeat. Leave empty to never expire")
            html.add(.details) { html in
                html.add(.summary, text: "More options")
                field("id", "ID", &html, hint: "Leave empty to derive it from the service and endpoint")
                field("priority", "Priority", &html, hint: "Used in SRV records")
                field("weight", "Weight", &html, hint: "Used in SRV records")
                field("text", "Text", &html, hint: "Returned in the TXT record")
                field("metadata", "Metadata", &html, hint: "Any JSON value")
            }
            html.add(.div, .class("actions")) { html in
                html.add(.button, .class("main"), text: "Register")
                html.add(
                    .a, .class("button"), .href(Link(.services, ["ns": pageRequest.selectedNamespace])), text: "Cancel")
            }
        }
    }

    /// The value entered for a field, or the default if it is empty.
    private func valueOrDefault(_ name: String, _ defaultValue: String) -> String {
        value(name).isEmpty ? defaultValue : value(name)
    }

    private func field(
        _ name: String, _ title: String, _ html: inout HTMLWriter, hint: String, isRequired: Bool = false
    ) {
        let text: String = name == "ns" ? pageRequest.namespace.tenant : value(name)
        html.add(.label) { html in
            html.add(.span, text: title)
            html.add(
                .input, .init(.name, name), .init(.value, text), .flag(.required, isRequired),
                .init(.autocomplete, "off"), .init(.spellcheck, "false"))
            html.add(.span, .class("hint"), text: hint)
        }
    }

    /// Converts the form to a request body for the HTTP API, which does the remaining validation.
    static func body(of form: PostedForm) throws(APIError) -> [UInt8] {
        var json = JSONWriter()
        json.beginObject()
        json.member("service_name", form["service"])
        json.name("endpoint")
        json.beginObject()
        json.member("type", form["type"])
        json.member("value", form["endpoint"])
        json.endObject()
        json.member("status", form["status"])
        json.member(
            "tags", form["tags"].split(separator: ",").map { String(HeaderText.trimmed($0)) }.filter { !$0.isEmpty })
        if form["lease"].isEmpty { json.member("lease", "never") }
        for (field, jsonField) in [("lease", "ttl"), ("priority", "priority"), ("weight", "weight")]
        where !form[field].isEmpty {
            guard let number = Int64(form[field]) else {
                throw invalidForm.with(detail: "\(field): expected a whole number, got \"\(form[field].prefix(40))\"")
            }
            json.member(jsonField, number)
            if number == 0, field != "lease" { json.member("zero_\(field)", json: true) }
        }
        for (field, jsonField) in [("id", "instance_id"), ("text", "text")] where !form[field].isEmpty {
            json.member(jsonField, form[field])
        }
        if !form["metadata"].isEmpty {
            do throws(JSONError) {
                json.member("metadata", json: try JSONValue.parse(Array(form["metadata"].utf8)))
            } catch {
                throw invalidForm.with(detail: "metadata: expected JSON, such as {\"team\":\"x\"}; \(error)")
            }
        }
        json.endObject()
        return json.bytes
    }

    private static let invalidForm = APIError(.badRequest, "Failed to register the instance", detail: "")
}
