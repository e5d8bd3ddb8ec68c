package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings

/// Runs the connection to the external store (etcd or Redis) that this node mirrors, and reports its status.
package struct ExternalStoreService: Service, ServerPart {
    package let store: any ExternalStore
    /// Nil if the connection does not use TLS.
    private let tls: StoreTLS?
    /// The name of the store, used in the help text of metrics.
    private let noun: String
    /// The mirror of the store.
    private let registry: Registry
    private let logger: Logger
    /// The key of the shared settings, if they could not be read at startup.
    private let unreadSettings: [UInt8]?
    /// Tells the DNS server whether the mirror has been loaded.
    private let setHasContent: @Sendable (Bool) -> Void

    package init(
        _ store: any ExternalStore, tls: StoreTLS? = nil, noun: String, registry: Registry, logger: Logger,
        unreadSettings: [UInt8]? = nil, setHasContent: @escaping @Sendable (Bool) -> Void
    ) {
        self.store = store
        self.tls = tls
        self.noun = noun
        self.registry = registry
        self.logger = logger
        self.unreadSettings = unreadSettings
        self.setHasContent = setHasContent
        setHasContent(false)
        completeness.set(.loading, to: true)
    }

    private var completeness: Completeness { registry.completeness }

    package func run() async throws {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await store.run() }
            await cancelWhenGracefulShutdown { await followStatus() }
            _ = group.addTaskUnlessCancelled { await store.prepareToStop() }
            // A hung store must not hold up the shutdown.
            group.addTask { try? await Task.sleep(for: .seconds(2)) }
            await group.next()
            group.cancelAll()
        }
    }

    private func followStatus() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                repeat {
                    updateGaps(store.status)
                } while (try? await Task.sleep(for: .milliseconds(50))) != nil
            }
            await waitUntilLoaded()
            let status = store.status
            updateGaps(status)
            completeness.set(.loading, to: !status.hasContent)
            setHasContent(status.hasContent)
            warnAboutUnreadSettings()
        }
    }

    /// A node that lacks only expired entries is not ready, but serves the others.
    private func waitUntilLoaded() async {
        repeat {
            let status: ExternalStoreStatus = store.status
            if status.hasContent, !status.lacksRoom { return }
        } while (try? await Task.sleep(for: .milliseconds(5))) != nil
    }

    private func updateGaps(_ status: ExternalStoreStatus) {
        completeness.set(.refusedEntries, to: status.lacksRoom)
        completeness.set(.expiredEntries, to: status.lacksExpiredEntries)
    }

    private func warnAboutUnreadSettings() {
        guard let key = unreadSettings, registry.entry(namespace: .default, key: key) != nil else { return }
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

    /// The node is not ready until it has loaded the store, and while it lacks entries. It stays ready during
    /// outages, and serves cached data.
    package var notReady: String? {
        let status = store.status
        if status.lacksRoom { return "store: " + MemoryCeilings.lacksRoomText(for: noun) }
        if status.lacksExpiredEntries { return "store: " + Completeness.Gap.expiredEntries.explanation }
        if status.hasContent { return nil }
        return "store: not loaded yet from \(status.endpoint)" + (status.problem.map { ": \($0)" } ?? "")
    }

    /// Reloads the TLS files for future connections.
    package func reload() async { tls?.reload(logger) }

    package var degradations: [Degradation] {
        var list: [Degradation] = []
        let status = store.status
        if status.hasContent, let seconds = status.staleSeconds {
            let why = status.problem.map { ": \($0)" } ?? ""
            list.append(
                .init(what: "store", why: "out of sync for \(Int(seconds)) s, serving cached data\(why)"))
        }
        if let problem = status.writeProblem {
            // The store's error can name the key that it refused.
            list.append(.init(what: "store", why: "writes fail: \(problem)", isForOperators: true))
        }
        if let problem = status.dataLoss { list.append(.init(what: "store", why: problem)) }
        if let problem = tls?.problem { list.append(.init(what: "certificates", why: problem)) }
        return list
    }

    package var credentials: [ExpiringCredential] { tls?.credentials ?? [] }
    package var statusWarnings: [String] { store.status.warning.map { [$0] } ?? [] }

    package func metrics() -> [MetricFamily] {
        let status = store.status
        return [
            .gauge(
                "regdns_store_stale_seconds",
                "Seconds since this node was last in sync with \(noun); 0 while it is in sync.",
                Int(status.staleSeconds ?? 0)),
            .gauge(
                "regdns_store_revision", "Latest revision of \(noun) that this node has applied.",
                Int(clamping: status.revision)),
            .gauge(
                "regdns_store_failing", "1 while \(noun) refuses or stalls this node's writes, otherwise 0.",
                status.writeProblem == nil ? 0 : 1),
        ] + store.extraMetrics
    }
}
