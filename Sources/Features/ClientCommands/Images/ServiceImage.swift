import Basics
import CommandSupport
import Files
import FoundationEssentials
import JSON
import Settings

/// Builds, pushes and pulls the image described by a PhysarumSM service configuration.
struct ServiceImage: Sendable {
    /// A sidecar program that discovers other services on behalf of the service.
    struct Proxy: Sendable {
        let path: String
        /// The command that starts the proxy, or nil for PhysarumSM's default.
        var command: String?
    }

    /// The hashes that identify an image in a service definition.
    struct Hashes: Hashable, Sendable {
        let content: String
        /// The `REPOSITORY@DIGEST` reference for pulling the image.
        let docker: String
    }

    let config: ServiceConfig
    /// The name that the image is pushed under.
    let name: String
    /// The service name that the proxy announces.
    let service: String
    /// The directory that files are copied from.
    var folder: String = "."
    /// The proxy, or nil to run the service without one.
    var proxy: Proxy?
    /// Called with a message for each step.
    let onStep: @Sendable (String) -> Void
    /// Called with each line of Docker's output. If it is nil, the output goes to standard error.
    var onDockerOutput: (@Sendable (String) -> Void)?

    /// The limit on the total size of the copied files, which are held in memory while Docker reads them.
    private static let maxContextBytes = 2 << 30
    private static let dockerfileName = "Dockerfile"
    private static let proxyName = "proxy"
    private static let proxyConfigName = "conf.json"

    /// Builds and pushes an image and returns the service definition for `regdns define --build`.
    static func definition(
        of service: String, building config: String, as name: String
    ) async throws(UserError) -> JSONValue {
        let progress = ProgressLine()
        defer { progress.clear() }
        let image = ServiceImage(
            config: try ServiceConfig(path: config), name: name, service: service,
            onStep: { progress.show(always: true, $0.prefix { !$0.isNewline } + " …") },
            onDockerOutput: { progress.show("docker: " + $0) })
        try await image.build()
        return image.config.definition(try await image.push())
    }

    // MARK: Building

    func build() async throws(UserError) {
        onStep("Building new image")
        onStep("Dockerfile for \(service):\n\(dockerfile)")
        try await DockerCommand.run(
            "build", "--tag", name, "-", input: try context(),
            remedy: "see docker's output above, and correct the configuration", onDockerOutput: onDockerOutput)
        onStep("Built image successfully")
    }

    /// Pushes the image that was built.
    func push(contentID: String? = nil) async throws(UserError) -> Hashes {
        onStep("Pushing the image")
        try await DockerCommand.run(
            "push", name, remedy: "check the image name, and run 'docker login'", onDockerOutput: onDockerOutput)
        onStep("Pushed the image successfully")
        return try await hashes(contentID)
    }

    /// Pulls an existing image.
    func pull(contentID: String? = nil) async throws(UserError) -> Hashes {
        onStep("Pulling existing image")
        try await DockerCommand.run(
            "pull", name, remedy: "check the image name; for a private image, run 'docker login'")
        onStep("Image pulled successfully")
        return try await hashes(contentID)
    }

    /// The hashes of an image whose content ID is known. Pulls the image only if the engine does not have it.
    func existing(contentID: String) async throws(UserError) -> Hashes {
        let engine = try ImageClient()
        var description = try await engine.inspect(name)
        if description == nil {
            // Only the Docker CLI has the user's registry credentials.
            if DockerCommand.isInstalled { return try await pull(contentID: contentID) }
            onStep("Pulling existing image")
            try await engine.pull(name)
            onStep("Image pulled successfully")
            description = try await engine.inspect(name)
        }
        guard let description else { throw engine.refusal("does not have the image after pulling it", name) }
        return Hashes(content: contentID, docker: try ImageRecord(name, description).pushed(as: name))
    }

    private func hashes(_ contentID: String?) async throws(UserError) -> Hashes {
        let record = try ImageRecord(name, try await DockerCommand.inspect(name))
        let hashes = Hashes(content: contentID ?? record.contentID, docker: try record.pushed(as: name))
        onStep("Hashed image successfully: \(hashes.content)")
        return hashes
    }

    // MARK: Build context

