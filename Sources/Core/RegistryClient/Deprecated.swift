// Earlier names of the public API, which remain for source compatibility.

/// The earlier name of ``ManagedRegistration``.
@available(*, deprecated, renamed: "ManagedRegistration")
public typealias KeptRegistration = ManagedRegistration

extension RegdnsClient.Settings {
    /// The earlier name of ``timeout``.
    @available(*, deprecated, renamed: "timeout")
    public var deadline: Duration {
        get { timeout }
        set { timeout = newValue }
    }

    /// The earlier name of ``maxConnections``.
    @available(*, deprecated, renamed: "maxConnections")
    public var connections: Int {
        get { maxConnections }
        set { maxConnections = newValue }
    }

    /// The earlier name of ``onNotice``.
    @available(*, deprecated, renamed: "onNotice")
    public var report: @Sendable (RegdnsNotice) -> Void {
        get { onNotice }
        set { onNotice = newValue }
    }
}

extension RegdnsClient.Grant {
    /// The earlier name of ``dnsReason``.
    @available(*, deprecated, renamed: "dnsReason")
    public var silence: String? { dnsReason }
}

extension RegdnsNotice.Kind {
    /// The earlier name of ``failedOver``.
    @available(*, deprecated, renamed: "failedOver")
    public static var movedOn: Self { failedOver }

    /// The earlier name of ``deregistrationFailed``.
    @available(*, deprecated, renamed: "deregistrationFailed")
    public static var leftBehind: Self { deregistrationFailed }
}

extension ServiceInstance {
    /// The earlier name of ``dnsReason``.
    @available(*, deprecated, renamed: "dnsReason")
    public var silence: String? { dnsReason }
}
