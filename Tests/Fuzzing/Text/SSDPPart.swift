import Discovery

@testable import SSDPSource

/// An SSDP datagram. An accepted message must round-trip, and its device must register or report a reason.
struct SSDPPart: FuzzPart {
    private struct Case: Decodable {
        let datagrams: [String]
    }

    var maximumLength: Int { 1_024 }

    var dictionary: [String] {
        ["NT", "ST", "NTS", "USN", "LOCATION", "BOOTID.UPNP.ORG", "NEXTBOOTID.UPNP.ORG"].map { "\n\($0): " }
            + ["ssdp:update", "ssdp:byebye", "max-age=", "urn:a:device:b:2", "http://[fe80::1%25eth0]:80/", "\u{301}"]
    }

    func seeds() throws -> [[UInt8]] {
        let datagrams = try SeedFiles.json("Conformance/ssdp/cases.json", as: [Case].self).flatMap(\.datagrams)
        return try Set(datagrams).sorted().map { Array($0.utf8) }
            + SeedFiles.literals(in: "DiscoveryTests/SSDPTests.swift").filter { $0.contains(0x0a) }
    }

    func run(_ bytes: [UInt8]) throws {
        guard let message = try? SSDPMessage(bytes) else { return }
        for text in [message.device, message.urn, message.location] {
            try check(!text.utf8.contains { $0 < 0x20 && $0 != 0x09 || $0 == 0x7f }, "a control character")
        }
        try check((0...SSDPMessage.maxAgeLongest).contains(message.maxAge), "max-age is \(message.maxAge)")
        try checkEqual(try SSDPMessage(Self.encode(message)), message, "round trip")

        let listed = SSDPVersionIndex([message.urn, "urn:a:device:b:1"]).listedURNs(satisfiedBy: message.urn)
        try check(listed.contains(message.urn), "a URN does not satisfy itself")
        let reading = SSDPDevice(device: message.device, urn: message.urn, service: "s", location: message.location)
            .reading
        try checkEqual(reading.items.count + reading.warnings.count, 1, "registrations and warnings")
        try check(reading.items.isEmpty || SSDPDevice.rank(message.location) < 2, "an unusable address is registered")
    }

    private static func encode(_ message: SSDPMessage) -> [UInt8] {
        var lines = [
            "NOTIFY * HTTP/1.1", "NT:\(message.urn)", "USN:uuid:\(message.device)::", "LOCATION:\(message.location)",
            "CACHE-CONTROL:max-age=\(message.maxAge)",
        ]
        if let id = message.bootID { lines.append("BOOTID.UPNP.ORG:\(id)") }
        switch message.kind {
        case .alive: lines.append("NTS:ssdp:alive")
        case .response: (lines[0], lines[1]) = ("HTTP/1.1 200 OK", "ST:\(message.urn)")
        case .byebye: lines.append("NTS:ssdp:byebye")
        case .update(let next): lines += ["NTS:ssdp:update"] + (next.map { ["NEXTBOOTID.UPNP.ORG:\($0)"] } ?? [])
        }
        return Array((lines.joined(separator: "\r\n") + "\r\n\r\n").utf8)
    }
}
