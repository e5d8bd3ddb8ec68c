import APISupport
import AccessControl
import ClusterNode
import DNSForwarder
import DNSServer
import DNSWire
import Discovery
import EtcdAPI
import EtcdStore
import FeatureAPI
import RedisStore
import RegistryService
import ServerRuntime
import Telemetry

@testable import ConsulAPI
@testable import regdns

/// The configurations of single features.
extension ServeSettings {
    private func required<Kind: Feature>(_ type: Kind.Type) -> Kind {
        guard let feature = features.compactMap({ $0 as? Kind }).first else {
            fatalError("\(type) is not in the list of features")
        }
        return feature
    }

    var http: HTTPConfiguration { plan.http }
    var dns: DNSConfiguration { plan.dns }
    var registry: RegistryConfiguration { plan.registry }
    var runtime: RuntimeConfiguration { plan.runtime }
    var access: AccessConfiguration { required(AccessFeature.self).configuration }
    var consulDomain: OwnerName? { required(ConsulFeature.self).domain }
    var etcd: EtcdAPIConfiguration { required(EtcdFeature.self).configuration }
    var forwarding: ForwardingConfiguration { required(ForwardingFeature.self).configuration }
    var gossip: ClusterConfiguration? { required(ClusterFeature.self).configuration }
    var telemetry: TelemetryConfiguration { required(TelemetryFeature.self).configuration }
    var traces: TraceConfiguration? { required(TelemetryFeature.self).traces }
    var hasSources: Bool { features.contains { ($0 as? any SourceHolder)?.isEnabled == true } }
    var etcdCluster: EtcdCluster? { required(EtcdStoreFeature.self).cluster }
    var redisServers: RedisServers? { required(RedisStoreFeature.self).servers }
}

private protocol SourceHolder { var isEnabled: Bool { get } }

extension SourceFeature: SourceHolder { fileprivate var isEnabled: Bool { source != nil } }
