import DNSServer
import HTTPAdmin
import HTTPServer
import Logging
import RegistryStore
import ServiceLifecycle

/// The store elsewhere whose copy this node is, whatever it is.
struct ExternalStoreService: Service, ServerPart {
    let connection: StoreConnection
    /// What it is, for metrics.
    private let noun: String
    private let view: DNSView
    private let logger: Logger
    /// A key of settings that the start could not read, and the copy that will have it; nil when all is known.
    private let unreadSettings: (key: [UInt8], copy: Registry)?

    init(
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

    var store: any ExternalStore { connection.store }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { await store.run() }
                await waitUntilReady()
                view.setHasContent(store.status.hasContent)
                tellOfUnreadSettings()
            }
        }
    }

    private func tellOfUnreadSettings() {
        guard let (key, copy) = unreadSettings, copy.entry(namespace: .default, key: key) != nil else { return }
        logger.warning(
            "the store has shared settings that were unavailable at startup; restart to apply them",
            metadata: ["key": "\(String(decoding: key, as: UTF8.self))"])
    }

    /// As `waitUntilReady`, but not longer than a resolver's patience: names of other domains must be answered even
    /// when the store is away at the start.
    func waitShortlyUntilReady() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await waitUntilReady() }
            group.addTask { try? await Task.sleep(for: .seconds(2)) }
            await group.next()
            group.cancelAll()
        }
    }

    /// Without the store's content the node has nothing to answer from. Once it has it, it answers from what it heard
    /// last.
    var notReady: String? {
        let status = store.status
        if status.hasContent { return nil }
        return "store: not loaded yet from \(status.endpoint)" + (status.problem.map { ": \($0)" } ?? "")
    }

    /// Reads the files of TLS again, for the connections that come.
    func reload() async { connection.tls?.reload(logger) }

    var degradations: [OperationsDoor.Degradation] {
        var list: [OperationsDoor.Degradation] = []
        let status = store.status
        if status.hasContent, let seconds = status.staleSeconds {
            let why = status.problem.map { ": \($0)" } ?? ""
            list.append(
                .init(what: "store", why: "out of sync for \(Int(seconds)) s, serving cached data\(why)"))
        }
        if let problem = connection.tls?.problem { list.append(.init(what: "certificates", why: problem)) }
        return list
    }

    func metrics() -> [MetricFamily] {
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
            + store.figures.map { figure in
                MetricFamily(
                    "regdns_store_\(figure.name)" + (figure.isTotal ? "_total" : ""),
                    figure.isTotal ? .counter : .gauge,
                    help: figure.help, value: figure.value)
            }
    }
}
