package import DNSServer
package import EtcdAPI
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
import Settings

/// Runs the connection to the external store (etcd or Redis) that this node mirrors, and reports its status.
package struct ExternalStoreService: Service, ServerPart {
    package let connection: StoreConnection
    /// The name of the store, used in the help text of metrics.
    private let noun: String
    private let view: DNSView
    private let logger: Logger
    /// The key of the shared settings, if they could not be read at startup, and the mirror in which they will appear.
    private let unreadSettings: (key: [UInt8], copy: Registry)?

    package init(
        _ connection: StoreConnection, noun: String, view: DNSView, logger: Logger,
        unreadSettings: (key: [UInt8], copy: Registry)? = nil
    ) {
        self.connection = connection
        self.noun = noun
        self.view = view
        self.logger = logger
        self.unreadSettings = unreadSettings
        view.setHasContent(false)
    }

    package var store: any ExternalStore { connection.store }

    /// Access to the store on behalf of etcd clients, or nil unless the store is etcd.
    package var etcdAccess: EtcdClientAccess? { connection.etcd }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await store.run() }
                await waitUntilReady()
                view.setHasContent(store.status.hasContent)
                warnAboutUnreadSettings()
                repeat {
                    view.setLacksEntries(store.status.lacksRoom)
                } while (try? await Task.sleep(for: .milliseconds(250))) != nil
            }
        }
    }

    private func warnAboutUnreadSettings() {
        guard let (key, copy) = unreadSettings, copy.entry(namespace: .default, key: key) != nil else { return }
        logger.warning(
            "the store has shared settings that were unavailable at startup; restart to apply them",
            metadata: ["key": "\(String(decoding: key, as: UTF8.self))"])
    }

    /// Like `waitUntilReady`, but gives up before a resolver would time out. External names must resolve even if the
    /// store is unreachable at startup.
    package func waitBrieflyUntilReady() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await waitUntilReady() }
            group.addTask { try? await Task.sleep(for: .seconds(2)) }
            await group.next()
            group.cancelAll()
        }
    }

    /// The node is not ready until it has loaded the store, and while the store's data does not fit. It stays ready
    /// during outages, and serves cached data.
    package var notReady: String? {
        let status = store.status
        if status.lacksRoom { return "store: " + MemoryCeilings.lacksRoomText(for: noun) }
        if status.hasContent { return nil }
        return "store: not loaded yet from \(status.endpoint)" + (status.problem.map { ": \($0)" } ?? "")
    }

    /// Reloads the TLS files for future connections.
    package func reload() async { connection.tls?.reload(logger) }

    package var degradations: [Degradation] {
        var list: [Degradation] = []
        let status = store.status
        if status.hasContent, let seconds = status.staleSeconds {
            let why = status.problem.map { ": \($0)" } ?? ""
            list.append(
                .init(what: "store", why: "out of sync for \(Int(seconds)) s, serving cached data\(why)"))
        }
        if let problem = connection.tls?.problem { list.append(.init(what: "certificates", why: problem)) }
        return list
    }

    package func metrics() -> [MetricFamily] {
        let status = store.status
        return [
            MetricFamily(
                "regdns_store_stale_seconds", .gauge,
                help: "Seconds since this node was last in sync with \(noun); 0 while it is in sync.",
                value: Int(status.staleSeconds ?? 0)),
            MetricFamily(
                "regdns_store_revision", .gauge,
                help: "Latest revision of \(noun) that this node has applied.",
                value: Int(clamping: status.revision)),
        ]
            + store.extraMetrics.map { metric in
                MetricFamily(
                    "regdns_store_\(metric.name)" + (metric.isCounter ? "_total" : ""),
                    metric.isCounter ? .counter : .gauge,
                    help: metric.help, value: metric.value)
            }
    }
}
