import DNSWire
import JSON
import Logging
import RegdnsTestKit
import RegistryStore

@testable import History

/// A registry with a history, under a virtual clock.
struct HistoryFixture {
    let clock = VirtualClock()
    let registry: Registry
    let history: ChangeHistory

    init(directory: String? = nil, maxBytes: Int = 1 << 20, memoryBytes: Int = 16 << 20) throws {
        registry = Registry(
            layout: KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local")), node: "n1", origin: 1,
            clock: clock.registryClock)
        history = ChangeHistory(
            of: registry, limits: HistoryLimits(directory: directory, maxBytes: maxBytes, memoryBytes: memoryBytes),
            clock: clock.registryClock, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    func put(_ service: String, _ id: String, in tenant: String = "default", text: String = "", failure: String? = nil)
        -> Intent
    {
        let instance = InstanceAttributes(service: service, id: id, endpointType: "tcp", endpoint: "10.0.0.1:80")
        let results = failure.map { [CheckResult(id: "c", type: "tcp", state: .critical, output: $0, since: 1)] }
        let registration = Registration(host: .ipv4(0x0a00_0001), port: 80, text: text, instance: instance)
        return .put(
            namespace: Namespace(tenant), key: registry.layout.primaryKey(service: service, id: id),
            value: .registration(registration.withHealth(results.map { InstanceHealth(results: $0) })),
            lease: .permanent)
    }

    func delete(_ service: String, _ id: String, in tenant: String = "default") -> Intent {
        .delete(namespace: Namespace(tenant), key: registry.layout.primaryKey(service: service, id: id))
    }

    /// Applies a batch for a client, and returns the ID of its entry.
    @discardableResult
    func request(_ intents: [Intent], by author: WriteAuthor = WriteAuthor(api: "http", client: "10.9.9.9")) throws
        -> HistoryID
    {
        _ = try WriteAuthor.$current.withValue(author) { try registry.apply(intents) }
        return HistoryID(number: author.entryNumber)
    }

    func page(_ items: [(String, String)] = [], in tenant: String? = "default") async throws -> EntryPage {
        try await history.page(
            HistoryQuery(items, in: tenant.map { Namespace($0) }, now: clock.registryClock.unixMilliseconds()))
    }

    func flush() async throws { _ = try await page([("limit", "1")]) }
}
