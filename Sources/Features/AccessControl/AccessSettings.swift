package import Settings

/// The settings for authentication and rate limiting.
package enum AccessSettings {
    package static let auth = Setting(
        "auth", "none|trusted|jwt", .oneOf("none", "trusted", "jwt"), default: "none", list: true,
        variables: [DropInVariable("A8_AUTH_MODE")],
        help: "Authentication mode: none, trusted (the token is the namespace name) or jwt (a signed token names "
            + "the namespace). Several modes are tried in order.")
    package static let jwtSecretFile = Setting(
        "jwt-secret-file", "FILE", .path, list: true, reloadable: true, variables: [.secret("A8_JWT_SECRET")],
        help: "File with a shared secret that verifies HS256 tokens. Of several, the last one signs new tokens.")
    package static let jwtKeyFile = Setting(
        "jwt-key-file", "FILE", .path,
        help: "File with the public keys that verify tokens (PEM or JWKS).")
    package static let jwtAudience = Setting(
        "jwt-audience", "AUDIENCE", .claimValue, note: "not checked", list: true,
        help: "Accept only tokens whose aud claim names one of these audiences.")
    package static let jwtIssuer = Setting(
        "jwt-issuer", "ISSUER", .claimValue, note: "not checked", help: "Accept only tokens with this iss claim.")
    package static let operatorTokenFile = Setting(
        "operator-token-file", "FILE", .path, note: "loopback clients need no token",
        help: "File with the operator token, which authorizes cluster-wide operations. Needs --auth trusted or jwt.")
    package static let usersFile = Setting(
        "users-file", "FILE", .path,
        help: "File of etcd and Eureka users, as written by 'regdns keygen user'. Needs --auth trusted or jwt.")
    package static let namespaceRate = Setting(
        "namespace-rate", "N", .integer(0...1_000_000), default: "0",
        reloadable: true,
        help: "Maximum HTTP requests per second for each namespace; 0 means no limit.")

    /// All settings except `namespaceRate`, which the help lists with the other namespace limits.
    package static let all: [SettingSpec] = [
        auth.spec, jwtSecretFile.spec, jwtKeyFile.spec, jwtAudience.spec, jwtIssuer.spec, operatorTokenFile.spec,
        usersFile.spec,
    ]
}
