import DNSServer

extension HostsIndex {
    /// Collects the entries of a hosts file, without an allocation per name.
    struct Builder {
        /// A limit that an entry would exceed.
        enum LimitError: Error {
            case tooManyNames
            case tooManyAddresses
        }

        /// The limit on names that applies to every hosts file.
        static let defaultMaxNames = 10_000_000
        /// The maximum number of addresses of one name in one file.
        static let maxAddressesPerName = 64
        /// A loopback address with more names than this belongs to a blocklist and gets no PTR record.
        private static let maxLoopbackNames = 16
        /// How many of the latest links are candidates for sharing. Blocklists alternate between a few addresses.
        private static let sharedLinkWindow = 4

        /// The maximum number of names in one file. As many of their ancestors are recorded.
        let maxNames: Int
        private var index: HostsIndex
        private var ancestorCount = 0
        /// The address of the latest PTR candidate. Further names of that address need none.
        private var lastPointerAddress: HostsAddress?

        /// - Parameter byteCount: The size of the file, which is an upper estimate of the size of its names.
        init(path: String, byteCount: Int = 0, maxNames: Int = defaultMaxNames, ruleKind: RuleKind? = nil) {
            self.maxNames = maxNames
            index = HostsIndex(path: path, ruleKind: ruleKind)
            // Growing the array would copy it, whereas unused capacity is never touched and takes no memory.
            index.names.reserveCapacity(byteCount)
        }

        /// Adds an address to a name. Duplicates are ignored, and so are `localhost` and the names below it, which are
        /// built in (RFC 6761 §6.3).
        ///
        /// - Parameter name: A valid, lowercased name in wire format.
        mutating func add(_ name: [UInt8], address: HostsAddress, line: Int) throws(LimitError) {
            guard !Self.isLocalhost(name) else { return }
            let hash = HostsIndex.hash(name.span)
            let entry = if let known = index.find(name.span, hash: hash) { known } else { try append(name, hash: hash) }
            let head = index.entries[entry].link
            var (next, count) = (head, 0)
            while next != HostsIndex.none {
                guard index.links[Int(next)].address != address else { return }
                (next, count) = (index.links[Int(next)].next, count + 1)
            }
            guard count < Self.maxAddressesPerName else { throw .tooManyAddresses }
            if head == HostsIndex.none {
                index.nameCount += 1
                index.entries[entry].line = UInt32(clamping: line)
            }
            let link = link(Link(address: address, next: head))
            index.entries[entry].link = link
            guard !address.isSinkhole else { return }
            if address != lastPointerAddress {
                index.pointers.append(Pointer(link: link, entry: UInt32(entry)))
                lastPointerAddress = address
            }
            addAncestors(of: name, at: Int(index.entries[entry].name))
        }

        /// Returns the index, in which each address points to the first of its names.
        consuming func finish() -> HostsIndex {
            markBlockingLinks()
            var sorted: [Pointer] = []
            swap(&sorted, &index.pointers)
            // The sort is stable, so the first name of an address stays first.
            sorted.sort { [links = index.links] in links[Int($0.link)].address < links[Int($1.link)].address }
            var start = 0
            while start < sorted.count {
                let address = index.address(of: sorted[start])
                var end = start + 1
                while end < sorted.count, index.address(of: sorted[end]) == address { end += 1 }
                if !index.links[Int(sorted[start].link)].isBlocking { index.pointers.append(sorted[start]) }
                start = end
            }
            return index
        }

        private mutating func markBlockingLinks() {
            var loopbackNames: [HostsAddress: Int] = [:]
            if index.links.contains(where: \.address.isLoopback) {
                for entry in index.entries {
                    var next = entry.link
                    while next != HostsIndex.none {
                        let link = index.links[Int(next)]
                        if link.address.isLoopback { loopbackNames[link.address, default: 0] += 1 }
                        next = link.next
                    }
                }
            }
            for link in index.links.indices {
                let address = index.links[link].address
                index.links[link].isBlocking =
                    address.isUnspecified || loopbackNames[address, default: 0] > Self.maxLoopbackNames
            }
        }

        private static func isLocalhost(_ name: [UInt8]) -> Bool {
            let start = name.count - Localhost.name.count
            return start >= 0 && name[start] == Localhost.name[0] && TreeName.isSubdomain(name, of: Localhost.name)
        }

        /// Returns the index of a recent equal link, or else of a new one.
        private mutating func link(_ link: Link) -> UInt32 {
            var candidate = index.links.count - 1
            while candidate >= 0, candidate >= index.links.count - Self.sharedLinkWindow {
                if index.links[candidate] == link { return UInt32(candidate) }
                candidate -= 1
            }
            index.links.append(link)
            return UInt32(index.links.count - 1)
        }

        /// Adds the names above a name, which must not get NXDOMAIN in our zones (RFC 8020).
        private mutating func addAncestors(of name: [UInt8], at offset: Int) {
            var start = 1 + Int(name[0])
            while name[start] != 0, ancestorCount < maxNames {
                if ancestorCount >= index.ancestors.count / 4 * 3 { growAncestors() }
                let ancestor = name.span.extracting(start..<name.count)
                let slot = index.ancestorSlot(for: ancestor, hash: HostsIndex.hash(ancestor))
                // The names above a known ancestor are known too.
                guard index.ancestors[slot] == 0 else { return }
                index.ancestors[slot] = UInt32(offset + start)
                ancestorCount += 1
                start += 1 + Int(name[start])
            }
        }

        private mutating func growAncestors() {
            let (offsets, names) = (index.ancestors, index.names)
            index.ancestors = [UInt32](repeating: 0, count: 2 * offsets.count)
            for offset in offsets where offset != 0 {
                let name = names.span.extracting(index.nameRange(startingAt: Int(offset)))
                let slot = index.ancestorSlot(for: name, hash: HostsIndex.hash(name))
                index.ancestors[slot] = offset
            }
        }

        /// Creates an entry without addresses and returns its index.
        private mutating func append(_ name: [UInt8], hash: UInt64) throws(LimitError) -> Int {
            guard index.entries.count < maxNames else { throw .tooManyNames }
            if index.entries.count >= index.slots.count / 4 * 3 { growSlots() }
            index.entries.append(Entry(name: UInt32(index.names.count)))
            index.names.append(contentsOf: name)
            fillSlot(entry: index.entries.count - 1, hash: hash)
            return index.entries.count - 1
        }

        private mutating func growSlots() {
            index.slots = [UInt32](repeating: 0, count: 2 * index.slots.count)
            let names = index.names
            for entry in index.entries.indices {
                fillSlot(entry: entry, hash: HostsIndex.hash(names.span.extracting(index.nameRange(of: entry))))
            }
        }

        private mutating func fillSlot(entry: Int, hash: UInt64) {
            let mask = index.slots.count - 1
            var position = Int(truncatingIfNeeded: hash) & mask
            while index.slots[position] != 0 { position = (position + 1) & mask }
            index.slots[position] = HostsIndex.tag(hash) | UInt32(entry + 1)
        }
    }
}
