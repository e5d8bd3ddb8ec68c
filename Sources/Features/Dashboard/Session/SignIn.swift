import HTTPServer

/// Signs users in and out. The token stays in a cookie until sign-out or until the browser closes, and is verified on
/// every request.
enum SignIn {
    static func response(to call: HTTPCall) throws(APIError) -> HTTPResponse {
        try PostedForm.checkOrigin(of: call)
        let token = try PostedForm.read(call).last { $0.name == "token" }?.value ?? ""
        var response = HTTPResponse.redirect(to: page(before: call))
        response.headers.append(
            .setCookie, Cookies.setting(Cookies.token, String(HeaderText.trimmed(token)), for: call))
        return response
    }

    static func signOut(for call: HTTPCall) -> HTTPResponse {
        var response = HTTPResponse.redirect(to: Link.Destination.services.rawValue)
        response.headers.append(.setCookie, Cookies.setting(Cookies.token, "", for: call))
        return response
    }

    /// Returns the page that the user requested before being asked to sign in.
    static func page(before call: HTTPCall) -> String {
        let services = Link.Destination.services.rawValue
        guard let referrer = call.headers[.referer], let scheme = referrer.firstRange(of: "://") else {
            return services
        }
        // Drop the host to prevent an open redirect.
        let path = referrer[scheme.upperBound...].drop { $0 != "/" }
        let known = Link.Destination.allCases.contains { destination in
            path == destination.rawValue || path.hasPrefix(destination.rawValue + "?")
        }
        let isForm = [Link.Destination.signIn, .signOut, .events].contains { path.hasPrefix($0.rawValue) }
        return known && !isForm ? String(path) : services
    }
}

extension HeaderName {
    static let referer = HeaderName("Referer")
    static let lastEventID = HeaderName("Last-Event-ID")
}
