package import Replication
package import Settings

package enum ClusterSettings {
    package static let gossip = Setting(
        "gossip", "IP:PORT", .gossip, default: "off", variables: Amalgam8Cluster.gossip,
        help: "Listen address for cluster gossip over UDP and TCP, usually on port 7946. Enables clustering.")
    package static let advertise = Setting(
        "advertise", "IP:PORT", .endpoint, note: "the --gossip address",
        help: "Gossip address to advertise to other nodes. Port 0 means the port of --gossip. With or without gossip, "
            + "its IP is the address of this Consul node.")
    package static let join = Setting(
        "join", "HOST:PORT", .seed, list: true,
        help: "Gossip address of a cluster member to join.")
    package static let joinDNS = Setting(
        "join-dns", "NAME", .seed,
        help: "DNS name whose SRV or address records list the members to join. Resolved periodically.")
    package static let joinDirectory = Setting(
        "join-dir", "DIR", .path, createsPath: true, variables: Amalgam8Cluster.directory,
        help: "Shared directory in which members find each other, as in Amalgam8.")
    static let joinTimeout = Setting(
        "join-timeout", "DURATION", .duration, default: "10s",
        variables: [DropInVariable("A8_SYNC_TIMEOUT", lenient: true)],
        help: "How long a new node tries to join before it becomes ready on its own.")
    package static let size = Setting(
        "cluster-size", "N", .integer(0...1_000), default: "0",
        reloadable: true, variables: [DropInVariable("A8_CLUSTER_SIZE", lenient: true)],
        help: "Expected number of members, including this node. An error is logged when there are fewer.")
    static let clusterName = Setting(
        "cluster-name", "NAME", .text, default: "regdns",
        help: "Cluster name. Nodes with different names ignore each other, and derive different passphrase keys.")
    static let minPeers = Setting(
        "min-peers", "N", .integer(0...1_000), default: "0",
        help: "Number of other regdns nodes that must have joined before this node is ready.")
    static let profile = Setting(
        "gossip-profile", "lan|wan|local|fast", .oneOf("lan", "wan", "local", "fast"), default: "lan",
        help: "Timing preset for failure detection.")
    package static let dialect = Setting(
        "gossip-dialect", "plain|serf", .oneOf("plain", "serf"), default: "plain",
        help: "Gossip protocol: plain for memberlist, or serf to also work with Serf agents.")
    static let allowSkew = Setting(
        "allow-skew", "BOOL", .boolean, default: "false",
        reloadable: true,
        help: "Accept writes even if this node's clock differs from the cluster's by more than 5 seconds.")
    package static let preservation = Setting(
        "preservation", "off|on", .boolean, default: "off",
        reloadable: true,
        help: "Self-preservation: pause lease expiry when unusually many leases would expire together.")

    package static let key = Setting(
        "gossip-key", "BASE64", .text, list: true, secret: true,
        help: "Gossip encryption key of 16, 24 or 32 bytes. The first key encrypts; all keys decrypt.")
    static let keyFile = Setting(
        "gossip-key-file", "FILE", .path,
        help: "File with gossip encryption keys: one per line, or a Serf keyring.")
    static let passphraseFile = Setting(
        "passphrase-file", "FILE", .path,
        variables: [.secret(KeySettings.passphraseVariable)],
        help: "File whose first line is a passphrase from which gossip keys are derived. Alternatively, set "
            + "P2P_PSK to the passphrase.")
    static let keyEpoch = Setting(
        "gossip-epoch", "N", .integer(0...Int(UInt32.max)), note: "derived from the date",
        help: "Use this fixed epoch for the key derived from the passphrase, instead of a new one every 30 days.")

    /// The settings that have no effect without `--gossip`.
    package static let gossipOptions = [
        join.spec, joinDNS.spec, joinDirectory.spec, joinTimeout.spec, clusterName.spec, size.spec,
        minPeers.spec, profile.spec, dialect.spec, allowSkew.spec, preservation.spec, key.spec, keyFile.spec,
        passphraseFile.spec, keyEpoch.spec,
    ]
    package static let all = [gossip.spec, advertise.spec] + gossipOptions
}

extension ValueParser where Value == ListenSpec {
    package static let gossip = ValueParser(
        noun: "a listen address", example: "IP:PORT such as 10.0.0.1:7946 or 0.0.0.0:7946, or off",
        read: ListenSpec.parse)
}

extension ValueParser where Value == Seed {
    static let seed = ValueParser(
        noun: "a member address", example: "HOST:PORT such as node1.example:7946 or 10.0.0.1:7946"
    ) { text in
        do throws(Seed.Malformed) { return try Seed(text) } catch { return nil }
    }
}
