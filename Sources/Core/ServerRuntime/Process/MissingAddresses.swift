import Listening
import Logging
import NIOCore
package import ServiceLifecycle
package import Settings
import Synchronization

/// The listen addresses that the machine does not currently have, such as that of a VPN or a container bridge.
///
/// `ListenSocket` binds them anyway. This type reports them, and decides whether the server can start without them.
package final class MissingAddresses: Service, ServerPart {
    /// One address of a listener's setting.
    package struct Listener: Hashable, Sendable {
        fileprivate let use: InheritedSockets.Use
        fileprivate let endpoint: SocketEndpoint

        /// Returns the addresses of all listeners.
        package static func all(in values: SettingValues) -> [Listener] {
            InheritedSockets.Use.allCases.flatMap { use in
                values.endpoints(use.rawValue).map { Listener(use: use, endpoint: $0) }
            }
        }

        fileprivate var flag: String { "--\(use.rawValue)" }
        /// The name under which the listener logs and is degraded.
        fileprivate var component: String { use == .dnsOverTLS || use == .dnsOverHTTPS ? "dns" : use.rawValue }
        fileprivate var problem: String {
            "\(flag) \(endpoint): \(ListenSocket.missingReason); it will be served when it appears"
        }
        fileprivate var exists: Bool? { endpoint.socketAddress.flatMap(ListenSocket.exists) }
        /// Whether the address cannot disappear, and so needs no polling.
        fileprivate var isPermanent: Bool { ["0.0.0.0", "::", "127.0.0.1"].contains(endpoint.host) }
    }

    /// The first of these groups that has addresses must have one that exists. Otherwise the settings are likely wrong.
    private static let essentialUses: [[InheritedSockets.Use]] = [
        [.dns], [.dnsOverTLS, .dnsOverHTTPS], InheritedSockets.Use.allCases,
    ]

    private let listeners: [Listener]
    private let polled: [Listener]
    private let missing: Mutex<Set<Listener>>
    private let observers: Mutex<[@Sendable () -> Void]> = Mutex([])
    private let logs: LogFactory

    package init(_ listeners: [Listener], logs: LogFactory) {
        let missing = Set(listeners.filter { $0.exists == false })
        self.listeners = listeners
        polled = listeners.filter { !$0.isPermanent || missing.contains($0) }
        self.missing = Mutex(missing)
        self.logs = logs
    }

    /// Throws if the server has no address to serve on. One that the service manager has bound always counts.
    package func checkAnyExists(inherited: InheritedSockets) throws(UserError) {
        let missing: Set<Listener> = missing.withLock { $0 }
        let groups: [[Listener]] = Self.essentialUses.map { uses in listeners.filter { uses.contains($0.use) } }
        guard let essential = groups.first(where: { !$0.isEmpty }), let first = essential.first,
            essential.allSatisfy({ missing.contains($0) && inherited.byUse[$0.use] == nil })
        else { return }
        throw .listener(first.flag, "\(first.endpoint)", ListenSocket.missingReason)
    }

    /// Whether a listener's IP address was missing at the latest check.
    package func contains(host: String) -> Bool { missing.withLock { $0.contains { $0.endpoint.host == host } } }

    /// Calls `observer` whenever an address has appeared or disappeared.
    package func observe(_ observer: @escaping @Sendable () -> Void) { observers.withLock { $0.append(observer) } }

    package var service: (any Service)? { polled.isEmpty ? nil : self }

    package func run() async {
        for listener in currentlyMissing { logs.logger(listener.component).warning("\(listener.problem)") }
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: .seconds(1))) != nil { self.refresh() }
        }
    }

    package var degradations: [Degradation] {
        currentlyMissing.map { Degradation(what: $0.component, why: $0.problem) }
    }

    private var currentlyMissing: [Listener] { missing.withLock { polled.filter($0.contains) } }

    private func refresh() {
        let before: Set<Listener> = missing.withLock { $0 }
        let changed: [Listener] = polled.filter { $0.exists == before.contains($0) }
        guard !changed.isEmpty else { return }
        missing.withLock { $0.formSymmetricDifference(changed) }
        for observer in observers.withLock({ $0 }) { observer() }
        for listener in changed {
            let logger: Logger = logs.logger(listener.component)
            if before.contains(listener) {
                logger.notice("\(listener.flag) \(listener.endpoint): the address has appeared and is served")
            } else {
                logger.warning("\(listener.problem)")
            }
        }
    }
}
