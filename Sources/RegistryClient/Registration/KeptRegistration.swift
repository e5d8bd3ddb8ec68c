/// A registration that its client keeps: it sends heartbeats, and registers again when the registration is gone, as
/// after a restart of a server without data.
///
/// Call ``deregister()`` at the end. When the last reference to it goes without that, heartbeats end, and the
/// registration ends with its lease.
public final class KeptRegistration: Sendable {
    private let client: RegdnsClient
    private let keeper: InstanceKeeper
    private let holding: Task<Void, Never>

    init(_ keeper: InstanceKeeper, _ client: RegdnsClient) {
        self.client = client
        self.keeper = keeper
        holding = Task { await keeper.hold() }
    }

    deinit { holding.cancel() }

    /// The instance's id.
    public var id: String { keeper.id }
    /// How long it lives without a heartbeat; nil when it stays until it is deregistered.
    public var lease: Duration? { keeper.lease }
    /// What the server made of it.
    package var grant: RegdnsClient.Grant { keeper.grant }
    /// What is registered.
    public var instance: NewInstance { keeper.wanted }

    /// Changes the status, which it keeps when it has to be registered again.
    public func setStatus(_ status: InstanceStatus) async throws(RegdnsError) {
        try await update { $0.status = status }
    }

    /// Changes anything but id and service.
    ///
    /// - Throws: `gone` after ``deregister()``.
    public func update(_ change: @Sendable (inout NewInstance) -> Void) async throws(RegdnsError) {
        try await keeper.change(change)
    }

    /// Ends it. This is done also when the task that asks for it is cancelled, and takes ten seconds at most.
    public func deregister() async throws(RegdnsError) {
        let (client, keeper, holding) = (client, keeper, holding)
        let ended = Task { () async -> Result<Void, RegdnsError> in
            await keeper.end()
            holding.cancel()
            do throws(RegdnsError) {
                try await client.answering(within: ServerLinks.patience * 2).deregister(keeper.id)
                return .success(())
            } catch {
                return .failure(error)
            }
        }
        try await ended.value.get()
    }
}

extension RegdnsClient {
    /// The same for who has to be done within a time.
    func answering(within time: Duration) -> RegdnsClient {
        var client = self
        client.servers = servers.answering(within: time)
        return client
    }

    /// Registers an instance and keeps it registered until ``KeptRegistration/deregister()``.
    ///
    /// - Throws: at once when no server can be had, or the first one that answers refuses. ``keepRegistered(_:)``
    ///   waits.
    public func register(_ instance: NewInstance) async throws(RegdnsError) -> KeptRegistration {
        let outcome = Outcome<Result<KeptRegistration, RegdnsError>>()
        Task {
            let result = await attempt(instance)
            // The server may have it although nobody waits for its answer any more.
            if !outcome.end(result), case .success(let registration) = result { await registration.endQuietly() }
        }
        guard let result = await outcome.value() else { throw Self.unwanted }
        return try result.get()
    }

    private static let unwanted = RegdnsError(
        .cancelled, servers: [], why: "the wait for the registration was cancelled")

    private func attempt(_ instance: NewInstance) async -> Result<KeptRegistration, RegdnsError> {
        do throws(RegdnsError) {
            return .success(KeptRegistration(try await InstanceKeeper.make(instance, self), self))
        } catch {
            return .failure(error)
        }
    }

    /// Registers for a scope. When the task is cancelled meanwhile, nothing is left of it at the return, as a program
    /// may end then.
    private func registerForScope(_ instance: NewInstance) async throws(RegdnsError) -> KeptRegistration {
        let client = answering(within: ServerLinks.patience * 2)
        let registration = try await Task { await client.attempt(instance) }.value.get()
        guard Task.isCancelled else { return registration }
        await registration.endQuietly()
        throw Self.unwanted
    }

    /// Registers an instance for as long as the body runs. It is deregistered when that has returned or thrown, also
    /// when the task is cancelled.
    public nonisolated(nonsending) func withRegistration<Result>(
        _ instance: NewInstance, _ body: (KeptRegistration) async throws -> Result
    ) async throws -> Result {
        let registration = try await registerForScope(instance)
        do {
            let result = try await body(registration)
            await registration.endQuietly()
            return result
        } catch {
            await registration.endQuietly()
            throw error
        }
    }

    /// Keeps an instance registered until the task is cancelled, and deregisters it then. It also waits for a server
    /// that can be had, so that a program may start before its registry.
    ///
    /// - Throws: when a server refuses the registration.
    public func keepRegistered(_ instance: NewInstance) async throws(RegdnsError) {
        var pause: Duration = .milliseconds(500)
        while !Task.isCancelled {
            do throws(RegdnsError) {
                let registration = try await registerForScope(instance)
                _ = await Outcome<Void>().value()
                return await registration.endQuietly()
            } catch {
                if error.code == .cancelled { return }
                guard error.code == .unreachable else { throw error }
                report(RegdnsNotice(.waiting, failure: error, server: server))
            }
            _ = await time.sleep(pause * Double.random(in: 0.5...1))
            pause = min(pause * 2, .seconds(10))
        }
    }
}

extension KeptRegistration {
    /// Ends it where nobody could do anything about a failure.
    func endQuietly() async {
        do throws(RegdnsError) {
            try await deregister()
        } catch {
            client.report(RegdnsNotice(.leftBehind, id: id, failure: error, server: client.server))
        }
    }
}
