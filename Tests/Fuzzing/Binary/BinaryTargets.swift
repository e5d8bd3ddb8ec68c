/// The targets for DNS, gossip and storage formats.
let binaryTargets: [any FuzzTarget] = [
    TargetGroup(name: "dns-message", parsers: [.dnsWire], parts: [DNSMessagePart(), RecordDataPart()]),
    TargetGroup(
        name: "dns-text", parsers: [.dnsWire, .zoneFiles, .hostsFiles],
        parts: [ZoneFilePart(), RecordTextPart(), NameAndAddressPart(), HostsFilePart()]),
    TargetGroup(
        name: "tsig-update", parsers: [.tsig, .updates], parts: [SignaturePart(), KeyFilePart(), UpdateMessagePart()]),
    TargetGroup(
        name: "cluster", parsers: [.gossip, .syncFrames],
        parts: [GossipPacketPart(), GossipStreamPart(), FramePart(), SyncStreamPart()]),
    TargetGroup(name: "data-file", parsers: [.dataFile], parts: [DataRowsPart(), DamagedFilePart()]),
    TargetGroup(name: "history", parsers: [.history], parts: [HistoryPart()]),
    TargetGroup(
        name: "backup", parsers: [.backups], parts: [BackupEntryPart(), BackupFilePart(), RestoreMessagePart()]),
]

extension Parser {
    fileprivate static let dnsWire = Parser("DNSWire", paths: ["Sources/DNSWire"], minimumCoveragePercent: 95)

    fileprivate static let history = Parser("history", paths: files(in: "Extensions/History", "Storage/RecordBytes"))

    fileprivate static let zoneFiles = Parser("zone-files", paths: ["Sources/Features/DNSZones/Parser"])

    fileprivate static let hostsFiles = Parser(
        "hosts-files",
        paths: files(
            in: "Features/DNSHosts", "HostsParser", "BlocklistParser", "HostName", "Table/HostsIndex+Builder")
            + files(in: "Support/Files", "TextDecoder"))

    fileprivate static let tsig = Parser(
        "TSIG",
        paths: files(
            in: "Extensions/TSIG", "KeyFileLexer", "TSIGKey", "TSIGKeyFile", "TSIGKeyring", "TSIGRecord", "TSIGRequest",
            "TSIGSession"))

    fileprivate static let updates = Parser(
        "updates", paths: files(in: "Features/DNSUpdate", "NameState", "UpdateMessage", "UpdatePlan"))

    fileprivate static let gossip = Parser(
        "gossip",
        paths: ["Sources/Protocols/Memberlist/Wire"]
            + files(in: "Protocols/Memberlist", "Core/SerfDialect", "Security/GossipSecurity", "Security/Sealing"))

    fileprivate static let syncFrames = Parser(
        "sync-frames",
        paths: ["Sources/Replication/Frames"]
            + files(
                in: "Replication", "Sync/SyncCipher", "Sync/SyncHandshake", "Sync/SyncRecordReader",
                "Transport/StreamFrames")
            + files(in: "RegistryStore/Codec", "ByteReader", "RegistrationFormat"))

    fileprivate static let dataFile = Parser(
        "data-file",
        paths: files(
            in: "Features/Persistence/File", "HistoryBytes", "RegistrationBytes", "RegistryFile+HistoryReading",
            "RegistryFile+Reading", "RepeatedWriteTable", "AmendmentTable", "Row")
            + files(in: "RegistryStore/Codec", "ByteReader", "RegistrationFormat"))

    fileprivate static let backups = Parser(
        "backups",
        paths: ["Sources/Features/BackupAPI/Entries"]
            + files(in: "Features/BackupAPI/Formats", "BackupDecoder", "BackupHeader", "RestoreMessages")
            + files(in: "RegistryStore", "Health/HealthCheck+JSON"))
}
