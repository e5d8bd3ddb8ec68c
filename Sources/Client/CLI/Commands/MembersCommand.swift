import ArgumentParser
import JSON
import RegistryStore
import ServerRuntime

/// `regdns members`: lists the members of a server's cluster.
struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "List the members of the cluster.",
        usage: "regdns members [<options>]",
        discussion: CommandHelp.discussion(
            """
            RTT is the round-trip time of the server's last probe of the member. READY is the readiness that the \
            member reports. A suspect member has stopped responding, and is declared dead unless it responds soon.
            """,
            examples: "regdns members --server http://10.0.0.2:8080"))

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let members = try await client.nodeAPI(command: "members").members()
        switch client.format {
        case .table: StandardStreams.print(MemberReport.table(members).text(on: .standardOutput))
        case .json: StandardStreams.print(JSONValue.array(members).line)
        }
    }
}

/// Formats the output of `regdns members`.
enum MemberReport {
    static func table(_ members: [JSONValue]) -> TextTable {
        TextTable(
            columns: [
                .init(title: "NAME", cut: .middle), .init(title: "ADDRESS"), .init(title: "STATE"),
                .init(title: "RTT", isNumber: true, dropPriority: 2),
                .init(title: "VERSION", cut: .end, dropPriority: 3),
                .init(title: "READY", dropPriority: 1),
            ],
            rows: members.map { member in
                func text(_ field: String) -> String {
                    let text = member.member(field)?.stringValue ?? ""
                    return text.isEmpty ? "-" : text
                }
                let isSelf = member.member("self")?.boolValue == true
                let isReady = member.member("ready")?.boolValue
                return [
                    .init(text("name") + (isSelf ? " (this server)" : "")), .init(text("address")),
                    .init(text("state"), tone(ofState: text("state"))), .init(roundTrip(member)),
                    .init(text("version")),
                    .init(isReady.map { $0 ? "yes" : "no" } ?? "-", isReady == false ? .suspect : nil),
                ]
            })
    }

    static func tone(ofState state: String) -> Screen.Tone? {
        switch state {
        case "alive", "-": nil
        case "suspect", "left": .suspect
        default: .down
        }
    }

    private static func roundTrip(_ member: JSONValue) -> String {
        guard case .number(let text)? = member.member("rtt_ms"), let milliseconds = Double(text) else { return "-" }
        return NumberFormat.hundredths(milliseconds).map { "\($0) ms" } ?? "-"
    }
}

/// Formats numbers for display.
enum NumberFormat {
    /// Formats a number with two decimals. Returns nil if it is NaN or outside `0...1e9`.
    static func hundredths(_ number: Double) -> String? {
        guard (0...1e9).contains(number) else { return nil }
        let hundredths = Int(number * 100 + 0.5)
        let rest = hundredths % 100
        return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest)"
    }

    /// Rounds to about three digits and at most three decimals, without trailing zeros: 1234, 12.3, 1.23, 0.012.
    static func rounded(_ number: Double) -> String? {
        guard (0...1e15).contains(number) else { return nil }
        let scale: Int64 = number >= 100 ? 1 : number >= 10 ? 10 : number >= 1 ? 100 : 1000
        let scaled = Int64(number * Double(scale) + 0.5)
        if scaled == 0, number > 0 { return "<0.001" }
        var decimals = String(scaled % scale + scale).dropFirst()
        while decimals.last == "0" { decimals.removeLast() }
        return "\(scaled / scale)" + (decimals.isEmpty ? "" : ".\(decimals)")
    }
}
