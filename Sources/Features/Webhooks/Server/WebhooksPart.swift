import HealthChecks
import Logging
import Metrics
import ServerRuntime
import ServiceLifecycle
import Settings
import Synchronization

/// Runs a sender for each webhook, and reports on them.
final class WebhooksPart: Service, ServerPart {
    private struct State {
        var configuration: WebhookConfiguration
        var senders: [WebhookSender] = []
        /// Why the last reload of the file failed.
        var fileProblem: String?
    }

    private let environment: SenderEnvironment
    private let membership: NodeMembership
    private let state: Mutex<State>
    /// The senders that `run` has to start.
    private let added = AsyncStream<WebhookSender>.makeStream()

    init(_ configuration: WebhookConfiguration, _ environment: SenderEnvironment, membership: NodeMembership)
        throws(UserError)
    {
        self.environment = environment
        self.membership = membership
        state = Mutex(State(configuration: configuration))
        use(try configuration.read(), from: configuration)
    }

    var webhooks: [Webhook] { senders.map(\.webhook) }
    private var senders: [WebhookSender] { state.withLock { $0.senders } }

    /// A delivery in progress may finish, so that no node repeats it.
    func run() async {
        await withDiscardingTaskGroup { group in
            for await sender in added.stream.cancelOnGracefulShutdown() {
                group.addTask {
                    while !Task.isShuttingDownGracefully, !Task.isCancelled,
                        self.senders.contains(where: { $0 === sender })
                    {
                        let pause: Duration = await sender.step()
                        await cancelWhenGracefulShutdown { _ = try? await Task.sleep(for: pause) }
                    }
                }
            }
        }
    }

    var shutdownTime: Duration { senders.contains(where: \.status.isPosting) ? Webhook.timeout : .zero }

    // MARK: Reloading

    func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(WebhookConfiguration.urls.spec, WebhookConfiguration.file.spec) else { return nil }
        let configuration = try WebhookConfiguration(change.values)
        let webhooks: [Webhook] = try configuration.read()
        return { self.use(webhooks, from: configuration) }
    }

    func reload() async {
        let configuration: WebhookConfiguration = state.withLock { $0.configuration }
        do {
            use(try configuration.read(), from: configuration)
        } catch {
            state.withLock { $0.fileProblem = error.summary }
            environment.logger.error("\(error.summary); keeping the current webhooks")
        }
    }

    private func use(_ webhooks: [Webhook], from configuration: WebhookConfiguration) {
        state.withLock { state in
            let senders: [WebhookSender] = webhooks.map { webhook in
                if let running = state.senders.first(where: { $0.webhook.id == webhook.id }) { return running }
                let sender = WebhookSender(webhook, environment)
                added.continuation.yield(sender)
                return sender
            }
            state = State(configuration: configuration, senders: senders)
        }
        // With an external store, nodes otherwise notice each other's failure only while checks exist.
        membership.setNeedsPresence(!webhooks.isEmpty, for: "webhooks", isOptional: true)
    }

    // MARK: Reporting

    var statusFields: [StatusField] {
        let count: Int = senders.count
        guard count > 0 else { return [] }
        return [(name: "webhooks", value: "\(count)" + (environment.incidents.doubt.map { " (paused: \($0))" } ?? ""))]
    }

    var degradations: [Degradation] {
        var reasons: [String] = state.withLock { $0.fileProblem }.map { [$0] } ?? []
        for (index, sender) in senders.enumerated() {
            let status: WebhookSender.Status = sender.status
            let name: String = "webhook \(index + 1) at \(sender.webhook.origin)"
            if let problem = status.problem { reasons.append("\(name) \(problem); events to retry: \(status.queued)") }
            if status.omitted > 0 { reasons.append("\(name) has a full queue; incidents omitted: \(status.omitted)") }
        }
        return reasons.map { Degradation(what: "webhooks", why: $0, isForOperators: true) }
    }

    /// The label is a position, because the `--metrics` port needs no token.
    func metrics() -> [MetricFamily] {
        let all: [WebhookSender.Status] = senders.map(\.status)
        func values(_ value: (WebhookSender.Status) -> Int) -> [(String, Int)] {
            all.enumerated().map { ("\($0 + 1)", value($1)) }
        }
        guard !all.isEmpty else { return [] }
        return [
            .counter(
                "regdns_webhook_messages_total", "Messages that this node has delivered to a webhook.", by: "webhook",
                values(\.delivered)),
            .counter(
                "regdns_webhook_failures_total", "Attempts to deliver a message that have failed.", by: "webhook",
                values(\.failed)),
            .gauge(
                "regdns_webhook_queued_events", "Events that are due and have not been delivered.", by: "webhook",
                values(\.queued)),
            .gauge(
                "regdns_webhook_omitted_incidents", "Incidents that a webhook does not follow because of its limit.",
                by: "webhook", values(\.omitted)),
            .counter(
                "regdns_webhook_dropped_failures_total",
                "Failures that left a service with only drained instances, and that were too many to follow.",
                environment.incidents.droppedFailureCount),
        ]
    }
}
