import Settings

extension SettingTable {
    /// All settings of `regdns serve`.
    static let server = SettingTable([
        ListenerSettings.self, DNSSettings.self, ForwardSettings.self, RegistrySettings.self, AccessSettings.self,
        StoreSettings.self, ClusterSettings.self, CatalogSettings.self, OperationSettings.self,
    ])
}
