import DNSWire
import JSON
import Logging
import RegdnsTestKit
import RegistryStore
import Synchronization

@testable import Webhooks

/// Senders that share one registry and one receiver, under a virtual clock.
final class WebhookFixture: Sendable {
    struct State {
        var down: Set<String> = []
        var deleted: Set<String> = []
        var isIsolated = false
        var inDoubt: Set<String> = []
        /// The nodes whose deliveries fail.
        var cutOff: Set<String> = []
        var refusesWrites = false
        var attempts: [JSONValue] = []
        var messages: [JSONValue] = []
    }

    private struct Node: IncidentSource, RegistryWriter {
        let name: String
        let fixture: WebhookFixture
        let droppedFailureCount = 0

        var doubt: String? { fixture.state.withLock { $0.inDoubt.contains(name) ? "unconfirmed" : nil } }

        func observe(limit: Int) async -> Observation? {
            fixture.state.withLock { .of(down: $0.down, deleted: $0.deleted, isIsolated: $0.isIsolated) }
        }

        func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
            if fixture.state.withLock({ $0.refusesWrites }) {
                throw .unavailable(reason: "denied", retryAfterSeconds: 1)
            }
            return try fixture.registry.apply(intents)
        }

        func renew(namespace: Namespace, id: String) async throws(RegistryError) { throw .contended }
        func revokeLease(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt {
            throw .contended
        }
        func keepAlive(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo {
            throw .contended
        }

        func grantLease(id: LeaseID?, milliseconds: Int64, in namespace: Namespace) async throws(RegistryError)
            -> LeaseInfo
        {
            throw .contended
        }
    }

    let clock = VirtualClock()
    let state = Mutex(State())
    let registry: Registry

    init() throws {
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n1", origin: 1,
            clock: clock.registryClock)
    }

    func environment(_ name: String) -> SenderEnvironment {
        let node = Node(name: name, fixture: self)
        return SenderEnvironment(
            node: name, registry: registry, writer: node, clock: clock.registryClock, incidents: node,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
            post: { [self] _, body in
                state.withLock { state in
                    guard let message = try? JSONValue.parse(body) else { return "got invalid JSON" }
                    state.attempts.append(message)
                    if state.cutOff.contains(name) { return "refused the connection" }
                    state.messages.append(message)
                    return nil
                }
            })
    }

    func senders(_ names: String..., url: String = "http://192.0.2.1/hook") -> [WebhookSender] {
        names.compactMap { name in Webhook(url).map { WebhookSender($0, environment(name)) } }
    }

    func run(_ senders: [WebhookSender], seconds: Int) async {
        for _ in 0..<seconds {
            clock.advance(milliseconds: 1_000)
            for sender in senders { await sender.step() }
        }
    }

    func change(_ body: (inout State) -> Void) { state.withLock { body(&$0) } }

    /// The events of each message since the last call.
    func takeMessages() -> [String] {
        state.withLock { exchange(&$0.messages, with: []) }.map { message in
            message.elements("events").map { "\($0.text("type")) \($0.text("service"))" }.joined(separator: ", ")
        }
    }

    var recordCount: Int { registry.range(namespace: NoticeStore.namespace, lower: [], upper: nil).entries.count }
}

extension Observation {
    static func of(down: Set<String>, deleted: Set<String> = [], isIsolated: Bool = false) -> Observation {
        let incidents = down.map { Incident(.serviceDown, namespace: "default", name: $0, detail: "expired") }
        return Observation(
            incidents: Dictionary(uniqueKeysWithValues: incidents.map { ($0.key, $0) }), isIsolated: isIsolated,
            hasRecovered: { !down.contains($0.name) && !deleted.contains($0.name) })
    }
}
