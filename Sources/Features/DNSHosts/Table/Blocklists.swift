import DNSServer

/// The rules of all blocklists and allowlists. They apply only to names that would be forwarded.
struct Blocklists: Sendable {
    /// A rule that matches a name. It holds no references, so that the worker threads can use it.
    struct Match {
        /// The position in `indexes`.
        let index: Int
        let entry: Int
        let action: RuleKind.Action
        /// Nil if the rule allows the name.
        let response: BlockResponse?
    }

    private let indexes: [HostsIndex]
    /// Whether any rule blocks a name.
    let isActive: Bool

    /// - Parameter indexes: Those without a `ruleKind` are ignored.
    init(_ indexes: [HostsIndex]) {
        // The first of two rules for one name applies, and another list must not undo a rule for NXDOMAIN.
        self.indexes = [BlockResponse.nxDomain, .unspecifiedAddress].flatMap { response in
            indexes.filter { $0.ruleKind?.response == response }
        }
        isActive = indexes.contains { $0.ruleKind?.action.blocks == true }
    }

    /// Returns the rule that decides about a lowercased wire-format name: the one with the greatest action, and of
    /// those the most specific one. It allocates nothing.
    func match(_ name: Span<UInt8>) -> Match? {
        guard isActive else { return nil }
        var best: Match?
        var offset = 0
        while offset < name.count, name[offset] != 0 {
            let suffix = name.extracting(offset..<name.count)
            let hash = HostsIndex.hash(suffix)
            let excluded: RuleKind.Scope = offset == 0 ? .subdomains : .name
            for index in indexes.indices {
                guard let kind = indexes[index].ruleKind, kind.scope != excluded else { continue }
                if let best, best.action >= kind.action { continue }
                guard let entry = indexes[index].find(suffix, hash: hash) else { continue }
                best = Match(
                    index: index, entry: entry, action: kind.action, response: kind.action.blocks ? kind.response : nil)
            }
            offset += 1 + Int(name[offset])
        }
        return best
    }

    /// Returns the file and line of a rule, such as `ads.txt:12`.
    func location(of rule: Match) -> String { indexes[rule.index].location(of: rule.entry) }
}
