import ArgumentParser
import RegdnsTestKit
import Testing

@testable import regdns

@Suite("Command help")
struct CommandHelpTests {
    private static func commands(below command: any ParsableCommand.Type) -> [any ParsableCommand.Type] {
        let configuration = command.configuration
        let children = configuration.ungroupedSubcommands + configuration.groupedSubcommands.flatMap(\.subcommands)
        return [command] + children.flatMap { commands(below: $0) }
    }

    @Test("Every command has examples that fit in 80 columns, and no paragraph is wrapped in advance")
    func discussions() {
        for command in Self.commands(below: RegdnsCommand.self) {
            let parts = command.configuration.discussion.split(
                separator: "EXAMPLES:\n", omittingEmptySubsequences: false)
            let examples = parts.dropFirst().flatMap { $0.split(separator: "\n") }
            #expect(examples.contains { $0.contains("regdns ") }, "\(command)")
            #expect(examples.allSatisfy { $0.count < 80 }, "\(command)")
            let usage = RegdnsCommand.usageString(for: command)
            #expect(usage.split(separator: "\n").allSatisfy { "USAGE: \($0)".count <= 80 }, "\(usage)")
            let lines = parts.first?.split(separator: "\n") ?? []
            #expect(lines.allSatisfy { $0.hasSuffix(".") || $0.hasSuffix(":") || $0.hasPrefix("  ") }, "\(command)")
        }
    }

    @Test("'regdns help' shows the help of each replaced program at the terminal's width", arguments: [80, 120])
    func replacedPrograms(columns: Int) async throws {
        for program in ReplacedProgram.allCases {
            let result = try await RegdnsProcess.run(
                ["help", program.rawValue], environment: ["COLUMNS": "\(columns)"])
            #expect(result.status == 0 && result.output.hasPrefix("\(program.rawValue) [FLAGS]"), "\(result)")
            #expect(result.output.contains("\nExample:\n  \(program.rawValue) "), "\(result)")
            let widest = result.output.split(separator: "\n").map(\.count).max() ?? 0
            #expect((columns - 20...columns).contains(widest), "\(result.output)")
        }
    }
}
