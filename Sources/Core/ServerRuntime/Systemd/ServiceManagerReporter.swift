import ServiceLifecycle

/// Updates the status line that the service manager shows, as in `systemctl status`.
package struct ServiceManagerReporter: Service, ServerPart {
    private let manager: ServiceManager
    private let parts: ServerParts

    package init(manager: ServiceManager, parts: ServerParts) {
        self.manager = manager
        self.parts = parts
    }

    private static let updateInterval = Duration.seconds(1)

    package func run() async throws {
        manager.running()
        await cancelWhenGracefulShutdown {
            repeat {
                manager.reportStatus(
                    Self.line(notReady: parts.notReady, degradations: parts.degradations, listeners: manager.listeners))
            } while (try? await Task.sleep(for: Self.updateInterval)) != nil
        }
    }

    /// Returns the most important status: why the server is not ready, or else what is degraded, or else where it
    /// listens.
    ///
    /// - Parameter listeners: The listen addresses. Empty until the server is listening.
    package static func line(notReady: [String], degradations: [Degradation], listeners: String) -> String {
        func summary(_ reasons: [String]) -> String {
            (reasons.first ?? "") + (reasons.count > 1 ? "; and \(reasons.count - 1) more" : "")
        }
        if listeners.isEmpty {
            let reasons = notReady.filter { $0 != Readiness.starting }
            return "Starting" + (reasons.isEmpty ? "" : ": \(summary(reasons))")
        }
        if !notReady.isEmpty { return "Not ready: \(summary(notReady))" }
        let problems = degradations.map { "\($0.what): \($0.why)" }
        return problems.isEmpty ? "Ready: \(listeners)" : "Degraded: \(summary(problems))"
    }
}
