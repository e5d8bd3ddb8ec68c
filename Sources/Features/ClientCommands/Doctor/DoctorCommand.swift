import ArgumentParser
import Basics
import CommandSupport
import DNSClient
import DNSWire
import JSON
import ServerRuntime
import Settings

/// `regdns doctor`: finds out why this machine does not resolve a service.
struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Find out why this machine does not resolve a service.",
        usage: "regdns doctor [<options>] [<NAME>]",
        discussion: CommandHelp.discussion(
            """
            Follows the path that programs take: nsswitch.conf, resolv.conf, systemd-resolved, the DNS port, the \
            server and its upstreams. Prints a line of text for each step and a fix for each problem, unless you \
            pass --output json. It changes nothing, needs no token, and takes less than 10 seconds. A token or \
            --namespace only lets it explain why NAME has no address.

            Exits with status 0 only if getaddrinfo reliably reaches regdns, NAME resolves, and no other step fails.
            """,
            examples: "regdns doctor", "regdns doctor web.skydns.local", "regdns doctor web --dns 10.0.0.2"))

    @Argument(help: ArgumentHelp("A host name or service to look up as well.", valueName: "NAME"))
    var name: String?

    @Option(
        help: ArgumentHelp(
            "DNS address of regdns, as IP[:PORT] (default: found through --server or the machine's resolver).",
            valueName: "ADDRESS"))
    var dns: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let collector = EvidenceCollector(
            name: try hostName(), isAbsolute: name?.hasSuffix(".") == true,
            dnsAddress: try dns.map { try DNSLookup(option: $0).address },
            api: try client.api(),
            isServerSelected: client.selectsServers)
        let diagnosis = Diagnosis(evidence: await collector.collect())
        let findings: [Finding] = diagnosis.findings
        let failures: [Finding] = findings.filter { $0.status == .failed }
        if client.output == .json {
            StandardStreams.print(Finding.report(findings).line)
        } else {
            StandardStreams.print(findings.flatMap { $0.lines(on: .standardOutput) }.joined(separator: "\n"))
        }
        // The earlier steps cannot pass without a server.
        guard let cause = failures.first(where: { $0.step == .dnsPort }) ?? failures.first else { return }
        throw UserError(
            .refused, what: "doctor", why: "\(failures.count) of \(findings.count) steps failed",
            remedy: "start with the fix for \(cause.step.rawValue)")
    }

    private func hostName() throws(UserError) -> OwnerName? {
        guard client.namespace ?? "default" == "default" || name?.contains(".") == true else {
            throw UserError(
                what: "--namespace", why: "does not select the domain to test",
                remedy: "pass the full name of a service in that namespace")
        }
        guard let name else { return nil }
        guard let parsed = try? DomainName(name).folded, !parsed.isRoot, ReverseLookupName.of(name) == nil,
            !name.contains(where: { !$0.isASCII || $0.isWhitespace || ":/".contains($0) })
        else {
            throw UserError(
                what: "NAME", why: "\(PlainText.quoted(name)) is not a host name",
                remedy: "use an ASCII name such as web.skydns.local, without a scheme or port")
        }
        return parsed
    }
}
