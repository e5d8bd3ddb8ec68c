import DNSWire

/// Responses to ANY queries (RFC 8482 section 4.1): as many of a name's RRsets as fit in a small response.
extension Resolver {
    /// The types to include, in priority order. Some programs use ANY to get both address types in one query.
    private static let wantedTypes: [RRType] = [.a, .aaaa, .srv, .mx, .txt, .ns, .soa, .ptr]
    /// RRsets after the first are added only while the response stays within this size.
    private static let maxAnyResponseBytes = UDPSizes.maxAnyResponse

    /// Looks up each candidate type in turn and combines the RRsets.
    func findAny(_ lookup: inout Lookup) -> LookupResult {
        defer { lookup.type = .any }
        // Only reverse names are answered outside our zones.
        let types = zone(of: lookup.question) == nil ? [.ptr] : Self.wantedTypes + otherTypes(of: lookup.question)
        var combined = Sections()
        var cacheLocation: NameLocation?
        for type in types {
            // An alias has no other RRsets, and the client most likely wants the target's addresses.
            let isAlias = combined.answers.contains { $0.type == .cname }
            guard Self.addressTypes.contains(type) || (!isAlias && lookup.missing.isEmpty) else { break }
            lookup.type = type
            let found = find(&lookup)
            guard case .sections(let more, let location) = found else { return found }
            // Cache the response where a single-type one would be cached, because it is expensive for a large set.
            if type == types.first { cacheLocation = location }
            switch more.end {
            // This outcome applies to all types, even if the parent side has a DS record.
            case .delegated where more.answers.isEmpty, .denied(.yxDomain, _): return found
            default: break
            }
            guard !more.answers.isEmpty else {
                if combined.answers.isEmpty, more.end.isInconclusive { combined.end = more.end }
                continue
            }
            // Add only whole RRsets, because a cache would treat a partial one as complete. The first may be truncated,
            // with TC set.
            let answers = combined.answers + more.answers
            let messageSize = Self.messageSize(of: answers, question: lookup.question)
            guard combined.answers.isEmpty || messageSize <= Self.maxAnyResponseBytes else { continue }
            combined = Sections(
                answers: answers, unifiesTTL: combined.unifiesTTL && more.unifiesTTL,
                isAuthoritative: more.isAuthoritative)
            if messageSize > Self.maxAnyResponseBytes { break }
        }
        return .sections(combined, cacheLocation)
    }

    /// Returns the types at `name` that only a zone file or a dynamic update can provide.
    private func otherTypes(of name: [UInt8]) -> [RRType] {
        let location = location(of: name)
        var types = location?.file?.types ?? []
        types += (location?.dynamic?.dataTypes ?? []).filter { !types.contains($0) }
        return types.filter { !Self.wantedTypes.contains($0) && ![.cname, .rrsig, .nsec, .nsec3].contains($0) }
    }

    /// Returns the size in bytes of a message with `answers` and an OPT record.
    private static func messageSize(of answers: [PlainRecord], question: [UInt8]) -> Int {
        var writer = BodyWriter(question: question)
        for record in Set(answers) { writer.append(record) }
        // An OPT record without options takes 11 bytes.
        return writer.messageBytes + 11
    }
}
