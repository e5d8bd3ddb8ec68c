import NIOCore

/// Limits the frames from a server that advance no stream.
struct IdleFrameLimit {
    private static let maxFrames = 20_000

    /// Reset every second, except while the server does not read the acknowledgements.
    private var count = 0
    private var since = NIODeadline.distantPast

    /// Counts a frame. Returns false if there are too many.
    mutating func admit(at now: NIODeadline, isWritable: Bool) -> Bool {
        if isWritable, now - since > .seconds(1) { (count, since) = (0, now) }
        count += 1
        return count <= Self.maxFrames
    }
}
