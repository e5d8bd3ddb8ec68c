import Testing

/// Project rules that the compiler does not check. A failure names the file, the line and the rule.
@Suite("Source hygiene")
struct TidyTests {
    // MARK: The import graph

    /// The modules that each module may import, as drawn in ARCHITECTURE.md. The API modules never import each other.
    static let allowedImports: [String: Set<String>] = [
        "Basics": ["Dispatch", "Synchronization"],
        "Cryptography": ["COpenSSL", "Synchronization"],
        "DNSWire": ["Basics"],
        "JSON": ["Basics"],
        "RegistryStore": [
            "JSON", "Basics", "Cryptography", "DNSWire", "DequeModule", "Glibc", "Swift", "Synchronization",
        ],
        "DNSClient": ["DNSWire", "NIOCore", "NIOPosix"],
        "DNSServer": [
            "Basics", "CDatagram", "CXDP", "DNSClient", "DNSWire", "RegistryStore", "DequeModule", "Dispatch", "Glibc",
            "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOPosix", "ServiceLifecycle", "Synchronization",
        ],
        "Persistence": [
            "CSQLite", "Basics", "RegistryStore", "Dispatch", "Glibc", "Logging", "Synchronization",
        ],
        "Tokens": ["JSON", "Basics", "Cryptography", "RegistryStore"],
        "HTTPServer": [
            "JSON", "Basics", "RegistryStore", "FoundationEssentials", "Glibc", "Logging", "NIOCore", "NIOHTTP1",
            "NIOPosix",
            "ServiceLifecycle", "Synchronization",
        ],
        "HTTPClient": ["Basics", "TLS", "NIOCore", "NIOHTTP1", "NIOPosix", "Synchronization"],
        "RegistryClient": [
            "JSON", "Basics", "HTTPClient", "TLS", "NIOCore", "NIOHTTP1", "ServiceLifecycle", "Synchronization",
        ],
        "HTTPAdmin": ["JSON", "Basics", "HTTPServer", "RegistryStore", "FoundationEssentials", "Synchronization"],
        "XML": [],
        "Eureka": ["JSON", "Basics", "HTTPServer", "RegistryStore", "XML", "DequeModule", "Synchronization"],
        "Consul": ["JSON", "Basics", "HTTPServer", "RegistryStore", "Synchronization"],
        "Dashboard": ["JSON", "Basics", "HTTPServer", "RegistryStore", "Synchronization"],
        "GRPC": [
            "Basics", "Logging", "NIOConcurrencyHelpers", "NIOCore", "NIOHPACK", "NIOPosix",
            "Synchronization",
        ],
        "TLS": ["COpenSSL", "NIOCore", "Synchronization"],
        "EtcdMessages": ["SwiftProtobuf"],
        "EtcdStore": [
            "Basics", "EtcdMessages", "GRPC", "RegistryStore", "DequeModule", "FoundationEssentials", "Logging",
            "NIOCore", "SwiftProtobuf", "Synchronization",
        ],
        "RESP": ["Basics", "DequeModule", "NIOCore", "NIOPosix", "Synchronization"],
        "Catalogs": ["JSON", "Basics", "RegistryStore", "YAML", "Logging", "Synchronization"],
        "Publishing": [
            "JSON", "Basics", "Catalogs", "HTTPClient", "RegistryStore", "TLS", "Logging", "NIOHTTP1",
            "Synchronization",
        ],
        "RedisStore": ["JSON", "Basics", "DNSWire", "RESP", "RegistryStore", "Logging", "Synchronization"],
        "EtcdAPI": [
            "JSON", "EtcdMessages", "GRPC", "Basics", "HTTPServer", "RegistryStore", "FoundationEssentials", "NIOCore",
            "NIOPosix", "ServiceLifecycle", "SwiftProtobuf", "Synchronization",
        ],
        "Memberlist": ["Basics", "Cryptography", "Glibc"],
        "Replication": [
            "Cryptography", "DNSClient", "DNSWire", "Memberlist", "Basics", "RegistryStore", "TextFiles", "DequeModule",
            "FoundationEssentials", "Dispatch", "Logging", "NIOCore", "NIOPosix", "Synchronization",
        ],
        "TextFiles": ["FoundationEssentials", "Glibc"],
        "Backup": ["Basics", "Cryptography", "JSON"],
        "YAML": ["CYAML"],
        "regdns": [
            "JSON", "Basics", "Consul", "DNSClient", "DNSWire", "RegistryStore", "DNSServer", "Catalogs", "GRPC",
            "HTTPAdmin", "HTTPClient", "HTTPServer", "EtcdAPI", "EtcdStore", "Eureka", "Cryptography", "Memberlist",
            "Dashboard", "Persistence",
            "Backup", "Publishing", "RegistryClient", "Replication",
            "TLS", "Tokens", "RESP", "RedisStore", "TextFiles", "YAML",
            "ArgumentParser", "Configuration", "Dispatch", "FoundationEssentials", "Glibc", "Logging", "NIOCore",
            "NIOHTTP1", "NIOPosix", "ServiceLifecycle", "Subprocess", "Synchronization", "SystemPackage", "UnixSignals",
        ],
    ]

