import CommandSupport
import JSON
import ServerRuntime
import Settings

/// Implements `registry-cli add CONFIG IMAGE SERVICE`.
struct RegistryCLIAddition {
    static let flags = [
        GoFlags.Flag(name: "dir", summary: "Directory with the files that CONFIG copies (default: .)"),
        GoFlags.Flag(name: "custom-proxy", summary: "Proxy program to run next to the service (default: no proxy)"),
        GoFlags.Flag(name: "proxy-cmd", summary: "Command that starts the proxy, whose configuration is in conf.json"),
        GoFlags.Flag(name: "proxy-version", summary: "Ignored, because regdns does not build a proxy"),
        GoFlags.Flag(
            name: "no-add", summary: "Only build or pull the image; do not push or register it", isSwitch: true),
        GoFlags.Flag(name: "use-existing-image", summary: "Pull the image instead of building it", isSwitch: true),
        GoFlags.Flag(
            name: "content-id",
            summary: "Content hash to register. With -use-existing-image, the image is pulled only if it is missing"),
    ]

    private let image: ServiceImage
    private let contentID: String?
    private let isBuiltOnly: Bool
    private let isExisting: Bool
    /// The given flags that have no effect without a proxy.
    private let ignoredFlags: [String]

    /// - Parameter line: A command line with exactly three positional arguments.
    init(_ line: GoFlags) throws(UserError) {
        let proxy = line.text("custom-proxy").map { ServiceImage.Proxy(path: $0, command: line.text("proxy-cmd")) }
        image = ServiceImage(
            config: try ServiceConfig(path: line.rest[0]), name: line.rest[1], service: line.rest[2],
            folder: line.text("dir") ?? ".", proxy: proxy, onStep: { StandardStreams.print($0) })
        contentID = line.text("content-id")
        isBuiltOnly = try line.isOn("no-add")
        isExisting = try line.isOn("use-existing-image")
        ignoredFlags = ["proxy-version", "proxy-cmd"].filter { line.text($0) != nil }.map { "-\($0)" }
    }

    func run(_ api: APIClient) async throws(UserError) {
        // Detect an unreachable server before spending time on the build.
        let known = isBuiltOnly ? nil : try await RegistryCLIProgram.definition(of: image.service, api)
        guard let hashes = try await hashes() else { return }
        image.onStep("\(image.service) : {ContentHash: \(hashes.content), DockerHash: \(hashes.docker)}")
        let definition = image.config.definition(hashes)
        // Merge into the existing definition to preserve fields that other tools wrote.
        _ = try await api.define(image.service, (known?.overlaid(with: definition) ?? definition).serialized())
        RegistryCLIProgram.respond("Added {\(image.service): \(ServiceInfo(definition))}")
    }

    /// Builds or pulls the image and returns its hashes, or nil if `-no-add` was given.
    private func hashes() async throws(UserError) -> ServiceImage.Hashes? {
        if isExisting {
            let hashes: ServiceImage.Hashes
            if let contentID {
                hashes = try await image.existing(contentID: contentID)
            } else {
                hashes = try await image.pull()
            }
            return isBuiltOnly ? nil : hashes
        }
        if image.proxy == nil {
            let unused = ignoredFlags.isEmpty ? "" : "; ignoring " + ignoredFlags.joined(separator: " and ")
            image.onStep("Building without a proxy (use -custom-proxy to add one)\(unused)")
        }
        try await image.build()
        return isBuiltOnly ? nil : try await image.push(contentID: contentID)
    }
}
