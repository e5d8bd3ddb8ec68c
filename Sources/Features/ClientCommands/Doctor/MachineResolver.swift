import Basics
import DNSClient
import DNSWire
import Files
import FoundationEssentials
import NIOCore
import Settings
import Subprocess

/// The configuration that decides where this machine's lookups go.
struct MachineResolver: Sendable {
    private static let maxFileBytes: Int = 1 << 20
    private static let resolvedSocket: String = "/run/systemd/resolve/io.systemd.Resolve"
    /// In ascending order of precedence.
    private static let systemdFolders: [String] = ["/usr/lib", "/usr/local/lib", "/run", "/etc"].map { $0 + "/systemd" }

    let sources: [HostsSource]
    /// The first source that can send a DNS query: `dns`, or `resolve` if it is installed and systemd-resolved runs.
    let dnsSource: HostsSource?
    let file: ResolvConf
    /// The servers that the C library queries.
    let nameservers: [SocketAddress]
    /// Why the C library ignores resolv.conf, or lines of it.
    private(set) var fileProblems: [String] = []
    /// Whether ordinary users may read resolv.conf.
    let isFilePublic: Bool
    /// Whether resolv.conf is systemd-resolved's list of its own upstreams, which it overwrites.
    let bypassesResolved: Bool
    let writer: ResolvConfWriter?
    /// Whether someone has inserted a nameserver above the writer's comment.
    let isEditedManually: Bool
    let isLinkUnitEnabled: Bool =
        FileStatus("/etc/systemd/system/multi-user.target.wants/regdns-resolved.service") != nil
    let hasNameCache: Bool = FileStatus("/run/nscd/socket") != nil
    let hasIPv6: Bool = ((try? System.interfaceAddresses()) ?? []).contains { $0.protocol == .inet6 && !$0.isLoopback }
    /// Empty if lookups cannot reach systemd-resolved.
    private(set) var scopes: [ResolvedScope] = []

    var usesResolvedModule: Bool { dnsSource?.name == "resolve" }
    /// Every server that a lookup may reach.
    var servers: [SocketAddress] { nameservers + scopes.flatMap(\.servers) }

    /// - Parameter timeout: How long to wait for `resolvectl`.
    init(timeout: Duration) async {
        sources = HostsSource.parse(Self.text("/etc/nsswitch.conf"))
        dnsSource = sources.first {
            $0.name == "dns" || $0.name == "resolve" && SystemResolver.hasModule($0.name) && Self.isResolvedRunning
        }
        var lines: [Substring] = []
        do {
            lines = try TextFile.read(ResolvConf.systemPath, maxBytes: Self.maxFileBytes)
                .split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map {
                    Substring(decoding: $0, as: UTF8.self)
                }
        } catch {
            fileProblems.append("\(ResolvConf.systemPath): \(error.why)")
        }
        for (index, line) in lines.enumerated() {
            guard let reason = Self.whyGlibcIgnores(line) else { continue }
            fileProblems.append("line \(index + 1) is ignored: \(reason)")
            lines[index] = ""
        }
        let named: ResolvConfWriter? = lines.lazy.compactMap(ResolvConfWriter.init(comment:)).first
        writer = named ?? (Self.isDhclientRunning ? .dhclient : nil)
        // The comment of resolvconf comes from a file that the user may edit.
        isEditedManually = named != nil && named != .resolvconf && lines.first?.hasPrefix("nameserver") == true
        let options: String = ProcessEnvironment.environment["RES_OPTIONS"] ?? ""
        file = ResolvConf.parse(lines.joined(separator: "\n") + "\noptions " + options)
        fileProblems += file.ignored.map { "line \($0.line) is ignored: \($0.reason)" }
        nameservers = (file.nameservers.isEmpty ? ResolvConf.parse("nameserver 127.0.0.1") : file).nameservers
        let target: String = URL(filePath: ResolvConf.systemPath).resolvingSymlinksInPath().path
        let mode = (try? FileManager.default.attributesOfItem(atPath: target))?[.posixPermissions] as? UInt
        bypassesResolved = target == "/run/systemd/resolve/resolv.conf"
        isFilePublic = mode.map { $0 & 0o004 != 0 } ?? true
        guard usesResolvedModule || nameservers.contains(where: ResolvConf.isResolvedStub) else { return }
        scopes = await withTimeLimit(timeout) { try await Self.liveScopes() } ?? [Self.configuredScope()]
    }

