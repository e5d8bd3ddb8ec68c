# shellcheck shell=bash disable=SC2034
# Divides the tests between `make test` (the tier `quick`) and `make test-more` (the tier `more`).
# It lists what is slow, so a new Swift test runs in `make test`, and a new conformance file with the rest of its suite.

# The Swift test targets that only `make test-more` compiles and runs.
slow_targets=(
    ConsulAPI DNSConnections EtcdAPI EtcdStore EurekaAPI Fuzzing GRPC HTTPClient HTTPServer Memberlist RESP RedisStore
    Simulation TLS
)
# The suites of RegdnsTests that only `make test-more` runs, mostly because they start many servers. A suite that
# compares an exact list of flags, routes or fields does not belong here, because many changes must update it.
slow_regdns_suites=(
    AccessControl Amalgam8Program BackupRestore CatalogFiles CheckSigningKey ClientOptions ClientText ClientURL
    ClusterKey ClusterTLS CommandHelp CommandLine ControlCharacter Data Definition Descriptor DoctorParsing EtcdPort
    ExpiryLoop ExplainedLookup ExportImport ExternalStore FeatureList FileVariant ForwardSettings Forwarding FullDisk
    GossipSettings HangWatch IncompleteRoutes IsolatedNode KeyEpoch KeyRotation ListenerGuards ListenerTLS LogLine
    LosslessExport NodeLimit ObservabilitySettings OlderServer OpenTelemetryVariable OperatorMessage OperatorMetrics
    PartitionMonitor Ready RedisServers RegistratorProgram RegistryCLIProgram RegistryProgram RegistryServiceProgram
    RegistrySource ReplacedProgram ResolverFile RevokedRoutes SSDPList ScopedRoutes SeedRedialer ServerParts
    ServiceImage SettingTemplate SettingsFile StartSignal StatusPage StoredSettings TenantShareRoutes Terminal TextForm
    TextTable TokenCommand TopPage TraceSpans UserDirectory ZoneFiles
)
# The conformance files that only `make test-long` runs, because they are slow or need the binary of a release.
slow_files=(
    apply/test_upgrade
    authoritative/test_{dnssec_keys,dnssec_sources,dynamic_records,transfer_secondaries}
    backup/test_round_trip
    changes/test_{browser,pod_id_upgrades,upgrade}
    health/test_{cluster,commands,confirmation,full_node,holders,lagging_node,members,negative_ttl}
    health/test_{restore,returning_node,run,skewed_witnesses,stores,upgrade}
    integrations/test_{scoped_upgrade,upgrade}
    clients/test_{floods,upgrade}
    locality/test_upgrade
    setup/test_node_drills
    sites/test_upgrade
    webhooks/test_{drill,stores}
)

# except WORD…: copies the lines of its input that are none of the words.
except() { grep --invert-match --line-regexp --fixed-strings --file=<(printf '%s\n' "$@"); }

# joined SEPARATOR WORD…
joined() {
    local IFS=$1
    echo "${*:2}"
}

# files_of SUITE [FILE…]: prints the argument of conformance.sh that selects a suite without its slow files and FILE….
files_of() {
    local paths=(Tests/Conformance/"$1"/test_*.py) names
    paths=("${paths[@]#Tests/Conformance/}")
    readarray -t names < <(printf '%s\n' "${paths[@]%.py}" | except "${slow_files[@]}" "${@:2}")
    echo "$1/$(joined , "${names[@]#*/}")"
}

# `make check` runs TidyTests.
readarray -t quick_targets < <(
    basename --multiple --suffix=Tests Tests/*Tests | except "${slow_targets[@]}" Regdns Tidy
)
readarray -t quick_regdns_suites < <(
    grep --no-messages --no-filename --only-matching --perl-regexp '^(@Suite\S* )?(final class|struct|enum) \K\w+(?=Tests\b)' \
        Tests/RegdnsTests/*.swift | except "${slow_regdns_suites[@]}"
)

# The conformance suites of each tier, in two lanes of about the same duration. `make test-long` runs the others.
quick_lanes=(
    'released xdp archive sites/test_failover changes/test_instance_properties'
    'skydns amalgam8 compliance routing changes/test_concurrent_edits'
)
quick_lanes[0]+=' apply/test_api,test_files,test_idempotence,test_output,test_ownership,test_validation'
quick_lanes[1]+=' setup/test_first_cluster webhooks/test_settings clients/test_node'
more_lanes=(
    "malformed manual $(files_of health) monitoring kubernetes amalgam8-clients $(files_of authoritative) outages"
    "openapi redis eureka consul resolver crash docker credentials $(files_of integrations) $(files_of backup)"
)
more_lanes[0]+=" $(files_of locality) $(files_of webhooks webhooks/test_settings) $(files_of clients clients/test_node)"
more_lanes[0]+=" $(files_of apply apply/test_{api,files,idempotence,output,ownership,validation})"
more_lanes[1]+=" membership $(files_of changes changes/test_{concurrent_edits,instance_properties})"
more_lanes[1]+=" $(files_of sites sites/test_failover) $(files_of setup setup/test_first_cluster)"

# The tiers retry a failure once (retry.sh), but not in the tests and suites that look for lost data or use seeded input,
# where one failure in many runs is a real bug. swift-failures.py recognizes the other seeded Swift tests by their source.
unretried_tests='^((Backup|Fuzzing|Memberlist|Persistence|Simulation)Tests\.'
unretried_tests+='|ReplicationTests\.(Joining|Overflow|Preservation|Rejoin|Replicator)Tests/'
unretried_tests+='|RegdnsTests\.(BackupRestore|Data|ExportImport|FullDisk|LosslessExport)Tests/)'
unretried_suites='^(backup|crash|malformed|openapi|routing)(/|$)|^apply(/.*test_random_edits|$)'
# In other files, a test counts as a check for lost data if its name or title has one of these words, ignoring case.
lost_data_words='restart|restor|surviv|reopen|persist|kill -9|life: kept'
# Nothing is retried after output like this.
crash_output='Fatal error|\*\*\* Signal|Sanitizer|the (server|program) crashed'
