import Files
import HTTPServer
import Settings

/// The host names that belong to this server, which the Host check accepts without `--allowed-hosts`.
enum OwnHostNames {
    /// Hosts files that block advertising map many thousands of names to loopback. The first ones are the machine's.
    private static let maxHostsFileNames = 256
    private static let maxFileBytes = 16 << 20

    /// Returns patterns for `AllowedHosts`: the machine's names, `hosts`, and all names in `domains`.
    static func patterns(hosts: [String], domains: [String]) -> [String] {
        let machine = machineNames(
            hostName: ProcessEnvironment.hostName, hostsFile: text(of: "/etc/hosts"),
            resolvConf: text(of: "/etc/resolv.conf")
        )
        return (machine + hosts).filter { !$0.hasPrefix("*") } + domains.flatMap { [$0, "*." + $0] }
    }

    /// The host name, the host name in each search domain, and the hosts file's names for loopback and for this host.
    /// No DNS query is needed, so startup does not depend on a resolver.
    static func machineNames(hostName: String, hostsFile: String, resolvConf: String) -> [String] {
        let shortName = hostName.prefix { $0 != "." }.lowercased()
        let searched = lines(of: resolvConf).filter { $0.first == "search" || $0.first == "domain" }
            .flatMap { $0.dropFirst() }.map { "\(shortName).\($0)" }
        let listed = lines(of: hostsFile).filter { fields in
            fields.first.map(PeerText.isLoopback) == true || fields.contains(shortName)
                || fields.contains(hostName.lowercased())
        }
        return [hostName] + searched + listed.flatMap { $0.dropFirst() }.prefix(maxHostsFileNames)
    }

    /// The lower-case words of each line, without comments.
    private static func lines(of text: String) -> [[String]] {
        text.utf8.split(separator: UInt8(ascii: "\n")).map { line in
            line.prefix { $0 != UInt8(ascii: "#") }.split { $0 <= UInt8(ascii: " ") }
                .map { String(decoding: $0, as: UTF8.self).lowercased() }
        }
    }

    /// A file that is missing or unreadable contributes no names.
    private static func text(of path: String) -> String {
        (try? TextFile.text(path, maxBytes: maxFileBytes, invalidBytes: .keep)) ?? ""
    }
}
