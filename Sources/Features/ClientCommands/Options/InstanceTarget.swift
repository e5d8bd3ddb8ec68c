import ArgumentParser
import Basics
import CommandSupport
import RegistryClient
import Settings

/// A `SERVICE[/ID]` argument, which selects one instance or every instance of a service, optionally by their tags.
struct InstanceTarget: Sendable {
    let service: String
    let id: String?
    /// The values of `--with-tag`. An instance must have all of them.
    let tags: [String]

    static var tagHelp: ArgumentHelp {
        ArgumentHelp("Select only the instances that have this tag. Can be repeated.", valueName: "TAG")
    }

    init(_ text: String, tags: [String] = []) throws(UserError) {
        guard !tags.contains("") else { throw UserError(what: "--with-tag", why: "is empty", remedy: "name a tag") }
        self.tags = tags
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard !parts.contains("") else {
            throw UserError(
                what: PlainText.quoted(text), why: "is not a service or instance", remedy: "use SERVICE or SERVICE/ID")
        }
        service = parts.first ?? ""
        id = parts.dropFirst().first
    }

    private init(service: String, id: String?, tags: [String]) {
        self.service = service
        self.id = id
        self.tags = tags
    }

    /// Returns the resolved target with its `candidates`. If the argument names no instance, all of it may
    /// be the name of a service.
    func withCandidates(from api: APIClient) async throws(UserError) -> (InstanceTarget, [ServiceInstance]) {
        let target: InstanceTarget = try await resolved(with: api)
        let instances: [ServiceInstance] = try await target.candidates(with: api)
        guard id != nil, target.named(among: instances).isEmpty,
            let others = try? await api.instances(service: text), !others.isEmpty
        else { return (target, instances) }
        return (InstanceTarget(service: text, id: nil, tags: tags), others)
    }

    /// Returns the target split at the slash that selects a registered instance, because both a service name and an ID
    /// may contain slashes.
    func resolved(with api: APIClient) async throws(UserError) -> InstanceTarget {
        guard id?.contains("/") == true else { return self }
        let text = text
        for slash in text.indices where text[slash] == "/" {
            let id = String(text[slash...].dropFirst())
            let target = InstanceTarget(service: String(text[..<slash]), id: id, tags: tags)
            if !target.named(among: try await target.candidates(with: api)).isEmpty { return target }
        }
        return self
    }

    /// Returns the instance that the target names, or else all of the service. Listing takes longer, and an overfull
    /// node lists nothing, but must be able to delete.
    func candidates(with api: APIClient) async throws(UserError) -> [ServiceInstance] {
        if let instance = await instance(from: api) { return [instance] }
        return try await api.instances(service: service)
    }

    /// Returns nil unless the target names an instance that the server can return on its own.
    func instance(from api: APIClient, withDNS: Bool = false) async -> ServiceInstance? {
        guard let id else { return nil }
        let instance: ServiceInstance? = try? await api.call { client throws(RegdnsError) in
            try await client.listedInstance(id, withDNS: withDNS)
        }
        return instance?.service == service ? instance : nil
    }

    /// Runs the writes to the selected instances. Unless the target names one instance, they become one entry of the
    /// history.
    func change(
        _ what: String, _ size: UndoableChange.Size, _ api: APIClient, _ options: ClientOptions,
        _ writes: (APIClient) async throws -> Void
    ) async throws {
        guard id == nil, size.changes > 0 else { return try await writes(api) }
        try await UndoableChange(what, size, with: api, arguments: options.repeatedArguments).run(writes)
    }

    var text: String { id.map { "\(service)/\($0)" } ?? service }

    /// Returns those of the service's instances that the target selects.
    func matches(among instances: [ServiceInstance]) -> [ServiceInstance] {
        named(among: instances).filter { tags.allSatisfy($0.tags.contains) }
    }

    private func named(among instances: [ServiceInstance]) -> [ServiceInstance] {
        instances.filter { id == nil || $0.id == id }
    }

    /// Returns the error for a target that selects none of the service's instances, suggesting a similar ID or tag.
    func notRegistered(among instances: [ServiceInstance]) -> UserError {
        let named: [ServiceInstance] = named(among: instances)
        if !tags.isEmpty, !named.isEmpty {
            let known: Set<String> = Set(named.flatMap(\.tags))
            let suggestion: String? = tags.first { !known.contains($0) }
                .map { EditDistance.suggestionText($0, among: known) }
            return UserError(
                .refused, what: text,
                why: (id == nil ? "has no instance with the tag" : "does not have the tag")
                    + (tags.count > 1 ? "s " : " ")
                    + tags.map { PlainText.quoted($0) }.joined(separator: " and "),
                remedy: (suggestion ?? "") + "run 'regdns get \(service)' to see the tags")
        }
        let suggestion = id.map { EditDistance.suggestionText($0, among: instances.map(\.id)) { "\(service)/\($0)" } }
        return UserError(
            .refused, what: text, why: "is not registered",
            remedy: (suggestion ?? "") + "run 'regdns list --instances' to see what is registered")
    }
}
