import ArgumentParser
import JSON
import Memberlist
import RegistryStore
import Replication

/// `regdns keys`: the gossip keys of a whole cluster.
struct KeysCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys", abstract: "Change the gossip key of a whole cluster.", subcommands: [RotateKeys.self])

    /// `regdns keys rotate`: a new key in place of the old one.
    struct RotateKeys: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rotate", abstract: "Put a new gossip key in place of the old one, at all nodes.",
            discussion: """
                Installs the new key at every member, has every member encrypt with it, then removes the old one from \
                every member; each step is confirmed everywhere before the next. Whatever stops it, the nodes go on \
                understanding each other, and the same command goes on from there.
                Members are called at the address of their gossip and the port of their HTTP listener, those that \
                --server names at that URL.
                """)

        @Option(
            help: ArgumentHelp("File of the new key; 'regdns keygen gossip' makes one.", valueName: "FILE"),
            completion: .file())
        var new: String

        @Option(
            help: ArgumentHelp(
                "File of the old key: a copy, since the nodes rewrite their own --gossip-key-file.", valueName: "FILE"),
            completion: .file())
        var old: String

        @OptionGroup(title: "Server") var client: ClientOptions

        func run() async throws {
            let format = client.format
            let progress = ProgressLine()
            defer { progress.clear() }
            var rotation = try KeyRotation(
                new: Self.keys("--new", new), old: Self.keys("--old", old), entry: try client.api(),
                tell: { line in
                    progress.clear()
                    if format == .table { StandardStreams.print(PlainText.oneLine(line)) }
                })
            rotation.watch = { progress.show(always: true, $0) }
            let end = try await rotation.run()
            progress.clear()
            for warning in end.warnings { StandardStreams.complain("regdns: \(PlainText.oneLine(warning))") }
            guard format == .json else { return }
            StandardStreams.print(
                JSONValue.object([
                    ("fingerprint", .string(rotation.new.fingerprint)), ("members", .texts(end.members)),
                    ("warnings", .texts(end.warnings)),
                ]).line)
        }

        private static func keys(_ flag: String, _ path: String) throws(UserError) -> [GossipKey] {
            try GossipKeyFile(place: "\(flag) \(path)", path: path).read().keys
        }
    }
}
