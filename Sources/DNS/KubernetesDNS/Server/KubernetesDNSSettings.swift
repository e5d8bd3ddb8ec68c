import DNSServer
package import Settings

/// The settings of Kubernetes cluster DNS.
package enum KubernetesDNSSettings {
    static let server = Setting(
        "kubernetes-dns-server", "URL|in-cluster|FILE", .text, note: "--catalog-kubernetes, or in-cluster",
        reloadable: true, help: "API server for --kubernetes-dns: a URL, in-cluster, or a kubeconfig.")
    static let ttl = Setting(
        "kubernetes-dns-ttl", "SECONDS", .seconds, default: "5", reloadable: true,
        help: "TTL of the records and negative responses of --kubernetes-dns.")

    package static let all = [DNSSettings.kubernetesDomain.spec, server.spec, ttl.spec]
}
