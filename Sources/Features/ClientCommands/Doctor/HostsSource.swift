/// A source on the `hosts` line of nsswitch.conf(5), with the actions that follow it.
struct HostsSource: Equatable, Sendable, CustomStringConvertible {
    let name: String
    /// The text between the brackets, such as `NOTFOUND=return`.
    var actions: String = ""

    var description: String { actions.isEmpty ? name : "\(name) [\(actions)]" }

    /// Whether a lookup can end here without a result.
    var canEndLookup: Bool {
        let rules: String = actions.lowercased().filter { !$0.isASCIIWhitespace }
        return ["notfound", "unavail", "tryagain", "!success"].contains { rules.contains("\($0)=return") }
    }

    /// Returns the sources in the file's text. As in glibc, the last line wins, and the default is `files dns`.
    static func parse(_ text: String) -> [HostsSource] {
        var list: Substring = "files dns"
        for line in text.split(whereSeparator: \.isNewline) {
            let content: Substring = line.drop(while: \.isASCIIWhitespace)
            let database: Substring = content.prefix { $0 != ":" && !$0.isASCIIWhitespace }
            if database == "hosts" { list = content[database.endIndex...].drop { $0 == ":" || $0.isASCIIWhitespace } }
        }
        var sources: [HostsSource] = []
        while case let rest = list.drop(while: \.isASCIIWhitespace), let first = rest.first, first != "#" {
            if first == "[" {
                let actions: Substring = rest.dropFirst().prefix { $0 != "]" }
                if !sources.isEmpty { sources[sources.count - 1].actions = String(actions) }
                list = rest[actions.endIndex...].dropFirst()
            } else {
                let name: Substring = rest.prefix { $0 != "[" && !$0.isASCIIWhitespace }
                sources.append(HostsSource(name: String(name)))
                list = rest[name.endIndex...]
            }
        }
        return sources
    }
}

extension Character {
    fileprivate var isASCIIWhitespace: Bool { isASCII && isWhitespace }
}
