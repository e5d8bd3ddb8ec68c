import APISupport
import AccessControl
import ClusterNode
import ConsulAPI
import DNSForwarder
import DNSHosts
import DNSSEC
import DNSServer
import DNSTransfer
import DNSUpdate
import DNSZones
import EncryptedDNS
import EtcdAPI
import HealthChecks
import KubernetesDNS
import Persistence
import RegistryService
import ServerRuntime
import Settings
import TSIG
import Telemetry

// Each module declares its own settings. This file arranges them under the headings of `regdns serve --help`.

extension SettingTable {
    /// All settings of `regdns serve`.
    static let server = SettingTable([
        ListenerSection.self, DNSSection.self, ForwardingSection.self, RegistrySection.self, HealthSection.self,
        AccessSection.self, StorageSection.self, ClusterSection.self, DiscoverySources.self, OperationSection.self,
    ])
}

enum ListenerSection: SettingSection {
    static let title = "Listeners"
    static let settings: [SettingSpec] =
        DNSSettings.listeners + EncryptedDNSSettings.all + [
            HTTPSettings.http.spec, EtcdSettings.etcd.spec, EtcdSettings.advertise.spec, HTTPSettings.metrics.spec,
            HTTPSettings.tlsCertificate.spec, HTTPSettings.tlsKey.spec, HTTPSettings.tlsClientCA.spec,
            HTTPSettings.requireHTTPS.spec, HTTPSettings.trustedProxies.spec, HTTPSettings.cors.spec,
            HTTPSettings.allowedHosts.spec, EtcdSettings.compare.spec,
        ]
}

enum DNSSection: SettingSection {
    static let title = "DNS"
    static let settings: [SettingSpec] =
        [DNSSettings.domain.spec] + ZoneSettings.all + HostsSettings.all + DNSSettings.responses
        + KubernetesDNSSettings.all
        + DNSSECSettings.all + TSIGSettings.all + UpdateSettings.all + TransferSettings.all + ProtectionSettings.all
}

enum ForwardingSection: SettingSection {
    static let title = "Forwarding"
    static let settings: [SettingSpec] = ForwardSettings.all
}

enum RegistrySection: SettingSection {
    static let title = "Leases and namespaces"
    static let settings: [SettingSpec] =
        RegistrySettings.all + [AccessSettings.namespaceRate.spec] + DNSSettings.namespaces + ServiceFileSettings.all
}

enum HealthSection: SettingSection {
    static let title = "Health check probes"
    static let settings: [SettingSpec] = HealthSettings.all
}

enum AccessSection: SettingSection {
    static let title = "Access control"
    static let settings: [SettingSpec] = AccessSettings.all + [RuntimeSettings.insecure.spec]
}

enum StorageSection: SettingSection {
    static let title = "Storage"
    static let settings: [SettingSpec] = PersistenceSettings.all + StoreSettings.all
}

enum ClusterSection: SettingSection {
    static let title = "Cluster"
    static let settings: [SettingSpec] = ClusterSettings.all + MemberSettings.all
}

enum OperationSection: SettingSection {
    static let title = "Logging and operations"
    static let settings: [SettingSpec] =
        [RuntimeSettings.node.spec, RuntimeSettings.logLevel.spec, RuntimeSettings.logFormat.spec]
        + TelemetrySettings.all + [RuntimeSettings.lameDuck.spec, RuntimeSettings.memoryLimit.spec] + TraceSettings.all
}
