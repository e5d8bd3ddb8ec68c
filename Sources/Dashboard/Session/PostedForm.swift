import HTTPServer

/// A form that one of our pages has sent.
///
/// Another site's page can send forms here as well, with the cookies of a browser that takes `SameSite` lightly, and to
/// a server that asks nobody who he is. What it cannot do is to read the mark that our pages have, in a cookie and in
/// each form, or to say that it is one of ours.
struct PostedForm: Sendable {
    /// The field with the mark.
    static let markField = "form"

    private let fields: [(name: String, value: String)]

    init(_ call: HTTPCall) throws(APIError) {
        try Self.checkOrigin(of: call)
        fields = try Self.read(call)
        guard let mark = Cookies.value(Cookies.form, in: call), self[Self.markField] == mark else {
            throw Self.foreign.with(
                detail: "The form has expired or was opened in another browser. Reload it and try again.")
        }
    }

    /// The last value of a field without blanks around it; empty when there is none.
    subscript(_ name: String) -> String {
        String(HeaderText.trimmed(fields.last { $0.name == name }?.value ?? ""))
    }

    /// The same, exactly as it is.
    func exact(_ name: String) -> String { fields.last { $0.name == name }?.value ?? "" }

    static func read(_ call: HTTPCall) throws(APIError) -> [(name: String, value: String)] {
        guard let text = String(validating: call.body, as: UTF8.self), let fields = URLText.queryItems(text) else {
            throw APIError(.badRequest, "Invalid form data", detail: "body: \(URLText.fault)")
        }
        return fields
    }

    /// Refuses forms that a browser says another site has sent.
    static func checkOrigin(of call: HTTPCall) throws(APIError) {
        if let site = call.headers[.secFetchSite], site != "same-origin", site != "none" {
            throw foreign.with(detail: "Sec-Fetch-Site: expected same-origin, got \(site)")
        }
        guard let origin = call.headers[.origin] else { return }
        let host = origin.firstRange(of: "://").map { String(origin[$0.upperBound...]) } ?? origin
        // A proxy in front says by the second which name it was asked for.
        guard [call.authority, call.headers[.forwardedHost]].contains(host) else {
            throw foreign.with(detail: "Origin: expected \(call.authority), got \(host)")
        }
    }

    private static let foreign = APIError(
        .forbidden, "Form rejected", detail: "The form was not submitted from the dashboard.")

    /// A mark that nobody guesses.
    static func newMark() -> String {
        String(UInt64.random(in: .min ... .max), radix: 36) + String(UInt64.random(in: .min ... .max), radix: 36)
    }
}
