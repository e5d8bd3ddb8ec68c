import HTTPServer
import JSON
import RegistryStore

/// One request for a page: who asks, for what, and what he may see.
struct Visit: Sendable {
    let call: HTTPCall
    let sight: Invocation.Sight
    private let own: Namespace
    private let query: [(name: String, value: String)]
    /// What forms of the page have to repeat.
    let mark: String
    private let isNew: Bool
    /// Whether there is a token to forget.
    let isSignedIn: Bool

    init(_ invocation: Invocation, looksAtTokens: Bool) throws(APIError) {
        call = invocation.call
        sight = invocation.sight
        own = invocation.namespace
        guard let query = URLText.queryItems(call.query ?? "") else {
            throw APIError(.badRequest, "Invalid URL", detail: "query: \(URLText.fault)")
        }
        self.query = query
        let known = Cookies.value(Cookies.form, in: call)
        mark = known ?? PostedForm.newMark()
        isNew = known == nil
        isSignedIn = looksAtTokens && Cookies.value(Cookies.token, in: call) != nil
    }

    /// A value of the query without blanks around it; empty when there is none.
    subscript(_ name: String) -> String {
        String(HeaderText.trimmed(query.last { $0.name == name }?.value ?? ""))
    }

    /// The same, exactly as it is: names of services and ids may begin with blanks.
    func exact(_ name: String) -> String { query.last { $0.name == name }?.value ?? "" }

    /// The page of a long list, from 1.
    var page: Int { Int(self["page"]).map { min(max($0, 1), 1_000_000) } ?? 1 }

    /// Whose the things are that are asked for.
    var namespace: Namespace { sight == .all && !exact("ns").isEmpty ? Namespace(exact("ns")) : own }

    /// What links say of the namespace: nothing where there is one.
    func shown(_ namespace: Namespace) -> String? { sight == .all ? namespace.tenant : nil }

    /// Registrations are their tenants'. The operators' token reads all of them, and writes none.
    var mayWrite: Bool { sight != .all }

    /// Whether what concerns all tenants is shown.
    var seesServer: Bool { sight != .tenant }

    var theme: String? { Cookies.value(Cookies.theme, in: call).flatMap { ["light", "dark"].contains($0) ? $0 : nil } }

    /// Gives the browser what it has to send back with forms.
    func complete(_ answer: inout HTTPAnswer) {
        if isNew { answer.headers.append(.setCookie, Cookies.setting(Cookies.form, mark, for: call)) }
    }
}
