import Settings

/// Maps the Amalgam8 registry's clustering variables to regdns settings. `A8_REPLICATION=true` alone enables
/// clustering.
enum Amalgam8Cluster {
    static let switchName = "A8_REPLICATION"
    private static let portName = "A8_REPLICATION_PORT"
    /// Amalgam8's default replication port.
    private static let port: UInt16 = 6_100

    static let gossip = [
        DropInVariable(switchName) { text, environment in
            guard isOn(text) else { return nil }
            return "0.0.0.0:\(environment[portName].flatMap { UInt16($0) } ?? port)"
        },
        // The port variable has no effect without `A8_REPLICATION`.
        DropInVariable(portName) { _ in nil },
    ]

    static let directory = [
        DropInVariable("A8_CLUSTER_DIR"),
        // The default directory, in which members on one host find each other.
        DropInVariable(switchName) { text, environment in
            isOn(text) ? (environment["TMPDIR"] ?? "/tmp") + "/sd-cluster" : nil
        },
    ]

    private static func isOn(_ text: String) -> Bool { ValueParser<Bool>.boolean.read(text) == true }

    /// Returns whether gossip was enabled through Amalgam8's variables and not through a regdns setting.
    static func isRequested(_ values: SettingValues) -> Bool {
        values.isFromDropInVariable(ClusterSettings.gossip.spec)
    }
}
