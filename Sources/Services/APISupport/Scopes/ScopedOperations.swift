/// The operations that accept scoped tokens. Every other operation is closed to them.
///
/// Before you add one, make sure that it writes only through the `ScopedWriter`, and that it returns neither plain keys
/// nor check definitions without consulting `ScopedAccess`.
enum ScopedOperations {
    /// These get requests of any method, and reject a read-only token themselves.
    static let withOwnWriteCheck: Set<String> = ["Etcd", "ConsulTransaction"]

    static let names: Set<String> =
        withOwnWriteCheck.union(native).union(consul.map { "Consul" + $0 }).union(eureka.map { "Eureka" + $0 })

    private static let native: [String] = [
        "Register", "Update", "Deregister", "Renew", "RenewMany", "GetInstance", "ListInstances", "ListServices",
        "ListServiceInstances", "Events", "ListSkipped", "Lookup", "ListRecords", "ReportCheck", "DrainInstance",
        "UndrainInstance", "ListDrains", "ListDefinitions", "GetDefinition", "Define", "Undefine", "ListPolicies",
        "GetPolicy", "SetPolicy", "DeletePolicy", "Export", "Import", "Backup", "Restore", "Dashboard",
        "ListPrometheusTargets",
    ]

    private static let consul: [String] = [
        "AgentServices", "AgentChecks", "AgentService", "AgentRegister", "AgentDeregister", "AgentMaintenance",
        "AgentRegisterCheck", "AgentDeregisterCheck", "AgentCheck", "AgentHealth", "AgentSelf", "AgentMembers",
        "CatalogRegister", "CatalogDeregister", "ListServices", "ListNodes", "GetService", "GetNode", "GetHealth",
        "GetChecks", "GetNodeChecks", "GetState", "ListDatacenters", "GetKey", "PutKey", "DeleteKey", "CreateSession",
        "RenewSession", "DestroySession", "GetSession", "ListSessions", "Leader", "Peers", "RaftConfiguration",
        "Coordinates",
    ]

    private static let eureka: [String] = [
        "Register", "Renew", "Deregister", "SetStatus", "RemoveStatus", "SetMetadata", "ListApplications",
        "GetApplication", "GetInstance", "FindInstance", "ListVIP", "ListSecureVIP", "ListChanges",
    ]
}
