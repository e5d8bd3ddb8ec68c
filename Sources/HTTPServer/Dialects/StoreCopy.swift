package import RegistryStore

/// What the HTTP dialects ask before they say that something is not there: the registry may be the copy of an external
/// store, and behind it.
extension RegistryWriter {
    /// Throws while the store was not read yet. An empty list would have clients drop all that they know.
    package func checkContent(failing message: String) throws(APIError) {
        if hasContent { return }
        throw APIError(
            .unavailable(reason: "the external store has not been loaded yet", retryAfterSeconds: 1), failing: message)
    }

    /// Brings instances into the registry that another node may have registered a moment ago.
    package func seek(_ ids: [String], in namespace: Namespace, failing message: String) async throws(APIError) {
        try checkContent(failing: message)
        do throws(RegistryError) {
            for id in ids { try await seek(namespace: namespace, id: id) }
        } catch {
            throw APIError(error, failing: message)
        }
    }
}