    var dockerfile: String {
        var lines = ["FROM \(config.base)", "WORKDIR /app"]
        if proxy != nil { lines += ["COPY \(Self.proxyName) .", "COPY \(Self.proxyConfigName) ."] }
        lines += [
            "ENV PROXY_PORT=4201", "ENV PROXY_IP=127.0.0.1", "ENV SERVICE_PORT=8080", "ENV METRICS_PORT=9010",
            "ENV P2P_BOOTSTRAPS=", "ENV P2P_PSK=",
        ]
        lines += config.copies.map(Self.line) + config.steps.map { "RUN \($0)" }
        if let proxy {
            lines.append("CMD \(proxy.command ?? proxyCommand) & \(config.command)")
        } else if !config.command.isEmpty {
            lines.append("CMD \(config.command)")
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// Returns a `COPY` instruction. Names that contain whitespace need the JSON form.
    private static func line(_ copy: ServiceConfig.Copy) -> String {
        let names = [copy.source, copy.destination]
        guard names.contains(where: { $0.contains(where: \.isWhitespace) }) else {
            return "COPY " + names.joined(separator: " ")
        }
        return "COPY " + JSONValue.texts(names).line
    }

    private var proxyCommand: String {
        let start = "./\(Self.proxyName) --configfile \(Self.proxyConfigName) $PROXY_PORT"
        let announced = config.isClient ? "" : " \(service) $PROXY_IP:$SERVICE_PORT $METRICS_PORT"
        return start + announced + " > proxy.log 2>&1"
    }

    /// Returns the build context as a tar archive.
    func context() throws(UserError) -> [UInt8] {
        var archive = TarArchive()
        _ = archive.add(Self.dockerfileName, Array(dockerfile.utf8))
        var reservedNames: Set<String> = [Self.dockerfileName]
        var remainingBytes = Self.maxContextBytes
        if let proxy {
            _ = archive.add(Self.proxyConfigName, config.proxyConfig.serialized())
            try add(proxy.path, as: Self.proxyName, location: "-custom-proxy", to: &archive, &remainingBytes)
            reservedNames.formUnion([Self.proxyName, Self.proxyConfigName])
        }
        for copy in config.copies {
            let parts = copy.source.split(separator: "/").filter { $0 != "." }
            let name = parts.joined(separator: "/")
            guard !parts.contains(".."), !name.isEmpty else {
                throw UserError(
                    what: copy.location, why: "\(PlainText.quoted(copy.source)) is not inside the build directory",
                    remedy: "use a path inside that directory, or change the directory with -dir")
            }
            guard !reservedNames.contains(name) else {
                throw UserError(
                    what: copy.location,
                    why: "\(PlainText.quoted(name)) is reserved for a file that the build generates",
                    remedy: "rename your file")
            }
            try add(folder + "/" + name, as: name, location: copy.location, to: &archive, &remainingBytes)
        }
        return archive.finish()
    }

    private func add(
        _ path: String, as name: String, location: String, to archive: inout TarArchive, _ remainingBytes: inout Int
    ) throws(UserError) {
        let why: String
        do throws(TextFile.ReadError) {
            let content = try TextFile.read(path, maxBytes: remainingBytes)
            remainingBytes -= content.count
            let isExecutable = FileManager.default.isExecutableFile(atPath: path)
            if archive.add(name, isExecutable: isExecutable, content) { return }
            why = "has a name that is too long"
        } catch {
            why = error.why
        }
        throw UserError(what: location, why: "\(path) \(why)", remedy: "use a readable regular file")
    }
}

extension ServiceConfig {
    /// Returns the service definition to store in regdns.
    func definition(_ hashes: ServiceImage.Hashes) -> JSONValue {
        func rtt(_ time: Int64) -> JSONValue { .object([("rtt", .number("\(time)"))]) }
        let network = JSONValue.object([("soft", rtt(softRTT)), ("hard", rtt(hardRTT))])
        return .object([
            ("content_hash", .string(hashes.content)), ("docker_hash", .string(hashes.docker)),
            (
                "requirements",
                .object([("network", network), ("cpu", .number("\(cpu)")), ("memory", .number("\(memory)"))])
            ),
        ])
    }

    /// The configuration file for PhysarumSM's proxy.
    var proxyConfig: JSONValue {
        func rtt(_ time: Int64) -> JSONValue { .object([("RTT", .number("\(time)"))]) }
        return .object([
            ("Perf", .object([("SoftReq", rtt(softRTT)), ("HardReq", rtt(hardRTT))])), ("Bootstraps", .null),
        ])
    }
}
