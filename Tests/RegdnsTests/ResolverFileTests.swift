import Foundation
import NIOCore
import RegdnsTestKit
import Testing

@testable import DNSForwarder

@Suite("resolv.conf selection")
struct ResolverFileTests {
    @Test(
        "A link to systemd-resolved's stub file is replaced by the file that lists its upstream servers",
        arguments: [
            ("../run/systemd/resolve/stub-resolv.conf", true), ("/run/systemd/resolve/stub-resolv.conf", true),
            ("/run/systemd/resolve/resolv.conf", false), ("/run/NetworkManager/resolv.conf", false), (nil, false),
        ])
    func link(target: String?, isReplaced: Bool) throws {
        let folder = try TemporaryFolder()
        let files = SystemUpstreams(resolverPath: folder.path + "/resolv.conf", resolvedPath: folder.path + "/resolved")
        if let target {
            try FileManager.default.createSymbolicLink(atPath: files.resolverPath, withDestinationPath: target)
        }
        #expect(files.path(listeners: []) == (isReplaced ? files.resolvedPath : files.resolverPath))
    }

    @Test(
        "An ordinary file is replaced if the stub is its only other server",
        arguments: [
            (["127.0.0.53"], true), (["127.0.0.54"], true), (["127.0.0.1", "127.0.0.53"], true),
            (["127.0.0.53", "192.0.2.9"], false), (["127.0.0.1"], false),
        ])
    func contents(servers: [String], isReplaced: Bool) throws {
        let folder = try TemporaryFolder()
        let files = SystemUpstreams(
            resolverPath: try folder.write("resolv.conf", servers.map { "nameserver \($0)\n" }.joined()),
            resolvedPath: try folder.write("resolved", "nameserver 192.0.2.1\n"))
        let path = files.path(listeners: [try SocketAddress(ipAddress: "127.0.0.1", port: 53)])
        #expect(path == folder.path + (isReplaced ? "/resolved" : "/resolv.conf"))
    }
}