    @Test("Modules import only what the graph allows", arguments: SourceTree.sources)
    func imports(file: SourceTree.File) {
        guard let allowed = Self.allowedImports[file.module] else {
            Issue.record("\(file): the module \(file.module) is not in the table")
            return
        }
        for (number, name) in Self.imports(of: file) where !allowed.contains(name) {
            Issue.record("\(file):\(number): \(file.module) must not import \(name)")
        }
    }

    /// The imported modules with their line numbers.
    static func imports(of file: SourceTree.File) -> [(line: Int, module: String)] {
        let kinds: Set<Substring> = ["struct", "class", "enum", "protocol", "func", "let", "var", "typealias"]
        return CodeText.code(file.text).split(separator: "\n", omittingEmptySubsequences: false).enumerated()
            .compactMap { index, line in
                let words = line.split(separator: " ")
                guard let place = words.firstIndex(of: "import"),
                    words[..<place].allSatisfy({
                        $0.hasPrefix("@") || ["public", "package", "internal", "private"].contains($0)
                    })
                else { return nil }
                let rest = words[(place + 1)...].drop { kinds.contains($0) }
                return rest.first.flatMap { $0.split(separator: ".").first }.map { (index + 1, String($0)) }
            }
    }

    // MARK: Sizes

    static let maxFileLines = 500
    static let maxLineLength = 120

    @Test("Files stay within the line count limit", arguments: SourceTree.sources + SourceTree.tests)
    func fileLength(file: SourceTree.File) {
        let count = file.lines.count - (file.text.hasSuffix("\n") ? 1 : 0)
        #expect(count <= Self.maxFileLines, "\(file): split it by topic")
    }

    @Test("Lines stay within the column limit", arguments: SourceTree.sources + SourceTree.tests)
    func lineLength(file: SourceTree.File) {
        let long = file.lines.enumerated().filter { $0.element.count > Self.maxLineLength }.map { $0.offset + 1 }
        #expect(long.isEmpty, "\(file): longer than \(Self.maxLineLength) columns: lines \(long)")
    }

    // MARK: Unsafe code

