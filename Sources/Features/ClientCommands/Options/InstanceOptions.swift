import ArgumentParser
import Basics
import RegistryClient
import RegistryStore
import Settings

/// The arguments that describe an instance in both `regdns add` and `regdns run`.
struct InstanceOptions: ParsableArguments {
    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @Argument(help: ArgumentHelp("HOST, HOST:PORT, [IPv6]:PORT or a URL.", valueName: "ENDPOINT"))
    var endpoint: String

    @Option(name: .customLong("tag"), help: ArgumentHelp("Tag for the instance. Can be repeated.", valueName: "TAG"))
    var tags: [String] = []

    @Option(help: ArgumentHelp("Instance ID (default: derived from the service and endpoint).", valueName: "ID"))
    var id: String?

    @Option(
        help: ArgumentHelp(
            "Endpoint type: tcp, udp, http, https or user (default: the URL's scheme, or tcp).", valueName: "TYPE"))
    var type: String?

    @Option(
        help: ArgumentHelp("Where the instance runs. A bare zone is in the server's region.", valueName: "REGION/ZONE"))
    var locality: String?

    @Option(help: priorityHelp) var priority: Int?
    @Option(help: weightHelp) var weight: Int?
    @Option(help: ArgumentHelp("Text of the TXT record.", valueName: "TEXT")) var text: String?
    @Option(help: ArgumentHelp("Any JSON value to store with the instance.", valueName: "JSON")) var metadata: String?

    static var priorityHelp: ArgumentHelp {
        ArgumentHelp("Priority for SRV records and failover, from 0 (preferred) to 65535.", valueName: "N")
    }

    static var weightHelp: ArgumentHelp {
        ArgumentHelp("Weight for SRV records and weighted policies, from 0 (last resort) to 65535.", valueName: "N")
    }

    /// Builds the instance to register.
    ///
    /// - Parameters:
    ///   - lease: The value of `--lease`. It and `--ttl` have other defaults in each command.
    ///   - ttl: The value of `--ttl`.
    func instance(lease: String?, ttl: String?) throws(UserError) -> NewInstance {
        var instance = NewInstance(service, at: endpoint)
        if let type { instance.type = EndpointType(rawValue: type) }
        if let lease { instance.lease = try Self.lease(lease) }
        if let ttl { instance.answerTTL = try Self.answerTTL(ttl) }
        if let metadata {
            do {
                instance.metadata = try JSONValue.parse(Array(metadata.utf8))
            } catch {
                throw UserError(
                    what: "--metadata", why: "\(PlainText.quoted(metadata)) is not valid JSON",
                    remedy: #"use a value such as '{"zone": "a"}'"#)
            }
        }
        if let locality, !locality.isEmpty, Locality(locality) == nil {
            // The server would only warn. The status is that of `regdns set`, whose value the server rejects.
            throw UserError(
                .refused, what: "--locality", why: "\(PlainText.quoted(locality)) is not a valid locality",
                remedy: "expected \(Locality.expectedForm)")
        }
        instance.id = id
        instance.tags = tags
        instance.locality = locality
        instance.text = text ?? ""
        instance.srvPriority = priority
        instance.srvWeight = weight
        return instance
    }

    /// Throws if the endpoint is meant as an address, but is not one. Other endpoints without an address, such as the
    /// path of a socket, are valid for clients of the HTTP API, and an instance with a text has a TXT record.
    func rejectMistypedAddress() throws(UserError) {
        guard type != "user", text == nil, EndpointAddress.resemblesAddress(endpoint),
            case .unusable(let reason) = EndpointAddress(endpoint)
        else { return }
        throw UserError(
            what: "ENDPOINT", why: "\(PlainText.quoted(endpoint, limit: 128)) is not a valid address: \(reason)",
            remedy: "use a HOST:PORT such as 10.0.0.8:8000, or add --type user to register it without DNS records")
    }

    /// Parses the value of `--ttl`.
    static func answerTTL(_ text: String) throws(UserError) -> Duration {
        guard let seconds = ValueParser<Int>.seconds.read(text) else {
            throw UserError(
                what: "--ttl", why: "\(PlainText.quoted(text)) is not a number of seconds",
                remedy: "use a value such as 3600 or 1h")
        }
        return .seconds(seconds)
    }

    private static func lease(_ text: String) throws(UserError) -> NewInstance.Lease {
        if text == "never" { return .never }
        guard let duration = ValueParser.duration.read(text), duration.components.attoseconds == 0,
            duration >= .seconds(1), duration.components.seconds <= Int64(UInt32.max)
        else {
            throw UserError(
                what: "--lease", why: "\(PlainText.quoted(text)) is not a valid lease",
                remedy: "use whole seconds, minutes or hours, such as 30s or 1h30m, or 'never'")
        }
        return .time(duration)
    }
}
