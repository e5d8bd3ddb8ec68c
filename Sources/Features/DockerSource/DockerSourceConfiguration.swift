import Basics
import DNSWire
import Discovery
package import HTTPClient
package import Settings
package import TLS

/// The settings of `--catalog-docker`, which are named after Registrator's flags.
package enum DockerSettings: SettingSection {
    package static let title = "Docker source"

    package static let engine = Setting(
        "catalog-docker", "URL", .url,
        canBeOff: true,
        help: "Register the containers of this Docker or Podman engine: unix:///PATH, tcp://HOST:PORT or auto.")
    package static let authority = Setting(
        "catalog-docker-ca", "FILE", .path, help: "CA bundle for verifying the Docker engine (PEM).")
    package static let certificate = Setting(
        "catalog-docker-cert", "FILE", .path, help: "Client certificate for the Docker engine (PEM).")
    package static let key = Setting(
        "catalog-docker-key", "FILE", .path, help: "Private key of the Docker client certificate (PEM).")
    package static let address = Setting(
        "catalog-docker-ip", "IP", .text, help: "IP address to register for published ports.")
    package static let isInternal = Setting(
        "catalog-docker-internal", "BOOL", .boolean, default: "false",
        help: "Register container addresses and exposed ports instead of published ports.")
    package static let isExplicit = Setting(
        "catalog-docker-explicit", "BOOL", .boolean, default: "false",
        help: "Register only containers that set SERVICE_NAME or SERVICE_<port>_NAME.")
    package static let addressLabel = Setting(
        "catalog-docker-use-ip-from-label", "LABEL", .text,
        help: "Container label that contains the IP address to register.")
    package static let tags = Setting(
        "catalog-docker-tags", "TAGS", .text,
        help: "Comma-separated tags for every container; may use templates such as {{.Name}}.")
    package static let lease = Setting(
        "catalog-docker-ttl", "SECONDS", .seconds, default: "60",
        help: "Lease of container instances: how long they remain after this node stops.")
    package static let renewal = Setting(
        "catalog-docker-ttl-refresh", "SECONDS", .seconds, note: "a third of the lease",
        help: "Interval between lease renewals for container instances.")
    package static let dnsTTL = SourceSettings.dnsTTL(
        "catalog-docker-dns-ttl", help: "TTL of DNS records for containers.")
    package static let relist = Setting(
        "catalog-docker-resync", "SECONDS", .seconds, default: "600",
        help: "Interval between full listings of containers.")
    package static let cleanup = Setting(
        "catalog-docker-cleanup", "BOOL", .boolean, default: "false",
        help: "Remove instances left behind by Registrator.")
    package static let deregister = Setting(
        "catalog-docker-deregister", "always|on-success", .oneOf("always", "on-success"), default: "always",
        help: "Deregister a container whenever it exits, or only when it exits successfully.")
    package static let hostName = Setting(
        "catalog-docker-hostname", "NAME", .text, note: "host name", help: "Host name to use in instance IDs.")
    static let hostAddress = Setting(
        "catalog-docker-host-address", "IP", .text, note: "resolved from the host name",
        help: "IP address of the Docker host, for ports published on 0.0.0.0.")

    package static let settings = [
        engine.spec, authority.spec, certificate.spec, key.spec, address.spec, isInternal.spec, isExplicit.spec,
        addressLabel.spec,
        tags.spec, lease.spec, renewal.spec, relist.spec, cleanup.spec, deregister.spec, hostName.spec,
        hostAddress.spec, dnsTTL.spec,
    ]
}

