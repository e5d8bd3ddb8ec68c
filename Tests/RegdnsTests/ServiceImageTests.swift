import Foundation
import JSON
import RegdnsTestKit
import RegistryStore
import Settings
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import DockerSource
@testable import regdns

@Suite("Service images")
struct ServiceImageTests {
    // MARK: The configuration

    private static let whole = """
        {
            "NetworkSoftReq": {"RTT": 400}, "NetworkHardReq": {"RTT": 800}, "CpuReq": 2, "MemoryReq": 64,
            "Owner": {"RTT": "of others"},
            "DockerConf": {
                "From": "python:3",
                "Copy": [
                    ["app.py", "."],
                    ["my notes.txt", "notes"]
                ],
                "Run": ["pip install flask"], "Cmd": "python app.py $SERVICE_PORT", "ProxyClientMode": false
            }
        }
        """

    private func config(_ text: String) throws(UserError) -> ServiceConfig {
        try ServiceConfig(path: "conf.json", text: Array(text.utf8))
    }

    private func image(_ text: String, _ proxy: ServiceImage.Proxy? = nil, folder: String = ".") throws -> ServiceImage
    {
        ServiceImage(
            config: try config(text), name: "team/web:1", service: "web:1", folder: folder, proxy: proxy,
            onStep: { _ in }
        )
    }

    @Test("Every configuration field is parsed")
    func reading() throws {
        let config = try config(Self.whole)
        #expect([config.softRTT, config.hardRTT, config.cpu, config.memory] == [400, 800, 2, 64])
        #expect(config.copies.map(\.location) == ["conf.json:7", "conf.json:8"])
        let definition = config.definition(ServiceImage.Hashes(content: "c", docker: "d"))
        #expect(
            ServiceInfo(definition).description
                == #"{"ContentHash":"c","DockerHash":"d","NetworkSoftReq":{"RTT":400},"NetworkHardReq":{"RTT":800},"#
                + #""CpuReq":2,"MemoryReq":64}"#)
    }

    @Test(
        "Missing fields have defaults",
        arguments: ["{}", "null", #"{"dockerconf":{"from":"","copy":null,"RUN":[]},"cpureq":null}"#])
    func defaults(_ text: String) throws {
        let config = try config(text)
        #expect(config.base == "ubuntu:16.04" && config.copies.isEmpty && config.command.isEmpty && config.cpu == 0)
    }

    @Test(
        "Errors name the file and the line",
        arguments: [
            ("{\n \"CpuReq\": 1\n \"MemoryReq\": 2\n}", "conf.json:3: expected ',' or '}' at '\"MemoryReq\": 2'"),
            ("{\n \"CpuReq\": \"two\"}", "conf.json:2: expected an integer at '\"two\"}'"),
            ("{\n \"NetworkSoftReq\": {\n  \"RTT\": 1.5}}", "conf.json:3: expected an integer"),
            ("{\n \"NetworkSoftReq\": 400}", "conf.json:2: expected an object"),
            (
                "{\"DockerConf\": {\r\n \"Copy\": [\r\n  [\"a\", \".\"],\r\n  [\"b\"]]}}",
                "conf.json:4: expected [\"FILE\""
            ),
            ("{\"DockerConf\": {\n \"Copy\": [\n  null]}}", "conf.json:3: expected [\"FILE\""),
            ("{\"DockerConf\": {\"Run\": \"make\"}}", "conf.json:1: expected an array"),
            ("{\"DockerConf\": {\"ProxyClientMode\": 1}}", "conf.json:1: expected true or false"),
            ("", "conf.json:1: expected an object at ''"),
            ("{}\n{}", "conf.json:2: expected the end of the input"),
        ])
    func faults(_ text: String, _ words: String) throws {
        let error = #expect(throws: UserError.self) { try config(text) }
        #expect(error?.description.hasPrefix("regdns: " + words) == true, "\(error?.description ?? "")")
    }

    // MARK: Build context

    private static let settings = """
        ENV PROXY_PORT=4201
        ENV PROXY_IP=127.0.0.1
        ENV SERVICE_PORT=8080
        ENV METRICS_PORT=9010
        ENV P2P_BOOTSTRAPS=
        ENV P2P_PSK=

        """

    @Test("Without a proxy the service's own command runs")
    func alone() throws {
        let rest = """
            COPY app.py .
            COPY ["my notes.txt","notes"]
            RUN pip install flask
            CMD python app.py $SERVICE_PORT

            """
        #expect(try image(Self.whole).dockerfile == "FROM python:3\nWORKDIR /app\n" + Self.settings + rest)
        #expect(try image("{}").dockerfile == "FROM ubuntu:16.04\nWORKDIR /app\n" + Self.settings)
    }

    @Test(
        "A proxy runs next to the service",
        arguments: [
            (
                nil, false,
                "./proxy --configfile conf.json $PROXY_PORT web:1 $PROXY_IP:$SERVICE_PORT $METRICS_PORT"
                    + " > proxy.log 2>&1"
            ),
            (nil, true, "./proxy --configfile conf.json $PROXY_PORT > proxy.log 2>&1"),
            ("./proxy $PROXY_PORT", true, "./proxy $PROXY_PORT"),
        ])
    func proxied(_ command: String?, _ isClient: Bool, _ words: String) throws {
        let image = try image(
            #"{"DockerConf":{"Cmd":"./web","ProxyClientMode":\#(isClient)}}"#,
            ServiceImage.Proxy(path: "/nonexistent", command: command))
        #expect(
            image.dockerfile == "FROM ubuntu:16.04\nWORKDIR /app\nCOPY proxy .\nCOPY conf.json .\n" + Self.settings
                + "CMD \(words) & ./web\n")
    }

    @Test("The build context is an archive that tar can read")
    func context() async throws {
        let folder = try TemporaryFolder()
        let deep = String(repeating: "deep/", count: 22) + "file.txt"
        try FileManager.default.createDirectory(
            atPath: folder.path + "/" + deep.dropLast(9), withIntermediateDirectories: true)
        for (name, text) in [("app", "#!/bin/sh\n"), (deep, "x"), ("empty", ""), ("proxy-1.0", "PROXY")] {
            try Data(text.utf8).write(to: URL(filePath: folder.path + "/" + name))
        }
        for name in ["app", "proxy-1.0"] {
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: folder.path + "/" + name)
        }
        let image = try image(
            #"{"NetworkSoftReq":{"RTT":4},"DockerConf":{"Copy":[["./app","."],["\#(deep)","."],["empty","."]]}}"#,
            ServiceImage.Proxy(path: folder.path + "/proxy-1.0"), folder: folder.path)
        let archive = folder.path + "/context.tar"
        try Data(image.context()).write(to: URL(filePath: archive))
        func tar(_ arguments: String...) async throws -> ChildProcess.Outcome {
            try await ChildProcess("/usr/bin/tar", arguments + ["--file", archive], environment: [:]).end()
        }
        let list = try await tar("--list", "--verbose", "--numeric-owner", "--utc", "--full-time")
        #expect(list.status == 0 && list.errors.isEmpty, "\(list.errors)")
        let rows = list.output.split(separator: "\n").map { $0.split(separator: " ") }
        #expect(rows.compactMap(\.last) == ["Dockerfile", "conf.json", "proxy", "app", Substring(deep), "empty"])
        #expect(rows.compactMap(\.first).map { $0.contains("x") } == [false, false, true, true, false, false])
        #expect(rows.allSatisfy { $0[1] == "0/0" && $0[3] == "1970-01-01" }, "\(list.output)")
        #expect(try await tar("--extract", "--to-stdout", "proxy", "app").output == "PROXY#!/bin/sh\n")
        #expect(
            try await tar("--extract", "--to-stdout", "conf.json").output
                == #"{"Perf":{"SoftReq":{"RTT":4},"HardReq":{"RTT":0}},"Bootstraps":null}"#)
    }

