import DNSWire

/// Finds the zone of the name in the scratch buffer. SAFETY: the invariants documented on `AnswerEngine` apply.
extension AnswerEngine {
    /// The result of searching the zone files for a name that has no registration.
    enum NameInFile {
        case found(NameNode)
        /// The name is in one of our zones, does not exist and cannot be synthesized.
        case missing(zone: Int)
        /// The name is outside our zones.
        case outside
        /// The slow path must decide.
        case undetermined
    }

    @inline(__always)
    mutating func nameInFile(_ parsed: ParsedQuery, _ hash: UInt64) -> NameInFile {
        let zones = zones
        let found = unsafe closest(in: zones.apexes, parsed, hash) { zones.mayHaveApex(ofLength: $0) }
        guard let (apex, apexOffset) = found else { return .outside }
        if apex.number >= ZoneTable.aboveForwardZone {
            return apex.number == ZoneTable.forwardZone ? .outside : .undetermined
        }
        guard view.isComplete else { return .undetermined }
        let zone = Int(apex.number)
        if apexOffset == 0 || zones.hasNames(zone) {
            guard let (encloser, offset) = unsafe closest(in: zones.names(zone), parsed, hash) else {
                return .undetermined
            }
            if offset == 0 { return .found(encloser) }
            if encloser.flags != 0 { return .undetermined }
        }
        // The file has no covering wildcard or delegation, but query wildcards and synthesized names may still match.
        var offset = 0
        while offset < parsed.nameLength {
            let size = unsafe Int(scratch.load(nameOffset &+ offset, as: UInt8.self))
            if size == 0 {
                let mayExist: Bool = isBelowDynamicWildcard(parsed) || sites != nil && mayBeRemote(apex: apexOffset)
                return mayExist ? .undetermined : .missing(zone: zone)
            }
            if isSpecial(at: nameOffset &+ offset &+ 1, size: size) { return .undetermined }
            offset &+= 1 &+ size
        }
        return .undetermined
    }

    /// Whether the name may fail over to another site, or be the SRV target of a remote instance.
    ///
    /// - Parameter apex: The offset of the zone in the name.
    @inline(never)
    private mutating func mayBeRemote(apex: Int) -> Bool {
        let name: UnsafeRawPointer = unsafe foldedBytes
        func byte(_ offset: Int) -> UInt8 { unsafe name.load(fromByteOffset: offset, as: UInt8.self) }
        let marker: String.UTF8View = SiteName.targetMarker.utf8
        return sites?.mayFailOver((1..<1 + Int(byte(0))).lazy.map(byte)) == true
            || apex >= marker.count && marker.elementsEqual((apex - marker.count..<apex).lazy.map(byte))
    }

    /// Returns the closest encloser of the query name in `slots`, and its offset in the query name. `mayBe` filters
    /// candidates by their length in bytes.
    @inline(__always)
    mutating func closest(
        in slots: RawBlock, _ parsed: ParsedQuery, _ hash: UInt64, where mayBe: (Int) -> Bool = { _ in true }
    ) -> (NameNode, offset: Int)? {
        var offset = 0
        while offset < parsed.nameLength {
            let left = parsed.nameLength &- offset
            let rest = unsafe foldedBytes + offset
            if mayBe(left) {
                let restHash = unsafe offset == 0 ? hash : table.hash(rest, left)
                if let node = unsafe NameTable.find(rest, left, restHash, in: slots) { return (node, offset) }
            }
            unsafe offset &+= 1 &+ Int(scratch.load(nameOffset &+ offset, as: UInt8.self))
        }
        return nil
    }

    /// Whether a label may be a wildcard (`*`, `any`) or part of a synthesized name (`_…`).
    @inline(__always)
    private mutating func isSpecial(at label: Int, size: Int) -> Bool {
        unsafe scratch.load(label, as: UInt8.self) == UInt8(ascii: "_") || isWildcard(at: label, size: size)
    }

    @inline(__always)
    mutating func isWildcard(at label: Int, size: Int) -> Bool {
        let first = unsafe scratch.load(label, as: UInt8.self)
        if size == 1 { return first == UInt8(ascii: "*") }
        return unsafe size == 3 && first == UInt8(ascii: "a")
            && scratch.load(label &+ 1, as: UInt8.self) == UInt8(ascii: "n")
            && scratch.load(label &+ 2, as: UInt8.self) == UInt8(ascii: "y")
    }
}