    /// Returns the number of the first line of /etc/hosts that has `name`.
    static func hostsFileLine(of name: OwnerName) -> Int? {
        let wanted: String = name.textWithoutFinalDot
        return text("/etc/hosts").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).firstIndex {
            line in
            line.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace).dropFirst().contains {
                $0.lowercased() == wanted
            }
        }.map { $0 + 1 }
    }

    /// Covers the lines that `ResolvConf` accepts, or rejects for a less helpful reason.
    static func whyGlibcIgnores(_ line: Substring) -> String? {
        let words: [Substring] = line.split { $0 == " " || $0 == "\t" || $0 == "\u{feff}" }
        guard words.count > 1, ["nameserver", "options", "search", "domain"].contains(words[0]) else { return nil }
        guard line.hasPrefix(words[0]) else { return "'\(words[0])' is not at the start of the line" }
        if line.dropLast().contains("\r") { return "it contains a carriage return" }
        guard words[0] == "nameserver" else { return nil }
        if words[1].hasSuffix("\r") { return "it has a Windows line ending" }
        let hasPort: Bool = words[1].hasPrefix("[") || words[1].count { $0 == ":" || $0 == "#" } == 1
        return hasPort ? "'\(words[1])' has a port, which resolv.conf does not support" : nil
    }

    private static var isDhclientRunning: Bool {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/run")) ?? []).contains {
            $0.hasPrefix("dhclient") && $0.hasSuffix(".pid")
        }
    }

    /// The socket file remains after systemd-resolved has stopped, but the kernel no longer lists it.
    private static var isResolvedRunning: Bool {
        let sockets: [UInt8]? = try? TextFile.read("/proc/net/unix", maxBytes: maxFileBytes)
        return sockets.map { $0.firstRange(of: Array((resolvedSocket + "\n").utf8)) != nil }
            ?? (FileStatus(resolvedSocket) != nil)
    }

    private static func liveScopes() async throws -> [ResolvedScope]? {
        // D-Bus would start a stopped service.
        guard isResolvedRunning, let servers = try await resolvectl("dns"), let domains = try await resolvectl("domain")
        else { return nil }
        return ResolvedScope.parse(servers: servers, domains: domains)
    }

    private static func resolvectl(_ command: String) async throws -> String? {
        let result = try await Subprocess.run(
            .name("resolvectl"), arguments: [command], environment: .inherit.updating(["SYSTEMD_COLORS": "0"]),
            output: .bytes(limit: maxFileBytes), error: .discarded)
        return result.terminationStatus.isSuccess ? String(decoding: result.standardOutput, as: UTF8.self) : nil
    }

    private static func configuredScope() -> ResolvedScope {
        var dropIns: [String: String] = [:]
        for folder in systemdFolders.map({ $0 + "/resolved.conf.d" }) {
            let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
            for name in names where name.hasSuffix(".conf") { dropIns[name] = "\(folder)/\(name)" }
        }
        let paths: [String] = ["/etc/systemd/resolved.conf"] + dropIns.sorted { $0.key < $1.key }.map(\.value)
        return ResolvedScope.parse(configuration: paths.map(text).joined(separator: "\n"))
    }

    /// The resolver also treats a file that it cannot read as empty.
    private static func text(_ path: String) -> String {
        String(decoding: (try? TextFile.read(path, maxBytes: maxFileBytes)) ?? [], as: UTF8.self)
    }
}
