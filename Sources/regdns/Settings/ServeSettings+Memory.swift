import DNSTransfer
import KubernetesDNS
import RegistryService
import ServerRuntime

extension ServeSettings {
    /// The division of the memory limit among the features that these settings turn on.
    var memoryPlan: MemoryPlan {
        let isOff: [MemoryShare: Bool] = [
            .journal: data == nil, .sync: gossip == nil && !store.kind.isExternal, .etcdKeyspace: !store.isEtcd,
            .kubernetesDNS: kubernetesDNS == nil,
        ]
        var copies: Set<MemoryPlan.RegistryCopy> = transfers.isEnabled ? [.zoneSnapshots] : []
        if store.kind.isExternal { copies.insert(store.isEtcd ? .etcdList : .redisKeys) }
        return MemoryPlan(limit: runtime.memoryLimit.bytes, unused: Set(isOff.filter(\.value).keys), copies: copies)
    }
}
