import AccessControl
import BackupAPI
import ClientCommands
import ClusterNode
import DNSForwarder
import DNSZones
import EtcdAPI
import FeatureAPI
import HTTPAdmin
import History
import NodeSetup
import Persistence

#if AuthoritativeDNS
    import DNSSEC
    import DNSTransfer
    import DNSUpdate
    import TSIG
#endif
#if Consul
    import ConsulAPI
#endif
#if Dashboard
    import Dashboard
#endif
#if Discovery
    import ConsulSource
    import Discovery
    import DockerSource
    import FileSource
    import Kubernetes
    import SSDPSource
#endif
#if EncryptedDNS
    import EncryptedDNS
#endif
#if Eureka
    import Discovery
    import EurekaAPI
#endif
#if ExternalStores
    import EtcdStore
    import RedisStore
#endif
#if HostsFiles
    import DNSHosts
#endif
#if Sites
    import Sites
#endif
#if Telemetry
    import Telemetry
#endif
#if Traffic
    import Traffic
#endif
#if Webhooks
    import Webhooks
#endif

/// The features of this build. Each condition is a trait in Package.swift.
enum Features {
    /// In the order in which they are configured and started. A feature can use what earlier ones supply.
    static let all: [any Feature.Type] = {
        var list: [any Feature.Type] = [ClientFeature.self, AccessFeature.self, PersistenceFeature.self]
        #if Telemetry
            list += [TelemetryFeature.self]
        #endif
        // Zones come first, so that an error in them is not preceded by the log line about the upstreams.
        list += [ZonesFeature.self, ForwardingFeature.self]
        #if HostsFiles
            list += [HostsFeature.self]
        #endif
        #if Discovery
            list += [KubernetesDNSFeature.self]
        #endif
        #if ExternalStores
            list += [EtcdStoreFeature.self, RedisStoreFeature.self]
        #endif
        list += [ClusterFeature.self, HistoryFeature.self]
        #if EncryptedDNS
            list += [EncryptedDNSFeature.self]
        #endif
        list += [EtcdFeature.self]
        #if AuthoritativeDNS
            list += [DNSSECFeature.self, TSIGFeature.self, TransferFeature.self, UpdateFeature.self]
        #endif
        #if Discovery
            list += [
                SourceFeature<FileDiscovery>.self, SourceFeature<DockerDiscovery>.self,
                SourceFeature<KubernetesDiscovery>.self,
            ]
        #endif
        #if Eureka
            list += [SourceFeature<EurekaDiscovery>.self]
        #endif
        #if Discovery
            list += [SourceFeature<ConsulDiscovery>.self, SourceFeature<SSDPDiscovery>.self]
        #endif
        #if Consul
            list += [ConsulFeature.self]
        #endif
        #if Sites
            list += [SitesFeature.self]
        #endif
        #if Eureka
            list += [EurekaFeature.self]
        #endif
        list += [NodeSetupFeature.self, BackupFeature.self, NativeAPIFeature.self]
        #if Traffic
            list += [TrafficFeature.self]
        #endif
        #if Dashboard
            list += [DashboardFeature.self]
        #endif
        #if Webhooks
            list += [WebhooksFeature.self]
        #endif
        return list
    }()
}
