/// The settings of an external store, which the etcd and Redis stores share.
package enum StoreSettings {
    package static let store = Setting(
        "store", "memory|etcd|redis", .oneOf("memory", "etcd", "redis"), default: "memory",
        variables: [DropInVariable("A8_STORE") { $0 == "inmem" ? "memory" : $0 }],
        help: "Where the registry is stored: in this process (memory), in an external etcd cluster or in Redis.")
    package static let address = Setting(
        "store-address", "URL", .url, list: true, secret: true,
        variables: [DropInVariable("ETCD_MACHINES"), DropInVariable("A8_STORE_ADDRESS")],
        help: "URL of the external store: http:// or https:// for etcd, redis:// or rediss:// for Redis.")
    package static let caBundle = Setting(
        "store-ca", "FILE", .path, note: "system CAs", variables: [DropInVariable("ETCD_CACERT")],
        help: "CA bundle that verifies the external store's certificate (PEM).")
    package static let certificate = Setting(
        "store-cert", "FILE", .path, variables: [DropInVariable("ETCD_TLSPEM")],
        help: "Client certificate for the external store (PEM).")
    package static let key = Setting(
        "store-key", "FILE", .path, variables: [DropInVariable("ETCD_TLSKEY")],
        help: "Private key for --store-cert (PEM, unencrypted).")
    package static let user = Setting(
        "store-user", "NAME", .text, variables: [DropInVariable("ETCD_USERNAME")],
        help: "User name for the external store.")
    package static let passwordFile = Setting(
        "store-password-file", "FILE", .path, variables: [.secret("ETCD_PASSWORD"), .secret("A8_STORE_PASSWORD")],
        help: "File with the password for the external store.")
    package static let sentinelUser = Setting(
        "store-sentinel-user", "NAME", .text, help: "User name for Redis Sentinel.")
    package static let sentinelPasswordFile = Setting(
        "store-sentinel-password-file", "FILE", .path, note: "the store's password",
        help: "File with the password for Redis Sentinel.")

    /// The settings that apply only to Redis Sentinel.
    package static let sentinel = [sentinelUser.spec, sentinelPasswordFile.spec]

    /// The settings that apply only to an external store.
    package static let external =
        [
            address.spec, caBundle.spec, certificate.spec, key.spec, user.spec, passwordFile.spec,
        ] + sentinel
    package static let all = [store.spec] + external
}

extension SettingValues {
    /// The password in the file that the setting names; nil if the setting is not given.
    package func storePassword(_ setting: Setting<String> = StoreSettings.passwordFile) throws(UserError) -> String? {
        let file = SecretFile(setting, self, remedy: "specify a file that contains only the password")
        guard let file else { return nil }
        guard let password = String(validating: try file.read(), as: UTF8.self) else {
            throw file.error("is not valid UTF-8")
        }
        return password
    }
}
