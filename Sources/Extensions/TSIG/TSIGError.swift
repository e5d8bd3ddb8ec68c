/// Why a signed message was rejected. The raw values are those of the TSIG record's Error field (RFC 8945 §3).
package enum TSIGError: UInt16, Error, CaseIterable, CustomStringConvertible {
    /// The TSIG record is misplaced, or has an invalid field. The response is a FORMERR without a TSIG record.
    case malformed = 1
    case badSignature = 16
    case badKey = 17
    case badTime = 18
    case badTruncation = 22

    /// The name that the RFC and the BIND tools use.
    package var description: String {
        switch self {
        case .malformed: "FORMERR"
        case .badSignature: "BADSIG"
        case .badKey: "BADKEY"
        case .badTime: "BADTIME"
        case .badTruncation: "BADTRUNC"
        }
    }

    /// The likely cause, for the log.
    package var explanation: String {
        switch self {
        case .malformed: "the TSIG record is missing or malformed"
        case .badSignature: "the signature is wrong; check that both sides have the same secret"
        case .badKey: "no key has this name and algorithm; check --tsig-key-file"
        case .badTime: "the time of the signature is outside its fudge; check the clocks on both sides"
        case .badTruncation: "the MAC is shorter than the key allows"
        }
    }
}