    /// The only files that may contain unsafe code. Each must justify it in a SAFETY comment.
    static let unsafeFiles: Set<String> = [
        "Sources/Support/Cryptography/AESGCM.swift",
        "Sources/Support/Cryptography/HKDF.swift",
        "Sources/Support/Cryptography/HashFunction.swift",
        "Sources/Support/Cryptography/KeyHandle.swift",
        "Sources/Support/Cryptography/SecretBytes.swift",
        "Sources/Support/Cryptography/SignatureKeys.swift",
        "Sources/DNS/DNSServer/Answer/AnswerEngine+Cold.swift",
        "Sources/DNS/DNSServer/Answer/AnswerEngine+Writing.swift",
        "Sources/DNS/DNSServer/Answer/AnswerEngine.swift",
        "Sources/DNS/DNSServer/Forward/ForwardCache.swift",
        "Sources/DNS/DNSServer/Transport/DatagramTransport.swift",
        "Sources/DNS/DNSServer/Transport/DeferredAnswers.swift",
        "Sources/DNS/DNSServer/Transport/EngineBox+Stream.swift",
        "Sources/DNS/DNSServer/Transport/EngineBox.swift",
        "Sources/DNS/DNSServer/Transport/Syscalls.swift",
        "Sources/DNS/DNSServer/Transport/TCPConnection.swift",
        "Sources/DNS/DNSServer/Transport/TapRing.swift",
        "Sources/DNS/DNSServer/Transport/UDPWorker.swift",
        "Sources/DNS/DNSServer/Transport/XDPInterface.swift",
        "Sources/DNS/DNSServer/Transport/XDPSocket.swift",
        "Sources/DNS/DNSServer/View/AnswerBlock+Sole.swift",
        "Sources/DNS/DNSServer/View/AnswerBlock.swift",
        "Sources/DNS/DNSServer/View/SynthesizedNames.swift",
        "Sources/DNS/DNSServer/View/DNSView.swift",
        "Sources/DNS/DNSServer/View/Epochs.swift",
        "Sources/DNS/DNSServer/View/FixedNames.swift",
        "Sources/DNS/DNSServer/View/NameHash.swift",
        "Sources/DNS/DNSServer/View/NameNode.swift",
        "Sources/DNS/DNSServer/View/NamePages.swift",
        "Sources/DNS/DNSServer/View/NameTable.swift",
        "Sources/DNS/DNSServer/View/NegativeTemplate.swift",
        "Sources/DNS/DNSServer/View/RawBlock.swift",
        "Sources/DNS/DNSServer/View/ServedZone.swift",
        "Sources/DNS/DNSServer/View/ViewTree.swift",
        "Sources/DNS/DNSServer/View/ZoneReader.swift",
        "Sources/DNS/DNSServer/View/ZoneTable.swift",
        "Sources/DNSWire/Message/RawSpan+UnsafeLoads.swift",
        "Sources/Storage/Persistence/DurableFile.swift",
        "Sources/Storage/Persistence/FileCalls.swift",
        "Sources/Storage/Persistence/SQLite/SQLiteDatabase.swift",
        "Sources/RegistryStore/Core/LeaseDeadlines.swift",
        "Sources/RegistryStore/Index/ByteOrder.swift",
        "Sources/RegistryStore/Index/TreeNode.swift",
        "Sources/RegistryStore/Model/Entry.swift",
        "Sources/RegistryStore/Model/InstanceRecord.swift",
        "Sources/RegistryStore/RegistryClock+System.swift",
        "Sources/Networking/TLS/Certificate.swift",
        "Sources/Networking/TLS/TLSContext.swift",
        "Sources/Networking/TLS/TLSSession.swift",
        "Sources/Support/TextFiles/TextFile.swift",
        "Sources/Support/YAML/YAMLEvents.swift",
        "Sources/regdns/Output/TerminalDevice.swift",
        "Sources/regdns/Serve/Manager/ServiceManagerSyscalls.swift",
        "Sources/regdns/Serve/ProcessLimits.swift",
        "Sources/regdns/Transfer/StreamFile.swift",
    ]

    @Test("Unsafe code appears only in the listed files", arguments: SourceTree.sources)
    func unsafeCode(file: SourceTree.File) {
        let words = ["unsafe", "@unchecked", "nonisolated(unsafe)"]
        let code = CodeText.code(file.text)
        let hits = code.split(separator: "\n", omittingEmptySubsequences: false).enumerated().filter { _, line in
            words.contains { Self.hasWord($0, in: line) } || line.contains("Unsafe")
        }
        if Self.unsafeFiles.contains(file.path) {
            #expect(file.text.contains("SAFETY"), "\(file): says nowhere why its unsafe code is sound")
        } else {
            #expect(hits.isEmpty, "\(file): unsafe code in an unlisted file: lines \(hits.map { $0.offset + 1 })")
        }
    }

