import HTTPAdmin
import ServiceLifecycle

/// Keeps the service manager's line about the server up to date, as `systemctl status` shows it.
struct ManagerReport: Service, ServerPart {
    let manager: ServiceManager
    let parts: ServerParts

    private static let pause = Duration.seconds(1)

    func run() async throws {
        manager.running()
        await cancelWhenGracefulShutdown {
            repeat {
                manager.tell(
                    Self.line(notReady: parts.notReady, degradations: parts.degradations, place: manager.place))
            } while (try? await Task.sleep(for: Self.pause)) != nil
        }
    }

    /// What is to be known first: why the server gets no traffic, then what is wrong, then where it listens.
    ///
    /// - Parameter place: empty until the server listens.
    static func line(notReady: [String], degradations: [OperationsDoor.Degradation], place: String) -> String {
        func shown(_ reasons: [String]) -> String {
            (reasons.first ?? "") + (reasons.count > 1 ? "; and \(reasons.count - 1) more" : "")
        }
        if place.isEmpty {
            let reasons = notReady.filter { $0 != Readiness.starting }
            return "Starting" + (reasons.isEmpty ? "" : ": \(shown(reasons))")
        }
        if !notReady.isEmpty { return "Not ready: \(shown(notReady))" }
        let faults = degradations.map { "\($0.what): \($0.why)" }
        return faults.isEmpty ? "Ready: \(place)" : "Degraded: \(shown(faults))"
    }
}
