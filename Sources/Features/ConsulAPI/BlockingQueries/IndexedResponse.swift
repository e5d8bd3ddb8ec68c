import HTTPServer

/// The response to a query, with what a blocking query needs to know about it.
struct IndexedResponse {
    var response: HTTPResponse
    /// The state of its topics before it was built.
    let state: ChangeIndex.TopicState
    /// The index after which it has certainly not changed.
    let changedAt: Int64
    /// Whether `changedAt` is a key's `ModifyIndex`, which clients expect as the index of the response.
    let isExact: Bool
    var version: ResponseVersion
}

/// Identifies one of the successive responses to a query.
struct ResponseVersion: Equatable {
    let digest: UInt64
    /// The `X-Consul-Index`, which clients send back as `?index=`.
    var number: Int64
    /// When this node first built the response. It is not compared.
    let since: ContinuousClock.Instant

    static func == (a: Self, b: Self) -> Bool { a.digest == b.digest && a.number == b.number }
}
