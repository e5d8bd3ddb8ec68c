# shellcheck shell=bash disable=SC2034
# Divides the tests between `make test` (the tier `quick`) and `make test-more` (the tier `more`).

# The Swift test targets that `make test` compiles. `make test-more` runs every Swift test that `make test` does not.
quick_targets=(
    AccessControl Backup Basics Cryptography Discovery DNSSEC DNSServer DNSTransfer DNSUpdate DNSWire Dashboard
    EncryptedDNS Files HTTPAdmin HealthChecks JSON KubernetesDNS Persistence Publishing RegistryClient RegistryStore
    Replication TSIG XML YAML
)
# Most suites of RegdnsTests start many servers, so `make test` runs only these.
quick_regdns_suites=(Cluster DevelopmentBuild GettingStarted MemoryLimit Reload Serve ServiceManager)

# The conformance suites of each tier, in two lanes of about the same duration. `make test-long` runs the others.
quick_lanes=('released xdp archive' 'skydns amalgam8 compliance')
more_lanes=(
    'malformed manual health monitoring kubernetes amalgam8-clients authoritative'
    'openapi redis eureka consul resolver crash docker credentials integrations backup'
)

# joined SEPARATOR WORD…
joined() {
    local IFS=$1
    echo "${*:2}"
}
