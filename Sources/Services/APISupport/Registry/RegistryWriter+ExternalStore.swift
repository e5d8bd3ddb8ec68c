package import HTTPServer
package import RegistryStore

/// Checks that the HTTP APIs make before reporting that something does not exist, because the registry may be a lagging
/// mirror of an external store.
extension RegistryWriter {
    /// Throws until the external store has been loaded. An empty list would make clients drop all their instances.
    package func checkContent(failing message: String) throws(APIError) {
        if hasContent { return }
        throw APIError(
            .unavailable(reason: "the external store has not been loaded yet", retryAfterSeconds: 1), failing: message)
    }

    /// Fetches instances that another node may have just registered into the local registry.
    package func fetchMissing(_ ids: [String], in namespace: Namespace, failing message: String) async throws(APIError)
    {
        try checkContent(failing: message)
        do throws(RegistryError) {
            for id in ids { try await fetchMissing(namespace: namespace, id: id) }
        } catch {
            throw APIError(error, failing: message)
        }
    }
}
