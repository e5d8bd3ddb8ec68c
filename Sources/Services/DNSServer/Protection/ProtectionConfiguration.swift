import DNSWire
import Settings

/// The values of `ProtectionSettings`.
struct ProtectionConfiguration: Sendable {
    /// The content of the NSID option.
    enum Identifier: Sendable {
        /// The node's name, which is usually its host name. Only loopback and private clients receive it.
        case nodeName
        case text(String)
        case off
    }

    /// UDP responses per second for each client network; 0 for no limit.
    var rateLimit = 0
    /// One in this many responses over `rateLimit` is truncated instead of dropped; 0 for none.
    var slip = 2
    /// The client networks that neither limit applies to.
    var exempt: [IPNetwork] = []
    /// Large UDP responses per second for each public client network; 0 for no limit.
    var amplificationLimit = 50
    /// The primary secret first. If there are none, those of the cluster or a random one are used.
    var cookieSecrets: [CookieSecret] = []
    var identifier = Identifier.nodeName
    /// The clients whose client subnet option counts.
    var trustedResolvers: [IPNetwork] = []
}

extension ProtectionConfiguration {
    init(_ values: SettingValues) {
        self.init()
        rateLimit = values.value(ProtectionSettings.rateLimit) ?? rateLimit
        slip = values.value(ProtectionSettings.slip) ?? slip
        exempt = values.list(ProtectionSettings.exempt)
        amplificationLimit = values.value(ProtectionSettings.amplificationLimit) ?? amplificationLimit
        cookieSecrets = values.list(ProtectionSettings.cookieSecret)
        identifier = values.value(ProtectionSettings.nsid) ?? identifier
        trustedResolvers = values.list(ProtectionSettings.trustedResolvers)
    }
}