    @Test(
        "A file that cannot be copied is reported with its line",
        arguments: [
            ("missing", "conf.json:2: FOLDER/missing does not exist"),
            ("../secret", "conf.json:2: '../secret' is not inside the build directory"),
            ("/", "conf.json:2: '/' is not inside the build directory"),
            ("inner", "conf.json:2: FOLDER/inner is a directory"),
            ("./Dockerfile", "conf.json:2: 'Dockerfile' is reserved for a file that the build generates"),
        ])
    func missing(_ source: String, _ words: String) throws {
        let folder = try TemporaryFolder()
        try FileManager.default.createDirectory(atPath: folder.path + "/inner", withIntermediateDirectories: true)
        let image = try image("{\"DockerConf\":{\"Copy\":[\n[\"\(source)\",\".\"]]}}", folder: folder.path)
        let error = #expect(throws: UserError.self) { try image.context() }
        let expected = words.replacing("FOLDER", with: folder.path)
        #expect(error?.description.contains(expected) == true, "\(error?.description ?? "")")
    }

    // MARK: Names

    @Test(
        "A repository is the name without its tag",
        arguments: [
            ("web", "web"), ("web:1", "web"), ("team/web:1.0", "team/web"),
            ("host:5000/team/web", "host:5000/team/web"),
            ("host:5000/team/web:1.0", "host:5000/team/web"), ("host:5000/web:1@sha256:00", "host:5000/web"),
        ])
    func repository(_ name: String, _ repository: String) {
        #expect(ImageClient.repository(of: name) == repository)
    }

    @Test(
        "The digest is taken from the image's own repository",
        arguments: [
            ("team/web:1", "team/web@sha256:aa"), ("docker.io/team/web", "docker.io/team/web@sha256:aa"),
            ("docker.io/library/nginx:1", "docker.io/library/nginx@sha256:bb"), ("nginx", "nginx@sha256:bb"),
            ("host:5000/web:1", "host:5000/web@sha256:cc"), ("host:5000/other", nil),
        ])
    func digest(_ name: String, _ expected: String?) throws {
        let digests = ["team/web@sha256:aa", "nginx@sha256:bb", "host:5000/web@sha256:cc", "odd"]
        let id = String(repeating: "0f", count: 32)
        let record = try ImageRecord(
            name, .array([.object([("Id", .string("sha256:" + id)), ("RepoDigests", .texts(digests))])]))
        #expect(record.contentID == "f01551220" + id)
        guard let expected else {
            #expect(throws: UserError.self) { try record.pushed(as: name) }
            return
        }
        #expect(try record.pushed(as: name) == expected)
    }

    // MARK: Definitions

    @Test(
        "Merging preserves fields that only the old definition has",
        arguments: [
            (#"{"a":1,"b":{"x":1,"y":2}}"#, #"{"b":{"x":3},"c":4}"#, #"{"a":1,"b":{"x":3,"y":2},"c":4}"#),
            (#"{"a":1}"#, #"{"a":{"x":1}}"#, #"{"a":{"x":1}}"#), (#"{"a":{"x":1}}"#, #"{"a":2}"#, #"{"a":2}"#),
            ("[]", "{}", "{}"),
        ])
    func overlay(_ old: String, _ new: String, _ expected: String) throws {
        let (old, new) = (try JSONValue.parse(Array(old.utf8)), try JSONValue.parse(Array(new.utf8)))
        #expect(old.overlaid(with: new).line == expected)
    }
}
