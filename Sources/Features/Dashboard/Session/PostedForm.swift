import HTTPServer

/// A submitted form that passed the CSRF checks.
///
/// Another site can also submit forms here: with cookies if the browser does not enforce `SameSite`, or to a server
/// without authentication. It cannot read the CSRF token, which must match between a cookie and the form, and it cannot
/// forge its origin.
struct PostedForm: Sendable {
    /// The field that holds the CSRF token.
    static let csrfField = "form"

    private let fields: [(name: String, value: String)]

    init(_ call: HTTPCall) throws(APIError) {
        try Self.checkOrigin(of: call)
        fields = try Self.read(call)
        guard let csrfToken = Cookies.value(Cookies.form, in: call), self[Self.csrfField] == csrfToken else {
            throw Self.crossSiteError.with(
                detail: "The form has expired or was opened in another browser. Reload it and try again.")
        }
    }

    /// The last value of a field, trimmed; empty if it is missing.
    subscript(_ name: String) -> String {
        String(HeaderText.trimmed(fields.last { $0.name == name }?.value ?? ""))
    }

    /// Returns the last value of a field without trimming it.
    func untrimmed(_ name: String) -> String { fields.last { $0.name == name }?.value ?? "" }

    static func read(_ call: HTTPCall) throws(APIError) -> [(name: String, value: String)] {
        guard let text = String(validating: call.body, as: UTF8.self), let fields = URLText.queryItems(text) else {
            throw APIError(.badRequest, "Invalid form data", detail: "body: \(URLText.invalidEncodingDetail)")
        }
        return fields
    }

    /// Rejects a form that the browser reports as coming from another site.
    static func checkOrigin(of call: HTTPCall) throws(APIError) {
        if let site = call.headers[.secFetchSite], site != "same-origin", site != "none" {
            throw crossSiteError.with(detail: "Sec-Fetch-Site: expected same-origin, got \(site)")
        }
        guard let origin = call.headers[.origin] else { return }
        let host = origin.firstRange(of: "://").map { String(origin[$0.upperBound...]) } ?? origin
        // Behind a proxy, `X-Forwarded-Host` has the host that the browser used.
        guard [call.authority, call.headers[.forwardedHost]].contains(host) else {
            throw crossSiteError.with(detail: "Origin: expected \(call.authority), got \(host)")
        }
    }

    private static let crossSiteError = APIError(
        .forbidden, "Form rejected", detail: "The form was not submitted from the dashboard.")

    /// Returns a new random CSRF token.
    static func newCSRFToken() -> String {
        String(UInt64.random(in: .min ... .max), radix: 36) + String(UInt64.random(in: .min ... .max), radix: 36)
    }
}
