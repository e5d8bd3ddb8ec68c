import HTTPServer

/// How Amalgam8's Eureka routes speak: as all of its routes do, but for the place of the token.
struct TokenPathManners: DoorManners {
    let base: any DoorManners
    /// Whether the first parameter of the path is the token.
    let hasToken: Bool

    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        if call.headers[.authorization] != nil || !hasToken { return base.credentials(of: call, parameters) }
        return .token(parameters[0])
    }

    func takes(contentType: String?) -> Bool { base.takes(contentType: contentType) }
    func error(for fault: RequestFault) -> APIError { base.error(for: fault) }
    func answer(to error: APIError) -> HTTPAnswer { base.answer(to: error) }
    func complete(_ answer: inout HTTPAnswer, to call: HTTPCall) { base.complete(&answer, to: call) }
}

/// How Netflix's routes speak.
struct NetflixManners: DoorManners {
    let base: any DoorManners

    /// Eureka's clients have a user and a password in the server's URL.
    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        let basic = Credentials.basic(in: call.headers)
        return basic == .malformed ? base.credentials(of: call, parameters) : basic
    }

    func takes(contentType: String?) -> Bool {
        // Parameters do not count: any web page may post `text/plain;x=json` without a preflight.
        let type = (contentType ?? "").prefix { $0 != ";" }.lowercased()
        return type.contains("json") || type.contains("xml")
    }

    func error(for fault: RequestFault) -> APIError {
        guard case .contentType = fault else { return base.error(for: fault) }
        return APIError(
            .unsupportedMediaType, "Bad Content-Type",
            detail: "Content-Type: expected application/json or application/xml")
    }

    /// A line of text. None for 404: Spring's client would read it as an instance, fail, and not register again.
    func answer(to error: APIError) -> HTTPAnswer {
        var answer = base.answer(to: error)
        answer.headers[.contentType] = "text/plain; charset=utf-8"
        answer.body = .bytes(error.status == .notFound ? [] : Array("\(error.message): \(error.detail)\n".utf8))
        return answer
    }

    func complete(_ answer: inout HTTPAnswer, to call: HTTPCall) {
        if answer.headers[.contentType] == nil { answer.headers[.contentType] = DocumentWriter.xmlType }
        answer.headers.append(.vary, "Accept")
        base.complete(&answer, to: call)
    }
}
