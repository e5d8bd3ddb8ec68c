import NIOCore

/// A program that generates resolv.conf, and so discards manual changes to it.
enum ResolvConfWriter: String, Sendable {
    case networkManager = "NetworkManager"
    case dhcpcd, resolvconf, openresolv
    /// Leaves no comment in the file.
    case dhclient

    /// Recognizes the comment that the program puts at the top of the file.
    init?(comment: Substring) {
        let words: [Substring] = comment.lowercased().split(whereSeparator: \.isWhitespace)
        guard comment.hasPrefix("#"), let range = words.firstRange(of: ["generated", "by"]) else { return nil }
        switch words[range.upperBound...].first {
        case "networkmanager": self = .networkManager
        case "dhcpcd": self = .dhcpcd
        case "resolvconf(8)": self = .resolvconf
        case "resolvconf": self = .openresolv
        default: return nil
        }
    }

    /// Returns the steps that make `server` the first nameserver, and preserve the others.
    func steps(toPrepend server: SocketAddress) -> String {
        let (address, isIPv6) = (server.shortText, server.protocol == .inet6)
        switch self {
        case .networkManager:
            return "run 'sudo nmcli connection modify NAME \(isIPv6 ? "ipv6" : "ipv4").dns \(address)', with any "
                + "static servers after a comma, and 'sudo nmcli connection up NAME'"
        case .dhcpcd:
            return "add 'nameserver \(address)' to /etc/resolv.conf.head, and run 'sudo dhcpcd --rebind INTERFACE'"
        case .resolvconf:
            return "add 'nameserver \(address)' to /etc/resolvconf/resolv.conf.d/head, and run 'sudo resolvconf -u'"
        case .openresolv:
            return "add 'name_servers=\(address)' and 'resolv_conf_local_only=NO' to /etc/resolvconf.conf, "
                + "and run 'sudo resolvconf -u'"
        case .dhclient:
            return "add 'prepend \(isIPv6 ? "dhcp6." : "domain-")name-servers \(address);' to "
                + "/etc/dhcp/dhclient.conf, and restart the interface or reboot"
        }
    }

    /// The setting without which the program omits all servers after a loopback address.
    var settingForUpstreams: String? {
        switch self {
        case .resolvconf: "'TRUNCATE_NAMESERVER_LIST_AFTER_LOOPBACK_ADDRESS=no' in /etc/default/resolvconf"
        case .openresolv: "'resolv_conf_local_only=NO' in /etc/resolvconf.conf"
        case .networkManager, .dhcpcd, .dhclient: nil
        }
    }
}
