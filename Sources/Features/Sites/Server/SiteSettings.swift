import APISupport
import RegistryStore
import Settings

enum SiteSettings {
    static let site = Setting(
        "site", "NAME", .siteName, help: "Name of this node's site. It is also the default of --consul-datacenter.")
    static let export = Setting(
        "export", "PATTERN", .servicePattern, list: true, reloadable: true,
        help: "Let other sites read these services of the default namespace: a name, or a prefix and '*'.")
    static let peers = RegistryAddresses.Flags(
        "peer-site", "NAME=URL", product: "peer site",
        help: "Follow the exports of another site. Further URLs of that site are used for failover.")
    static let token = Setting(
        "peer-site-token-file", "[NAME=]FILE", .path, list: true,
        help: "File with the token from 'regdns token --site-peer', for one peer site or for all.")
    static let maxStale = Setting(
        "peer-site-max-stale", "DURATION", .duration, default: "1m",
        help: "Stop failing over to a site once its copy is this old.")

    /// The settings that have no effect without a peer.
    static let peerOptions: [SettingSpec] = [token.spec] + peers.others + [maxStale.spec]
    static let all: [SettingSpec] = [site.spec, export.spec, peers.urls.spec] + peerOptions
}

extension ValueParser where Value == String {
    fileprivate static let siteName = ValueParser(noun: "a site name", example: Site.expectedName) {
        Site.isName($0) ? $0 : nil
    }
    fileprivate static let servicePattern = ValueParser(
        noun: "a service pattern", example: "a service name, or a prefix followed by one '*'"
    ) { TokenScope.isValid(pattern: $0) ? $0.lowercased() : nil }
}
