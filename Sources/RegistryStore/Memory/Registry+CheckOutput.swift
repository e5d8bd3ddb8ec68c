extension Registry {
    /// How much of a check's output is retained in a full registry: a summary such as `HTTP GET URL: `, and the start
    /// of the reason that follows it.
    private static let (maxSummaryBytes, maxReasonBytes): (Int, Int) = (256, 40)
    /// The most that the copies of one output take.
    private static let outputCost: Int = 16 << 10

    /// Returns as much of a check's output as the tenant has room for. Long outputs would otherwise use up the reserve,
    /// after which failing instances would stay in DNS.
    package func affordable(output: String, in namespace: Namespace) -> String {
        let bytes: String.UTF8View = output.utf8
        guard bytes.count > Self.maxReasonBytes,
            !locked({ $0.core.hasRoom(for: Self.outputCost, in: namespace.with(.registrations)) })
        else { return output }
        let reason: String.Index =
            bytes.prefix(Self.maxSummaryBytes).firstRange(of: ": ".utf8)?.upperBound
            ?? bytes.startIndex
        var end: String.Index = bytes[reason...].prefix(Self.maxReasonBytes).endIndex
        while end < bytes.endIndex, UTF8.isContinuation(bytes[end]) { end = bytes.index(before: end) }
        return String(decoding: bytes[..<end], as: UTF8.self)
    }
}
