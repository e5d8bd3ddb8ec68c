/// A registration that the client keeps alive. It sends heartbeats, and registers again if the server loses the
/// instance, for example after a restart without persistence.
///
/// Call ``deregister()`` when you are done. If the object is released first, heartbeats stop and the instance expires
/// with its lease.
///
/// Registrations with the same ID, service and endpoint share one instance until the last is deregistered. If another
/// instance takes the ID, the client reports ``RegdnsNotice/Kind/idTaken`` and registers again once the ID is free.
public final class ManagedRegistration: Sendable {
    private let client: RegdnsClient
    private let renewer: LeaseRenewer
    private let heartbeatTask: Task<Void, Never>

    init(_ renewer: LeaseRenewer, _ client: RegdnsClient) {
        self.client = client
        self.renewer = renewer
        heartbeatTask = Task { await renewer.sendHeartbeats() }
    }

    deinit { heartbeatTask.cancel() }

    /// The instance's id.
    public var id: String { renewer.id }
    /// The granted lease, or nil if the instance stays until it is deregistered.
    public var lease: Duration? { renewer.lease }
    /// The result of the first registration.
    package var grant: RegdnsClient.Grant { renewer.grant }
    /// The instance as currently registered.
    public var instance: NewInstance { renewer.desired }

    /// Changes the status. The new status also applies to later re-registrations.
    public func setStatus(_ status: InstanceStatus) async throws(RegdnsError) {
        try await update { $0.status = status }
    }

    /// Changes any property except the ID and the service.
    ///
    /// - Throws: `gone` after ``deregister()``, and `refused` while another instance has the ID.
    public func update(_ change: @Sendable (inout NewInstance) -> Void) async throws(RegdnsError) {
        try await renewer.change(change)
    }

    /// Stops the heartbeats and deregisters the instance, unless another registration shares it or has replaced it. It
    /// runs even if the calling task is cancelled, and each request takes at most ten seconds.
    public func deregister() async throws(RegdnsError) { try await deregister(exitStatus: 0) }

    /// - Parameter exitStatus: Other than 0 if the program has crashed. Its service may then be down.
    package func deregister(exitStatus: Int32) async throws(RegdnsError) {
        let (client, renewer, heartbeatTask) = (client, renewer, heartbeatTask)
        let ended = Task { () async -> Result<Void, RegdnsError> in
            await renewer.end()
            heartbeatTask.cancel()
            do throws(RegdnsError) {
                try await renewer.release(
                    with: client.withTotalTimeout(ServerLinks.failoverTimeout * 2), exitStatus: exitStatus)
                return .success(())
            } catch {
                return .failure(error)
            }
        }
        try await ended.value.get()
    }
}

extension RegdnsClient {
    /// Returns a copy of the client whose timeouts allow trying every server within `time`.
    func withTotalTimeout(_ time: Duration) -> RegdnsClient {
        var client = self
        client.servers = servers.withTotalTimeout(time)
        return client
    }

    /// Registers an instance and keeps it registered until ``ManagedRegistration/deregister()``.
    ///
    /// - Throws: Without retrying, if no server is reachable or one rejects the registration. Use
    ///   ``keepRegistered(_:)`` to wait for a server.
    public func register(_ instance: NewInstance) async throws(RegdnsError) -> ManagedRegistration {
        let outcome = CancellablePromise<Result<ManagedRegistration, RegdnsError>>()
        Task {
            let result = await attempt(instance)
            // If the caller was cancelled, undo a registration that succeeded anyway.
            if !outcome.fulfill(result), case .success(let registration) = result {
                await registration.deregisterReportingFailure()
            }
        }
        guard let result = await outcome.value() else { throw Self.cancellationError }
        return try result.get()
    }

    private static let cancellationError = RegdnsError(
        .cancelled, servers: [], why: "the wait for the registration was cancelled")

    private func attempt(_ instance: NewInstance) async -> Result<ManagedRegistration, RegdnsError> {
        do throws(RegdnsError) {
            return .success(ManagedRegistration(try await LeaseRenewer.make(instance, self), self))
        } catch {
            return .failure(error)
        }
    }

    /// Registers an instance. If the task is cancelled meanwhile, deregisters it before returning, because the process
    /// may be about to exit.
    package func registerForScope(_ instance: NewInstance) async throws(RegdnsError) -> ManagedRegistration {
        let client = withTotalTimeout(ServerLinks.failoverTimeout * 2)
        let registration = try await Task { await client.attempt(instance) }.value.get()
        guard Task.isCancelled else { return registration }
        await registration.deregisterReportingFailure()
        throw Self.cancellationError
    }

    /// Keeps an instance registered while `body` runs. It is deregistered when `body` returns or throws, even if the
    /// task is cancelled.
    public nonisolated(nonsending) func withRegistration<Result>(
        _ instance: NewInstance, _ body: (ManagedRegistration) async throws -> Result
    ) async throws -> Result {
        let registration = try await registerForScope(instance)
        do {
            let result = try await body(registration)
            await registration.deregisterReportingFailure()
            return result
        } catch {
            await registration.deregisterReportingFailure()
            throw error
        }
    }

    /// Keeps an instance registered until the task is cancelled, then deregisters it. It waits for a reachable server,
    /// so a program can start before its registry.
    ///
    /// - Throws: If a server rejects the registration.
    public func keepRegistered(_ instance: NewInstance) async throws(RegdnsError) {
        var pause: Duration = .milliseconds(500)
        while !Task.isCancelled {
            do throws(RegdnsError) {
                let registration = try await registerForScope(instance)
                // Nothing fulfills this promise, so this waits until the task is cancelled.
                _ = await CancellablePromise<Void>().value()
                return await registration.deregisterReportingFailure()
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

extension ManagedRegistration {
    /// Deregisters the instance, and reports a failure as a notice instead of throwing.
    func deregisterReportingFailure() async {
        do throws(RegdnsError) {
            try await deregister()
        } catch {
            client.report(RegdnsNotice(.deregistrationFailed, id: id, failure: error, server: client.server))
        }
    }
}
