import APISupport
import HTTPServer

/// The dashboard's cookies, which are scoped to `/ui/`.
enum Cookies {
    /// The token that the user signed in with.
    static let token = "regdns_token"
    /// The CSRF token, which forms must repeat.
    static let form = "regdns_form"
    /// `light` or `dark`. Without it, the system preference applies.
    static let theme = "regdns_theme"

    /// Returns a cookie's value; nil if it is missing, empty or malformed.
    static func value(_ name: String, in call: HTTPCall) -> String? {
        // HTTP/2 sends cookies in separate headers, which arrive here joined by commas.
        for pair in (call.headers[.cookie] ?? "").split(whereSeparator: { $0 == ";" || $0 == "," }) {
            let pair = HeaderText.trimmed(pair)
            guard pair.hasPrefix(name + "=") else { continue }
            return URLText.decodePathSegment(pair.dropFirst(name.count + 1)).flatMap { $0.isEmpty ? nil : $0 }
        }
        return nil
    }

    /// Returns the `Set-Cookie` value for a session cookie. An empty value deletes the cookie.
    static func setting(_ name: String, _ value: String, for call: HTTPCall) -> String {
        "\(name)=\(URLText.encodePathSegment(value)); Path=/ui/; HttpOnly; SameSite=Strict"
            + (call.claimsHTTPS ? "; Secure" : "") + (value.isEmpty ? "; Max-Age=0" : "")
    }
}

extension HeaderName {
    static let setCookie = HeaderName("Set-Cookie")
}
