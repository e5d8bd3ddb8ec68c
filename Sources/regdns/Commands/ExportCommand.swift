import ArgumentParser
import JSON
import RegistryStore

/// `regdns export`: all that a server holds, as JSON lines.
struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Write all registrations, definitions and keys as JSON lines.",
        discussion: """
            'regdns import' reads them. What has a lease says how long it is. What a source such as a Docker engine \
            has found is left out, for a source finds it again; --sources writes it as well.
            """)

    @Argument(
        help: ArgumentHelp("Where to write (default: standard output).", valueName: "FILE"), completion: .file())
    var file: String?

    @Flag(help: "Write what sources have found, too.") var sources = false

    @OptionGroup(title: "Server") var client: ClientOptions

    /// Written at once.
    private static let octetsAtOnce = 64 << 10

    func run() async throws {
        let api = try client.api()
        let progress = ProgressLine()
        defer { progress.clear() }
        // The first server that answers is the one that is read.
        _ = try await api.definitions()
        let target = file.flatMap { $0 == "-" ? nil : $0 }
        let output = try Self.file(target) { () throws(StreamFile.Failure) in
            try target.map { path throws(StreamFile.Failure) in try StreamFile.writing(path) } ?? .standardOutput
        }
        var count = 0
        let isLossless: Bool
        do {
            var text = TransferEntry.Header.line + [UInt8(ascii: "\n")]
            let dump = RegistryDump(api, KeptServer(api, connections: 1), hasSources: sources)
            isLossless = try await dump.run { entry in
                text += TerminalSafeJSON.escaped(entry.line) + [UInt8(ascii: "\n")]
                count += 1
                progress.show("exporting: \(count) entries")
                guard text.count >= Self.octetsAtOnce else { return }
                try Self.file(target) { () throws(StreamFile.Failure) in try output.write(text) }
                text.removeAll(keepingCapacity: true)
            }
            try Self.file(target) { () throws(StreamFile.Failure) in
                try output.write(text)
                try output.finish()
            }
        } catch {
            output.discard()
            throw error
        }
        progress.clear()
        if !isLossless {
            StandardStreams.complain(
                "regdns: this server is too old for a lossless export: health checks, Eureka and Consul fields, binary "
                    + "values and some keys are missing")
        }
        if let target { StandardStreams.complain("regdns: \(PlainText.oneLine(target)): holds \(count) entries") }
    }

    private static func file<Value>(
        _ path: String?, _ body: () throws(StreamFile.Failure) -> Value
    ) throws(UserError) -> Value {
        do throws(StreamFile.Failure) {
            return try body()
        } catch {
            throw UserError(
                .refused, what: path ?? "standard output", why: "cannot be written: \(error.why)",
                remedy: "name a file that you may write, on a disk with room for it")
        }
    }
}
