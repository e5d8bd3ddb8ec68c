import Foundation
import RegdnsTestKit
import Settings
import Testing

@testable import regdns

@Suite("resolv.conf selection")
struct ResolverFileTests {
    @Test(
        "systemd-resolved's stub file is replaced by the file that lists its upstream servers",
        arguments: [
            ("../run/systemd/resolve/stub-resolv.conf", "/run/systemd/resolve/resolv.conf"),
            ("/run/systemd/resolve/stub-resolv.conf", "/run/systemd/resolve/resolv.conf"),
            ("/run/systemd/resolve/resolv.conf", nil), ("/run/NetworkManager/resolv.conf", nil), (nil, nil),
        ])
    func file(target: String?, expected: String?) throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/resolv.conf"
        if let target { try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: target) }
        #expect(ProcessEnvironment.resolverFile(path) == expected ?? path)
    }
}
