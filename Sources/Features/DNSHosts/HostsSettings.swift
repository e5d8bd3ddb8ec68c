package import Settings

/// The settings of hosts files, blocklists and allowlists.
package enum HostsSettings {
    static let files = Setting(
        "hosts", "FILE", .path, list: true, reloadable: true,
        help: "Serve the names in a file in /etc/hosts format. Changes are loaded automatically.")
    static let blocklists = Setting(
        "blocklist", "FILE", .path, list: true, reloadable: true,
        help: "Block the forwarded names in a list in hosts, domain list, Adblock or dnsmasq syntax. Changes are "
            + "loaded automatically.")
    static let allowlists = Setting(
        "allowlist", "FILE", .path, list: true, reloadable: true,
        help: "Exempt the names in a file from --blocklist. It has the same syntax.")
    static let plainNames = Setting(
        "plain-names", "subdomains|exact", .oneOf("subdomains", "exact"), default: "subdomains", reloadable: true,
        help: "What a plain name in a blocklist or an allowlist matches: also its subdomains, or exactly that name, as "
            + "in Pi-hole.")
    static let ttl = Setting(
        "hosts-ttl", "SECONDS", .seconds, default: "60", reloadable: true,
        help: "TTL of the records from hosts files and of blocked names.")

    package static let all = [files.spec, blocklists.spec, allowlists.spec, plainNames.spec, ttl.spec]
}
