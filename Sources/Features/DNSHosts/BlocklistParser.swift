import DNSServer
import DNSWire

/// Parses a blocklist or an allowlist. Each line may be in hosts, domain list, Adblock or dnsmasq syntax.
///
/// A rule that depends on more than the name, such as a URL path or a page element, is skipped and counted. Applying it
/// to the whole domain would block more than its author intended.
struct BlocklistParser: HostsFileParser {
    private typealias Text = ArraySlice<UInt8>

    /// Longer lines are skipped.
    static let maxLineBytes = 1 << 20
    private static let systemNames = ["localhost", "localhost.localdomain", "local", "broadcasthost", "0.0.0.0"]

    private let isAllowlist: Bool
    private let plainNames: RuleKind.Scope
    private let byteCount: Int
    private let maxRules: Int
    private var builders: [(kind: RuleKind, builder: HostsIndex.Builder)] = []
    private var skipped: SkippedEntries
    private var name = HostName()
    private var line = 1
    /// The start of a line that continues in the next chunk.
    private var pending: [UInt8] = []
    private var ruleCount = 0
    /// Whether the file starts with an HTML tag. A line of such a page may look like a domain.
    private var isWebPage = false

    /// - Parameters:
    ///   - plainNames: What a line with only a name matches. Lists disagree about that.
    ///   - byteCount: The size of the file, if it is known.
    init(
        path: String, isAllowlist: Bool, plainNames: RuleKind.Scope = .nameAndSubdomains, byteCount: Int = 0,
        maxRules: Int = HostsIndex.Builder.defaultMaxNames
    ) {
        self.isAllowlist = isAllowlist
        self.plainNames = plainNames
        self.byteCount = byteCount
        self.maxRules = maxRules
        skipped = SkippedEntries(path: path)
    }

    mutating func parse(_ text: [UInt8]) {
        var (start, position) = (0, 0)
        while position < text.count {
            if text[position] == 0x0A {
                if pending.isEmpty {
                    parseLine(text[start..<position])
                } else {
                    parseLine((pending + text[start..<position])[...])
                    pending = []
                }
                start = position + 1
                line += 1
            }
            position += 1
        }
        pending += text[start...].prefix(Self.maxLineBytes + 1 - pending.count)
    }

    consuming func finish() -> HostsFile {
        let last = pending
        parseLine(last[...])
        var indexes: [HostsIndex] = []
        while !builders.isEmpty { indexes.append(builders.removeFirst().builder.finish()) }
        return HostsFile(indexes: indexes, skipped: skipped, hasValidEntry: ruleCount > 0)
    }

    // MARK: Lines

    private mutating func parseLine(_ text: Text) {
        var rest = text
        guard text.count <= Self.maxLineBytes else {
            return skip(text.prefix(100), expected: "lines of at most \(Self.maxLineBytes) bytes")
        }
        guard let first = rest.removeField(), !first.isComment else { return }
        if ruleCount == 0, skipped.count == 0, first.first == UInt8(ascii: "<") { isWebPage = true }
        let entry = text[first.startIndex...]
        guard !isWebPage else { return skip(entry, expected: "a list instead of a web page") }
        guard let second = rest.removeField(), !second.isComment else { return parseRule(first) }
        if Self.isBlockingAddress(first) { return parseHostsNames(text[second.startIndex...]) }
        if Self.isHeader(first) { return }
        guard IPAddressText.ipv4(first) != nil || IPAddressText.ipv6(first.prefix { $0 != 0x25 }) != nil else {
            return skip(entry, expected: "one rule per line")
        }
        if Self.isSystemName(second) { return }
        skip(entry, expected: "0.0.0.0 or a loopback address before names, because only --hosts serves addresses")
    }

    /// Whether the field starts the header of an Adblock list, such as `[Adblock Plus 2.0]`.
    private static func isHeader(_ field: Text) -> Bool {
        guard field.first == UInt8(ascii: "[") else { return false }
        let text = String(decoding: field, as: UTF8.self).lowercased()
        return ["[adblock", "[adguard", "[ublock"].contains { text.hasPrefix($0) }
    }

