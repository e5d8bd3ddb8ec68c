/// The `REGDNS_` environment variables that are not server settings.
package enum ClientVariables {
    package static let config = "REGDNS_CONFIG"
    package static let clientConfig = "REGDNS_CLIENT_CONFIG"
    package static let server = "REGDNS_SERVER"
    package static let token = "REGDNS_TOKEN"
    package static let authorities = "REGDNS_CACERT"
    package static let certificate = "REGDNS_CERT"
    package static let key = "REGDNS_KEY"
    package static let names: Set<String> = [config, clientConfig, server, token, authorities, certificate, key]
}
