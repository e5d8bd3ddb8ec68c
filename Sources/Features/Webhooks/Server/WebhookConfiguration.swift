import Basics
import Settings

/// The settings that name the webhooks.
struct WebhookConfiguration: Sendable {
    static let urls = Setting(
        "webhook", "URL", .webhook, list: true, secret: true, reloadable: true, canBeOff: true,
        help: "Post a JSON message to this URL when a service is down or recovers, a service fails over to another "
            + "site, a node is lost, or a credential expires soon.")
    static let file = Setting(
        "webhook-file", "FILE", .path, reloadable: true, help: "File with one URL for --webhook on each line.")
    static let settings: [SettingSpec] = [urls.spec, file.spec]
    static let maxWebhooks: Int = 8

    private let listed: [Webhook]
    private let file: SecretFile?

    init(_ values: SettingValues) throws(UserError) {
        guard values.value(Self.file)?.contains("://") != true else {
            throw UserError(
                what: values.location(of: Self.file.spec.name), why: "is a URL, not a path", remedy: "use --webhook")
        }
        listed = values.list(Self.urls).compactMap { Webhook($0) }
        file = SecretFile(Self.file, values, remedy: "put one http:// or https:// URL on each line")
    }

    /// Returns the webhooks of both settings, without duplicates. No error quotes a URL, because it is a secret.
    func read() throws(UserError) -> [Webhook] {
        var seen: Set<String> = []
        let all: [Webhook] = (listed + (try readFile())).filter { seen.insert($0.id).inserted }
        guard all.count <= Self.maxWebhooks else {
            throw UserError(
                what: "--webhook", why: "\(all.count) URLs are configured", remedy: "use at most \(Self.maxWebhooks)")
        }
        return all
    }

    private func readFile() throws(UserError) -> [Webhook] {
        guard let file else { return [] }
        let lines: [Substring] = String(decoding: try file.read(), as: UTF8.self).split(whereSeparator: \.isNewline)
        var webhooks: [Webhook] = []
        for line in lines.map({ PlainText.trimmed($0, \.isWhitespace) }) where !line.isEmpty && !line.hasPrefix("#") {
            guard let webhook = Webhook(line) else { throw file.error("URL number \(webhooks.count + 1) is invalid") }
            webhooks.append(webhook)
        }
        return webhooks
    }
}

extension ValueParser where Value == String {
    fileprivate static let webhook = ValueParser(
        noun: "a webhook URL", example: "http://HOST/PATH or https://HOST/PATH, with any comma written as %2C"
    ) { $0 == "off" || Webhook($0) != nil ? $0 : nil }
}
