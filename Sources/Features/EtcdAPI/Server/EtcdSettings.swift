package import Settings

/// The settings of the etcd API.
package enum EtcdSettings {
    package static let etcd = Setting(
        "etcd", "IP:PORT", .listen, default: "127.0.0.1:2379", list: true, canBeOff: true,
        help: "Listen address for the etcd v2 and v3 APIs, or off.")
    package static let advertise = Setting(
        "etcd-advertise", "URL", .clientURL, note: "the address that the client connected to", list: true,
        help: "Client URL that this node advertises in the etcd member list, as http://HOST:PORT.")
    package static let compare = Setting(
        "etcd-compare", "safe|local", .oneOf("safe", "local"), default: "safe",
        help: "With --gossip: safe rejects conditional etcd writes that could succeed on two nodes concurrently; "
            + "local evaluates them on this node.")

    package static let all: [SettingSpec] = [etcd.spec, advertise.spec, compare.spec]
}
