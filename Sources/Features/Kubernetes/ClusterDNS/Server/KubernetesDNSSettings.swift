import Basics
import DNSServer
import DNSWire
package import Settings

/// The settings of Kubernetes cluster DNS.
package enum KubernetesDNSSettings {
    static let domain = Setting(
        "kubernetes-dns", "NAME", .text, default: "off",
        help: "Serve Kubernetes cluster DNS, such as web.default.svc.cluster.local, under this domain.")
    static let server = Setting(
        "kubernetes-dns-server", "URL|in-cluster|FILE", .text, note: "--catalog-kubernetes, or in-cluster",
        reloadable: true, help: "API server for --kubernetes-dns: a URL, in-cluster, or a kubeconfig.")
    static let ttl = Setting(
        "kubernetes-dns-ttl", "SECONDS", .seconds, default: "5", reloadable: true,
        help: "TTL of the records and negative responses of --kubernetes-dns.")

    package static let all = [domain.spec, server.spec, ttl.spec]

    /// Returns nil if cluster DNS is off.
    static func domain(_ values: SettingValues) throws(UserError) -> OwnerName? {
        guard let text = values.value(domain), !["off", "false"].contains(text) else { return nil }
        let location = values.location(of: domain.spec.name)
        guard text != "true", text != "in-cluster", !text.contains("/") else {
            throw UserError(
                what: location, why: "\(PlainText.quoted(text)) is not a cluster domain",
                remedy: "use a name such as cluster.local, and name the API server with --kubernetes-dns-server")
        }
        return try TenantSettings.domain(text, location)
    }

    /// Throws if another of the `served` domains would hide the cluster's service or pod names.
    static func checkDomain(_ values: SettingValues, among served: [OwnerName]) throws(UserError) {
        guard let name = try domain(values) else { return }
        let subdomains = ["svc", "pod"].compactMap { try? name.prepending(label: $0.utf8) }
        let others = served.count { $0 == name } > 1 ? served : served.filter { $0 != name }
        guard let other = others.first(where: { $0 == name || subdomains.contains(where: $0.isSubdomain) }) else {
            return
        }
        throw UserError(
            what: values.location(of: domain.spec.name),
            why: "\(other.textWithoutFinalDot) is already served from the registry",
            remedy: "remove it from --domain, --namespace-domain or --consul-domain")
    }
}
