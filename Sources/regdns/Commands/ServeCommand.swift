import ArgumentParser
import UnixSignals

/// `regdns serve`: runs the server.
struct ServeCommand: AsyncParsableCommand {
    static let examples = (
        standalone: "regdns serve --domain home.arpa --data-dir ./data --forward 9.9.9.9",
        cluster: "regdns serve --gossip 10.0.0.2:7946 --join 10.0.0.1:7946 --data-dir ./data"
    )

    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Run the service registry and its DNS server.",
        discussion: CommandHelp.discussion(SettingsHelp.precedence, examples: examples.standalone, examples.cluster))

    @OptionGroup var options: SettingOptions

    func run() async throws {
        ProcessLimits.exitOnStopSignals()
        let manager = try ServiceManager.takeOver()
        let hangups = await UnixSignalsSequence(trapping: .sighup)
        let loaded = try await ServeSettings.load(options, manager)
        let settings = loaded.settings
        ProcessLimits.raiseOpenFiles()
        ProcessLimits.ignoreBrokenPipes()
        let logs = LogFactory(
            format: settings.logFormat, level: settings.logLevel,
            metadataProvider: settings.traces == nil ? nil : .traceIDs)
        logs.bootstrap()
        let isAlone = options.file == nil && !settings.store.account.isExternal
        let composition = Composition(loaded, logs: logs, hangups: hangups, manager: manager) {
            [options] () async throws(UserError) in
            isAlone ? nil : try await ServeSettings.load(options, manager)
        }
        try await composition.run()
    }
}
