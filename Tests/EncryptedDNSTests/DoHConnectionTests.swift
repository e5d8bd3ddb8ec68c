import HTTPServer
import NIOCore
import NIOEmbedded
import TLS
import Testing

@testable import EncryptedDNS

@Suite struct DoHConnectionTests {
    /// Collects the output as the TLS handler would divide it into records.
    private final class RecordCollector: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer

        var records: [[UInt8]] = [[]]

        func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
            records[records.count - 1] += unwrapOutboundIn(data).readableBytesView
            promise?.succeed()
        }

        func triggerUserOutboundEvent(context: ChannelHandlerContext, event: Any, promise: EventLoopPromise<Void>?) {
            if event is TLSRecordBoundary { records.append([]) }
        }
    }

    /// The offsets are the start of the output, the start and the middle of a payload, and the end of a response.
    @Test("Each response has its own TLS record, wherever a write ends", arguments: [0, 21, 30, 41])
    func records(firstWriteBytes: Int) throws {
        func frame(type: UInt8, flags: UInt8, length: UInt8) -> [UInt8] {
            [0, 0, length, type, flags, 0, 0, 0, 1] + [UInt8](repeating: 1, count: Int(length))
        }
        let response = frame(type: 1, flags: 4, length: 3) + frame(type: 0, flags: 1, length: 20)
        let output = response + response + response
        let collector = RecordCollector()
        let channel = EmbeddedChannel(handlers: [collector, ResponseRecordSplitter()])
        for part in [output[..<firstWriteBytes], output[firstWriteBytes...]] {
            try channel.writeOutbound(ByteBuffer(bytes: part))
        }
        #expect(collector.records == [response, response, response])
    }

    @Test("Deferred queries are limited for each connection")
    func deferredQueries() {
        let (limit, busy, other) = (DeferredQueryLimit(), HTTPCall.Origin(), HTTPCall.Origin())
        for _ in 0..<DeferredQueryLimit.perConnection { limit.add(to: busy) }
        #expect(limit.isReached(by: busy) && !limit.isReached(by: other))
        limit.remove(from: busy)
        #expect(!limit.isReached(by: busy))
    }
}
