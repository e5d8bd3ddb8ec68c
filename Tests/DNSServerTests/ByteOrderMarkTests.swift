import DNSClient
import DNSServer
import NIOCore
import Testing

@testable import DNSForwarder

/// Files that start with a byte order mark. `ZoneFileFormatTests` covers zone files.
@Suite struct ByteOrderMarkTests {
    @Test func resolvConfMayBeginWithAByteOrderMark() {
        let conf = ResolvConf.parse("\u{feff}nameserver 192.0.2.9\n")
        #expect(conf.ignored == [])
        #expect(conf.nameservers.map(\.ipAddress) == ["192.0.2.9"])
    }
}
