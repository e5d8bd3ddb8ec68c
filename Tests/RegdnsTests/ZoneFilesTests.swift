import DNSServer
import DNSWire
import Files
import Foundation
import Glibc
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSZones
@testable import regdns

/// Tests zone files behind links, in swapped directories, with BIND-style names, and with errors.
@Suite("Zone files")
struct ZoneFilesTests {
    /// Returns a zone without `$ORIGIN`, so its name comes from the file name or a flag. Two-digit hosts give texts of
    /// equal length.
    static func zone(www host: Int) -> String {
        "$TTL 60\n@ IN SOA ns1 host 1 2 3 4 5\n@ IN NS ns1\nns1 IN A 192.0.2.1\nwww IN A 192.0.2.\(host)\n"
    }

    /// Creates directories with one zone file each.
    private static func make(_ folders: KeyValuePairs<String, Int>, in parent: TemporaryFolder) throws {
        for (path, host) in folders {
            try FileManager.default.createDirectory(
                atPath: "\(parent.path)/\(path)", withIntermediateDirectories: true)
            _ = try parent.write("\(path)/example.test.zone", zone(www: host))
        }
    }

    private static func makeFolder(_ name: String, in parent: TemporaryFolder) throws {
        try FileManager.default.createDirectory(
            atPath: "\(parent.path)/\(name)", withIntermediateDirectories: false)
    }

    /// Renames a file or directory, replacing the destination.
    private static func move(_ old: String, to new: String, in parent: TemporaryFolder) throws {
        let result = unsafe rename("\(parent.path)/\(old)", "\(parent.path)/\(new)")
        try #require(result == 0)
    }

    private static func makePipe(_ name: String, in parent: TemporaryFolder) throws {
        let result = unsafe mkfifo("\(parent.path)/\(name)", 0o600)
        try #require(result == 0)
    }

    private static func link(_ name: String, to target: String, in parent: TemporaryFolder) throws {
        try FileManager.default.createSymbolicLink(atPath: "\(parent.path)/\(name)", withDestinationPath: target)
    }

    // MARK: Changes

    /// A way of changing a zone file's contents.
    enum Swap: String, CaseIterable, Sendable {
        /// Like a Kubernetes ConfigMap: `example.test.zone` links to `..data/example.test.zone`, and `..data` is
        /// replaced.
        case linkedData
        /// The directory is a link that is replaced, as git-sync does.
        case linkedFolder
        /// The directory is renamed, and another one takes its name.
        case renamedFolder
        /// The file is overwritten in place, and its modification time is restored.
        case sameTime
        /// The file is a link whose target is replaced.
        case linkedFile

        var folder: String { self == .linkedFolder ? "current" : "zones" }

        func prepare(_ directory: TemporaryFolder) throws {
            switch self {
            case .linkedData:
                try ZoneFilesTests.make(["zones/..1": 11, "zones/..2": 22], in: directory)
                try ZoneFilesTests.link("zones/..data", to: "..1", in: directory)
                try ZoneFilesTests.link("zones/example.test.zone", to: "..data/example.test.zone", in: directory)
            case .linkedFolder:
                try ZoneFilesTests.make(["one": 11, "two": 22], in: directory)
                try ZoneFilesTests.link("current", to: "one", in: directory)
            case .renamedFolder: try ZoneFilesTests.make(["zones": 11, "new": 22], in: directory)
            case .sameTime: try ZoneFilesTests.make(["zones": 11], in: directory)
            case .linkedFile:
                try ZoneFilesTests.make(["one": 11, "two": 22], in: directory)
                try ZoneFilesTests.makeFolder("zones", in: directory)
                try ZoneFilesTests.link("zones/db.example.test", to: "../one/example.test.zone", in: directory)
            }
        }

        func happen(_ directory: TemporaryFolder) throws {
            func move(_ old: String, _ new: String) throws { try ZoneFilesTests.move(old, to: new, in: directory) }
            switch self {
            case .linkedData:
                try ZoneFilesTests.link("zones/..new", to: "..2", in: directory)
                try move("zones/..new", "zones/..data")
            case .linkedFolder:
                try ZoneFilesTests.link("next", to: "two", in: directory)
                try move("next", "current")
            case .renamedFolder:
                try move("zones", "old")
                try move("new", "zones")
            case .sameTime:
                let file = directory.path + "/zones/example.test.zone"
                let time = try FileManager.default.attributesOfItem(atPath: file)[.modificationDate]
                let handle = try #require(FileHandle(forWritingAtPath: file))
                try handle.write(contentsOf: Data(ZoneFilesTests.zone(www: 22).utf8))
                try handle.close()
                try FileManager.default.setAttributes([.modificationDate: time as Any], ofItemAtPath: file)
            case .linkedFile: try move("two/example.test.zone", "one/example.test.zone")
            }
        }
    }

