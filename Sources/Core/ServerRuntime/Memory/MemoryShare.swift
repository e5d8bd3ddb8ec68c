/// A cache, queue or buffer pool that receives a part of the memory limit. The raw value is its metric label.
///
/// The registry's entries are not a share: they get everything that the shares leave (`MemoryPlan.registryBytes`).
package enum MemoryShare: String, CaseIterable, Sendable {
    /// The change history for watches.
    case history
    case tombstones
    /// Changes that wait to be written to the data directory or to an external store.
    case journal
    /// State that has arrived from a peer or an external store and is not applied yet, and operations queued for peers.
    case sync
    /// The mirror of the keys outside the path prefix, which etcd v2 clients read with `--store etcd`.
    case etcdKeyspace = "etcd_keyspace"
    /// Cached responses for registered names.
    case dnsResponses = "dns_responses"
    /// Names that stay reserved after their last instance is removed.
    case reservedNames = "reserved_names"
    case kubernetesDNS = "kubernetes_dns"
    /// Cached upstream responses.
    case forwardCache = "forward_cache"
    /// Cached DNSSEC signatures.
    case signatures
    /// The IXFR journals.
    case transferJournal = "transfer_journal"
    /// Requests and unsent responses on `--dns-https`.
    case dohBuffers = "doh_buffers"
    /// Requests and unsent responses on the HTTP port.
    case httpBuffers = "http_buffers"
    /// Requests and unsent responses on the etcd port.
    case etcdBuffers = "etcd_buffers"
    /// The etcd v2 event histories.
    case etcdHistory = "etcd_history"
    /// Eureka's cached application lists and its delta logs.
    case eurekaLists = "eureka_lists"
    /// The cached responses of all HTTP APIs, and the indexes of Consul's blocking queries.
    case consulResponses = "consul_responses"
    /// The state of open connections, watches and blocking queries. It also borrows what the registry does not use.
    case connections
    /// The copies of peer sites.
    case siteCopies = "site_copies"

    /// The share's size without a memory limit, and its thousandths of the memory that a plan divides.
    var size: (maxBytes: Int, perMille: Int) {
        switch self {
        case .history: (64 << 20, 40)
        case .tombstones: (64 << 20, 40)
        case .journal: (256 << 20, 30)
        case .sync: (256 << 20, 40)
        case .etcdKeyspace: (256 << 20, 50)
        case .dnsResponses: (52 << 20, 40)
        case .reservedNames: (16 << 20, 10)
        case .kubernetesDNS: (17 << 20, 20)
        case .forwardCache: (64 << 20, 30)
        case .signatures: (32 << 20, 20)
        case .transferJournal: (16 << 20, 10)
        case .dohBuffers: (64 << 20, 20)
        case .httpBuffers: (256 << 20, 90)
        case .etcdBuffers: (256 << 20, 60)
        case .etcdHistory: (64 << 20, 20)
        case .eurekaLists: (128 << 20, 30)
        case .consulResponses: (16 << 20, 10)
        case .connections: (52 << 20, 80)
        case .siteCopies: (1 << 30, 100)
        }
    }
}