    @Test("Listed unsafe files exist and need to be listed")
    func unsafeList() {
        for path in Self.unsafeFiles {
            let code = SourceTree.sources.first { $0.path == path }.map { CodeText.code($0.text).lowercased() } ?? ""
            #expect(code.contains("unsafe") || code.contains("@unchecked"), "\(path)")
        }
    }

    // MARK: Traps

    /// The number of force unwraps, forced casts and forced tries allowed in `Sources`. Raise it only for a checked
    /// invariant that is explained in a comment.
    static let forceUnwrapsAllowed = 0

    @Test("The number of force unwraps does not grow")
    func forceUnwraps() {
        let found = SourceTree.sources.flatMap { file in
            Self.forceUnwraps(in: CodeText.code(file.text)).map { "\(file):\($0)" }
        }
        #expect(found.count <= Self.forceUnwrapsAllowed, "\(found.joined(separator: ", "))")
    }

    /// Line numbers of `x!`, `as!` and `try!` in code without comments and strings.
    static func forceUnwraps(in code: String) -> [Int] {
        code.split(separator: "\n", omittingEmptySubsequences: false).enumerated().flatMap { index, line -> [Int] in
            let bytes = Array(line.utf8)
            return bytes.indices.compactMap { place in
                guard bytes[place] == UInt8(ascii: "!"), place > 0, Self.endsExpression(bytes[place - 1]) else {
                    return nil
                }
                let next = place + 1 < bytes.count ? bytes[place + 1] : UInt8(ascii: " ")
                return next == UInt8(ascii: "=") ? nil : index + 1
            }
        }
    }

    private static func endsExpression(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: ")"), UInt8(ascii: "]"),
            UInt8(ascii: "}"), UInt8(ascii: "?"):
            true
        default: false
        }
    }

    @Test(
        "The force unwrap detector counts correctly",
        arguments: [
            ("a!", 1), ("f()![0]!", 2), ("a != b", 0), ("!a", 0), ("try! f()", 1), ("x as! Y", 1), ("a! == b", 1),
            ("(!a)", 0), ("#if !DEBUG", 0),
        ])
    func finder(code: String, count: Int) {
        #expect(Self.forceUnwraps(in: code).count == count)
    }

    // MARK: Words

    /// Markers of unfinished work. They are concatenated so that this file does not match them.
    static let forbiddenWords = [
        "TO" + "DO", "FIX" + "ME", "X" + "XX", "not " + "implemented", "place" + "holder implementation",
    ]

    @Test("No file contains a marker of unfinished work")
    func words() {
        let folders = ["Sources", "Tests", "scripts", "zones", ".ci", "Benchmarks", "Fuzz"]
        var files = folders.flatMap {
            SourceTree.files(below: $0, ending: [".swift", ".c", ".h", ".sh", ".py", ".md", ".zone", "run"])
        }
        files += SourceTree.files(below: ".", ending: [".md", "Makefile"]).filter { !$0.path.contains("/") }
        for file in files {
            for (index, line) in file.lines.enumerated() {
                for word in Self.forbiddenWords where line.contains(word) {
                    Issue.record("\(file):\(index + 1): \(word)")
                }
            }
        }
    }

    @Test("Product code does not call fatalError", arguments: SourceTree.sources)
    func traps(file: SourceTree.File) {
        for (index, line) in CodeText.code(file.text).split(separator: "\n", omittingEmptySubsequences: false)
            .enumerated()
        where line.contains("fatal" + "Error(") {
            Issue.record("\(file):\(index + 1): throw instead")
        }
    }

    private static func hasWord(_ word: String, in line: Substring) -> Bool {
        line.split { !($0.isLetter || $0.isNumber || $0 == "@" || $0 == "_" || $0 == "(" || $0 == ")") }
            .contains { $0 == word || (word == "nonisolated(unsafe)" && $0.contains(word)) }
    }
}
