import Logging
import RegistryStore

/// What the senders of all webhooks share.
struct SenderEnvironment: Sendable {
    let node: String
    let registry: Registry
    let writer: any RegistryWriter
    let clock: RegistryClock
    let incidents: any IncidentSource
    let logger: Logger
    /// See `Webhook.post`.
    var post: @Sendable (Webhook, [UInt8]) async -> String? = { await $0.post($1) }

    /// The most incidents that each webhook follows: 10,000, or one for each 16 KiB that clients may store.
    var maxIncidents: Int { min(10_000, (registry.limits.ceilings?.clientBytes ?? .max) / (16 << 10)) }
}
