import APISupport
import HTTPServer
import RegistryStore

/// The read-only pages for keys and values. They do not refresh, so that a value stays still while it is being read.
extension DashboardAPI {
    /// The namespace's keys, and the error if those of the etcd cluster are unavailable.
    private func tenantKeys(_ namespace: Namespace) async -> (keys: TenantKeys, error: APIError?) {
        do throws(APIError) {
            var external: Registry?
            if namespace == .default { external = try await externalKeys() }
            return (TenantKeys(registry, namespace, external: external), nil)
        } catch {
            return (TenantKeys(registry, namespace, external: nil), error)
        }
    }

    func keys(_ pageRequest: PageRequest) async -> HTTPResponse {
        let prefix = KeyText.unescape(pageRequest.untrimmed("prefix"))
        let (keys, error) = await tenantKeys(pageRequest.namespace)
        let list = await KeyList(keys, prefix: prefix, page: pageRequest.page)
        let content = KeysPage(
            pageRequest: pageRequest, prefix: prefix, keys: keys, list: list,
            namespaces: namespaceSuggestions(pageRequest),
            problem: error.map { "Keys outside the SkyDNS prefix are not listed. \($0.message): \($0.detail)" } ?? "")
        return await page(pageRequest, "Keys", .keys, isLive: false).render { content.write(into: &$0) }
    }

    func key(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let key = KeyText.unescape(pageRequest.untrimmed("key"))
        try ScopedAccess.require { access throws(RegistryError) in try access.checkRead(KeyRange(key: key, end: [])) }
        let (keys, error) = await tenantKeys(pageRequest.namespace)
        let item = keys.item(key)
        if item == nil, let error { throw error }
        if let item, pageRequest["download"] == "1" {
            // Always an attachment, so that a browser never renders a value as a page of this origin.
            var response = HTTPResponse(
                status: .ok, headers: [.contentType: "application/octet-stream"], body: .bytes(item.value))
            response.headers[HeaderName("Content-Disposition")] = #"attachment; filename="value""#
            return response
        }
        let content = KeyPage(pageRequest: pageRequest, key: key, item: item)
        return await page(pageRequest, KeyText.escape(key[...]), .keys, isLive: false)
            .render(item == nil ? .notFound : .ok) { content.write(into: &$0) }
    }
}
