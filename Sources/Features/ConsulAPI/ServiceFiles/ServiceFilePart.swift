import Basics
import Logging
package import Metrics
import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Registers the services and checks of `--consul-config-dir`, and follows changes of the files.
///
/// It also runs without that setting, to remove what the files of an earlier run defined.
package final class ServiceFilePart: Service, ServerPart {
    private struct State {
        var paths: [String]
        var loader: ServiceFileLoader
        /// Whether the writer has yet to receive the loader's definitions.
        var hasNewDefinitions = true
        /// The numbers of the last reload that was requested, that has been read, and that has been written.
        var requested = 0
        var loaded = 0
        var written: Int?
        var writeErrors: [String] = []

        var errors: [String] {
            loader.errors.map { "\($0.summary); the previous definitions stay in effect" } + writeErrors
        }
    }

    private static let reloadTimeout = Duration.seconds(30)
    /// The most errors or warnings that are logged after one change, or reported as degradations.
    private static let reportLimit = 20

    private let api: ConsulAPI
    private let logger: Logger
    private let poller = FilePoller()
    private let state: Mutex<State>

    /// Throws if a file is invalid.
    package init(_ configuration: ServiceFileConfiguration, api: ConsulAPI, context: ServerContext) throws(UserError) {
        let loader = try configuration.load(on: api.changes.agentNode, policy: api.targetPolicy)
        self.api = api
        logger = context.logs.logger("consul")
        state = Mutex(State(paths: configuration.paths, loader: loader))
        api.agent.members.setFileMeta(loader.definitions.nodeMeta)
    }

    package func run() async throws {
        api.reloader.setHandler { await self.reloadAndWait() }
        defer { api.reloader.setHandler(nil) }
        let (scans, continuation) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        continuation.yield()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await self.write(after: scans) }
            defer { group.cancelAll() }
            try await poller.run { _ in
                defer { continuation.yield() }
                return self.scan() == .changing
            }
        }
    }

    // MARK: Reading and writing

    /// Runs on the poller's thread.
    private func scan() -> ServiceFileLoader.Outcome {
        var old = state.withLock { $0 }
        let outcome = old.loader.scan(old.paths, isForced: old.requested > old.loaded)
        state.withLock { [old] state in
            (state.loader, state.loaded) = (old.loader, old.requested)
            if outcome == .loaded { state.hasNewDefinitions = true }
        }
        return outcome
    }

    private func write(after scans: AsyncStream<Void>) async {
        var writer = ServiceFileWriter(api: api)
        var logged: Set<String> = []
        for await _ in scans {
            // An external store has to be loaded first.
            while !api.changes.writer.hasContent {
                guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { return }
            }
            let current = state.withLock { state in
                defer { state.hasNewDefinitions = false }
                return state
            }
            if current.hasNewDefinitions {
                writer.use(current.loader.definitions, isReload: current.loaded != current.written)
                api.agent.members.setFileMeta(current.loader.definitions.nodeMeta)
            }
            let writeErrors = await writer.write()
            guard !Task.isCancelled else { return }
            let errors = state.withLock { state in
                (state.written, state.writeErrors) = (current.loaded, writeErrors)
                return state.errors
            }
            for error in errors.filter({ !logged.contains($0) }).prefix(Self.reportLimit) {
                logger.error("cannot apply Consul service definitions", metadata: ["reason": "\(error)"])
            }
            for warning in current.loader.warnings.filter({ !logged.contains($0) }).prefix(Self.reportLimit) {
                logger.warning("\(PlainText.oneLine(warning))")
            }
            logged = Set(errors + current.loader.warnings)
        }
    }

    // MARK: Reloading

    package func reload() async { requestReload() }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(ServiceFileSettings.paths.spec) else { return nil }
        let next = ServiceFileConfiguration(change.values)
        // A mistyped path must not remove the services of the path that it replaces.
        _ = try next.load(on: api.changes.agentNode, policy: api.targetPolicy)
        return {
            self.state.withLock { $0.paths = next.paths }
            self.requestReload()
        }
    }

    /// Returns the number of the reload.
    @discardableResult
    private func requestReload() -> Int {
        defer { poller.pollNow(all: true) }
        return state.withLock { state in
            state.requested += 1
            return state.requested
        }
    }

    /// Returns the errors once the files have been read and written again.
    private func reloadAndWait() async -> [String] {
        let (number, deadline) = (requestReload(), ContinuousClock.now + Self.reloadTimeout)
        while .now < deadline, (try? await Task.sleep(for: .milliseconds(10))) != nil {
            if let errors = state.withLock({ $0.written ?? 0 >= number ? $0.errors : nil }) { return errors }
        }
        return ["the definitions have not been written yet"]
    }

    // MARK: Reporting

    package var notReady: String? {
        let isStarting = state.withLock { $0.written == nil && !$0.paths.isEmpty }
        return isStarting ? "the services of --consul-config-dir have not been registered yet" : nil
    }

    package var degradations: [Degradation] {
        state.withLock { $0.errors }.prefix(Self.reportLimit).map {
            Degradation(what: "consul-config-dir", why: $0, isForOperators: true)
        }
    }

    package func metrics() -> [MetricFamily] {
        let state = state.withLock { $0 }
        guard !state.paths.isEmpty else { return [] }
        let definitions = state.loader.definitions
        return [
            .gauge(
                "regdns_consul_config_files", "Consul service definition files that are in effect.",
                state.loader.fileCount),
            .gauge(
                "regdns_consul_config_services", "Services that Consul service definition files define.",
                definitions.services.count),
            .gauge(
                "regdns_consul_config_checks", "Checks that Consul service definition files define.",
                definitions.checkCount),
            .gauge(
                "regdns_consul_config_errors",
                "Consul service definition files that cannot be read, and definitions that cannot be written.",
                state.errors.count),
        ]
    }
}
