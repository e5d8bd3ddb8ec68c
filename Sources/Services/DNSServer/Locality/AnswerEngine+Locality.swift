import DNSWire

/// An engine's own copy of what it needs from the `LocalityMap`.
struct ClientLocator {
    let table: NetworkTable
    let numbering: Int
    /// False if all clients have the same locality.
    let isUsed: Bool

    init(_ map: LocalityMap) {
        table = map.table.copy
        numbering = map.numbering
        isUsed = map.locatesClients
    }
}

/// Serves the responses in `LocalAnswer` blocks, after a name has turned out to have no ordinary one. SAFETY: the
/// invariants documented on `AnswerEngine` apply.
extension AnswerEngine {
    /// Answers for the name in the scratch buffer. It finds the name again, which costs other queries less than passing
    /// the node on would.
    @inline(never)
    mutating func answerByLocalityOrCompose(_ request: RequestContext, hash: UInt64) -> AnswerResult {
        guard isRegistryCurrent, view.isFilled else { return unsafe compose(request) }
        let parsed: ParsedQuery = request.parsed
        var node: NameNode? = unsafe table.find(foldedBytes, parsed.nameLength, hash)
        var type: RRType = parsed.qtype
        if node == nil {
            switch nameInFile(parsed, hash) {
            case .found(let found): node = found
            case .missing, .outside: break
            case .undetermined:
                if let block = publishedZoneName(parsed) {
                    return unsafe write(anyVariant: block, for: parsed, query: request.query, to: request.output)
                }
                node = unsafe synthesizedTable.find(foldedBytes, parsed.nameLength, hash)
                if let wildcard = wildcardBase(parsed) { (node, type) = wildcard }
            }
        }
        guard locator.isUsed, let node else { return unsafe compose(request) }
        let subnet: ClientSubnet? = unsafe trustedSubnet(in: parsed, query: request.query, from: request.client)
        let number: Int = locator.table.number(of: subnet?.address ?? request.client)
        let numbering: Int = locator.numbering
        let block: AnswerBlock? = published(at: node, type: type, for: parsed) {
            $0.isFor(client: number, numbering: numbering)
        }
        guard let block else { return unsafe compose(request) }
        return unsafe write(block, scopedTo: subnet, for: parsed, query: request.query, to: request.output)
    }

    /// Returns a query's client subnet if it is valid and comes from a trusted resolver.
    @inline(__always)
    func trustedSubnet(in parsed: ParsedQuery, query: UnsafeRawPointer, from client: IPAddress) -> ClientSubnet? {
        guard let offset = finisher.trustedSubnetOffset(in: parsed, from: client) else { return nil }
        // The span ends within the query's padding at the latest.
        let bytes = unsafe RawSpan(_unsafeStart: query, byteCount: offset + ClientSubnet.maxDataLength)
        return ClientSubnet(in: bytes, at: offset)
    }

    /// Writes a response that depends on the client's locality, and tells a resolver which clients it is for.
    mutating func write(
        _ block: AnswerBlock, scopedTo subnet: ClientSubnet?, for parsed: ParsedQuery, query: UnsafeRawPointer,
        to output: ResponseBuffer
    ) -> AnswerResult {
        guard let subnet else { return unsafe write(anyVariant: block, for: parsed, query: query, to: output) }
        var shorter: ResponseBuffer = unsafe output
        shorter.limit = output.maxLength - WireFormat.optionHeaderSize - subnet.dataLength
        let result: AnswerResult = unsafe write(anyVariant: block, for: parsed, query: query, to: shorter)
        guard case .response(let length) = result else { return result }
        let bytes: UnsafeMutableRawPointer = unsafe output.bytes
        var response = unsafe MutableRawSpan(_unsafeStart: bytes, byteCount: output.capacity)
        var editor = ResponseEditor(response.bytes, length: length, for: parsed, maxLength: output.maxLength)
        editor.append(subnet, scope: subnet.scope(in: locator.table), to: &response)
        return .response(length: editor.length)
    }

    /// Returns the cached response for the name in the scratch buffer, if it is `ZONE._zone.NAME`.
    private mutating func publishedZoneName(_ parsed: ParsedQuery) -> AnswerBlock? {
        let name: UnsafeRawPointer = unsafe foldedBytes
        func byte(_ offset: Int) -> UInt8 { unsafe name.load(fromByteOffset: offset, as: UInt8.self) }
        let size: Int = Int(byte(0))
        let baseOffset: Int = 1 + size + ZoneName.marker.utf8.count
        let length: Int = parsed.nameLength - baseOffset
        guard length > 0, ZoneName.marker.utf8.elementsEqual((1 + size..<baseOffset).lazy.map(byte)),
            let node = unsafe table.find(name + baseOffset, length, table.hash(name + baseOffset, length))
        else { return nil }
        return published(at: node, type: parsed.qtype, for: parsed) { $0.isFor(zoneOfLength: size) { byte(1 + $0) } }
    }

    @inline(__always)
    private mutating func published(
        at node: NameNode, type: RRType, for parsed: ParsedQuery, where isWanted: (LocalAnswer) -> Bool
    ) -> AnswerBlock? {
        let variant: ResponseVariant = variant(for: parsed)
        var address: UInt = node.answers
        while address != 0 {
            let block = unsafe AnswerBlock(address: address)
            if let local = LocalAnswer(block), local.type == type.rawValue, block.variant == variant, isWanted(local) {
                let response: AnswerBlock = local.response
                let isValid: Bool =
                    zones.isCurrent(zone: response.zone, stamp: response.zoneStamp)
                    && response.isCurrent(changes: view.changeCount, scopeChanges, now: now)
                return isValid ? response : nil
            }
            address = block.next
        }
        return nil
    }
}
