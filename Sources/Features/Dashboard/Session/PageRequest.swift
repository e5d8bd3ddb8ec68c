import APISupport
import HTTPServer
import JSON
import RegistryStore

/// A request for a dashboard page, with its query and the user's permissions.
struct PageRequest: Sendable {
    let call: HTTPCall
    let visibility: Invocation.Visibility
    private let ownNamespace: Namespace
    private let query: [(name: String, value: String)]
    /// The CSRF token for the page's forms.
    let csrfToken: String
    /// Whether `csrfToken` was generated for this request, because the browser sent none.
    private let isNewCSRFToken: Bool
    /// Whether the browser sent a token, so that the user can sign out.
    let isSignedIn: Bool

    init(_ invocation: Invocation, requiresTokens: Bool) throws(APIError) {
        call = invocation.call
        visibility = invocation.visibility
        ownNamespace = invocation.namespace
        guard let query = URLText.queryItems(call.query ?? "") else {
            throw APIError(.badRequest, "Invalid URL", detail: "query: \(URLText.invalidEncodingDetail)")
        }
        // A form can name the namespace in a field, which overrides the URL.
        let fields = call.method == .post ? try PostedForm.read(call) : []
        self.query = query + fields.filter { $0.name == "ns" && !$0.value.isEmpty }
        let known = Cookies.value(Cookies.form, in: call)
        csrfToken = known ?? PostedForm.newCSRFToken()
        isNewCSRFToken = known == nil
        isSignedIn = requiresTokens && Cookies.value(Cookies.token, in: call) != nil
    }

    /// The value of a query parameter, trimmed; empty if it is missing.
    subscript(_ name: String) -> String {
        String(HeaderText.trimmed(query.last { $0.name == name }?.value ?? ""))
    }

    /// Returns a query parameter without trimming it. Service names and IDs may start with spaces.
    func untrimmed(_ name: String) -> String { query.last { $0.name == name }?.value ?? "" }

    /// The requested page number, starting at 1.
    var page: Int { Int(self["page"]).map { min(max($0, 1), 1_000_000) } ?? 1 }

    /// The namespace to show: the user's own, or the one that an operator selected.
    var namespace: Namespace {
        visibility == .all && !untrimmed("ns").isEmpty ? Namespace(untrimmed("ns")) : ownNamespace
    }

    /// The namespace that an operator has limited a list to; nil for other users, and empty for all namespaces.
    var selectedNamespace: String? { visibility == .all ? untrimmed("ns") : nil }

    /// Returns the `ns` parameter for links; nil if the user sees only one namespace.
    func namespaceParameter(_ namespace: Namespace) -> String? { visibility == .all ? namespace.tenant : nil }

    /// Returns a link that stays in the namespace that is shown, or leads to another one.
    func link(
        _ destination: Link.Destination, _ query: KeyValuePairs<String, String?> = [:], in other: Namespace? = nil
    ) -> Link {
        Link(destination, query.map { ($0.key, $0.value) } + [("ns", namespaceParameter(other ?? namespace))])
    }

    /// Whether the user may change instances.
    var mayWrite: Bool { ScopedAccess.current?.scope.isReadOnly != true }

    /// Whether the user may drain hosts, which affects every service on them.
    var mayDrainHosts: Bool { mayWrite && ScopedAccess.current == nil }

    /// Whether the user may see server-wide information.
    var canSeeServerData: Bool { visibility != .tenant }

    var theme: String? { Cookies.value(Cookies.theme, in: call).flatMap { ["light", "dark"].contains($0) ? $0 : nil } }

    /// Sets the CSRF cookie if the browser does not have it yet.
    func complete(_ response: inout HTTPResponse) {
        if isNewCSRFToken { response.headers.append(.setCookie, Cookies.setting(Cookies.form, csrfToken, for: call)) }
    }
}
