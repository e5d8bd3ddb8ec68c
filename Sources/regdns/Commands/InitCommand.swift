import ArgumentParser
import CommandSupport
import NodeSetup

/// `regdns init`: sets up the first node of a secure cluster.
struct InitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Set up the first node of a secure cluster.",
        usage: "regdns init [<options>] [<settings>]",
        discussion: CommandHelp.discussion(
            """
            Writes regdns.yaml, a CA and the secrets for a node with TLS, tokens, encrypted gossip and a data \
            directory, and client.yaml for the CLI. It then prints how to start the node.

            Every setting of 'regdns serve' is accepted and written to regdns.yaml, and so are the settings of a file \
            in --config. Secrets that are already in the directory are used. It is safe to repeat the command.
            """,
            examples: "sudo regdns init", "sudo regdns init --address 10.0.0.1 --domain corp.internal",
            "regdns init --dir n1 --address 127.0.1.1"))

    @OptionGroup var setup: SetupOptions
    @OptionGroup(visibility: .private) var settings: SettingOptions

    func run() throws { try NodeInstaller(setup, settings: settings).initialize() }
}
