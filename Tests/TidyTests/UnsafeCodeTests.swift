import Testing

/// Confines unsafe code to a reviewed list of files.
@Suite("Unsafe code")
struct UnsafeCodeTests {
    /// The names of the only files that may contain unsafe code. Each must justify it in a SAFETY comment.
    static let allowedFiles: Set<String> = [
        "AESGCM.swift",
        "AcceptedAuthorization.swift",
        "AnswerBlock+Sole.swift",
        "AnswerBlock.swift",
        "AnswerEngine+Finishing.swift",
        "AnswerEngine+Hosts.swift",
        "AnswerEngine+Locality.swift",
        "AnswerEngine+Prefetching.swift",
        "AnswerEngine+Selecting.swift",
        "AnswerEngine+Signed.swift",
        "AnswerEngine+SlowPath.swift",
        "AnswerEngine+Synthesized.swift",
        "AnswerEngine+Writing.swift",
        "AnswerEngine+Zones.swift",
        "AnswerEngine.swift",
        "BacklogResponses.swift",
        "Asset.swift",
        "ByteOrder.swift",
        "ByteRing.swift",
        "Certificate.swift",
        "CertificateAuthority.swift",
        "CertificateBundle.swift",
        "ChildProgram.swift",
        "CompressedBytes.swift",
        "DNSView+Resolving.swift",
        "DNSView.swift",
        "DatagramTransport.swift",
        "DurableFile.swift",
        "EngineBox+Counting.swift",
        "EngineBox+Stream.swift",
        "EngineBox.swift",
        "Entry.swift",
        "Epochs.swift",
        "FileCalls.swift",
        "FileOwner.swift",
        "FileTransaction.swift",
        "FixedNames.swift",
        "ForwardCache.swift",
        "ForwarderSyscalls.swift",
        "Gzip.swift",
        "HKDF.swift",
        "HTTP2Session.swift",
        "HashFunction.swift",
        "InstanceRecord.swift",
        "JSONWriter+Strings.swift",
        "KeyHandle.swift",
        "LeaseDeadlines.swift",
        "ListenSocket.swift",
        "LocalAnswer.swift",
        "LookupFilter.swift",
        "NameFamily.swift",
        "NameHash.swift",
        "NameNode.swift",
        "NamePages.swift",
        "NameTable.swift",
        "NegativeTemplate.swift",
        "OpenAPIHandler.swift",
        "PacketSyscalls.swift",
        "PrefixRateLimiter.swift",
        "ProcessLimits.swift",
        "ProgramLauncher.swift",
        "ProgramStarter.swift",
        "QueryRecorder.swift",
        "RawBlock.swift",
        "RawSpan+UnsafeLoads.swift",
        "RequestContext.swift",
        "ScopeChanges.swift",
        "SelectionTable.swift",
        "SQLiteDatabase.swift",
        "SecretBytes.swift",
        "ServedZone.swift",
        "SignedTable.swift",
        "ServiceManagerSyscalls.swift",
        "SignatureKeys.swift",
        "StreamFile.swift",
        "SynthesizedNames.swift",
        "Syscalls.swift",
        "ThreadExecutor.swift",
        "SystemResolver.swift",
        "SystemTime.swift",
        "TCPConnector.swift",
        "TLSContext.swift",
        "TLSSession.swift",
        "TapRing.swift",
        "TerminalDevice.swift",
        "TextFile.swift",
        "Tombstone.swift",
        "TreeNode.swift",
        "UDPWorker.swift",
        "ViewTree.swift",
        "XDPInterface.swift",
        "XDPSocket.swift",
        "YAMLEvents.swift",
        "ZoneReader.swift",
        "ZoneTable.swift",
    ]

    /// The product's files with unsafe code, with the numbers of those lines.
    private static let found: [(file: SourceTree.File, lines: [Int])] = zip(SourceTree.sources, SourceTree.code)
        .filter { ["unsafe", "Unsafe", "@unchecked"].contains(where: $1.text.containsBytes) }
        .map { file, code in (file, code.lines.enumerated().filter { isUnsafe($0.element) }.map { $0.offset + 1 }) }
        .filter { !$0.lines.isEmpty }

    private static func isUnsafe(_ line: Substring) -> Bool {
        let words = line.split { !($0.isLetter || $0.isNumber || $0 == "@" || $0 == "_") }
        return words.contains { $0 == "unsafe" || $0 == "@unchecked" || $0.contains("Unsafe") }
    }

    @Test("Unsafe code appears only in the listed files, with a SAFETY comment")
    func confined() {
        for (file, lines) in Self.found {
            if !Self.allowedFiles.contains(file.name) {
                Issue.record("\(file): unsafe code in an unlisted file: lines \(lines)")
            } else if !file.text.containsBytes(of: "SAFETY") {
                Issue.record("\(file): no SAFETY comment explains why the unsafe code is sound")
            }
        }
    }

    @Test("Each listed name matches exactly one file with unsafe code")
    func listIsCurrent() {
        for name in Self.allowedFiles {
            let paths = Self.found.filter { $0.file.name == name }.map(\.file.path)
            #expect(paths.count == 1, "\(name)")
        }
    }
}
