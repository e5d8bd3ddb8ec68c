import Metrics

/// Converts the counters of the DNS server to metric families.
enum DNSMetrics {
    static func families(of dns: DNSServerService) -> [MetricFamily] {
        let values = dns.totals.values
        func sum(_ name: String) -> Int { Int(clamping: values.first { $0.name == name }?.value ?? 0) }
        let answers = ["answered", "nodata", "nxdomain", "refused", "formerr", "servfail", "other", "dropped"]
        var families: [MetricFamily] = [
            .counter(
                "regdns_dns_queries_total", "DNS queries received over any transport, including malformed ones.",
                sum("queries")),
            MetricFamily(
                "regdns_dns_responses_total", .counter,
                help: "DNS queries that this node resolved itself, by outcome: answered (with records), nodata (the "
                    + "name has no records of that type), an error code, or dropped (no response). A compact DNSSEC "
                    + "denial of a name counts as nxdomain, although its RCODE is NOERROR.",
                samples: answers.map { MetricSample(sum($0), labels: [("outcome", $0)]) }),
            .counter(
                "regdns_dns_truncated_total",
                "DNS responses sent with the TC (truncated) flag.",
                sum("truncated")),
            .counter(
                "regdns_dns_preserved_total",
                "DNS responses that contain only expired instances retained by --preservation.",
                sum("preserved")),
            .counter(
                "regdns_dns_composed_total",
                "DNS responses built on demand because the name had changed or its response is not cached.",
                sum("composed")),
            .counter(
                "regdns_dns_unsent_total", "DNS responses that the kernel failed to send over UDP.", sum("unsent")),
            .gauge(
                "regdns_dns_names", "DNS names that exist because of registrations.", dns.view.counts.names),
            .gauge(
                "regdns_dns_retired_blocks",
                "Replaced DNS responses whose memory is not yet freed because a thread may be reading them.",
                dns.view.counts.retired),
            .gauge(
                "regdns_dns_known_members",
                "Instances of large services that are cached to speed up building the next DNS response.",
                dns.view.counts.known),
            .counter(
                "regdns_dns_known_set_evictions_total",
                "Large services whose cached instances were evicted, so that their next DNS response reads them all.",
                dns.view.read { $0.tree.largeSets.evictions }),
            .gauge(
                "regdns_dns_retained_names",
                "Names of services and Kubernetes namespaces that stay reserved after their last instance is gone.",
                dns.view.retainedNames.count),
            .counter(
                "regdns_dns_retained_name_evictions_total",
                "Reserved names that were released in less than an hour because their namespace had too many.",
                dns.view.retainedNames.evictions),
            .gauge(
                "regdns_dns_departed_names",
                "Names that have a short negative TTL because their service's last instance was recently removed.",
                dns.view.departedNames.count),
            .counter(
                "regdns_dns_departed_service_evictions_total",
                "Removed services that lost their short negative TTL early because their namespace had too many.",
                dns.view.departedNames.evictions),
            .gauge(
                "regdns_dns_expired_instances",
                "Instances with a locality that expired in the last ten minutes, and count as unhealthy for min-local.",
                dns.view.read { $0.absent.expiredCount }),
            .counter(
                "regdns_dns_expired_instance_drops_total",
                "Expired instances that min-local does not count because their namespace had too many.",
                dns.view.read { $0.absent.dropCount }),
            .gauge(
                "regdns_dns_policies", "Routing policies in the namespaces that have a DNS domain.",
                dns.view.policyCounts.policies),
            .gauge(
                "regdns_dns_dynamic_records", "Records from dynamic updates in the DNS view.",
                dns.view.dynamicRecordCount),
            .gauge(
                "regdns_dns_services_failing_open",
                "Services whose critical instances resolve because too few instances are healthy.",
                dns.view.policyCounts.failingOpen),
            .gauge(
                "regdns_dns_answer_bytes",
                "Memory used by cached DNS responses for local names, in bytes.",
                dns.view.answerMemory.bytes),
            .counter(
                "regdns_dns_answer_evictions_total",
                "Cached DNS responses for local names evicted because of the memory limit.",
                dns.view.answerMemory.dropped),
        ]
        for (name, help, value) in dns.transportCounts {
            let kind: MetricFamily.Kind = name.hasSuffix("_total") ? .counter : .gauge
            families.append(
                MetricFamily("regdns_dns_\(name)", kind, help: help, samples: [MetricSample(Double(value))]))
        }
        return families + latency(dns.latency) + self.families(of: dns.protection.limits.counts)
    }

    /// Returns the latency histogram, split into queries answered locally and those that waited for an upstream.
    private static func latency(_ latency: (local: LatencyCounts, deferred: LatencyCounts)) -> [MetricFamily] {
        [("local", latency.local), ("others", latency.deferred)].map { source, counts -> MetricFamily in
            .histogram(
                "regdns_dns_response_seconds",
                "Time from receiving a DNS query to sending its response, in seconds. source=local: a sample "
                    + "of queries resolved from the registry, zone files or the cache; source=others: all "
                    + "queries that waited for an upstream server.",
                bounds: LatencyCounts.bounds.map { "\($0 / .seconds(1))" },
                counts: counts.answers.map { Int(clamping: $0) }, sum: counts.seconds, labels: [("source", source)])
        }.merged()
    }

    private static func families(of limits: ResponseLimits.Counts) -> [MetricFamily] {
        [
            .counter(
                "regdns_dns_rate_limited_total",
                "DNS UDP responses over --rate-limit, by action: dropped, or slipped (truncated).", by: "action",
                [("dropped", Int(clamping: limits.dropped)), ("slipped", Int(clamping: limits.slipped))]),
            .counter(
                "regdns_dns_amplification_limited_total",
                "Large DNS UDP responses to public clients that were truncated because of --amplification-limit.",
                Int(clamping: limits.truncated)),
            .counter(
                "regdns_dns_rate_limit_evictions_total",
                "Client networks whose response rate was forgotten early because the table was full.",
                Int(clamping: limits.evictions)),
            .counter(
                "regdns_dns_invalid_cookies_total",
                "DNS queries whose server cookie had expired, or was issued with another secret or to another address.",
                Int(clamping: limits.invalidCookies)),
        ]
    }
}
