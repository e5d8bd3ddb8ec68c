import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

/// Tests of the name allocator. `ViewPropertyTests` also exercises it through the tree.
@Suite struct NamePagesTests {
    @safe private struct Owned {
        let block: RawBlock
        let size: Int
        let mark: UInt8
    }

    @Test("Blocks are zeroed, aligned and never overlap under random allocation and freeing")
    func blocks() throws {
        var random = SeededRandom(test: "NamePagesTests.blocks")
        let pages = NamePages()
        var owned: [Owned] = []
        // Grow, shrink to nothing and grow again, so that pages are reused for other block sizes.
        for most in [5_000, 0, 1_000, 10, 5_000, 0] {
            let isGrowing = owned.count < most
            while owned.count != most {
                if (random.below(10) < 7) == isGrowing {
                    let size = 1 + random.below(NamePages.largestBlock)
                    let block = unsafe pages.allocate(size)
                    let (address, bytes) = unsafe (block.address, block.bytes(0, size))
                    try #require(address.isMultiple(of: 8), "seed \(random.seed)")
                    try #require(bytes.allSatisfy { $0 == 0 }, "seed \(random.seed)")
                    let mark = UInt8(1 + random.below(255))
                    unsafe block.copy([UInt8](repeating: mark, count: size), at: 0)
                    unsafe owned.append(Owned(block: block, size: size, mark: mark))
                } else if !owned.isEmpty {
                    owned.swapAt(random.below(owned.count), owned.count - 1)
                    let gone = owned.removeLast()
                    let bytes = unsafe gone.block.bytes(0, gone.size)
                    try #require(bytes.allSatisfy { $0 == gone.mark }, "seed \(random.seed)")
                    unsafe pages.free(gone.block)
                }
            }
        }
    }

    @Test("Names that share a suffix node are matched by their full name")
    func names() throws {
        let server = try ViewHarness()
        let (long, tail) = (String(repeating: "n", count: 60), "web.skydns.local")
        // `web/a` is a short node itself, so `web/a/b` must use a suffix further up.
        for (key, address) in [("web/a", 1), ("web/a/b", 2), ("web/a/\(long)", 3), ("web", 4)] {
            try server.put("/skydns/local/skydns/\(key)", #"{"host":"10.0.0.\#(address)"}"#)
        }
        for (name, address) in [("b.a", 2), ("\(long).a", 3), ("B.A", 2)] {
            #expect(try server.sendQuery("\(name).\(tail)", .a).answers.map(\.rdata) == [[10, 0, 0, UInt8(address)]])
        }
        for name in ["a.a", "c.a", "b.b", "\(long)n.a", "\(long.dropLast()).a", "b.a.a"] {
            #expect(try server.sendQuery("\(name).\(tail)", .a).rcode == .nxDomain, "\(name)")
        }
        #expect(try server.sendQuery("a.\(tail)", .a).answers.count == 3)
        #expect(server.view.invariantViolations() == [])
    }

    @Test("Names longer than the DNS allows can be added and removed")
    func longNames() throws {
        let server = try ViewHarness()
        let lengths = [1, 60, 64, 100, 190, 230]
        for service in lengths {
            for id in lengths {
                // Instance IDs must be unique.
                try server.register(
                    String(repeating: "s", count: service), "\(service)" + String(repeating: "i", count: id),
                    host: .ipv4(0x0A00_0001),
                    tags: [String(repeating: "t", count: id), String(repeating: "ü", count: 90)])
            }
        }
        // Add enough other names to make the table grow.
        for number in 0..<2_000 { try server.register("web", "i\(number)", host: .ipv4(0x0A00_0002)) }
        #expect(server.view.invariantViolations() == [])
        #expect(try server.sendQuery("1i.s.skydns.local", .a).answers.count == 1)
        server.advance(seconds: 60)
        #expect(server.view.invariantViolations() == [])
        #expect(try server.sendQuery("1i.s.skydns.local", .a).rcode == .nxDomain)
    }
}