    /// Whether a name belongs to the preamble that many lists have, so that they can replace `/etc/hosts`.
    private static func isSystemName(_ name: Text) -> Bool {
        systemNames.contains { name.equals($0) } || (name.starts(with: "ip6-".utf8) && !name.contains(0x2E))
    }

    /// Whether the text is in 0.0.0.0/8 or 127.0.0.0/8, or is `::`, `::1` or the `0` of compressed lists.
    private static func isBlockingAddress(_ text: Text) -> Bool {
        if let address = IPAddressText.ipv4(text) { return address >> 24 == 0 || address >> 24 == 127 }
        if text.equals("0") || text.equals("::") || text.equals("::1") { return true }
        return IPAddressText.ipv6(text).map { $0.high == 0 && $0.low <= 1 } ?? false
    }

    private mutating func parseHostsNames(_ text: Text) {
        var rest = text.prefix { $0 != UInt8(ascii: "#") }
        while let field = rest.removeField(), !field.isComment {
            // Some lists have wildcards, although hosts files do not.
            if field.starts(with: "*.".utf8) {
                add(field.dropFirst(2), .block, .subdomains, rule: field)
            } else if !Self.isSystemName(field) {
                add(field, .block, .name, rule: field)
            }
        }
    }

    // MARK: Rules

    private mutating func parseRule(_ field: Text) {
        var body = field
        if body.remove(prefix: "address=/") { return parseDnsmasq(body, isAddress: true, rule: field) }
        if body.remove(prefix: "local=/") || body.remove(prefix: "server=/") {
            return parseDnsmasq(body, isAddress: false, rule: field)
        }
        if Self.isHeader(field) { return }
        if let hash = body.firstIndex(of: UInt8(ascii: "#")) {
            // `example.com##.banner` hides an element of a page, and must not block the site.
            if let next = body[(hash + 1)...].first, "#@?$%".utf8.contains(next) {
                return skip(field, expected: "a rule for a domain instead of a page element")
            }
            body = body[..<hash]
        }
        let isException = body.remove(prefix: "@@")
        var isImportant = false
        if let dollar = body.firstIndex(of: UInt8(ascii: "$")), body.first != UInt8(ascii: "/") {
            for modifier in body[(dollar + 1)...].split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
            {
                guard modifier.equals("important") || modifier.equals("all") else {
                    return skip(field, expected: "no modifiers other than $important and $all")
                }
                if modifier.equals("important") { isImportant = true }
            }
            body = body[..<dollar]
        }
        let action: RuleKind.Action =
            isException ? (isImportant ? .exceptImportant : .except) : (isImportant ? .blockImportant : .block)
        parsePattern(body, action, rule: field)
    }

    /// Parses a plain domain, or the pattern of an Adblock rule.
    private mutating func parsePattern(_ pattern: Text, _ action: RuleKind.Action, rule: Text) {
        var domain = pattern
        let hasAnchor = domain.remove(prefix: "||")
        let isExact = !hasAnchor && (domain.remove(prefix: "|") || domain.remove(prefix: "://"))
        let hasWildcard = domain.remove(prefix: "*.") || domain.remove(prefix: ".")
        if domain.last == UInt8(ascii: "|") { domain = domain.dropLast() }
        if domain.last == UInt8(ascii: "^") { domain = domain.dropLast() }
        let hasEnd = domain.endIndex < pattern.endIndex
        guard !domain.contains(UInt8(ascii: "/")) else {
            return skip(rule, expected: "a domain instead of a URL or a regular expression")
        }
        if let expected = name.encode(domain) { return skip(rule, expected: expected) }
        // `||ads.` and `-ads.com^` match parts of names. A single word, as in an error message, is not a domain.
        let isPartial = domain.first == 0x2D || (!hasEnd && (hasAnchor || isExact) && domain.last == 0x2E)
        let isTopLevel = hasEnd ? hasAnchor || isExact || hasWildcard : pattern.first == UInt8(ascii: "*")
        guard !isPartial, !name.isSingleLabel || isTopLevel else {
            return skip(rule, expected: "a whole domain, such as example.com or ||com^")
        }
        let suffix: Text = rule[domain.endIndex...]
        let isPlain: Bool = domain.startIndex == rule.startIndex && (suffix.isEmpty || suffix.isComment)
        if isPlain { return addName(action, plainNames, rule: rule) }
        // In a list of domains, `*.example.com` includes example.com, whereas in an Adblock rule it does not.
        let isBelow = hasWildcard && (hasAnchor || isExact || hasEnd)
        addName(action, isBelow ? .subdomains : isExact ? .name : .nameAndSubdomains, rule: rule)
    }

