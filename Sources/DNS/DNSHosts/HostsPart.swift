package import DNSServer
import Files
import Logging
package import Metrics
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Loads the files of `--hosts` at startup, and reloads them when they change or on SIGHUP.
///
/// A file that cannot be read keeps its previous contents, and is reported as a degradation until it is fixed.
package final class HostsPart: Service, ServerPart {
    private struct Source {
        let path: String
        /// The metadata before the last read, or nil if the file did not exist.
        var status: FileStatus?
        /// The last contents that could be read.
        var file: HostsFile?
        /// Why the last read failed.
        var error: UserError?

        var problem: String? {
            error.map { file == nil ? $0.line : "\($0.summary); still serving its previous contents" }
        }
    }

    /// The result of the last scan. Only one thread at a time modifies it.
    private struct State {
        var sources: [Source] = []
        var ttl: UInt32?
        var loads = 0
        var failedLoads = 0
        /// Whether the last scan replaced a table, whose memory the view has released since.
        var hasReplacedTable = false
    }

    private let configuration: Mutex<HostsConfiguration>
    private let server: DNSServerService
    private let logger: Logger
    private let state = Mutex(State())
    private let poller = FilePoller()

    /// Loads all files, so that their names are served from the first query.
    package init(_ configuration: HostsConfiguration, context: ServerContext, server: DNSServerService) {
        self.configuration = Mutex(configuration)
        self.server = server
        logger = context.logs.logger("hosts")
        scan(all: true)
    }

    package func run() async throws {
        try await poller.run { all in
            self.scan(all: all)
            return false
        }
    }

    package func reload() async { poller.pollNow(all: true) }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(HostsSettings.files.spec, HostsSettings.ttl.spec) else { return nil }
        let next = HostsConfiguration(change.values)
        return {
            self.configuration.withLock { $0 = next }
            self.poller.pollNow(all: false)
        }
    }

    // MARK: Reporting

    private var sources: [Source] { state.withLock { $0.sources } }

    package var degradations: [Degradation] { sources.compactMap(\.problem).map { .init(what: "hosts", why: $0) } }

    package var statusFields: [StatusField] {
        let sources = sources
        guard !sources.isEmpty else { return [] }
        let files = sources.compactMap(\.file)
        let names = files.reduce(0) { $0 + $1.index.nameCount }
        let invalid = files.reduce(0) { $0 + $1.invalidCount }
        var text = "\(names) \(names == 1 ? "name" : "names") in \(files.count) \(files.count == 1 ? "file" : "files")"
        if invalid > 0 { text += ", \(invalid) invalid \(invalid == 1 ? "entry" : "entries") skipped" }
        return [(name: "hosts", value: text)]
    }

    package func metrics() -> [MetricFamily] {
        let state = state.withLock { $0 }
        guard !state.sources.isEmpty else { return [] }
        func perFile(_ name: String, _ help: String, _ value: (HostsFile) -> Int) -> MetricFamily {
            let samples = state.sources.map { MetricSample($0.file.map(value) ?? 0, labels: [("file", $0.path)]) }
            return MetricFamily(name, .gauge, help: help, samples: samples)
        }
        let responses = server.totals.values.first { $0.name == "hosts" }?.value ?? 0
        return [
            perFile("regdns_hosts_names", "Names that are served from a hosts file.", \.index.nameCount),
            perFile("regdns_hosts_invalid_entries", "Addresses and names skipped in a hosts file.", \.invalidCount),
            perFile("regdns_hosts_bytes", "Memory used by the names of a hosts file, in bytes.", \.index.byteCount),
            MetricFamily(
                "regdns_hosts_loads_total", .counter, help: "Reads of hosts files, by outcome: ok or error.",
                samples: [
                    MetricSample(state.loads, labels: [("outcome", "ok")]),
                    MetricSample(state.failedLoads, labels: [("outcome", "error")]),
                ]),
            .counter(
                "regdns_hosts_responses_total", "DNS queries answered from hosts files.", Int(clamping: responses)),
        ]
    }

    // MARK: Scanning on the polling thread

    /// Reads the changed files, or all of them, and publishes a new table if any contents have changed.
    private func scan(all: Bool) {
        let (configuration, old) = (configuration.withLock { $0 }, state.withLock { $0 })
        var next = old
        var hasChanged = configuration.paths != old.sources.map(\.path)
        if !configuration.paths.isEmpty, configuration.ttl != old.ttl { hasChanged = true }
        next.ttl = configuration.ttl
        next.sources = []
        for path in configuration.paths {
            let known = old.sources.first { $0.path == path }
            var source = known ?? Source(path: path)
            if all || known == nil || FileStatus(path) != source.status {
                hasChanged = read(&source) || hasChanged
                if source.error == nil { next.loads += 1 } else { next.failedLoads += 1 }
            }
            next.sources.append(source)
        }
        if hasChanged {
            let indexes = next.sources.compactMap(\.file?.index)
            server.view.setHosts(indexes.isEmpty ? nil : HostsTable(files: indexes, ttl: configuration.ttl))
        }
        next.hasReplacedTable = hasChanged
        state.withLock { [next] in $0 = next }
        if old.hasReplacedTable || next.loads != old.loads { HostsTable.releaseFreedMemory() }
    }

    /// Reads a file, logs the outcome and returns whether its names have changed.
    private func read(_ source: inout Source) -> Bool {
        // Record the metadata before reading, so that a concurrent write is detected as a change.
        source.status = FileStatus(source.path)
        let file: HostsFile
        do {
            file = try HostsFile(reading: source.path)
        } catch {
            let isNew = error != source.error
            source.error = error
            if isNew, let problem = source.problem { logger.error("\(problem)") }
            return false
        }
        let previous = source.file.flatMap { $0.index.hasSameContent(as: file.index) ? $0 : nil }
        if previous?.warnings != file.warnings || source.error != nil {
            for warning in file.warnings { logger.warning("\(warning)") }
            logger.info("hosts file loaded", metadata: ["file": "\(source.path)", "names": "\(file.index.nameCount)"])
        }
        // An unchanged file keeps the index that is being served, instead of a second copy.
        source.file = HostsFile(
            index: previous?.index ?? file.index, invalidCount: file.invalidCount, warnings: file.warnings)
        source.error = nil
        return previous == nil
    }
}
