import ArgumentParser
import Basics
import CommandSupport
import FeatureAPI
import ServerRuntime
import Settings

/// `regdns check-config`: loads the configuration as `serve` would and prints each setting's value and origin.
struct CheckConfigCommand: AsyncParsableCommand, CustomReflectable {
    static let examples = (
        check: "regdns check-config --config /etc/regdns/regdns.yaml",
        template: "regdns check-config --template > regdns.yaml"
    )

    static let configuration = CommandConfiguration(
        commandName: "check-config",
        abstract: "Validate the configuration and print the effective settings.",
        discussion: CommandHelp.discussion(
            "Reads the same flags, variables and files as 'regdns serve', without starting a server. Exits with "
                + "status 2 if any of them is invalid.\n\n" + SettingsHelp.precedence,
            examples: examples.check, examples.template))

    private struct OutputOptions: ParsableArguments {
        @Option(name: .customLong("output"), help: ArgumentHelp("Output format.", valueName: "FORMAT"))
        var format: OutputFormat?

        @Flag(help: "Print a commented configuration file and exit.")
        var template = false

        @Flag(help: "Exit with status 2 if there is a warning, such as for an unknown field in a catalog file.")
        var strict: Bool = false
    }

    private var options = SettingOptions()
    private var output = OutputOptions()

    // Like `ServeCommand`, this avoids an `@OptionGroup`, which makes debug builds start five times more slowly.
    init() {}
    init(from decoder: any Decoder) throws {
        // ArgumentParser checks that the first key type it is given covers all options.
        _ = try decoder.container(keyedBy: FlagKey.self)
        options = try SettingOptions(from: decoder)
        output = try OutputOptions(from: decoder)
    }
    var customMirror: Mirror {
        Mirror(self, children: Array(Mirror(reflecting: options).children) + Mirror(reflecting: output).children)
    }

    func run() async throws {
        if output.template { return StandardStreams.print(SettingTemplate.text(.server)) }
        let (values, settings) = try await ServeSettings.load(options)
        let fileWarnings: [String] = try settings.checkFiles(values)
        let notes = try await settings.plan.secretFingerprints()
        let derived = [RuntimeSettings.memoryLimit.spec.name: settings.plan.runtime.memoryLimit.text]
        let rows = SettingTable.server.all.filter { $0.missingTrait == nil }.map { spec -> SettingReport.Row in
            SettingReport.row(
                spec, entry: values.entry(spec.name), node: settings.node, note: notes[spec.name],
                derived: derived[spec.name])
        }
        for warning in settings.warnings + fileWarnings {
            StandardStreams.printError(PlainText.oneLine("regdns: warning: \(warning)"))
        }
        if let key = settings.unreadSettings {
            let key = String(decoding: key, as: UTF8.self)
            StandardStreams.printError(
                "regdns: warning: the store is unreachable; settings in \(key) would override those shown")
        }
        switch output.format ?? .automatic {
        case .table: StandardStreams.print(SettingReport.table(rows))
        case .json: StandardStreams.print(SettingReport.json(rows))
        }
        let count: Int = settings.warnings.count + fileWarnings.count + (settings.unreadSettings == nil ? 0 : 1)
        guard output.strict, count > 0 else { return }
        throw UserError(
            what: "--strict", why: count == 1 ? "there is a warning" : "there are \(count) warnings",
            remedy: "fix what is listed above")
    }
}
