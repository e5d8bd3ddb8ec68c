import ArgumentParser
import Basics
import CommandSupport
import DNSClient
import DNSWire
import JSON
import ServerRuntime
import Settings

/// `regdns lookup`: sends a DNS query and prints the answer like `dig +short`.
struct LookupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lookup", abstract: "Send a DNS query and print the answer.",
        usage: "regdns lookup [<options>] <NAME> [<TYPE>]",
        discussion: CommandHelp.discussion(
            """
            Prints the data of each answer record on its own line, like 'dig +short'. If NAME is an IP address, \
            sends a reverse query. If NAME has no answer but is the name of a service, looks up that service. Exits \
            with status 1 if there is no answer.

            The query goes to --dns. Without that option, it goes to the HTTP port in --server or REGDNS_SERVER, and \
            otherwise to 127.0.0.1:5354.

            With --tls or --https, the query is encrypted and the server's certificate is verified against --cacert \
            or the system's CAs. --dns also accepts the tls:// and https:// addresses of 'regdns serve --forward'.

            With --explain, the query goes through the HTTP API, and the output shows which instances are in the \
            answer, which were omitted and why, and which upstream was queried.
            """,
            examples: "regdns lookup web", "regdns lookup web.skydns.local SRV --dns 10.0.0.2:53",
            "regdns lookup web --explain",
            "regdns lookup example.com --tls --dns 9.9.9.9 --server-name dns.quad9.net",
            "regdns lookup example.com --https --dns https://dns.quad9.net/dns-query"))

    @Argument(help: ArgumentHelp("A service, a domain name, or an IP address for a reverse query.", valueName: "NAME"))
    var name: String

    @Argument(help: ArgumentHelp("Record type (default: A, or PTR for an IP address).", valueName: "TYPE"))
    var type: String?

    @Option(
        help: ArgumentHelp(
            "DNS server to query: IP[:PORT], or a tls:// or https:// URL.",
            valueName: "ADDRESS"))
    var dns: String?

    @Flag(help: "Explain how the server in --server built the answer.") var explain = false

    @Option(
        name: .customLong("client"),
        help: ArgumentHelp(
            "With --explain, assume the locality of the client with this IP address.", valueName: "ADDRESS"))
    var clientAddress: String?

    @Flag(help: "Use DNS over TLS (default server: 127.0.0.1:853).") var tls = false
    @Flag(help: "Use DNS over HTTPS (default server: /dns-query at --server).") var https = false

    @Option(
        help: ArgumentHelp(
            "Name that the DNS server's certificate must have (default: its address or host).", valueName: "NAME"))
    var serverName: String?

    @Flag(name: .customLong("trace-forward"), help: .hidden)
    var traceForward = false

    @OptionGroup(title: "Server") var client: ClientOptions

    private static let localServer = "127.0.0.1:5354"

    func run() async throws {
        if traceForward { throw UserError.notInThisVersion("--trace-forward", remedy: "use --explain") }
        let question = try question(name)
        try rejectConflictingOptions()
        var usesAPI: Bool = explain
        defer { if !explain { warnAboutUnusedOptions(usesAPI: usesAPI) } }
        var result: LookupResult = try await lookUp(question)
        if mayNameService(result) {
            usesAPI = explain || knowsAPIServer
            result = try await lookUpService(after: result) ?? result
        }
        (client.output ?? .table).print(result.lines, json: result.json)
        try requireAnswer(result)
    }

    private func rejectConflictingOptions() throws(UserError) {
        guard explain || clientAddress == nil else {
            throw UserError(what: "--client", why: "requires --explain", remedy: "add --explain")
        }
        let options = [("--dns", dns != nil), ("--tls", tls), ("--https", https), ("--server-name", serverName != nil)]
        for (flag, isGiven) in options where isGiven && explain {
            throw UserError(
                what: flag, why: "cannot be combined with --explain, which uses the HTTP API",
                remedy: "select the server with --server")
        }
    }

    private func lookUp(_ question: Question) async throws(UserError) -> LookupResult {
        guard explain else { return LookupResult(question, reply: try await send(question)) }
        return LookupResult(question, explanation: try await client.api().lookup(question, client: clientAddress))
    }

    // MARK: Service names

    private var isSingleLabel: Bool { !name.contains(".") && ReverseLookupName.of(name) == nil }

    /// The name is queried as it was typed first, because a hosts file or a top-level domain may have it.
    private func mayNameService(_ result: LookupResult) -> Bool {
        guard !result.isAnswered else { return false }
        return isSingleLabel || !result.isAuthoritative && !name.hasSuffix(".") && ReverseLookupName.of(name) == nil
    }

    /// Returns the response for the service that `name` refers to, or nil if there is no such service.
    private func lookUpService(after typed: LookupResult) async throws(UserError) -> LookupResult? {
        var result: LookupResult?
        if let known = await serviceName(typed) { result = try await lookUp(question(known)) }
        // This also finds the service of an earlier release, or of a server whose HTTP API cannot be used. The default
        // domain may belong to another tenant than the caller.
        let isUnknown: Bool = result == nil || result?.rcode == RCODE.refused.name
        if isUnknown {
            guard isSingleLabel, !client.selectsTenant,
                let guess = try? await lookUp(question("\(name).\(EvidenceCollector.defaultDomain)")),
                guess.isAuthoritative, guess.rcode == RCODE.noError.name
            else { return nil }
            result = guess
        }
        guard let full = result?.question.name.folded.textWithoutFinalDot else { return nil }
        StandardStreams.printError(PlainText.oneLine("regdns: \(name): looked up as \(full)"))
        return result
    }

    /// Asks the HTTP API for the DNS name of a service. A DNS query needs no API, so a failure is at most a notice.
    private func serviceName(_ typed: LookupResult) async -> String? {
        guard explain || knowsAPIServer else { return nil }
        do throws(UserError) {
            let explanation: JSONValue = explain ? typed.json : try await client.api().lookup(typed.question)
            return explanation.member("service_dns_name")?.stringValue
        } catch {
            if isSingleLabel, client.selectsTenant { StandardStreams.printError(error.description) }
            return nil
        }
    }

    // MARK: Querying

    private func send(_ question: Question) async throws(UserError) -> NameServer.Reply {
        if let server = try encryptedServer() {
            let certificates = try client.certificates(isForOtherServer: dns != nil)
            return try await EncryptedLookup(server: server, certificates: certificates).send(question)
        }
        if usesHTTPPort {
            do throws(UserError) {
                return try await client.api().selecting(namespace: nil).query(question)
            } catch {
                // Scripts set the variable for other commands, and may rely on the local DNS port.
                guard client.servers.isEmpty else { throw error }
                let source: String = client.namesServers ? ClientVariables.server : "the servers in client.yaml"
                let remedy = "querying \(Self.localServer) instead of \(source)"
                StandardStreams.printError(error.with(remedy: remedy).description)
            }
        }
        return try await DNSLookup(option: dns ?? Self.localServer).send(question)
    }

    private func question(_ name: String) throws(UserError) -> Question {
        do {
            return try Question(name, type: type)
        } catch {
            throw UserError(what: error.field.uppercased(), why: error.why, remedy: error.remedy)
        }
    }

    /// Throws an error with exit status 1 and the reason, unless the response is NOERROR and has answer records.
    private func requireAnswer(_ result: LookupResult) throws(UserError) {
        guard !result.isAnswered else { return }
        let question: Question = result.question
        let why: String
        var remedy: String
        switch result.rcode {
        case RCODE.noError.name:
            (why, remedy) = ("the name exists but has no records of this type", "try another record type")
        case RCODE.nxDomain.name:
            why = "the name does not exist (NXDOMAIN)"
            remedy = explain ? "run 'regdns list' to see what is registered" : "add --explain to see why"
        case RCODE.refused.name:
            (why, remedy) = ("the query was refused (REFUSED)", "check the server's --forward and --allow-recursion")
        default:
            why = "the server responded with \(result.rcode)"
            remedy = explain ? "check the server's log" : "add --explain, or check the server's log"
        }
        if question.name.folded.labelCount == 1, isSingleLabel, result.rcode != RCODE.noError.name {
            remedy = "if you mean a service, use the DNS name that 'regdns list' shows"
        }
        throw UserError(.refused, what: "\(question.name) \(question.type)", why: why, remedy: remedy)
    }
}
