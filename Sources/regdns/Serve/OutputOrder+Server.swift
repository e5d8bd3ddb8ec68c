import ClusterNode
import DNSForwarder
import DNSServer
import DNSZones
import EtcdAPI
import HTTPAdmin
import Persistence
import RegistryService
import ServerRuntime

/// The order in which the server's parts appear in the status fields and in the metrics.
extension OutputOrder {
    static let statusFields = OutputOrder([
        RegistryReport.self, ZoneFiles.self, StandaloneNode.self, GossipService.self, ReplicationPart.self,
        DataService.self, DNSPart.self,
    ])
    static let metrics = OutputOrder([
        RegistryReport.self, HTTPPart.self, DNSPart.self, ForwardingPart.self, EtcdPart.self,
        ExternalStoreService.self, DataService.self, GossipService.self, ConnectionLimiter.self, ReplicationPart.self,
    ])
}
