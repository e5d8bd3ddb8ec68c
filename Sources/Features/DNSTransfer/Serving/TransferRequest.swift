import DNSServer
import DNSWire
import Logging

/// A well-formed AXFR or IXFR request whose signature, if it has one, is valid.
struct TransferRequest: Sendable {
    let raw: HandlerRequest
    let question: Question
    /// The TSIG key that signed the request.
    let key: OwnerName?
    /// The serial of the client's copy, or nil for AXFR.
    let clientSerial: Serial?

    /// Returns nil unless an IXFR request has the zone's SOA in its authority section (RFC 1995 §3).
    ///
    /// - Parameter unsigned: The message without its TSIG record.
    init?(_ raw: HandlerRequest, unsigned: [UInt8], key: OwnerName?) {
        guard let message = try? Message(reading: unsigned), let question = message.questions.first else { return nil }
        let soa = message.authorities.first { $0.type == .soa && $0.owner.folded == question.name.folded }
        clientSerial = soa.flatMap { try? SOAData(rdata: $0.rdata) }.map { Serial($0.serial) }
        guard (question.type == .ixfr) == (clientSerial != nil) else { return nil }
        self.raw = raw
        self.question = question
        self.key = key
    }

    var apex: OwnerName { question.name.folded }

    /// Whether the source address could be forged.
    var isSpoofable: Bool { !raw.isTCP && key == nil }

    var logMetadata: Logger.Metadata {
        ["client": "\(raw.client)", "zone": "\(apex)", "key": "\(key?.textWithoutFinalDot ?? "none")"]
    }
}

extension TransferRefusal {
    var response: (rcode: RCODE, extended: ExtendedErrorCode?) {
        switch self {
        case .notAllowed, .restrictedNamespace: (.refused, .prohibited)
        case .unknownZone: (.notAuth, .notAuthoritative)
        case .notLoaded: (.servFail, .notReady)
        case .needsTCP: (.refused, .notSupported)
        case .malformed: (.formErr, nil)
        case .busy: (.servFail, nil)
        }
    }

    /// The reason, for the log.
    var explanation: String {
        switch self {
        case .notAllowed: "no --transfer value matches the client's address and key"
        case .restrictedNamespace: "--namespace-clients does not allow the client to query this domain"
        case .unknownZone: "the name is not the apex of a zone that can be transferred"
        case .notLoaded: "the registry, a source or the zone file is not loaded"
        case .needsTCP: "AXFR requires TCP or TLS"
        case .malformed: "the request is malformed, or is an IXFR without the zone's SOA in its authority section"
        case .busy: "\(TransferHandler.maxTransfers) transfers are already in progress"
        }
    }
}
