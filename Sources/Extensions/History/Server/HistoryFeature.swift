package import CommandSupport
package import FeatureAPI
import Files
import Logging
import ServerRuntime
package import Settings

/// Records who changed what. Later features find it in `server[ChangeHistory.self]`.
package struct HistoryFeature: Feature {
    static let size = Setting(
        "history-size", "SIZE", .historySize, default: "256MiB", canBeOff: true,
        help: "Disk space for the history of changes, or off. Without --data-dir, up to 8MiB are kept in memory.")
    package static let settings: [SettingHeading: [SettingSpec]] = [.storage: [size.spec]]
    package static let subcommands: Subcommands = [.data: [HistoryCommand.self]]

    /// 0 if the history is off.
    private let maxBytes: Int

    package init(_ values: SettingValues, plan: inout ServerPlan) {
        maxBytes = values.value(Self.size) ?? 0
        plan.hasHistory = maxBytes > 0
    }

    package func start(_ server: Server, _ services: SharedServices) {
        let logger: Logger = server.context.logs.logger("history")
        var limits: HistoryLimits?
        if maxBytes > 0 {
            limits = HistoryLimits(
                directory: server.storage?.directory ?? claimDirectory(of: server, logger: logger), maxBytes: maxBytes,
                memoryBytes: server.context.memory.changeHistoryBytes)
        }
        let history = ChangeHistory(of: server.registry, limits: limits, clock: server.clock, logger: logger) {
            [cluster = server.cluster] in await cluster?.requestPeers() ?? []
        }
        if limits != nil { server.cluster?.serve(ChangeHistory.topic) { await history.respond(to: $0) } }
        history.addRoutes(to: &server.http.routes)
        server[ChangeHistory.self] = history
        server.add(history, .storage)
    }

    /// Holds a lock for as long as the server runs.
    private struct DirectoryLock: ServerPart {
        let file: OpenFile
    }

    /// Returns the data directory of a node with an external store, if it is usable. Releases up to 0.3.0 ignore that
    /// setting, so the directory may be read-only, or shared by several nodes.
    private func claimDirectory(of server: Server, logger: Logger) -> String? {
        guard let directory = server.plan.dataDirectory else { return nil }
        guard FileOperations.makeDirectory(directory), let file = OpenFile(directory + "/history.lock", creating: true),
            file.lock()
        else {
            logger.warning(
                "the history is kept in memory, because --data-dir is not writable or another node uses it",
                metadata: ["folder": "\(directory)"])
            return nil
        }
        server.add(DirectoryLock(file: file), .storage)
        return directory
    }
}

extension ValueParser where Value == Int {
    fileprivate static let historySize = ValueParser(
        noun: "a history size", example: "a size from 1MiB to 1TiB, or off"
    ) {
        $0 == "off" ? 0 : ByteSize.parse($0).flatMap { (1 << 20)...(1 << 40) ~= $0 ? $0 : nil }
    }
}
