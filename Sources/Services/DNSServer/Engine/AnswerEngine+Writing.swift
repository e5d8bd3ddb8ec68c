import DNSWire
import RegistryStore

/// Writes responses to the output buffer. SAFETY: the invariants documented on `AnswerEngine` apply.
extension AnswerEngine {
    private typealias Header = WireFormat.Header

    /// Copies a composed response after the question section and fills in its TTLs.
    @inline(__always)
    mutating func write(
        _ block: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        if block.flags & AnswerBlock.Flag.sole != 0 {
            return unsafe write(sole: block, for: parsed, query: query, to: output)
        }
        return unsafe write(records: block, for: parsed, query: query, to: output)
    }

    /// Like `write`, but also echoes the CO flag in a signed response that has `Flag.plain`.
    @inline(__always)
    mutating func write(
        anyVariant block: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        if block.flags & AnswerBlock.Flag.signed != 0 {
            return unsafe write(signed: block, for: parsed, query: query, to: output)
        }
        return unsafe write(block, for: parsed, query: query, to: output)
    }

    /// Writes a response that is stored as records. It is a separate function, so that the more frequent `write(sole:)`
    /// has the registers to itself.
    @inline(never)
    private mutating func write(
        records block: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        let out = unsafe output.bytes
        let base = parsed.bodyOffset
        let bytes = block.bodyBytes
        let length = base &+ bytes &+ parsed.optSize
        guard block.flags & AnswerBlock.Flag.plain != 0, !hasPreservedLeases, length <= output.maxLength else {
            return unsafe writeOther(block, for: parsed, query: query, to: output)
        }
        let body = unsafe out + base
        unsafe NameHash.copyRoughly(query, base, to: out)
        unsafe NameHash.copyExactly(block.body, bytes, to: body)
        let maxSeconds = secondsLeft(block.deadlineSlot)
        let others = block.authorityCount &+ block.additionalCount
        for record in 0..<(block.answerCount &+ others) {
            let offset = block.ttlOffset(record)
            let ttl = unsafe UInt32(bigEndian: body.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
            unsafe store(min(ttl, maxSeconds), in: body, at: offset)
        }
        let authoritative = block.flags & AnswerBlock.Flag.authoritative != 0 ? Header.authoritative : 0
        unsafe writeHeader(
            to: out, query: query, rcode: UInt8(truncatingIfNeeded: block.rcode), flags: authoritative,
            answers: block.answerCount, authorities: block.authorityCount,
            additionals: block.additionalCount &+ parsed.optCount)
        counters.answered &+= 1
        return unsafe .response(length: appendOPT(for: parsed, to: out, at: base &+ bytes))
    }

    /// Writes the response for a name with exactly one registration (`SoleRegistration`). The lowercased query name
    /// must be in the scratch buffer.
    @inline(__always)
    private mutating func write(
        sole block: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        let out = unsafe output.bytes
        assert(block.isSole)
        let isService = parsed.qtype.rawValue == AnswerBlock.serviceType
        let base = parsed.bodyOffset
        let service = isService ? AnswerBlock.serviceSize &+ parsed.nameLength : 0
        let end = base &+ service &+ AnswerBlock.addressSize
        guard !hasPreservedLeases, end &+ parsed.optSize <= output.maxLength else {
            return unsafe writeRecords(of: block, for: parsed, query: query, to: output)
        }
        unsafe NameHash.copyRoughly(query, base, to: out)
        let ttl = UInt64(min(block.soleTTL, secondsLeft(block.deadlineSlot)))
        // Each record starts with a name pointer, the type, class IN and the TTL. Later stores overwrite the excess
        // bytes.
        var owner = UInt64(WireFormat.queryNamePointer)
        if isService {
            unsafe store(owner << 48 | WireFormat.serviceTypeAndClass << 16 | ttl >> 16, in: out, at: base)
            unsafe store(ttl << 48, in: out, at: base &+ 8)
            unsafe out.storeBytes(of: block.serviceData, toByteOffset: base &+ 10, as: UInt64.self)
            let target = base &+ AnswerBlock.serviceSize
            unsafe NameHash.copyRoughly(foldedBytes, parsed.nameLength, to: out + target)
            owner = UInt64(WireFormat.pointerTag) | UInt64(truncatingIfNeeded: target)
        }
        unsafe store(owner << 48 | WireFormat.addressTypeAndClass << 16 | ttl >> 16, in: out, at: base &+ service)
        unsafe store(
            ttl << 48 | WireFormat.addressDataSize << 32 | UInt64(block.soleAddress), in: out, at: base &+ service &+ 8)
        unsafe writeHeader(
            to: out, query: query, rcode: Header.noError, flags: Header.authoritative, answers: 1, authorities: 0,
            additionals: (isService ? 1 : 0) &+ parsed.optCount)
        counters.answered &+= 1
        return unsafe .response(length: appendOPT(for: parsed, to: out, at: end))
    }

    /// Expands a `SoleRegistration` into records, for responses that may need truncation or a Stale Answer code.
    @inline(never)
    private mutating func writeRecords(
        of block: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        let records = AnswerBlock.make(block.sole.composed(parsed.qtype, at: foldedName(parsed)))
        defer { unsafe records.free() }
        return unsafe writeOther(records, for: parsed, query: query, to: output)
    }

    /// Writes a response that needs more than new TTLs, or that may need truncation.
    @inline(never)
    private mutating func writeOther(
        _ block: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        let out = unsafe output.bytes
        let flags = block.flags
        // One test covers all three flags, so other responses do not pay for each.
        if flags & (AnswerBlock.Flag.noData | AnswerBlock.Flag.selects | AnswerBlock.Flag.signed) != 0 {
            if flags & AnswerBlock.Flag.signed != 0 {
                return unsafe write(signed: block, for: parsed, query: query, to: output)
            }
            if flags & AnswerBlock.Flag.selects != 0 {
                return unsafe write(selecting: block, for: parsed, query: query, to: output)
            }
            return unsafe writeNegative(
                .noError, zone: block.zone, ttlCap: block.ttlCap, for: parsed, query: query, to: output)
        }
        let base = parsed.bodyOffset
        let room = output.maxLength &- base &- parsed.optSize
        guard room > 0 else { return .drop }
        unsafe out.copyMemory(from: query, byteCount: base)
        var answers = block.answerCount
        let authorities = block.authorityCount
        var additionals = block.additionalCount
        var truncated = flags & AnswerBlock.Flag.partial != 0
        var bytes = block.bodyBytes
        var writtenAuthorities = authorities
        var rotation = Rotation()
        let since = block.cachedSince
        if flags & AnswerBlock.Flag.rotatesAnswers != 0, since == nil || rotatesAddresses {
            rotation = Rotation(block, from: block.firstRotating, end: answers, random: nextRandom())
        }
        let maxAnswers = unsafe Self.answerLimit(of: block, for: parsed, output) ?? answers
        if bytes > room || answers > maxAnswers {
            additionals = 0
            bytes = block.start(answers &+ authorities)
            if bytes > room || answers > maxAnswers {
                truncated = true
                writtenAuthorities = 0
                (answers, bytes) = rotation.fitting(block, answers: min(answers, maxAnswers), room: room)
            }
        }
        assert(bytes <= room && bytes <= block.bodyBytes)
        let source = unsafe block.body
        let body = unsafe out + base
        if rotation.isRotated {
            unsafe body.copyMemory(from: source, byteCount: min(bytes, rotation.lower))
            unsafe copy(rotation, from: source, to: body, upTo: bytes)
            if bytes > rotation.upper {
                unsafe (body + rotation.upper).copyMemory(
                    from: source + rotation.upper, byteCount: bytes &- rotation.upper)
            }
        } else if bytes > 0 {
            unsafe body.copyMemory(from: source, byteCount: bytes)
        }
        unsafe writeTTLs(of: block, to: body, answers: answers, rotation: rotation)
        if writtenAuthorities &+ additionals > 0 {
            unsafe finishOtherSections(
                of: block, from: source, to: body, bodyOffset: base, rotation: rotation,
                authorities: writtenAuthorities, additionals: additionals)
        }
        if let since { unsafe countDownTTLs(of: block, in: body, by: UInt32(clamping: (now &- since) / 1000)) }
        let authoritative = flags & AnswerBlock.Flag.authoritative != 0 ? Header.authoritative : 0
        unsafe writeHeader(
            to: out, query: query, rcode: UInt8(truncatingIfNeeded: block.rcode),
            flags: authoritative | (truncated ? Header.truncated : 0), answers: answers,
            authorities: writtenAuthorities, additionals: additionals &+ parsed.optCount)
        if truncated { counters.truncated &+= 1 }
        counters.answered &+= 1
        let length = unsafe appendOPT(for: parsed, to: out, at: base &+ bytes)
        guard hasPreservedLeases else { return .response(length: length) }
        return unsafe .response(length: markIfStale(block, for: parsed, in: output, length: length))
    }

    /// Returns the most answers for this client, or nil if there is no limit. Only classic UDP responses have one.
    @inline(__always)
    static func answerLimit(of block: AnswerBlock, for parsed: ParsedQuery, _ output: ResponseBuffer) -> Int? {
        let isClassic = !parsed.hasEDNS && output.limit <= WireFormat.maxClassicUDPSize
        return isClassic && block.flags & AnswerBlock.Flag.limitsAnswerCount != 0
            ? AnswerBlock.maxAnswersWithoutEDNS : nil
    }

    /// Adds the Stale Answer code (RFC 8914 section 4.4) if all answers come from expired, preserved leases and there
    /// is room. The leases already limit the TTLs. Returns the new length of the response.
    @inline(never)
    mutating func markIfStale(
        _ block: AnswerBlock, for parsed: ParsedQuery, in output: ResponseBuffer, length: Int
    ) -> Int {
        let answers = block.answerCount
        guard answers > 0, (0..<answers).allSatisfy({ deadlines.isPreserved(block.deadlineSlot($0)) }) else {
            return length
        }
        counters.preserved &+= 1
        guard parsed.hasEDNS, length &+ WireFormat.extendedErrorSize <= output.maxLength else { return length }
        // The OPT record is last and has no options yet, so its RDLENGTH is the final two bytes.
        let option =
            UInt64(WireFormat.extendedErrorSize) << 48 | UInt64(EDNSOptionCode.extendedError.rawValue) << 32 | UInt64(2)
            << 16
            | UInt64(ExtendedErrorCode.staleAnswer.rawValue)
        unsafe output.bytes.storeBytes(of: option.bigEndian, toByteOffset: length &- 2, as: UInt64.self)
        return length &+ WireFormat.extendedErrorSize
    }

    /// Copies the rotated records, stopping at `bytes` bytes of the body.
    mutating func copy(
        _ rotation: Rotation, from source: UnsafeRawPointer, to body: UnsafeMutableRawPointer, upTo bytes: Int
    ) {
        let first = min(rotation.upper &- rotation.start, bytes &- rotation.lower)
        guard first > 0 else { return }
        unsafe (body + rotation.lower).copyMemory(from: source + rotation.start, byteCount: first)
        let rest = min(rotation.start &- rotation.lower, bytes &- rotation.lower &- first)
        if rest > 0 {
            unsafe (body + rotation.lower + first).copyMemory(from: source + rotation.lower, byteCount: rest)
        }
    }

    /// Returns a record's TTL in seconds, limited by its remaining lease.
    @inline(__always)
    func cappedTTL(of block: AnswerBlock, record: Int) -> UInt32 {
        min(block.ttl(record), secondsLeft(block.deadlineSlot(record)))
    }

    /// Returns the longest TTL, in seconds, that the lease in `slot` allows.
    @inline(__always)
    private func secondsLeft(_ slot: UInt32) -> UInt32 { seconds(deadlines.answerMilliseconds(slot, now: now)) }

    /// Converts milliseconds to a TTL, rounding up. `Int64.max` means unlimited.
    @inline(__always)
    func seconds(_ left: Int64) -> UInt32 {
        if left >= Int64(maxTTL) &* 1000 { return maxTTL }
        return UInt32(truncatingIfNeeded: (left &+ 999) / 1000)
    }

    /// Sets the TTLs of the answer records, limited by their leases. With `uniformTTL`, all get the shortest one.
    private mutating func writeTTLs(
        of block: AnswerBlock, to body: UnsafeMutableRawPointer, answers: Int, rotation: Rotation
    ) {
        // The order is irrelevant when all records are included.
        let isWhole = answers == block.answerCount
        guard block.flags & AnswerBlock.Flag.uniformTTL != 0 else {
            for index in 0..<answers {
                let record = isWhole ? index : rotation.record(at: index)
                unsafe store(
                    cappedTTL(of: block, record: record), in: body, at: rotation.moved(block.ttlOffset(record)))
            }
            return
        }
        var shortest = block.ttlCap
        var left = Int64.max
        let slots = block.slots
        for index in 0..<answers {
            let record = isWhole ? index : rotation.record(at: index)
            shortest = min(shortest, block.ttl(record))
            left = min(left, deadlines.answerMilliseconds(block.slot(record, in: slots), now: now))
        }
        shortest = min(shortest, seconds(left))
        for index in 0..<answers {
            let record = isWhole ? index : rotation.record(at: index)
            unsafe store(shortest, in: body, at: rotation.moved(block.ttlOffset(record)))
        }
    }

    /// Subtracts the time spent in the cache from the TTLs of a forwarded response. The response must not be truncated.
    private mutating func countDownTTLs(of block: AnswerBlock, in body: UnsafeMutableRawPointer, by seconds: UInt32) {
        for record in 0..<(block.answerCount &+ block.authorityCount) {
            // Rotated records all have the same length, so their TTL offsets do not move.
            let ttl = block.ttl(record)
            unsafe store(ttl &- min(ttl, seconds), in: body, at: block.ttlOffset(record))
        }
    }

    /// Answers a query for an external name from the forward cache. Returns nil if `DeferredAnswers` must handle it.
    @inline(never)
    mutating func answerFromForwardCache(
        _ parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer, client: IPAddress
    ) -> AnswerResult? {
        // A PTR query may match a registration, and ANY responses use different flags.
        guard forwards, parsed.disposition == .answer, parsed.qtype != .ptr,
            !forwardedAnswers.isTooShort(labels: parsed.labelCount, parsed.qtype)
        else { return nil }
        if !forwardReader.isInside { forwardReader.enter(forwardedAnswers) }
        guard forwardReader.allows(client) else { return nil }
        // The cache key is the name followed by a flags byte, which temporarily replaces the first padding byte.
        let end = nameOffset &+ parsed.nameLength
        unsafe scratch.store(
            QuestionKey.flags(dnssecOK: parsed.dnssecOK, checkingDisabled: parsed.checkingDisabled), at: end)
        defer { unsafe scratch.store(UInt8(0), at: end) }
        let key = unsafe foldedBytes
        let hash = unsafe forwardedTable.hash(key, parsed.nameLength &+ 1)
        guard let node = unsafe forwardedTable.find(key, parsed.nameLength &+ 1, hash),
            let block = published(at: node, type: parsed.qtype, variant: nil, isForwarded: true),
            parsed.bodyOffset &+ block.bodyBytes &+ parsed.optSize <= output.maxLength
        else { return nil }
        forwardReader.noteAnswer()
        ForwardCache.noteUse(of: node)
        let result = unsafe write(block, for: parsed, query: query, to: output)
        // The forwarder's metrics count this response.
        counters.answered &-= 1
        // AD is only for clients that set DO or AD (RFC 6840 §5.8).
        if block.rcode & Header.authenticData != 0, !parsed.dnssecOK, parsed.flags.rawValue & Header.authenticData == 0
        {
            let flags = unsafe UInt16(
                bigEndian: output.bytes.loadUnaligned(fromByteOffset: Header.flagsOffset, as: UInt16.self))
            unsafe store(flags & ~Header.authenticData, in: output.bytes, at: Header.flagsOffset)
        }
        return result == .drop ? nil : result
    }

    /// Finishes the authority and additional records: sets their TTLs, rotates the additional ones, and updates owner
    /// name pointers to targets that the answer rotation moved. `Resolver.compose` ensures that those targets stay
    /// within pointer range.
    private mutating func finishOtherSections(
        of block: AnswerBlock, from source: UnsafeRawPointer, to body: UnsafeMutableRawPointer, bodyOffset base: Int,
        rotation: Rotation, authorities: Int, additionals: Int
    ) {
        let first = block.answerCount
        let end = first &+ authorities &+ additionals
        var additionalRotation = Rotation()
        if additionals > 0, block.flags & AnswerBlock.Flag.rotatesAdditionals != 0 {
            additionalRotation = Rotation(block, from: block.firstRotatingAdditional, end: end, random: nextRandom())
            if additionalRotation.isRotated {
                unsafe copy(additionalRotation, from: source, to: body, upTo: additionalRotation.upper)
            }
        }
        for record in first..<end {
            unsafe store(
                cappedTTL(of: block, record: record), in: body, at: additionalRotation.moved(block.ttlOffset(record)))
            guard rotation.isRotated else { continue }
            let owner = additionalRotation.moved(block.start(record))
            let pointer = unsafe UInt16(bigEndian: body.loadUnaligned(fromByteOffset: owner, as: UInt16.self))
            let target = Int(pointer & WireFormat.pointerOffsetMask) &- base
            guard pointer >= WireFormat.pointerTag, target >= rotation.lower, target < rotation.upper else { continue }
            let moved = WireFormat.pointerTag | UInt16(truncatingIfNeeded: base &+ rotation.moved(target))
            unsafe body.storeBytes(of: moved.bigEndian, toByteOffset: owner, as: UInt16.self)
        }
    }

    @inline(__always)
    func store<Number: FixedWidthInteger & BitwiseCopyable>(
        _ number: Number, in out: UnsafeMutableRawPointer, at offset: Int
    ) {
        unsafe out.storeBytes(of: number.bigEndian, toByteOffset: offset, as: Number.self)
    }

    /// Writes NXDOMAIN or NODATA with the zone's SOA, whose TTL is limited to `ttlCap` seconds.
    mutating func writeNegative(
        _ rcode: RCODE, zone: Int, ttlCap: UInt32 = .max, for parsed: ParsedQuery, query: UnsafeRawPointer,
        to output: ResponseBuffer
    ) -> AnswerResult {
        let out = unsafe output.bytes
        let base = parsed.bodyOffset
        guard let template = zones.template(zone), template.apexLength <= parsed.nameLength else { return .drop }
        let rcode = zones.hasHosts && rcode == .nxDomain && isAboveHostsName(parsed) ? .noError : rcode
        let bytes = template.bodyLength
        let fits = base &+ bytes &+ parsed.optSize <= output.maxLength
        unsafe out.copyMemory(from: query, byteCount: base)
        assert(base &+ parsed.optSize <= output.maxLength)
        if fits {
            let body = unsafe out + base
            unsafe body.copyMemory(from: template.body, byteCount: bytes)
            let apexOffset = WireFormat.headerSize &+ parsed.nameLength &- template.apexLength
            let apex = (WireFormat.pointerTag | UInt16(truncatingIfNeeded: apexOffset)).bigEndian
            unsafe body.storeBytes(of: apex, as: UInt16.self)
            let (mname, rname) = (template.mnamePointer, template.rnamePointer)
            if mname > 0 { unsafe body.storeBytes(of: apex, toByteOffset: mname, as: UInt16.self) }
            if rname > 0 { unsafe body.storeBytes(of: apex, toByteOffset: rname, as: UInt16.self) }
            if ttlCap != .max {
                // Resolvers use the lower of the TTL and MINIMUM (RFC 2308 section 5), so the RDATA stays the same.
                let ttl: UInt32 = unsafe body.loadUnaligned(fromByteOffset: NegativeTemplate.ttlOffset, as: UInt32.self)
                unsafe store(min(UInt32(bigEndian: ttl), ttlCap), in: body, at: NegativeTemplate.ttlOffset)
            }
            // The SOA serial is the Unix time, rounded down to the hour.
            if template.serialOffset > 0 {
                unsafe store(UInt32(truncatingIfNeeded: unixSeconds / 3600 * 3600), in: body, at: template.serialOffset)
            }
        }
        unsafe writeHeader(
            to: out, query: query, rcode: UInt8(truncatingIfNeeded: rcode.rawValue), flags: Header.authoritative,
            answers: 0, authorities: fits ? 1 : 0, additionals: parsed.optCount)
        if rcode == .nxDomain { counters.nxdomain &+= 1 } else { counters.nodata &+= 1 }
        return unsafe .response(length: appendOPT(for: parsed, to: out, at: base &+ (fits ? bytes : 0)))
    }

    /// Writes the response header. `flags` holds AA and TC. RA is set if forwarding is enabled.
    @inline(__always)
    func writeHeader(
        to out: UnsafeMutableRawPointer, query: UnsafeRawPointer, rcode: UInt8, flags: UInt16, answers: Int,
        authorities: Int, additionals: Int
    ) {
        let echoed = unsafe UInt32(bigEndian: query.loadUnaligned(as: UInt32.self)) & Header.echoed
        let recursion = forwards ? UInt32(Header.recursionAvailable) : 0
        let idAndFlags = echoed | UInt32(Header.response) | UInt32(flags) | recursion | UInt32(rcode)
        // The ID and flags, QDCOUNT (always 1) and ANCOUNT; then NSCOUNT and ARCOUNT.
        let first = UInt64(idAndFlags) << 32 | 1 << 16 | UInt64(truncatingIfNeeded: answers)
        let second = UInt32(truncatingIfNeeded: authorities) << 16 | UInt32(truncatingIfNeeded: additionals)
        unsafe out.storeBytes(of: first.bigEndian, as: UInt64.self)
        unsafe out.storeBytes(of: second.bigEndian, toByteOffset: 8, as: UInt32.self)
    }

    /// Appends an OPT record if the query had one (RFC 6891 section 6.1.1). The header's ARCOUNT must already include
    /// it. Returns the length of the response.
    @inline(__always)
    func appendOPT(for parsed: ParsedQuery, to out: UnsafeMutableRawPointer, at length: Int) -> Int {
        guard parsed.hasEDNS else { return length }
        unsafe out.storeBytes(of: 0, toByteOffset: length, as: UInt8.self)
        let opt =
            WireFormat.optType << 48 | UInt64(ErrorResponse.advertisedPayloadSize) << 32
            | (parsed.dnssecOK ? WireFormat.dnssecOK : 0)
        unsafe out.storeBytes(of: opt.bigEndian, toByteOffset: length &+ 1, as: UInt64.self)
        unsafe out.storeBytes(of: 0, toByteOffset: length &+ 9, as: UInt16.self)
        return length &+ WireFormat.optSize
    }

    /// A xorshift64 generator, used only to rotate and select records.
    @inline(__always)
    mutating func nextRandom() -> UInt64 {
        random ^= random &<< 13
        random ^= random &>> 7
        random ^= random &<< 17
        return random
    }
}

extension ParsedQuery {
    /// The offset at which the response's records start, after the header and the question.
    @inline(__always) var bodyOffset: Int {
        WireFormat.headerSize &+ WireFormat.questionFieldsSize &+ nameLength
    }

    /// The number of OPT records in the response. `optSize` is their size in bytes.
    @inline(__always) var optCount: Int { hasEDNS ? 1 : 0 }
    @inline(__always) var optSize: Int { hasEDNS ? WireFormat.optSize : 0 }
}
