import ArgumentParser
import CommandSupport
import NodeSetup

/// `regdns join`: sets up a further node with an invitation.
struct JoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join", abstract: "Set up a node that joins a cluster, with an invitation.",
        usage: "regdns join [<options>] [<settings>] <TOKEN>",
        discussion: CommandHelp.discussion(
            """
            Gets the cluster's secrets, peers and shared settings from the node that issued the invitation, and writes \
            the same files as 'regdns init'. It then prints how to start the node.

            Every setting of 'regdns serve' is accepted and written to regdns.yaml, unless all nodes must agree on it \
            and the cluster has another value. If the command fails, the invitation stays valid. It is safe to \
            repeat the command, also after the invitation has expired.
            """,
            examples: "sudo regdns join regdns1.3q2-7wAA...", "sudo regdns join --token-file join.token",
            "regdns invite | ssh 10.0.0.2 sudo regdns join -"))

    @OptionGroup var invitation: JoinOptions
    @OptionGroup var setup: SetupOptions
    @OptionGroup(visibility: .private) var settings: SettingOptions

    func run() async throws { try await NodeInstaller(setup, settings: settings).join(invitation) }
}
