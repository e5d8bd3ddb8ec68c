/// Decodes a push/pull incrementally, parsing each node once however the input is split.
struct PushPullCollector {
    private var header: Header?
    private var nodes: [PushPullNode] = []
    /// The offset of the next item, counted from the type byte.
    private var offset = 1

    private struct Header {
        var join = false
        var nodes = 0
        var userState = 0
    }

    /// Continues decoding.
    ///
    /// - Parameter bytes: The whole message received so far, including its type byte.
    /// - Throws: `truncated` if more input is needed.
    mutating func collect(_ bytes: [UInt8], _ limits: StreamLimits) throws(GossipWireError) -> PushPull {
        let header: Header
        if let known = self.header { header = known } else { header = try readHeader(bytes, limits) }
        self.header = header
        while nodes.count < header.nodes {
            var reader = MessagePackReader(bytes, at: offset)
            nodes.append(try PushPullNode(reading: &reader))
            offset = reader.offset
        }
        var reader = MessagePackReader(bytes, at: offset)
        return PushPull(join: header.join, nodes: nodes, userState: try reader.rawBytes(header.userState))
    }

    private mutating func readHeader(_ bytes: [UInt8], _ limits: StreamLimits) throws(GossipWireError) -> Header {
        var reader = MessagePackReader(bytes, at: offset)
        var header = Header()
        try reader.fields { (field, reader) throws(GossipWireError) in
            switch field {
            case .join: header.join = try reader.bool(field)
            case .nodes: header.nodes = try reader.number(field)
            case .userStateLen: header.userState = try reader.number(field)
            default: try reader.skip()
            }
        }
        guard (0...limits.nodes).contains(header.nodes) else { throw .limitExceeded(.nodes, limit: limits.nodes) }
        guard (0...limits.userStateBytes).contains(header.userState) else {
            throw .limitExceeded(.userStateBytes, limit: limits.userStateBytes)
        }
        offset = reader.offset
        return header
    }
}
