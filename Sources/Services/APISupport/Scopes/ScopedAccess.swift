package import HTTPServer
package import JSON
package import RegistryStore
import Synchronization

/// A token's scope, applied to the current content of its namespace.
///
/// The router binds `current` for the duration of a request, and `ScopedWriter` checks every write against it. An API
/// needs its own checks only for what it reads, and for what it changes without the writer.
package final class ScopedAccess: Sendable {
    /// An API's rule for the data that only it understands.
    package protocol Rule: Sendable {
        /// Throws unless the instance may be written over `previous`. Its service is known to be in the scope.
        func check(_ registration: Registration, over previous: Entry?, _ access: ScopedAccess) throws(RegistryError)
        /// Checks a write to an internal namespace. Returns false if the key does not belong to this API.
        ///
        /// - Parameter value: Nil if the write sets none.
        func check(key: [UInt8], value: [UInt8]?, in namespace: Namespace, _ access: ScopedAccess)
            throws(RegistryError) -> Bool
        /// Returns the writes of the `ScopeRecord`s for an instance that has passed `check`.
        func records(for registration: Registration, _ access: ScopedAccess) -> [Intent]
        /// Returns an instance's `ScopeRecord`s for a backup or an export.
        func savedClaims(of entry: Entry, in snapshot: RegistrySnapshot) -> [JSONValue]
        /// Returns the write that restores one of the `savedClaims`, or nil if the instance cannot have it.
        func record(ofSavedClaim saved: JSONValue, by instance: InstanceAttributes, in tenant: Namespace) -> Intent?
    }

    /// Nil unless the task serves a request with a scoped token.
    @TaskLocal package static var current: ScopedAccess?

    package let scope: TokenScope
    /// The tenant's registrations namespace.
    package let namespace: Namespace
    package let registry: Registry
    let rules: [any Rule]
    let storedKeys = StoredKeys()

    /// The store keys that `allow(storedKey:standingFor:)` has added for one request.
    final class StoredKeys: Sendable {
        let allowed = Mutex<Set<[UInt8]>>([])
    }

    package init(_ scope: TokenScope, in namespace: Namespace, of registry: Registry, rules: [any Rule] = []) {
        self.scope = scope
        self.namespace = namespace
        self.registry = registry
        self.rules = rules
    }

    /// Runs `check` if the current request has a scoped token.
    package static func require(_ check: (ScopedAccess) throws(RegistryError) -> Void) throws(APIError) {
        guard let current else { return }
        do throws(RegistryError) {
            try check(current)
        } catch {
            throw APIError(error, failing: APIError.permissionDenied)
        }
    }

    /// Runs work that a request triggers but that the server does on its own behalf.
    package static func lifted(_ work: @Sendable () async -> Void) async {
        await WriteAuthor.$current.withValue(nil) { await $current.withValue(nil) { await work() } }
    }

    /// Whether the current request must not see the check definitions of an instance, which may hold credentials.
    package static func hidesChecks(of entry: Entry) -> Bool { current?.scope.includes(entry) == false }

    /// Binds `current` while a deferred response is computed and while its body is streamed.
    package func run<Failure>(
        _ begin: () -> Deferred<Result<HTTPResponse, Failure>>
    ) -> Deferred<Result<HTTPResponse, Failure>> {
        typealias Work = @Sendable () async -> Result<HTTPResponse, Failure>
        func bound(_ work: @escaping Work) -> Work {
            { await Self.$current.withValue(self) { await work().map(self.binding) } }
        }
        return switch Self.$current.withValue(self, operation: begin) {
        case .now(let outcome): .now(outcome.map(binding))
        case .later(let work): .later(bound(work))
        case .longPoll(let work): .longPoll(bound(work))
        case .cancelOnDisconnect(let work): .cancelOnDisconnect(bound(work))
        }
    }

    private func binding(_ response: HTTPResponse) -> HTTPResponse {
        guard case .stream(let body) = response.body else { return response }
        var response = response
        response.body = .stream { send in try await Self.$current.withValue(self) { try await body(send) } }
        return response
    }

    // MARK: Services

    package func checkIsWritable() throws(RegistryError) {
        if scope.isReadOnly { throw .readOnlyToken }
    }

    /// Throws unless an existing instance belongs to one of the token's services.
    package func check(instance entry: Entry) throws(RegistryError) {
        try checkIsWritable()
        guard !scope.includes(entry) else { return }
        throw entry.indexedService.map { .denied(service: $0) } ?? .needsUnscopedToken("changing this entry")
    }

    /// Throws if the ID belongs to another service.
    package func check(instanceID id: String) throws(RegistryError) {
        try checkIsWritable()
        if let entry = registry.entry(namespace: namespace, id: id) { try check(instance: entry) }
    }

    /// Throws if `targetstrip` would give the registration to a name outside the scope.
    ///
    /// - Parameter levels: The number of names above the registration that are in the scope.
    func checkTargetStrip(of registration: Registration, levels: Int) throws(RegistryError) {
        // With `--subtree-answers false`, such a key of any type belongs to its parent, which here is the domain.
        if levels == 0, registration.targetStrip == 1 {
            throw .needsUnscopedToken("targetstrip in a key directly below the domain")
        }
        switch registration.host {
        case .ipv4, .ipv6:
            // SRV responses have the address in their additional section, under the stripped name.
            guard registration.targetStrip > levels else { return }
            throw .needsUnscopedToken("an address with a targetstrip above \(levels)")
        case .name, .none: return
        }
    }

    /// Throws unless a registration may be written over `previous`.
    func check(_ registration: Registration, over previous: Entry?) throws(RegistryError) {
        guard let instance = registration.instance else { return }
        try check(service: instance.service, origin: instance.origin)
        try check(instanceID: instance.id)
        try checkTargetStrip(of: registration, levels: 1)
        let old: InstanceAttributes? = previous?.instance
        try checkNoGeneratedName(of: instance, replacing: old)
        // ID.SERVICE and SERVICE.TAG have the same form, so either can spell another service's name of the other form.
        if old?.id != instance.id || old?.service != instance.service {
            try checkNotTagName(id: instance.id, service: instance.service)
        }
        if let other = registry.entry(namespace: namespace, id: instance.service), !scope.includes(other),
            let service = other.indexedService,
            instance.tags.contains(where: { KeyLayout.dnsLabel($0) == KeyLayout.dnsLabel(service) })
        {
            throw Self.shared("\(instance.service).\(service)", with: service)
        }
        for rule in rules { try rule.check(registration, over: previous, self) }
    }
}

extension ScopedAccess.Rule {
    package func records(for registration: Registration, _ access: ScopedAccess) -> [Intent] { [] }
    package func savedClaims(of entry: Entry, in snapshot: RegistrySnapshot) -> [JSONValue] { [] }

    package func record(ofSavedClaim saved: JSONValue, by instance: InstanceAttributes, in tenant: Namespace) -> Intent?
    {
        nil
    }
}
