import CommandSupport
import RegistryClient
import ServerRuntime
import Settings
import Synchronization

/// Keeps the program of `regdns run` registered, waiting for the registry if it is unavailable.
struct ProgramRegistration: Sendable {
    enum Event: Sendable {
        case registered(RegdnsClient.Grant)
        /// The first attempt failed for a temporary reason, and more follow.
        case unavailable(UserError)
        /// The registration cannot succeed.
        case rejected(UserError)
        /// The last event after cancellation. `wasRegistered` tells whether clients may have cached the address.
        case ended(wasRegistered: Bool)
    }

    /// The exit status of a program that failed on its own, or 0. Set it before cancelling `run`.
    final class Failure: Sendable {
        let exitStatus = Atomic<Int32>(0)
    }

    let instance: NewInstance
    let client: RegdnsClient
    let failure: Failure
    let emit: @Sendable (Event) -> Void

    private static let maxRetryDelay = Duration.seconds(2)

    /// Registers the instance, and deregisters it when the task is cancelled.
    func run() async {
        let registration = await register()
        while (try? await Task.sleep(for: .seconds(1 << 30))) != nil {}
        do throws(UserError) {
            // This first waits for a re-registration in flight, and prevents any later one.
            try await registration?.deregisterRetrying(exitStatus: failure.exitStatus.load(ordering: .acquiring))
        } catch {
            StandardStreams.printError(error.with(remedy: "the instance is removed when its lease expires").description)
        }
        emit(.ended(wasRegistered: registration != nil))
    }

    /// Returns nil if the registration is rejected or the task is cancelled.
    private func register() async -> ManagedRegistration? {
        var delay = Duration.milliseconds(250)
        var isFirstAttempt = true
        while !Task.isCancelled {
            do throws(RegdnsError) {
                let registration = try await client.registerForScope(instance)
                emit(.registered(registration.grant))
                return registration
            } catch {
                if error.code == .cancelled { break }
                // Once the program runs, a TLS error may be a proxy that is restarting.
                guard error.isTemporary, !isFirstAttempt || error.tlsCause == nil else {
                    emit(.rejected(UserError(error)))
                    break
                }
                if isFirstAttempt { emit(.unavailable(UserError(error))) }
            }
            isFirstAttempt = false
            try? await Task.sleep(for: delay * Double.random(in: 0.5...1))
            delay = min(delay * 2, Self.maxRetryDelay)
        }
        return nil
    }
}
