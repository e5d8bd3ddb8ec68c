package import DNSServer
package import DNSWire
import Logging
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization
package import TSIG

/// The server part for zone transfers: it serves AXFR and IXFR, maintains the SOA serials and notifies secondaries.
///
/// It must stop after the DNS server, because it saves the last serial on shutdown.
package final class TransferPart: Service, ServerPart {
    struct State {
        var configuration: TransferConfiguration
        /// Nil while transfers are disabled.
        var publisher: ZonePublisher?
        /// The warnings about zones that have been logged and still apply.
        var warnings: Set<String> = []
    }

    /// Within this range, the pause after a round of background work is as long as the round, so that constant writes
    /// do not keep a core busy.
    private static let pauses: ClosedRange<Duration> = .milliseconds(100) ... .seconds(1)

    let state: Mutex<State>
    let handler: TransferHandler
    let notifier: Notifier
    let serials: SerialStore
    let keyring: TSIGKeyring
    private let server: DNSServerService
    private let environment: TransferEnvironment
    private let node: String
    private let logger: Logger
    private let journalBytes: Int
    /// Yields a publisher each time transfers are enabled.
    private let publishers = AsyncStream.makeStream(of: ZonePublisher.self, bufferingPolicy: .bufferingNewest(1))

    /// Adds its handler to the server, which must not be running yet.
    package init(
        _ configuration: TransferConfiguration, context: ServerContext, server: DNSServerService, keyring: TSIGKeyring,
        environment: TransferEnvironment, clock: RegistryClock
    ) throws(UserError) {
        let logger = context.logs.loggerForEventLoops("transfer")
        try configuration.checkKeys()
        serials = SerialStore(directory: environment.dataDirectory, clock: clock, logger: logger)
        if configuration.isEnabled { try serials.load() }
        handler = TransferHandler(serials: serials, keyring: keyring, clock: clock, logger: logger)
        notifier = Notifier(
            client: SecondaryClient(keyring: keyring, listen: environment.listen), serials: serials, clock: clock,
            logger: logger)
        state = Mutex(State(configuration: configuration))
        journalBytes = context.memory.bytes(for: .transferJournal)
        self.keyring = keyring
        self.server = server
        self.environment = environment
        node = context.node
        self.logger = logger
        use(configuration)
        server.add(handler)
    }

    package var shutdownTime: Duration {
        state.withLock { $0.publisher == nil } ? .zero : .milliseconds(SerialStore.maxExitDelay)
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            for await publisher in self.publishers.stream { await self.follow(publisher) }
        }
        await serials.close()
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let isChanged = change.concerns(
            TransferSettings.clients.spec, TransferSettings.notify.spec, TransferSettings.refresh.spec,
            TransferSettings.nodeID.spec, TransferSettings.maxRRsetSize.spec)
        guard isChanged else { return nil }
        let configuration = try TransferConfiguration(change.values)
        try configuration.checkKeys()
        if configuration.isEnabled, state.withLock({ $0.publisher == nil }) { try serials.load() }
        return { self.use(configuration) }
    }

    /// Makes the SOA serial of a zone cover every change so far, as an SOA query does. Returns false if
    /// transfers are enabled but the zone is not loaded.
    package func publishSerial(of apex: OwnerName) async -> Bool {
        guard let publisher = state.withLock({ $0.publisher }), publisher.snapshotter.isTransferable(apex) else {
            return true
        }
        return await publisher.currentVersion(of: apex) != nil
    }

    private func use(_ configuration: TransferConfiguration) {
        let topology = environment.topology(nodeID: configuration.nodeID, node: node)
        serials.withTable { table, _ in
            table.configure(topology: topology, refresh: Int64(configuration.refresh) * 1000)
        }
        notifier.use(configuration)
        state.withLock { state in
            state.configuration = configuration
            if !configuration.isEnabled {
                state.publisher?.snapshotter.stop()
                state.publisher = nil
            } else if state.publisher == nil {
                let publisher = ZonePublisher(
                    server: server, serials: serials, configuration: configuration, journalBytes: journalBytes)
                state.publisher = publisher
                publishers.continuation.yield(publisher)
            }
            state.publisher?.use(configuration)
            handler.use(state.publisher.map { .init(publisher: $0, rules: configuration.rules) })
        }
        logNewWarnings()
    }

    private func logNewWarnings() {
        let new = state.withLock { state in
            let unsigned = (state.publisher?.snapshotter.zonesSignedOnline ?? []).map {
                "the zone \($0.textWithoutFinalDot) is signed online but transferred unsigned, so validating resolvers "
                    + "reject the responses of its secondaries; let the secondaries sign it instead"
            }
            let warnings = Set(unsigned + (state.publisher?.problems ?? []))
            defer { state.warnings = warnings }
            return warnings.subtracting(state.warnings)
        }
        for warning in new.sorted() { logger.warning("\(warning)") }
    }

    /// Does the background work after each change, and at least once a second, until transfers are disabled.
    private func follow(_ publisher: ZonePublisher) async {
        await withDiscardingTaskGroup { group in
            for await _ in publisher.snapshotter.changes {
                exchangeSerials()
                let duration = await ContinuousClock().measure { await publisher.refresh() }
                logNewWarnings()
                for job in notifier.startJobs(for: publisher) {
                    group.addTask { await self.notifier.perform(job, publisher: publisher) }
                }
                await serials.save()
                try? await Task.sleep(for: min(max(duration, Self.pauses.lowerBound), Self.pauses.upperBound))
            }
        }
    }

    private func exchangeSerials() {
        guard case .gossip(_, let exchange) = environment.peers else { return }
        let tags = exchange(serials.withTable { table, _ in table.tag.text }).mapValues { SerialTag($0) }
        serials.withTable { $0.receive(tags, now: $1) }
    }
}