    @Test("Every kind of change is detected", arguments: Swap.allCases)
    func swaps(swap: Swap) async throws {
        let folder = try TemporaryFolder()
        try swap.prepare(folder)
        let server = try await RunningServer(["--zones", "\(folder.path)/\(swap.folder)"])
        #expect(try await server.run("lookup", "www.example.test").output == "192.0.2.11\n")
        try swap.happen(folder)
        try await server.answers("www.example.test", "192.0.2.22\n")
    }

    @Test("Included files are watched, even if they are missing at first")
    func includedFiles() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("example.test.zone", Self.zone(www: 11) + "$INCLUDE more\n")
        let server = try await RunningServer(["--zones", folder.path])
        #expect(try await server.degraded().contains("\(file):6: "))
        _ = try folder.write("more", "more IN A 192.0.2.1\n")
        try await server.answers("more.example.test", "192.0.2.1\n")
        _ = try folder.write("more", "more IN A 192.0.2.2\n")
        try await server.answers("more.example.test", "192.0.2.2\n")
    }

    @Test("Zones stay loaded when the directory disappears or is replaced by an empty one")
    func folderAway() async throws {
        let folder = try TemporaryFolder()
        try Self.make(["zones": 11], in: folder)
        let server = try await RunningServer(["--zones", folder.path + "/zones"])
        try Self.move("zones", to: "away", in: folder)
        _ = try await server.process.error(
            containing: "zones: does not exist; still serving the previously loaded zones")
        try Self.makeFolder("zones", in: folder)
        _ = try await server.process.error(containing: "was replaced by a directory without zone files")
        #expect(try await server.run("lookup", "www.example.test").output == "192.0.2.11\n")
        #expect(try await server.degraded().contains("was replaced by a directory without zone files"))
        server.process.signal(SIGHUP)
        _ = try await server.process.error(containing: "contains no zone files")
        try await server.answers("www.example.test", "")
    }

    // MARK: Names

    @Test(
        "Files with the common naming conventions are loaded",
        arguments: ["example.test.zone", "db.example.test", "example.test.db", "db.example.test.zone"])
    func names(file: String) async throws {
        let folder = try TemporaryFolder()
        _ = try folder.write(file, Self.zone(www: 11))
        _ = try folder.write(file + "~", Self.zone(www: 22))
        _ = try folder.write("registry.db", "SQLite format 3\0")
        _ = try folder.write("db.192.0.2", "$ORIGIN 2.0.192.in-addr.arpa.\n" + Self.zone(www: 33))
        let server = try await RunningServer(["--zones", folder.path])
        #expect(try await server.run("lookup", "www.example.test").output == "192.0.2.11\n")
        #expect(try await server.run("lookup", "www.2.0.192.in-addr.arpa").output == "192.0.2.33\n")
        #expect(try await server.degraded() == "")
        _ = try await server.process.error(containing: file + "~")
    }

    @Test("Skipped files are reported", arguments: ["serve", "check-config"])
    func skippedFiles(command: String) async throws {
        let folder = try TemporaryFolder()
        _ = try folder.write("example.test", Self.zone(www: 11))
        _ = try folder.write("README", "The SOA record of each zone begins it.\n")
        let expected = [
            "\(folder.path)/example.test: looks like a zone file but is skipped because of its name; rename it to "
                + "example.test.zone, or add --zone NAME=\(folder.path)/example.test",
            "--zones \(folder.path): contains no zone files; name the files NAME.zone, db.NAME or NAME.db, or use "
                + "--zone NAME=FILE",
        ]
        if command == "serve" {
            let server = try await RunningServer(["--zones", folder.path])
            for line in expected { _ = try await server.process.error(containing: line) }
            let degraded = try await server.degraded()
            #expect(expected.allSatisfy(degraded.contains), "\(degraded)")
            #expect(try await server.get("/readyz") == 200)
            _ = try folder.write("db.example.test", Self.zone(www: 22))
            try await server.answers("www.example.test", "192.0.2.22\n")
        } else {
            let result = try await RegdnsProcess.run([command, "--zones", folder.path])
            #expect(result.status == 0)
            #expect(result.errors == expected.map { "regdns: warning: \($0)\n" }.joined())
        }
    }

    @Test("--zone loads a file of any name for several zones, and the directory scan skips it")
    func namedZones() async throws {
        let folder = try TemporaryFolder()
        let file = try folder.write("db.192.0.2", Self.zone(www: 11))
        let server = try await RunningServer([
            "--zones", folder.path, "--zone", "one.test=\(file)", "--zone", "Two.Test.=\(file)",
        ])
        for name in ["www.one.test", "www.two.test"] {
            #expect(try await server.run("lookup", name).output == "192.0.2.11\n")
        }
        #expect(try await server.degraded() == "")
        _ = try folder.write("db.192.0.2", Self.zone(www: 22))
        for name in ["www.one.test", "www.two.test"] { try await server.answers(name, "192.0.2.22\n") }
    }

    @Test("A zone file and its includes may be UTF-16 or contain bytes that are not UTF-8")
    func encodings() throws {
        let folder = try TemporaryFolder()
        let file = folder.path + "/example.test.zone"
        try (Self.zone(www: 1) + "$INCLUDE wide\r\n$INCLUDE raw\r\n").write(
            toFile: file, atomically: false, encoding: .utf16)
        try "wide TXT a\r\n".write(toFile: folder.path + "/wide", atomically: false, encoding: .utf16)
        try Data(Array("raw TXT caf".utf8) + [0xe9]).write(to: URL(filePath: folder.path + "/raw"))
        let source = ZoneSource(file: file, zone: try OwnerName("example.test"))
        var files = WatchedFiles()
        let text = try source.read(&files)
        let records = try source.parse(text, &files).rrsets.filter { $0.type == .txt }.flatMap(\.rdata)
        #expect(records == [[1, 0x61], [4, 0x63, 0x61, 0x66, 0xe9]])
    }

    // MARK: Broken files

    /// Files that cannot be served, with the message that `check-config` and the log give for each.
    static let broken: [(make: @Sendable (TemporaryFolder) throws -> Void, why: String)] = [
        ({ _ = try $0.write("bad.test.zone", zone(www: 300)) }, "bad.test.zone:5: A data is '192.0.2.300', expected "),
        ({ try link("bad.test.zone", to: "nowhere", in: $0) }, "bad.test.zone: is a link to nowhere, which does not "),
        ({ try makePipe("bad.test.zone", in: $0) }, "bad.test.zone: is a pipe, not a regular file"),
        ({ _ = try $0.write("db.any", "$ORIGIN bad.test.\n" + zone(www: 1) + "www CNAME a\n") }, "db.any:7: "),
        ({ _ = try $0.write("bad.test.zone", "$ORIGIN bad.test\n" + zone(www: 1)) }, "bad.test.zone:1: $ORIGIN is "),
    ]

    @Test("An invalid file affects only its own zone", arguments: ZoneFilesTests.broken.indices)
    func brokenAtStart(index: Int) async throws {
        let folder = try TemporaryFolder()
        _ = try folder.write("good.test.zone", Self.zone(www: 11))
        let (make, why) = Self.broken[index]
        try make(folder)
        let checked = try await RegdnsProcess.run(["check-config", "--zones", folder.path])
        #expect(checked.status == 2)
        #expect(checked.errors.contains(why), "\(checked.errors)")

        let server = try await RunningServer(["--zones", folder.path])
        #expect(try await server.run("lookup", "www.good.test").output == "192.0.2.11\n")
        #expect(try await server.run("lookup", "www.bad.test").errors.contains("SERVFAIL"))
        #expect(try await server.get("/readyz") == 200)
        let degraded = try await server.degraded()
        #expect(degraded.contains(why) && degraded.contains("bad.test. get SERVFAIL"), "\(degraded)")

        for name in ["bad.test.zone", "db.any"] {
            try? FileManager.default.removeItem(atPath: "\(folder.path)/\(name)")
        }
        _ = try folder.write("bad.test.zone", Self.zone(www: 22))
        try await server.answers("www.bad.test", "192.0.2.22\n")
        #expect(try await server.degraded() == "")
        // The last valid version stays loaded. Without the rename, a scan could report the empty file instead.
        try Self.zone(www: 300).write(toFile: "\(folder.path)/bad.test.zone", atomically: true, encoding: .utf8)
        _ = try await server.process.error(containing: "; still serving the previous version of the zone")
        #expect(try await server.run("lookup", "www.bad.test").output == "192.0.2.22\n")
        #expect(try await server.degraded().contains("bad.test.zone:5: "))
    }

    @Test("Files with an unknown, unexpected or duplicate zone are reported")
    func unclearFiles() async throws {
        let folder = try TemporaryFolder()
        let address = try folder.write("db.192.168.1", Self.zone(www: 11))
        let other = try folder.write("other", "$ORIGIN other.test.\n" + Self.zone(www: 11))
        _ = try folder.write("example.test.zone", Self.zone(www: 11))
        let second = try folder.write("example.test.db", Self.zone(www: 22))
        let server = try await RunningServer([
            "--zones", folder.path, "--zone", "named.test=\(other)", "--zone", "gone.test=\(folder.path)/gone",
        ])
        for line in [
            "\(address): cannot determine the zone from the file name, and there is no $ORIGIN; the file is not loaded",
            "\(other): contains the zone other.test., expected named.test.; the file is not loaded, "
                + "so queries for named.test. get SERVFAIL",
            "\(folder.path)/gone: does not exist; the file is not loaded, so queries for gone.test. get SERVFAIL",
            "zone example.test. is already defined in \(second); the file is not loaded",
        ] {
            _ = try await server.process.error(containing: line)
            #expect(try await server.degraded().contains(line))
        }
        #expect(try await server.run("lookup", "www.example.test").output == "192.0.2.22\n")
        // The other file for the zone takes over.
        try FileManager.default.removeItem(atPath: second)
        try await server.answers("www.example.test", "192.0.2.11\n")
    }

    @Test("A CNAME that conflicts with an instance blocks a reload but not a restart")
    func aliasBesideRegistration() async throws {
        let folder = try TemporaryFolder()
        let flags = ["--zones", folder.path + "/zones", "--data-dir", folder.path + "/data"]
        try Self.make(["zones": 11], in: folder)
        let first = try await RunningServer(flags)
        _ = try await first.run("add", "web", "10.0.0.1:80", "--id", "w", "--lease", "10m")
        let file = try folder.write("zones/skydns.local.zone", Self.zone(www: 22) + "w.web CNAME www\n")
        let line = "\(file): CNAME w.web.skydns.local. conflicts with a registered instance of the same name; "
        _ = try await first.process.error(containing: line + "the file is not loaded, so queries for skydns.local. ")
        #expect(try await first.run("lookup", "web.skydns.local").output == "10.0.0.1\n")
        first.process.signal(SIGTERM)
        _ = try await first.process.end()

        let second = try await RunningServer(flags)
        #expect(try await second.degraded() == line + "serving the zone anyway")
        #expect(try await second.run("lookup", "www.skydns.local").output == "192.0.2.22\n")
        #expect(try await second.run("delete", "web/w").status == 0)
        _ = try await eventually("nothing is wrong") { () -> Bool? in
            try await second.degraded().isEmpty ? true : nil
        }
    }

    @Test(
        "Invalid --zone values exit with status 2",
        arguments: ["example.test", "=file", "a..b=file", "a.test=x,A.test.=y"])
    func wrongValues(text: String) async throws {
        let result = try await RegdnsProcess.run(["check-config", "--zone", text])
        #expect(result.status == 2)
        #expect(result.errors.hasPrefix("regdns: --zone: "), "\(result.errors)")
    }
}

extension RunningServer {
    /// Waits until an A query for `name` returns `expected`.
    fileprivate func answers(_ name: String, _ expected: String) async throws {
        _ = try await eventually("\(name) is \(expected)") { () -> Bool? in
            try await run("lookup", name).output == expected ? true : nil
        }
    }

    /// Returns the zone degradations from `regdns status`, one per line.
    fileprivate func degraded() async throws -> String {
        let status = try JSONValue.parse(Array(try await run("status", "--output", "json").output.utf8))
        return (status.member("degraded")?.arrayValue ?? []).filter { $0.member("what")?.stringValue == "zones" }
            .compactMap { $0.member("why")?.stringValue }.joined(separator: "\n")
    }
}
