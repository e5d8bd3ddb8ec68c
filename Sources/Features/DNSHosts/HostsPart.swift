package import DNSServer
import Files
import Logging
package import Metrics
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Loads the files of `--hosts`, `--blocklist` and `--allowlist`, and reloads them when they change or on SIGHUP.
///
/// A file that cannot be read, or has only invalid entries, keeps its previous contents. It is reported as a
/// degradation until it is fixed.
package final class HostsPart: Service, ServerPart {
    private struct Source {
        let path: String
        let role: HostsFile.Role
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

    private struct Loads {
        var succeeded = 0
        var failed = 0

        mutating func count(isSuccess: Bool) {
            if isSuccess { succeeded += 1 } else { failed += 1 }
        }
    }

    /// The result of the last scan. Only one thread at a time modifies it.
    private struct State {
        var sources: [Source] = []
        var ttl: UInt32?
        var plainNames: RuleKind.Scope?
        var hostsLoads = Loads()
        var listLoads = Loads()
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
        guard
            change.concerns(
                HostsSettings.files.spec, HostsSettings.blocklists.spec, HostsSettings.allowlists.spec,
                HostsSettings.plainNames.spec, HostsSettings.ttl.spec)
        else { return nil }
        let next = HostsConfiguration(change.values)
        return {
            self.configuration.withLock { $0 = next }
            self.poller.pollNow(all: false)
        }
    }

    // MARK: Reporting

    private var sources: [Source] { state.withLock { $0.sources } }

    package var degradations: [Degradation] {
        sources.compactMap { source in source.problem.map { Degradation(what: source.role.rawValue, why: $0) } }
    }

    package var statusFields: [StatusField] {
        func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }
        let sources = sources
        return HostsFile.Role.allCases.compactMap { role -> StatusField? in
            guard sources.contains(where: { $0.role == role }) else { return nil }
            let files = sources.filter { $0.role == role }.compactMap(\.file)
            let names = counted(files.reduce(0) { $0 + $1.nameCount }, role == .hosts ? "name" : "rule")
            let skipped = files.reduce(0) { $0 + $1.skipped.count }
            let invalid = "\(skipped) invalid \(skipped == 1 ? "entry" : "entries")"
            var text = "\(names) in \(counted(files.count, "file"))"
            if skipped > 0 { text += ", \(role == .hosts ? invalid : counted(skipped, "rule")) skipped" }
            return (name: role.rawValue, value: text)
        }
    }

    package func metrics() -> [MetricFamily] {
        let state = state.withLock { $0 }
        let (hosts, lists) = (state.sources.filter { $0.role == .hosts }, state.sources.filter { $0.role != .hosts })
        func gauge(_ name: String, _ help: String, _ sources: [Source], _ value: (HostsFile) -> Int) -> MetricFamily {
            let samples = sources.map { source -> MetricSample in
                let kind = source.role == .hosts ? [] : [("kind", source.role.rawValue)]
                return MetricSample(source.file.map(value) ?? 0, labels: [("file", source.path)] + kind)
            }
            return MetricFamily(name, .gauge, help: help, samples: samples)
        }
        func loads(_ name: String, of files: String, _ loads: Loads) -> MetricFamily {
            MetricFamily(
                name, .counter, help: "Reads of \(files), by outcome: ok or error.",
                samples: [
                    MetricSample(loads.succeeded, labels: [("outcome", "ok")]),
                    MetricSample(loads.failed, labels: [("outcome", "error")]),
                ])
        }
        func total(_ name: String) -> Int { Int(clamping: server.totals.values.first { $0.name == name }?.value ?? 0) }
        var families: [MetricFamily] = []
        if !hosts.isEmpty {
            families += [
                gauge("regdns_hosts_names", "Names that are served from a hosts file.", hosts, \.nameCount),
                gauge(
                    "regdns_hosts_invalid_entries", "Addresses and names skipped in a hosts file.", hosts,
                    \.skipped.count),
                gauge("regdns_hosts_bytes", "Memory used by the names of a hosts file, in bytes.", hosts, \.byteCount),
                loads("regdns_hosts_loads_total", of: "hosts files", state.hostsLoads),
                .counter("regdns_hosts_responses_total", "DNS queries answered from hosts files.", total("hosts")),
            ]
        }
        if !lists.isEmpty {
            families += [
                gauge("regdns_blocklist_rules", "Rules loaded from a blocklist or an allowlist.", lists, \.nameCount),
                gauge(
                    "regdns_blocklist_skipped_rules", "Rules of a list that cannot be applied.", lists,
                    \.skipped.count),
                gauge("regdns_blocklist_bytes", "Memory used by the rules of a list, in bytes.", lists, \.byteCount),
                loads("regdns_blocklist_loads_total", of: "blocklists and allowlists", state.listLoads),
                .counter(
                    "regdns_blocklist_responses_total",
                    "DNS queries for blocked names, except PTR queries.",
                    total("blocked")),
            ]
        }
        return families
    }

    // MARK: Scanning on the polling thread

    /// Reads the changed files, or all of them, and publishes a new table if any contents have changed.
    private func scan(all: Bool) {
        let (configuration, old) = (configuration.withLock { $0 }, state.withLock { $0 })
        var next = old
        var hasChanged =
            configuration.files != old.sources.map { HostsConfiguration.File(path: $0.path, role: $0.role) }
        var hasRead = false
        if !configuration.files.isEmpty, configuration.ttl != old.ttl { hasChanged = true }
        next.ttl = configuration.ttl
        next.plainNames = configuration.plainNames
        next.sources = []
        for file in configuration.files {
            let known = old.sources.first { $0.path == file.path && $0.role == file.role }
            var source = known ?? Source(path: file.path, role: file.role)
            if all || known == nil || next.plainNames != old.plainNames || FileStatus(file.path) != source.status {
                hasChanged = read(&source, plainNames: configuration.plainNames) || hasChanged
                hasRead = true
                next[keyPath: file.role == .hosts ? \State.hostsLoads : \.listLoads].count(
                    isSuccess: source.error == nil)
            }
            next.sources.append(source)
        }
        if hasChanged {
            let indexes = next.sources.compactMap(\.file).flatMap(\.indexes)
            server.view.setHosts(indexes.isEmpty ? nil : HostsTable(files: indexes, ttl: configuration.ttl))
        }
        next.hasReplacedTable = hasChanged
        state.withLock { [next] in $0 = next }
        if old.hasReplacedTable || hasRead { HostsTable.releaseFreedMemory() }
    }

    /// Reads a file, logs the outcome and returns whether its names have changed.
    private func read(_ source: inout Source, plainNames: RuleKind.Scope) -> Bool {
        // Record the metadata before reading, so that a concurrent write is detected as a change.
        source.status = FileStatus(source.path)
        let file: HostsFile
        do {
            file = try HostsFile(reading: source.path, as: source.role, plainNames: plainNames)
        } catch {
            let isNew = error != source.error
            source.error = error
            if isNew, let problem = source.problem { logger.error("\(problem)") }
            return false
        }
        let previous = source.file.flatMap { $0.hasSameContent(as: file) ? $0 : nil }
        if previous?.skipped != file.skipped || source.error != nil {
            for warning in file.skipped.warnings { logger.warning("\(warning)") }
            logger.info(
                "\(source.role.noun) loaded", metadata: ["file": "\(source.path)", "names": "\(file.nameCount)"])
        }
        if file.nameCount == 0, source.file?.nameCount ?? 0 > 0 {
            logger.warning("\(source.role.noun) has become empty", metadata: ["file": "\(source.path)"])
        }
        source.file = file
        // An unchanged file keeps the indexes that are being served, instead of a second copy.
        if let previous { source.file?.indexes = previous.indexes }
        source.error = nil
        return previous == nil
    }
}