/// The validated settings of the Docker source: which engine to watch and how to register its containers.
package struct DockerSourceConfiguration: Sendable {
    package let origin: HTTPOrigin
    /// Nil if the connection does not use TLS.
    package let tls: ReloadableTLS<ClientTLS>?
    package var containers: ContainerRules
    /// The template for the tags of every container.
    let tags: TagTemplate
    /// The Docker host's IP address, or nil to resolve it from the host name.
    let hostAddress: String?
    /// Whether to remove instances left behind by Registrator.
    let cleansUp: Bool
    /// Whether containers that exit with an error stay registered. `failedRetention` limits this in milliseconds; if it
    /// is nil, they stay until the engine removes them.
    let retainsFailed: Bool
    let failedRetention: Int64?
    /// The lease duration, the renewal interval and the interval between full listings, in milliseconds.
    let (lease, renewal, relist): (Int64, Int64, Int64)

    /// Returns nil if no engine is configured.
    package init?(_ values: SettingValues, hostName: String) throws(UserError) {
        guard let (text, location) = try Self.engineURL(values) else { return nil }
        let files = try CertificateFiles(
            values, authorities: DockerSettings.authority, certificate: DockerSettings.certificate,
            key: DockerSettings.key)
        guard let origin = HTTPOrigin.dockerHost(text, isSecure: files.first != nil) else {
            throw UserError(
                what: location,
                why: "\(PlainText.quoted(text)) is not a valid Docker engine address",
                remedy: "use unix:///var/run/docker.sock or tcp://HOST:PORT")
        }
        if !origin.isSecure, let file = files.first {
            throw UserError(
                what: "\(file.location) \(file.path)", why: "the connection to \(origin) does not use TLS",
                remedy: "use a tcp://HOST:PORT address, or remove this setting")
        }
        self.origin = origin
        tls =
            origin.isSecure
            ? try ReloadableTLS(files, for: "the Docker engine") { (parts) throws(TLSMaterialError) in
                try ClientTLS(parts, protocols: ["http/1.1"])
            } : nil

        var rules = ContainerRules(
            hostName: SourceSettings.text(DockerSettings.hostName, values) ?? hostName)
        rules.address = try Self.address(DockerSettings.address, values)
        rules.isInternal = values.value(DockerSettings.isInternal) ?? false
        rules.isExplicit = values.value(DockerSettings.isExplicit) ?? false
        rules.addressLabel = SourceSettings.text(DockerSettings.addressLabel, values)
        rules.dnsTTL = try SourceSettings.dnsTTL(DockerSettings.dnsTTL, values)
        containers = rules
        do throws(TagTemplate.Problem) {
            tags = try TagTemplate(SourceSettings.text(DockerSettings.tags, values) ?? "")
        } catch {
            throw UserError(
                what: values.location(of: DockerSettings.tags.spec.name), why: "the template \(error.why)",
                remedy: "use comma-separated tags with placeholders such as {{.Config.Hostname}}")
        }
        hostAddress = try Self.address(DockerSettings.hostAddress, values)
        if hostAddress != nil { containers.loopbackHost = .accepted }

        lease = try Self.time(DockerSettings.lease, values) ?? 60_000
        renewal = try Self.time(DockerSettings.renewal, values) ?? lease / 3
        relist = try Self.time(DockerSettings.relist, values) ?? 600_000
        guard renewal < lease else {
            throw UserError(
                what: values.location(of: DockerSettings.renewal.spec.name),
                why: "leases would expire before they are renewed",
                remedy: "use a value below --\(DockerSettings.lease.spec.name) (\(lease / 1000) seconds)")
        }
        cleansUp = values.value(DockerSettings.cleanup) ?? false
        retainsFailed = values.value(DockerSettings.deregister) == "on-success"
        let isLeaseSet = values.entry(DockerSettings.lease.spec.name)?.origin != .byDefault
        failedRetention = isLeaseSet ? lease : nil
    }

    /// Returns the configuration for a node that clients reach at an address.
    func served(at address: String) -> DockerSourceConfiguration {
        var configuration: DockerSourceConfiguration = self
        if ContainerRules.isLoopback(address) {
            configuration.containers.loopbackHost = .accepted
        } else if hostAddress == nil, origin.socketPath != nil {
            configuration.containers.loopbackHost = .replaced(by: address)
        }
        return configuration
    }

    /// Returns the engine's URL and the setting or variable that it came from, or nil if no engine is configured.
    private static func engineURL(_ values: SettingValues) throws(UserError) -> (url: String, location: String)? {
        guard let text = SourceSettings.text(DockerSettings.engine, values) else { return nil }
        let location = values.location(of: DockerSettings.engine.spec.name)
        guard text == "auto" else { return (text, location) }
        let locator = EngineLocator()
        guard let engine = locator.find() else { throw locator.notFoundError(at: location) }
        return (engine.url, engine.variable ?? location)
    }

    private static func address(_ setting: Setting<String>, _ values: SettingValues) throws(UserError) -> String? {
        guard let text = SourceSettings.text(setting, values) else { return nil }
        guard IPNetwork.parse(text) != nil, !text.contains("/") else {
            throw UserError(
                what: values.location(of: setting.spec.name), why: "\(PlainText.quoted(text)) is not an IP address",
                remedy: "use an address such as 10.0.0.1")
        }
        return text
    }

    /// Returns a setting's value in milliseconds, or nil if it is not set. Throws if it is 0.
    private static func time(_ setting: Setting<Int>, _ values: SettingValues) throws(UserError) -> Int64? {
        guard let seconds = values.value(setting) else { return nil }
        guard seconds > 0 else {
            throw UserError(
                what: values.location(of: setting.spec.name), why: "must not be 0", remedy: "use 1 second or more")
        }
        return Int64(seconds) * 1000
    }
}
