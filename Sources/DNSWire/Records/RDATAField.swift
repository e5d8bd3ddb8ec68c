/// A kind of RDATA field, which determines both its wire format and its zone file format.
enum RDATAField: Hashable, Sendable {
    case octet
    case uint16
    case uint32
    /// Seconds in 32 bits; text may use the units of `1h30m`.
    case period
    /// Seconds since 1970 in 32 bits, written YYYYMMDDHHmmSS (RFC 4034 §3.2).
    case time
    /// A number that zone files may also write as a mnemonic.
    case code(CodeNames)
    /// The flags of a key in 16 bits, written as a number or as `ZONE|KSK` (RFC 2535 §7.1).
    case keyFlags
    /// A record type, written as its mnemonic or number.
    case type
    case ipv4
    case ipv6
    /// A domain name that is compressed when it is sent: only in the types of RFC 1035 (RFC 3597 §4).
    case compressedName
    /// A domain name that is never compressed when it is sent.
    case name
    /// Any number of domain names up to the end, never compressed.
    case names
    /// A length-prefixed string of up to 255 octets.
    case characterString
    /// A final character string that may be omitted.
    case optionalCharacterString
    /// One or more character strings up to the end.
    case characterStrings
    /// A CAA property tag: a character string that is written without quotes (RFC 8659 §4.1).
    case tag
    /// Up to 255 length-prefixed octets, written in hexadecimal, or as `-` if empty (RFC 5155 §3.3).
    case hexString
    /// Up to 255 length-prefixed octets, written in base 32 (RFC 5155 §3.3).
    case base32String
    /// Octets that are written as one token in a type-specific notation.
    case notation(OctetNotation)
    /// All octets up to the end, written as one quoted string.
    case quotedRest
    /// All octets up to the end, written in hexadecimal.
    case hexRest
    /// All octets up to the end, written in base 64.
    case base64Rest
    /// Like `base64Rest`, but omitted from the text if empty.
    case base64OrNothing
    /// Like `base64Rest`, but written as `-` if empty.
    case base64OrDash
    /// Windows of type bits up to the end (RFC 4034 §4.1.2).
    case typeBitmap
    /// A bit for each of the types 1 to 127, up to the end (RFC 2535 §5.2).
    case lowTypeBitmap
    /// Parameters of a service binding up to the end (RFC 9460 §2.2).
    case serviceParameters
    /// An IP protocol and a bit for each of its ports, up to the end (RFC 1035 §3.4.2).
    case ports
    /// A geographic location (RFC 1876).
    case location
    /// Lists of address prefixes up to the end (RFC 3123 §4).
    case addressPrefixes
    /// An IPv6 address suffix and the name of its prefix (RFC 2874 §3.1).
    case addressSuffix
    /// An IPsec gateway's type, the key's algorithm, and the gateway (RFC 4025 §2.1).
    case gateway
    /// An AMT relay's discovery-optional flag, its type, and the relay (RFC 8777 §4.2).
    case relay
    /// A host identity tag, its algorithm, and its key (RFC 8005 §5).
    case hostIdentity
}
