import ArgumentParser
import Basics
import CommandSupport
import RegistryClient
import RegistryStore
import ServerRuntime
import Settings

/// `regdns policy`: shows, changes or deletes the routing policy of a service, or lists all policies.
struct PolicyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy", abstract: "Show or change how DNS responses select instances.",
        usage: "regdns policy [<options>] [<SERVICE>]",
        discussion: CommandHelp.discussion(
            """
            The given options change the service's routing policy, and the others keep their values. Turning off the \
            last option deletes the policy.

            The site, the priority and the zone are chosen among the healthy instances. Fail-open then adds failing \
            instances to that choice, and weighted and max-answers apply to the result. The command warns about a \
            policy that cannot work.

            Without options, the command shows the policy, and exits with status 1 if there is none. Without \
            SERVICE, it lists all policies.
            """,
            examples: "regdns policy web --weighted --max-answers 2", "regdns policy web --no-weighted --fail-open 50",
            "regdns policy web --prefer-local --min-local 50", "regdns policy web --max-answers off",
            "regdns policy web --site-failover west,south", "regdns policy web --delete", "regdns policy"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String?

    @Option(
        help: ArgumentHelp(
            "Sites to try in order while this one has no healthy instance or is failing open, or 'off'.",
            valueName: "SITES")
    )
    var siteFailover: [String] = []

    @Option(
        help: ArgumentHelp(
            "Ignore failed checks while fewer than this share of the instances are healthy, or 'off'.",
            valueName: "PERCENT"))
    var failOpen: String?

    @Flag(
        inversion: .prefixedNo, exclusivity: .exclusive,
        help: "Return only the best priority that has a healthy instance.")
    var failover: Bool?

    @Flag(
        inversion: .prefixedNo, exclusivity: .exclusive,
        help: "Return the instances of the client's zone, else of its region, else all.")
    var preferLocal: Bool?

    @Option(
        help: ArgumentHelp(
            "Look beyond a zone or region while less than this share of its instances is healthy, or 'off'.",
            valueName: "PERCENT"))
    var minLocal: String?

    @Flag(inversion: .prefixedNo, exclusivity: .exclusive, help: "Order A and AAAA records by weight.")
    var weighted: Bool?

    @Option(help: ArgumentHelp("Return at most this many addresses, or 'off'.", valueName: "N"))
    var maxAnswers: String?

    @Flag(help: "Delete the policy.") var delete = false

    @OptionGroup(title: "Server") var client: ClientOptions

    private var hasChanges: Bool {
        failOpen != nil || failover != nil || preferLocal != nil || minLocal != nil || weighted != nil
            || maxAnswers != nil || !siteFailover.isEmpty
    }

    func run() async throws {
        if delete, hasChanges {
            throw UserError(what: "--delete", why: "cannot be combined with policy options", remedy: "remove them")
        }
        guard let service, !service.isEmpty else {
            guard service == nil, !delete, !hasChanges else {
                throw UserError(what: "command line", why: "names no service", remedy: "see 'regdns policy --help'")
            }
            return try await list(client.api())
        }
        // Report invalid values before contacting the server.
        _ = try changed(ServicePolicy())
        let api = try client.api()
        if delete { return try await delete(service, api) }
        let stored = try await api.call { client throws(RegdnsError) in try await client.policy(of: service) }
        guard hasChanges || stored != nil else { throw Self.missing(service) }
        let policy = try changed(stored ?? ServicePolicy())
        if hasChanges {
            try await api.call { client throws(RegdnsError) in
                if policy == ServicePolicy() {
                    try await client.deletePolicy(of: service)
                } else {
                    try await client.setPolicy(policy, of: service)
                }
            }
        }
        PolicyReport.print(policy, of: service, client.format)
        if minLocal != nil, policy.minLocalPercent != nil, !policy.prefersLocal {
            StandardStreams.printError(
                "regdns: --min-local: affects only lookups that name a zone; add --prefer-local for the others")
        }
        guard policy != ServicePolicy() else { return }
        if service.contains("*") {
            StandardStreams.printError(
                "regdns: \(PlainText.quoted(service)): is not a pattern, so the policy affects only a service with "
                    + "exactly this name; set a policy for each service")
        }
        await PolicyStates(of: service, api).printWarnings()
        let choosesByHealth: Bool = !policy.failoverSites.isEmpty || policy.failover || policy.prefersLocal
        guard choosesByHealth || policy.failOpenPercent != nil, let status = try? await api.status() else { return }
        if !siteFailover.isEmpty { warnIfNotFollowed(policy.failoverSites, status) }
        if let preservation = status.member("facts")?.member("preservation")?.stringValue, preservation != "off" {
            StandardStreams.printError(
                "regdns: --preservation: only the node that owns a preserved lease ranks its instance below the "
                    + "healthy ones; on the other nodes, it can delay a failover unless it has a health check")
        }
    }

    /// A misspelled site would otherwise be noticed only in an outage.
    private func warnIfNotFollowed(_ sites: [String], _ status: JSONValue) {
        let peers: [String] = status.elements("peer_sites").map { $0.text("site") }
        let followed: String = peers.isEmpty ? "no site" : peers.joined(separator: ", ")
        for site in sites where site != status.member("facts")?.text("site") && !peers.contains(site) {
            StandardStreams.printError(
                "regdns: --site-failover: the server ignores \(PlainText.quoted(site)), because it follows "
                    + "\(followed); correct the name, or add it to --peer-site")
        }
    }

    private func list(_ api: APIClient) async throws(UserError) {
        let policies = try await api.call { client throws(RegdnsError) in try await client.policies() }
        PolicyReport.print(policies, client.format)
        if !policies.isEmpty { await PolicyStates(of: nil, api).printWarnings() }
        if policies.isEmpty, client.format == .table {
            StandardStreams.printError("regdns: no service has a routing policy; see 'regdns policy --help'")
        }
    }

    private func delete(_ service: String, _ api: APIClient) async throws(UserError) {
        let existed = try await api.call { client throws(RegdnsError) in try await client.deletePolicy(of: service) }
        guard existed else { throw Self.missing(service) }
        client.format.print(["deleted the policy of \(service)"], json: ["deleted": .texts([service])])
    }

    /// Returns the policy with the given options applied.
    private func changed(_ policy: ServicePolicy) throws(UserError) -> ServicePolicy {
        var policy = policy
        if !siteFailover.isEmpty { policy.failoverSites = try failoverSites() }
        if let failOpen { policy.failOpenPercent = try Self.percentage(failOpen, flag: "--fail-open") }
        if let minLocal { policy.minLocalPercent = try Self.percentage(minLocal, flag: "--min-local") }
        if let maxAnswers { policy.maxAnswers = try Self.number(maxAnswers, in: 1...1_000, flag: "--max-answers") }
        policy.failover = failover ?? policy.failover
        policy.prefersLocal = preferLocal ?? policy.prefersLocal
        policy.weighted = weighted ?? policy.weighted
        return policy
    }

    private func failoverSites() throws(UserError) -> [String] {
        guard siteFailover != ["off"] else { return [] }
        let sites: [String] = siteFailover.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }
            .map { PlainText.trimmed($0, \.isWhitespace) }
        guard let invalid = sites.first(where: { !Site.isName($0) }) else { return sites }
        throw UserError(
            what: "--site-failover", why: "\(PlainText.quoted(invalid)) is not a site name",
            remedy: "use \(Site.expectedName)")
    }

    private static func percentage(_ text: String, flag: String) throws(UserError) -> Int? {
        try number(text.hasSuffix("%") ? String(text.dropLast()) : text, in: 1...100, flag: flag)
    }

    /// Returns nil for `off`.
    private static func number(_ text: String, in range: ClosedRange<Int>, flag: String) throws(UserError) -> Int? {
        if text == "off" { return nil }
        guard let number = Int(text), range.contains(number) else {
            throw UserError(
                what: flag, why: "\(PlainText.quoted(text)) is not valid",
                remedy: "use a number from \(range.lowerBound) to \(range.upperBound), or 'off'")
        }
        return number
    }

    private static func missing(_ service: String) -> UserError {
        UserError(
            .refused, what: service, why: "has no routing policy", remedy: "run 'regdns policy' to list the policies")
    }
}
