import DNSWire

/// Why an update was not applied.
struct UpdateRejection: Error, Equatable {
    let rcode: RCODE
    /// The explanation for the log.
    let reason: String
    let extendedError: ExtendedErrorCode?
    /// The explanation for the client, sent with `extendedError`.
    var extraText: String?

    init(_ rcode: RCODE, _ reason: String, extendedError: ExtendedErrorCode? = nil) {
        self.rcode = rcode
        self.reason = reason
        self.extendedError = extendedError
    }

    static func prohibited(_ reason: String) -> UpdateRejection {
        UpdateRejection(.refused, reason, extendedError: .prohibited)
    }

    static let notReady = UpdateRejection(
        .servFail, "the registry or the zone file is not loaded, or is out of date", extendedError: .notReady)

    /// Whether a prerequisite was not met, which is a normal event for DHCP servers.
    var isPrerequisiteFailure: Bool { [.yxDomain, .yxRRSet, .nxDomain, .nxRRSet].contains(rcode) }
}