    /// Parses `DOMAIN/[DOMAIN/...]TARGET`, the value of dnsmasq's `address`, `local` and `server` options.
    private mutating func parseDnsmasq(_ value: Text, isAddress: Bool, rule: Text) {
        guard let slash = value.lastIndex(of: UInt8(ascii: "/")) else {
            return skip(rule, expected: "a slash after the domain")
        }
        let target = value[(slash + 1)...]
        // `#` means 0.0.0.0 and `::` as an address, and the default upstreams as a server.
        let isDefault = target.equals("#")
        guard target.isEmpty || isDefault || target.equals("0.0.0.0") || (isAddress && Self.isBlockingAddress(target))
        else { return skip(rule, expected: "a rule that blocks, such as address=/example.com/0.0.0.0") }
        for var domain in value[..<slash].split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
            let isBelow = domain.remove(prefix: "*.")
            _ = domain.remove(prefix: ".")
            add(
                domain, isDefault && !isAddress ? .except : .block, isBelow ? .subdomains : .nameAndSubdomains,
                response: target.isEmpty ? .nxDomain : .unspecifiedAddress, rule: rule)
        }
    }

    // MARK: Results

    private mutating func add(
        _ domain: Text, _ action: RuleKind.Action, _ scope: RuleKind.Scope,
        response: BlockResponse = .unspecifiedAddress, rule: Text
    ) {
        if let expected = name.encode(domain) { return skip(rule, expected: expected) }
        addName(action, scope, response: response, rule: rule)
    }

    /// Adds a rule for the name that was encoded last.
    private mutating func addName(
        _ action: RuleKind.Action, _ scope: RuleKind.Scope, response: BlockResponse = .unspecifiedAddress, rule: Text
    ) {
        guard ruleCount < maxRules else { return skip(rule, expected: "at most \(maxRules) rules in a file") }
        let kind = RuleKind(action: isAllowlist ? .allow : action, scope: scope, response: response)
        let position = builders.firstIndex { $0.kind == kind } ?? builders.count
        if position == builders.count {
            // Only the ordinary rules are numerous enough to reserve memory for.
            let size = kind.action == .block ? byteCount : 0
            builders.append((kind, HostsIndex.Builder(path: skipped.path, byteCount: size, ruleKind: kind)))
        }
        // This cannot fail: `maxRules` is within the builder's limit, and every name gets the same address.
        try? builders[position].builder.add(name.wire, address: HostsAddress(ipv4: 0), line: line)
        ruleCount += 1
    }

    private mutating func skip(_ rule: Text, expected: String) {
        skipped.add(rule, line: line, "cannot be applied", expected: expected)
    }
}

extension ArraySlice<UInt8> {
    /// Whether a field starts a comment: `#` in most lists, `!` in Adblock syntax and `;` in a few others.
    fileprivate var isComment: Bool { first == 0x23 || first == 0x21 || first == 0x3B }

    fileprivate func equals(_ text: String) -> Bool { count == text.utf8.count && elementsEqual(text.utf8) }

    /// Removes a prefix, and returns whether it was present.
    fileprivate mutating func remove(prefix: String) -> Bool {
        guard starts(with: prefix.utf8) else { return false }
        self = dropFirst(prefix.utf8.count)
        return true
    }

    /// Removes and returns the next field. Spaces, no-break spaces and control characters separate fields.
    fileprivate mutating func removeField() -> ArraySlice<UInt8>? {
        var (start, end) = (startIndex, startIndex)
        while end < endIndex {
            let byte = self[end]
            let width = byte <= 0x20 ? 1 : byte == 0xC2 && end + 1 < endIndex && self[end + 1] == 0xA0 ? 2 : 0
            if width > 0, end > start { break }
            end += Swift.max(width, 1)
            if width > 0 { start = end }
        }
        defer { self = self[end...] }
        return end > start ? self[start..<end] : nil
    }
}
