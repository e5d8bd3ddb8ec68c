import Foundation
import HTTPClient
import HTTPServer
import JSON
import Logging
import NIOHTTP1
import RegdnsTestKit
import RegistryStore
import Settings
import Synchronization
import Testing

@testable import ClientCommands
@testable import CommandSupport
@testable import DockerSource
@testable import regdns

@Suite("registry-cli emulation")
struct RegistryCLIProgramTests {
    private static let id = String(repeating: "0f", count: 32)
    private static let digest = "sha256:" + String(repeating: "ab", count: 32)
    private static let config = #"{"NetworkSoftReq":{"RTT":400},"CpuReq":1,"DockerConf":{"Cmd":"./web"}}"#

    /// The engine's description of the test image.
    private static let record = """
        {"Id":"sha256:\(id)","RepoDigests":["127.0.0.1:5000/team/web@\(digest)"]}
        """

    /// A directory with a service configuration and a fake `docker` that only records its arguments.
    private struct FakeDockerWorkspace {
        let folder: TemporaryFolder
        let config: String

        init(failsAt command: String = "none") throws {
            folder = try TemporaryFolder()
            config = folder.path + "/service-conf.json"
            try Data(RegistryCLIProgramTests.config.utf8).write(to: URL(filePath: config))
            let script = """
                #!/bin/sh
                echo "$*" >>'\(folder.path)/calls'
                [ "$1" != \(command) ] || exit 7
                case "$1" in
                build) cat >'\(folder.path)/context.tar'; echo 'Successfully built' ;;
                image) echo '[\(RegistryCLIProgramTests.record)]' ;;
                esac
                """
            let program = folder.path + "/docker"
            try Data(script.utf8).write(to: URL(filePath: program))
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: program)
        }

        var calls: [String] {
            let text = try? String(contentsOfFile: folder.path + "/calls", encoding: .utf8)
            return text?.split(separator: "\n").map(String.init) ?? []
        }

