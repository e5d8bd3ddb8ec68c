import EtcdMessages
import GRPC
import NIOCore
import RegistryStore

/// A decoded `PutRequest`, with the key and value as the byte arrays that the store takes.
struct WirePut {
    private(set) var key: [UInt8] = []
    private(set) var value: [UInt8] = []
    private(set) var lease: Int64 = 0
    private(set) var prevKv = false
    private(set) var ignoreValue = false
    private(set) var ignoreLease = false

    private init() {}

    init(_ request: EtcdPutRequest) {
        key = Array(request.key)
        value = Array(request.value)
        lease = request.lease
        prevKv = request.prevKv
        ignoreValue = request.ignoreValue
        ignoreLease = request.ignoreLease
    }

    /// Decodes a request by hand, which avoids allocating a message for the most frequent call. Falls back to
    /// SwiftProtobuf for unknown fields or unusual encodings.
    static func read(_ buffer: ByteBuffer) throws(GRPCStatus) -> WirePut {
        var put = WirePut()
        var rest = buffer
        while rest.readableBytes > 0 {
            guard put.takeField(&rest) else { return WirePut(try Messages.read(buffer)) }
        }
        return put
    }

    /// Reads one field, or returns false if it needs the full decoder. A tag is `fieldNumber << 3 | wireType`. It is
    /// followed by the length for wire type 2 (bytes), and otherwise by the value.
    private mutating func takeField(_ rest: inout ByteBuffer) -> Bool {
        guard let tag = rest.readVarint(), let number = rest.readVarint() else { return false }
        switch tag {
        case 1 << 3 | 2, 2 << 3 | 2:
            guard number <= rest.readableBytes, let bytes = rest.readBytes(length: Int(number)) else { return false }
            if tag == 1 << 3 | 2 { key = bytes } else { value = bytes }
        case 3 << 3: lease = Int64(bitPattern: number)
        case 4 << 3: prevKv = number != 0
        case 5 << 3: ignoreValue = number != 0
        case 6 << 3: ignoreLease = number != 0
        default: return false
        }
        return true
    }

    func check() throws(GRPCStatus) {
        guard !key.isEmpty else { throw .emptyKey }
        if ignoreValue, !value.isEmpty { throw .valueProvided }
        if ignoreLease, lease != 0 { throw .leaseProvided }
    }
}
