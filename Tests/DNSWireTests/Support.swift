import DNSWire

/// Parses `message` from a buffer with trailing slack, as in a receive buffer. The parser must ignore the slack.
func parseQuery(_ message: [UInt8]) -> ParsedQuery {
    let buffer = message + [UInt8](repeating: 0xa5, count: 16)
    return QueryParser.parse(buffer.span.octets, length: message.count)
}

/// The QNAME of a query that has one.
func questionName(_ query: ParsedQuery, in message: [UInt8]) throws -> OwnerName {
    try OwnerName(wire: Array(message[QueryParser.nameOffset..<QueryParser.nameOffset + query.nameLength]))
}
