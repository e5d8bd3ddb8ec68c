/// How a node's `SettingRecord` reaches the other nodes, and theirs reach it.
protocol SettingExchange: Sendable {
    /// Offers this node's record, and returns those of the other running nodes by name. It is called once a second.
    ///
    /// - Parameter isDefault: Whether the operator has set none of the settings in the record.
    func exchange(_ own: SettingRecord, isDefault: Bool) async -> [String: SettingRecord]
}