        func run(
            _ arguments: [String], _ server: RunningServer, _ variables: [String: String] = [:]
        ) async throws -> ChildProcess.Outcome {
            let own = [
                "PATH": folder.path + ":/usr/bin:/bin", "P2P_BOOTSTRAPS": RegistryCLIProgramTests.address(server),
            ]
            return try await RegdnsProcess.run(
                ["registry-cli"] + arguments, environment: own.merging(variables) { $1 })
        }
    }

    /// Returns the server's address as a multiaddress.
    private static func address(_ server: RunningServer) -> String {
        "/ip4/127.0.0.1/tcp/" + (server.addresses["http"]?.split(separator: ":").last ?? "")
    }

    private func client(_ server: RunningServer) throws -> ServerClient {
        ServerClient(server: try ServerURL(server.http), token: nil)
    }

    // MARK: Reading

    @Test("Definitions can be shown, listed and deleted")
    func reading() async throws {
        let server = try await RunningServer()
        let definition =
            #"{"content_hash":"Qm1","requirements":{"network":{"hard":{"rtt":800}},"memory":64},"more":[1]}"#
        for name in ["web:1", "b/c"] {
            let path = "/api/v1/definitions/\(PercentEncoding.part(name))"
            #expect(try await client(server).send(.PUT, path, json: Array(definition.utf8)).status == 201)
        }
        func run(_ arguments: String...) async throws -> ChildProcess.Outcome {
            // Nothing listens on the first address.
            let port = try await FreePorts.take(1)[0]
            return try await RegdnsProcess.run(
                [
                    "registry-cli", "-bootstrap", "/ip4/127.0.0.1/tcp/\(port)", "-bootstrap", Self.address(server),
                    "-psk", "x",
                ]
                    + arguments)
        }
        let info =
            #"{"ContentHash":"Qm1","DockerHash":"","NetworkSoftReq":{"RTT":0},"NetworkHardReq":{"RTT":800},"#
            + #""CpuReq":0,"MemoryReq":64}"#
        #expect(try await run("get", "web:1").output == "Response:\n\(info)\n")
        #expect(
            try await run("list").output
                == "Response:\nService Name: b/c, Info: \(info)\nService Name: web:1, Info: \(info)\n")
        #expect(try await run("delete", "web:1").output == "Response:\nDeleted 1 entry from hash lookup\n")
        let again = try await run("delete", "web:1")
        #expect(
            again.output == "Response:\nError: Failed to delete any entries from hash lookup\n" && again.status == 0)
        let gone = try await run("get", "web:1")
        #expect(gone.status == 1 && gone.output.isEmpty && gone.errors.contains("web:1: is not in the registry"))
        _ = try await run("delete", "b/c")
        #expect(try await run("list").output == "Response:\n")
    }

    @Test(
        "Invalid command lines exit with the original program's status",
        arguments: [
            (["list"], 1, "-bootstrap: is required unless P2P_BOOTSTRAPS is set"),
            (["-bootstrap", "127.0.0.1:8080", "list"], 1, "'127.0.0.1:8080' is not a valid server address"),
            (["-bootstrap", "/ip4/127.0.0.1/tcp/1"], 1, "registry-cli: the command is missing"),
            (["put"], 1, "'put' is not a valid command"),
            (["get"], 2, "expected 1 argument after the flags, got 0; use 'registry-cli get SERVICE'"),
            (["list", "-all"], 2, "'-all' is not a flag of registry-cli list"),
            (["add", "conf.json", "image"], 2, "expected 3 arguments after the flags, got 2"),
        ] as [([String], Int32, String)])
    func refusals(_ arguments: [String], _ status: Int32, _ words: String) async throws {
        let result = try await RegdnsProcess.run(["registry-cli"] + arguments)
        #expect(result.status == status && result.errors.contains(words), "\(result)")
    }

    @Test("The help lists the flags", arguments: [["--help"], ["add", "-h"]])
    func help(_ arguments: [String]) async throws {
        let result = try await RegdnsProcess.run(["registry-cli"] + arguments)
        #expect(result.status == 0 && result.output.hasPrefix("registry-cli ") && result.output.contains("\n  -"))
    }

    // MARK: Adding

    @Test("add builds, pushes and defines an image, preserving other fields of the definition")
    func adding() async throws {
        let server = try await RunningServer()
        let workspace = try FakeDockerWorkspace()
        let path = "/api/v1/definitions/web"
        let old = #"{"owner":"team","docker_hash":"old","requirements":{"disk":9}}"#
        #expect(try await client(server).send(.PUT, path, json: Array(old.utf8)).status == 201)
        let result = try await workspace.run(["add", workspace.config, "127.0.0.1:5000/team/web:1", "web"], server)
        #expect(result.status == 0, "\(result.errors)")
        #expect(
            workspace.calls == [
                "build --tag 127.0.0.1:5000/team/web:1 -", "push 127.0.0.1:5000/team/web:1",
                "image inspect 127.0.0.1:5000/team/web:1",
            ])
        #expect(result.output.contains("Building without a proxy"))
        #expect(result.errors.contains("Successfully built"))
        let hash = "127.0.0.1:5000/team/web@" + Self.digest
        let info =
            #"{"ContentHash":"f01551220\#(Self.id)","DockerHash":"\#(hash)","NetworkSoftReq":{"RTT":400},"#
            + #""NetworkHardReq":{"RTT":0},"CpuReq":1,"MemoryReq":0}"#
        #expect(
            result.output.hasSuffix(
                "web : {ContentHash: f01551220\(Self.id), DockerHash: \(hash)}\nResponse:\nAdded {web: \(info)}\n"),
            "\(result.output)")
        let definition = try JSONValue.parse(try await client(server).send(.GET, path).body)
        #expect(definition.member("owner")?.stringValue == "team")
        #expect(definition.member("docker_hash")?.stringValue == hash)
        #expect(definition.member("requirements")?.member("disk")?.int64Value == 9)
        let archive = try await ChildProcess(
            "/usr/bin/tar", ["--list", "--file", workspace.folder.path + "/context.tar"], environment: [:]
        ).end()
        #expect(archive.output == "Dockerfile\n")
    }

    @Test(
        "Flags select the docker commands and the stored content hash",
        arguments: [
            (["-no-add"], ["build --tag 127.0.0.1:5000/team/web:1 -"], nil),
            (["-use-existing-image"], ["pull IMAGE", "image inspect IMAGE"], "f01551220" + id),
            (["-content-id", "Qm7"], ["build --tag IMAGE -", "push IMAGE", "image inspect IMAGE"], "Qm7"),
        ] as [([String], [String], String?)])
    func flags(_ flags: [String], _ calls: [String], _ content: String?) async throws {
        let server = try await RunningServer()
        let workspace = try FakeDockerWorkspace()
        let image = "127.0.0.1:5000/team/web:1"
        let result = try await workspace.run(["add"] + flags + [workspace.config, image, "web"], server)
        #expect(result.status == 0, "\(result.errors)")
        #expect(workspace.calls == calls.map { $0.replacing("IMAGE", with: image) })
        let reply = try await client(server).send(.GET, "/api/v1/definitions/web")
        #expect(reply.status == (content == nil ? 404 : 200))
        if let content {
            #expect(try JSONValue.parse(reply.body).member("content_hash")?.stringValue == content)
        }
    }

    @Test("A failing docker command aborts add without storing a definition", arguments: ["build", "push", "image"])
    func failure(_ command: String) async throws {
        let server = try await RunningServer()
        let workspace = try FakeDockerWorkspace(failsAt: command)
        let result = try await workspace.run(["add", workspace.config, "127.0.0.1:5000/team/web:1", "web"], server)
        #expect(result.status == 1 && result.errors.contains("regdns: docker \(command) "), "\(result)")
        #expect(result.errors.contains("exited with status 7"))
        #expect(try await client(server).send(.GET, "/api/v1/definitions/web").status == 404)
    }

    @Test("regdns define --build accepts the same configuration")
    func defining() async throws {
        let server = try await RunningServer()
        let workspace = try FakeDockerWorkspace()
        func define(_ arguments: String...) async throws -> ChildProcess.Outcome {
            try await RegdnsProcess.run(
                ["define", "web", "--build", workspace.config, "--server", server.http] + arguments,
                environment: ["PATH": workspace.folder.path + ":/usr/bin:/bin"])
        }
        #expect(try await define().errors.contains("--build: the image name is missing"))
        let result = try await define("127.0.0.1:5000/team/web:1")
        #expect(result.status == 0 && result.output.contains(#""created":true"#), "\(result)")
        #expect(workspace.calls.map { $0.prefix(5) } == ["build", "push ", "image"])
        let definition = try JSONValue.parse(try await client(server).send(.GET, "/api/v1/definitions/web").body)
        #expect(definition.member("content_hash")?.stringValue == "f01551220" + Self.id)
    }

    @Test("A missing Docker CLI is reported")
    func noDocker() async throws {
        let server = try await RunningServer()
        let workspace = try FakeDockerWorkspace()
        let result = try await workspace.run(["add", workspace.config, "web", "web"], server, ["PATH": "/nonexistent"])
        #expect(result.status == 1 && result.errors.contains("regdns: docker: is not installed"), "\(result.errors)")
    }

    /// A Docker engine that has `…/team/web:1` and can pull `…/team/web:2`.
    private final class Engine: HTTPResponder {
        let pulls = Mutex<[String]>([])
        private static let repository = "127.0.0.1%3A5000/team/web"

        func plan(_ head: HTTPCall) -> HTTPPlan {
            let pullable = "/images/create?fromImage=127.0.0.1%3A5000%2Fteam%2Fweb%3A2"
            if head.path == "/images/create" {
                pulls.withLock { $0.append(head.target) }
                let last = head.target == pullable ? #"{"status":"Done"}"# : #"{"error":"manifest unknown"}"#
                return Self.respond(.ok, #"{"status":"Pulling"}"# + "\r\n" + last + "\r\n")
            }
            let tags = pulls.withLock { $0.contains(pullable) } ? [1, 2] : [1]
            return tags.contains { head.path == "/images/\(Self.repository)%3A\($0)/json" }
                ? Self.respond(.ok, RegistryCLIProgramTests.record)
                : Self.respond(.notFound, #"{"message":"No such image"}"#)
        }

        private static func respond(_ status: HTTPStatus, _ body: String) -> HTTPPlan {
            .respond(
                HTTPResponse(
                    status: status, headers: [.contentType: HTTPResponse.jsonType], body: .bytes(Array(body.utf8)))
            )
        }

        func errorResponse(to fault: RequestRejection, of call: HTTPCall?) -> HTTPResponse? { nil }
    }

    @Test("With -content-id, an image is pulled only if it is missing, with or without the Docker CLI")
    func existing() async throws {
        let server = try await RunningServer()
        let workspace = try FakeDockerWorkspace()
        let responder = Engine()
        let engine = try await HTTPListener.bind(
            [ListenAddress(host: "127.0.0.1", port: 0)], responder: responder, counters: HTTPCounters())
        let running = Task { try await engine.run() }
        defer { running.cancel() }
        func add(
            _ image: String, _ flags: [String] = [], path: String = "/nonexistent"
        ) async throws -> ChildProcess.Outcome {
            try await workspace.run(
                ["add", "-use-existing-image", "-content-id", "Qm7"] + flags + [workspace.config, image, "web"], server,
                ["PATH": path, "DOCKER_HOST": "tcp://\(engine.addresses[0])"])
        }
        let repository = "127.0.0.1:5000/team/web"
        let hashes = "web : {ContentHash: Qm7, DockerHash: \(repository)@\(Self.digest)}\n"
        #expect(try await add(repository + ":1", ["-no-add"]).status == 0)
        #expect(try await server.run("definitions").output == "{}\n")
        let present = try await add(repository + ":1")
        #expect(present.status == 0 && present.output.hasPrefix(hashes), "\(present)")

        let withCLI = try await add(repository + ":2", path: workspace.folder.path + ":/usr/bin:/bin")
        #expect(withCLI.status == 0 && withCLI.output.contains(hashes), "\(withCLI)")
        #expect(workspace.calls == ["pull \(repository):2", "image inspect \(repository):2"])
        let pullsBefore = responder.pulls.withLock { $0 }
        #expect(pullsBefore.isEmpty)

        let withoutCLI = try await add(repository + ":2")
        #expect(withoutCLI.status == 0 && withoutCLI.output.contains(hashes), "\(withoutCLI)")
        let missing = try await add("other")
        #expect(missing.status == 1 && missing.errors.contains("manifest unknown; check the image name"), "\(missing)")
        let pulls = responder.pulls.withLock { $0 }
        #expect(pulls.count == 2 && pulls.last == "/images/create?fromImage=other&tag=latest")
    }

    @Test(
        "Unsupported DOCKER_HOST values are rejected", arguments: ["ssh://host", "tcp://", "/run/docker.sock"])
    func engines(_ host: String) {
        #expect(throws: UserError.self) { try ImageClient(environment: ["DOCKER_HOST": host]) }
    }
}
