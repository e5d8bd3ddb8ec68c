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
            sends a reverse query. Exits with status 1 if there is no answer.

            The query goes to --dns. Without that option, it goes to the HTTP port in --server or REGDNS_SERVER, and \
            otherwise to 127.0.0.1:5354.

            With --tls or --https, the query is encrypted and the server's certificate is verified against --cacert \
            or the system's CAs. --dns also accepts the tls:// and https:// addresses of 'regdns serve --forward'.

            With --explain, the query goes through the HTTP API, and the output shows which instances are in the \
            answer, which were omitted and why, and which upstream was queried.
            """,
            examples: "regdns lookup web.skydns.local SRV", "regdns lookup web.skydns.local --dns 10.0.0.2:53",
            "regdns lookup web.skydns.local --explain",
            "regdns lookup example.com --tls --dns 9.9.9.9 --server-name dns.quad9.net",
            "regdns lookup example.com --https --dns https://dns.quad9.net/dns-query"))

    @Argument(help: ArgumentHelp("A domain name, or an IP address for a reverse query.", valueName: "NAME"))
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
        let question = try question()
        if explain { return try await explain(question) }
        guard clientAddress == nil else {
            throw UserError(what: "--client", why: "requires --explain", remedy: "add --explain")
        }
        warnAboutUnusedOptions()
        let reply = try await send(question)
        let records: [String] = reply.message.answers.map { RecordText.format(type: $0.type, rdata: $0.rdata) }
        (client.output ?? .table).print(records, json: LookupReport.json(reply, question))
        try requireAnswer(reply.message.rcode.name, hasAnswers: !reply.message.answers.isEmpty, question)
    }

    private func send(_ question: Question) async throws(UserError) -> NameServer.Reply {
        if let server = try encryptedServer() {
            let certificates = try CertificateFiles.ofClient(
                authorities: client.cacert, certificate: client.cert, key: client.key)
            return try await EncryptedLookup(server: server, certificates: certificates).send(question)
        }
        if usesHTTPPort {
            do throws(UserError) {
                return try await client.api().selecting(namespace: nil).query(question)
            } catch {
                // Scripts set the variable for other commands, and may rely on the local DNS port.
                guard client.servers.isEmpty else { throw error }
                let remedy = "querying \(Self.localServer) instead of \(ClientVariables.server)"
                StandardStreams.printError(error.with(remedy: remedy).description)
            }
        }
        return try await DNSLookup(option: dns ?? Self.localServer).send(question)
    }

    private func explain(_ question: Question) async throws(UserError) {
        let options = [("--dns", dns != nil), ("--tls", tls), ("--https", https), ("--server-name", serverName != nil)]
        for (flag, isGiven) in options where isGiven {
            throw UserError(
                what: flag, why: "cannot be combined with --explain, which uses the HTTP API",
                remedy: "select the server with --server")
        }
        let response = try await client.api().lookup(question, client: clientAddress)
        (client.output ?? .table).print(ExplainedLookupReport.lines(response), json: response)
        let records = response.member("answers")?.arrayValue ?? []
        try requireAnswer(response.member("rcode")?.stringValue ?? "", hasAnswers: !records.isEmpty, question)
    }

    private func question() throws(UserError) -> Question {
        do {
            return try Question(name, type: type)
        } catch {
            throw UserError(what: error.field.uppercased(), why: error.why, remedy: error.remedy)
        }
    }

    /// Throws an error with exit status 1 and the reason, unless the response is NOERROR and has answer records.
    private func requireAnswer(_ rcode: String, hasAnswers: Bool, _ question: Question) throws(UserError) {
        guard !hasAnswers || rcode != RCODE.noError.name else { return }
        let why: String
        let remedy: String
        switch rcode {
        case RCODE.noError.name:
            (why, remedy) = ("the name exists but has no records of this type", "try another record type")
        case RCODE.nxDomain.name:
            why = "the name does not exist (NXDOMAIN)"
            remedy = explain ? "run 'regdns list' to see what is registered" : "add --explain to see why"
        case RCODE.refused.name:
            (why, remedy) = ("the query was refused (REFUSED)", "check the server's --forward and --allow-recursion")
        default:
            why = "the server responded with \(rcode)"
            remedy = explain ? "check the server's log" : "add --explain, or check the server's log"
        }
        throw UserError(.refused, what: "\(question.name) \(question.type)", why: why, remedy: remedy)
    }
}
