package import DNSServer
import RegistryService
package import RegistryStore
import ServerRuntime
package import Settings

extension Server {
    /// Makes `store` the source of truth, which the registry mirrors.
    package func use(_ store: any ExternalStore, tls: StoreTLS?, dns: DNSPart) {
        let service = ExternalStoreService(
            store, tls: tls, noun: plan.store.noun, registry: registry, logger: context.logs.logger("store"),
            unreadSettings: unreadSettings, setHasContent: { [view = dns.view] in view.setHasContent($0) })
        dns.delayServing { await service.waitBrieflyUntilReady() }
        externalStore = service
        add(service, .externalStore)
    }
}
