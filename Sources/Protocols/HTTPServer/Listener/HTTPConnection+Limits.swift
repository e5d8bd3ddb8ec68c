extension HTTPConnection {
    /// The number of response bytes that one write timeout covers.
    static let writeChunkBytes = 262_144
    /// The maximum size of a batch of responses. Batching matters because a system call costs more than the rest of a
    /// small response. A response that does not fit is sent on its own, and the next request waits for it.
    static let maxBatchBytes = 65_536
    /// How many bytes of bodiless responses may be written without a promise, which costs as much as such a response.
    static let maxUnconfirmedBytes = 32_768
    /// The assumed size of a response head, for the two limits above.
    static let estimatedHeadBytes = 512
    /// How much input is buffered while a request is being handled, before reading pauses.
    static let maxUnreadBytes = 65_536
}
