import DNSWire
import Testing

@testable import DNSServer

/// A query with EDNS options.
struct EDNSQuery {
    let bytes: [UInt8]

    /// - Parameter name: Nil for a query without a question.
    init(_ name: String?, _ type: RRType = .a, size: Int = 1_232, options: [EDNS.Option] = []) throws {
        func word(_ number: some BinaryInteger) -> [UInt8] { [UInt8(number >> 8), UInt8(number & 255)] }
        var bytes: [UInt8] = [0x12, 0x34, 1, 0, 0, name == nil ? 0 : 1, 0, 0, 0, 0, 0, 1]
        if let name { bytes += try DomainName(name).wire + word(type.rawValue) + word(1) }
        let data = options.flatMap { word($0.code.rawValue) + word($0.data.count) + $0.data }
        for part in [[0], word(RRType.opt.rawValue), word(size), [0, 0, 0, 0], word(data.count), data] { bytes += part }
        self.bytes = bytes
    }
}

extension IPAddress {
    init(parsing text: String) throws { self.init(octets: try #require(IPNetwork.parse(text)).octets) }
}
