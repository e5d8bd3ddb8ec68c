package import JSON

/// Formats the output of `regdns members`.
package enum MemberReport {
    package static func table(_ members: [JSONValue]) -> TextTable {
        let hasDifferences: Bool = members.contains { !$0.strings("differing_settings").isEmpty }
        return TextTable(
            columns: [
                .init(title: "NAME", cut: .middle), .init(title: "ADDRESS"), .init(title: "STATE"),
                .init(title: "RTT", isNumber: true, dropPriority: 2),
                .init(title: "VERSION", cut: .end, dropPriority: 3),
                .init(title: "READY", dropPriority: 1),
            ] + (hasDifferences ? [.init(title: "DIFFERS IN", cut: .end)] : []),
            rows: members.map { member in
                func text(_ field: String) -> String {
                    let text = member.text(field)
                    return text.isEmpty ? "-" : text
                }
                let isSelf = member.member("self")?.boolValue == true
                let isReady = member.member("ready")?.boolValue
                return [
                    .init(text("name") + (isSelf ? " (this server)" : "")), .init(text("address")),
                    .init(text("state"), tone(ofState: text("state"))), .init(roundTrip(member)),
                    .init(text("version")),
                    .init(isReady.map { $0 ? "yes" : "no" } ?? "-", isReady == false ? .suspect : nil),
                ] + (hasDifferences ? [differences(member)] : [])
            })
    }

    private static func differences(_ member: JSONValue) -> TextTable.Cell {
        let names: [String] = member.strings("differing_settings")
        return names.isEmpty ? .init("-") : .init(names.joined(separator: ", "), .suspect)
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
