import DNSWire
import RegdnsTestKit
import Testing

/// Every record type that BIND 9.18 knows, with the octets that its named-rrchecker produces from the text.
@Suite struct RecordTypeTests {
    static let data: [(type: String, text: String, hex: String)] = [
        ("MB", "mail.test.", "046d61696c047465737400"),
        ("MG", "mail.test.", "046d61696c047465737400"),
        ("MR", "mail.test.", "046d61696c047465737400"),
        ("MD", "mail.test.", "046d61696c047465737400"),
        ("MF", "mail.test.", "046d61696c047465737400"),
        ("NULL", ##"\# 3 010203"##, "010203"),
        ("WKS", "192.0.2.1 TCP smtp 80 domain", "c0000201060000004000000400000080"),
        ("WKS", "192.0.2.1 17", "c000020111"),
        ("WKS", "192.0.2.1 udp 0 7 16", "c000020111810080"),
        ("MINFO", "admin.test. errors.test.", "0561646d696e047465737400066572726f7273047465737400"),
        ("RP", "admin.test. .", "0561646d696e04746573740000"),
        ("AFSDB", "1 afs.test.", "000103616673047465737400"),
        ("X25", "311061700956", "0c333131303631373030393536"),
        ("ISDN", "150862028003217", "0f313530383632303238303033323137"),
        ("ISDN", ##"150862028003217 "004""##, "0f31353038363230323830303332313703303034"),
        ("RT", "10 relay.test.", "000a0572656c6179047465737400"),
        ("NSAP", "0x47.0005.80.005a00.0000.0001.e133.ffffff000161.00", "47000580005a0000000001e133ffffff00016100"),
        ("NSAP-PTR", "host.test.", "04686f7374047465737400"),
        (
            "SIG", "NXT 1 2 3600 20240102030405 20230102030405 2143 test. AIYADP8d",
            "001e010200000e1065937d2563b249a5085f0474657374000086000cff1d"
        ),
        ("KEY", "512 3 1 AQPSKmynfzW4", "020003010103d22a6ca77f35b8"),
        ("KEY", "ZONE|SIG3 DNSSEC RSAMD5 AQPSKmynfzW4", "010303010103d22a6ca77f35b8"),
        ("KEY", "49152 3 1", "c0000301"),
        ("PX", "10 a.test. b.test.", "000a01610474657374000162047465737400"),
        ("GPOS", "-32.6882 116.8652 10.0", "082d33322e36383832083131362e383635320431302e30"),
        ("LOC", "42 21 54 N 71 06 18 W -24m 30m", "0033161389172dd070be15f000988d20"),
        ("LOC", "52 14 05 N 00 08 50 E 10m", "001216138b3556c88008165000989a68"),
        ("LOC", "42 N 71 W 0", "001216138903210070c3da8000989680"),
        ("LOC", "42 21 43.952 N 71 5 6.344 W -24m 1m 200m", "001224138917069070bf2dd800988d20"),
        ("LOC", "90 S 180 E 42849672.95m 90000000.00m 0.05 .5", "009950516cb02700a69fb200ffffffff"),
        ("LOC", "60 9 0.000 N 24 39 0.000 E 10.00m 20m 2000.00m 20m", "002325238ce82360854a10a000989a68"),
        ("NXT", "next.test. A MX SIG NXT", "046e65787404746573740040010082"),
        ("EID", "01 23 45AB", "012345ab"),
        ("NIMLOC", "012345", "012345"),
        ("ATMA", "39.246f.00.0e7c9c.0312.0001.0001.000012345678.00", "0039246f000e7c9c03120001000100001234567800"),
        ("ATMA", "+61.2.0000.0000", "013631323030303030303030"),
        ("KX", "10 kx.test.", "000a026b78047465737400"),
        ("CERT", "PGP 0 0 mQINBFdx", "000300000099020d045771"),
        (
            "CERT", "65534 65535 PRIVATEOID MxFcby9k/yvedMfQgKzhH5er0Mu/vILz",
            "fffefffffe33115c6f2f64ff2bde74c7d080ace11f97abd0cbbfbc82f3"
        ),
        ("A6", "0 2001:db8::1", "0020010db8000000000000000000000001"),
        ("A6", "64 ::1234:5678:9abc:def0 prefix.test.", "40123456789abcdef006707265666978047465737400"),
        ("A6", "61 ::7fff:5678:9abc:def0 prefix.test.", "3d007fff56789abcdef006707265666978047465737400"),
        ("A6", "128 prefix.test.", "8006707265666978047465737400"),
        ("DNAME", "other.test.", "056f74686572047465737400"),
        ("SINK", "8 0 2 AQID", "080002010203"),
        ("SINK", "8 0 2", "080002"),
        ("APL", "1:192.168.32.0/21 !1:192.168.38.0/28 2:2001:db8::/32", "00011503c0a82000011c83c0a8260002200420010db8"),
        ("APL", "!2:::/0 1:0.0.0.0/0", "0002008000010000"),
        ("APL", "", ""),
        (
            "DS", "60485 RSASHA1 SHA-1 2BB183AF5F22588179A53B0A98631FAD1A292118",
            "ec4505012bb183af5f22588179a53b0a98631fad1a292118"
        ),
        ("SSHFP", "2 1 123456789abcdef67890123456789abcdef67890", "0201123456789abcdef67890123456789abcdef67890"),
        (
            "IPSECKEY", "10 1 2 192.0.2.38 AQNRU3mG7TVTO2BkR47usntb102uFJtu",
            "0a0102c0000226010351537986ed35533b6064478eeeb27b5bd74dae149b6e"
        ),
        (
            "IPSECKEY", "10 0 2 . AQNRU3mG7TVTO2BkR47usntb102uFJtu",
            "0a0002010351537986ed35533b6064478eeeb27b5bd74dae149b6e"
        ),
        (
            "IPSECKEY", "10 3 2 gw.test. AQNRU3mG7TVTO2BkR47usntb102uFJtu",
            "0a0302026777047465737400010351537986ed35533b6064478eeeb27b5bd74dae149b6e"
        ),
        (
            "IPSECKEY", "10 2 2 2001:db8::1 AQNRU3mG7TVTO2BkR47usntb102uFJtu",
            "0a020220010db8000000000000000000000001010351537986ed35533b6064478eeeb27b5bd74dae"
                + "149b6e"
        ),
        ("DNSKEY", "0x0101 3 ECDSAP256SHA256 AQPSKmynfzW4", "0101030d0103d22a6ca77f35b8"),
        (
            "DHCID", "AAIBY2/AuCccgoJbsaxcQc9TUapptP69lOjxfNuVAA2kjEA=",
            "000201636fc0b8271c82825bb1ac5c41cf5351aa69b4febd94e8f17cdb95000da48c40"
        ),
        (
            "NSEC3", "1 1 12 aabbccdd 2t7b4g4vsa5smi47k61mv5bv1a22bojr MX DNSKEY NS SOA NSEC3PARAM RRSIG",
            "0101000c04aabbccdd14174eb2409fe28bcb4887a1836f957f0a8425e27b000722010000000290"
        ),
        (
            "NSEC3", "SHA-1 0 0 - 2t7b4g4vsa5smi47k61mv5bv1a22bojr",
            "010000000014174eb2409fe28bcb4887a1836f957f0a8425e27b"
        ),
        ("NSEC3PARAM", "1 0 12 aabbccdd", "0100000c04aabbccdd"),
        ("NSEC3PARAM", "1 0 0 -", "0100000000"),
        ("TLSA", "3 1 1 8755CDAA", "0301018755cdaa"),
        ("SMIMEA", "3 1 1 8755CDAA", "0301018755cdaa"),
        (
            "HIP", "2 200100107B1A74DF365639CC39F1D578 AwEAAbdxyhNuSutc5EMzxTs9LBPCIkOFH8cI",
            "1002001b200100107b1a74df365639cc39f1d57803010001b771ca136e4aeb5ce44333c53b3d2c13"
                + "c22243851fc708"
        ),
        (
            "HIP", "2 200100107B1A74DF365639CC39F1D578 AwEAAbdxyhNuSutc5EMzxTs9LBPCIkOFH8cI rvs1.test. rvs2.test.",
            "1002001b200100107b1a74df365639cc39f1d57803010001b771ca136e4aeb5ce44333c53b3d2c13"
                + "c22243851fc70804727673310474657374000472767332047465737400"
        ),
        ("NINFO", ##"one "two three""##, "036f6e650974776f207468726565"),
        ("RKEY", "0 3 1 AQPSKmynfzW4", "000003010103d22a6ca77f35b8"),
        ("TALINK", "h0.test. h2.test.", "026830047465737400026832047465737400"),
        ("CDS", "0 0 0 00", "0000000000"),
        ("CDNSKEY", "0 3 0 AA==", "0000030000"),
        ("OPENPGPKEY", "mQINBFdx AQID", "99020d045771010203"),
        ("CSYNC", "66 3 A NS AAAA", "000000420003000460000008"),
        ("CSYNC", "0 0", "000000000000"),
        (
            "ZONEMD",
            "2018031500 1 1 000102030405060708090a0b0c0d0e0f10111213 "
                + "1415161718191a1b1c1d1e1f202122232425262728292a2b2c2d2e2f",
            "7848b78c0101000102030405060708090a0b0c0d0e0f1011121314151617"
                + "18191a1b1c1d1e1f202122232425262728292a2b2c2d2e2f"
        ),
        (
            "SVCB", ##"1 svc.test. port=53 dohpath="/q{?dns}" alpn=h2"##,
            "00010373766304746573740000010003026832000300020035000700082f717b3f646e737d"
        ),
        ("HTTPS", "1 . alpn=h2,h3 ipv4hint=192.0.2.1", "0001000001000602683202683300040004c0000201"),
        ("DSYNC", "CDS NOTIFY 5359 cds-scanner.test.", "003b0114ef0b6364732d7363616e6e6572047465737400"),
        ("HHIT", "AQID", "010203"),
        ("BRID", "AQID", "010203"),
        ("SPF", ##""v=spf1 -all""##, "0b763d73706631202d616c6c"),
        ("UNSPEC", ##"\# 1 00"##, "00"),
        ("UINFO", ##"\# 1 00"##, "00"),
        ("NID", "10 0014:4fff:ff20:ee64", "000a00144fffff20ee64"),
        ("L32", "10 10.1.2.0", "000a0a010200"),
        ("L64", "10 2001:db8:1140:1000", "000a20010db811401000"),
        ("LP", "10 l64.test.", "000a036c3634047465737400"),
        ("EUI48", "00-00-5e-00-53-2a", "00005e00532a"),
        ("EUI64", "00-00-5E-ef-10-00-00-2a", "00005eef1000002a"),
        ("URI", ##"10 1 "https://corp.test/x""##, "000a000168747470733a2f2f636f72702e746573742f78"),
        ("CAA", ##"0 issue "ca.example; account=1""##, "0005697373756563612e6578616d706c653b206163636f756e743d31"),
        ("AVC", ##""app-name:WOLFGANG""##, "116170702d6e616d653a574f4c4647414e47"),
        ("DOA", ##"0 1 2 "" aHR0cHM6Ly93d3cu"##, "0000000000000001020068747470733a2f2f7777772e"),
        ("DOA", "1234567890 1 2 text/plain -", "499602d200000001020a746578742f706c61696e"),
        ("AMTRELAY", "10 0 0 .", "0a00"),
        ("AMTRELAY", "10 1 1 203.0.113.15", "0a81cb00710f"),
        ("AMTRELAY", "10 0 2 2001:db8::15", "0a0220010db8000000000000000000000015"),
        ("AMTRELAY", "10 1 3 amtrelays.test.", "0a8309616d7472656c617973047465737400"),
        ("RESINFO", "qnamemin exterr=15-17", "08716e616d656d696e0c6578746572723d31352d3137"),
        (
            "WALLET", "BTC 1BoatSLRHtKNngkdXEeobR76b53LETtpyT",
            "034254432231426f6174534c5248744b4e6e676b645845656f625237366235334c455474707954"
        ),
        (
            "TA", "60485 5 1 2BB183AF5F22588179A53B0A98631FAD1A292118",
            "ec4505012bb183af5f22588179a53b0a98631fad1a292118"
        ),
        (
            "DLV", "60485 5 1 2BB183AF5F22588179A53B0A98631FAD1A292118",
            "ec4505012bb183af5f22588179a53b0a98631fad1a292118"
        ),
        ("TXT", ##"\# 3 026869"##, "026869"),
        ("TXT", ##"\# hi"##, "0123026869"),
        ("TYPE65400", ##"\# 3 01 0203"##, "010203"),
        ("TYPE29", ##"\# 16 0033161389172DD070BE15F000988D20"##, "0033161389172dd070be15f000988d20"),
        ("RRSIG", "1 8 1 60 4294967295 1 7 test. AQID", "000108010000003cffffffff000000010007047465737400010203"),
    ]

    @Test(arguments: data)
    func dataIsReadAsBINDReadsIt(type: String, text: String, expected: String) throws {
        let type = try #require(RRType(name: type))
        let rdata = try RecordText.parse(type: type, text: text)
        #expect(hex(rdata) == expected)
        #expect(type.name.hasPrefix("TYPE") == (type.rawValue == 65_400))
        // The RDATA also round-trips through text and through a message.
        let again = RecordText.format(type: type, rdata: rdata)
        #expect(try RecordText.parse(type: type, text: again) == rdata, "\(again)")
        #expect(MessageGenerator.isWellFormed(type, rdata))
    }

    static let texts: [(type: String, text: String)] = [
        ("LOC", "42 21 54.000 N 71 6 18.000 W -24.00m 30m 10000m 10m"), ("APL", "1:192.168.32.0/21 !2:2001:db8::/32"),
        ("LOC", "0 0 0.000 N 0 0 0.000 E 0.00m 0.05m 1m 90000000m"), ("WKS", "192.0.2.1 6 25 53 80"),
        ("A6", "64 ::1234:5678:9abc:def0 prefix.test."), ("IPSECKEY", "10 3 2 gw.test. AQID"),
        ("IPSECKEY", "10 0 0 ."), ("AMTRELAY", "10 1 1 203.0.113.15"), ("AMTRELAY", "10 0 0 ."),
        ("NSEC3", "1 1 12 AABBCCDD 2T7B4G4VSA5SMI47K61MV5BV1A22BOJR NS SOA RRSIG"), ("NSEC3PARAM", "1 0 0 -"),
        ("HIP", "2 200100107B1A74DF AQID rvs1.test. rvs2.test."), ("EUI48", "00-00-5e-00-53-2a"),
        ("NID", "10 0014:4fff:ff20:ee64"), ("NSAP", "0x47000580005a00"), ("ATMA", "+61200000000"),
        ("DOA", "1 2 3 \"text/plain\" -"), ("NXT", "next.test. A MX SIG NXT"), ("KEY", "49152 3 1"),
        ("CERT", "3 0 0 AQID"), ("HTTPS", "1 . dohpath=\"/q{?dns}\""),
    ]

    @Test(arguments: texts)
    func dataIsWritten(type: String, text: String) throws {
        let type = try #require(RRType(name: type))
        #expect(try RecordText.format(type: type, rdata: RecordText.parse(type: type, text: text)) == text)
    }

    static let badData: [(type: String, text: String, error: String)] = [
        ("LOC", "91 N 0 E 0", "LOC data: \"91\": expected degrees up to 90, minutes, seconds, and N or S"),
        ("LOC", "90 0 0.001 N 0 E 0", "LOC data: \"N\": expected degrees up to 90, minutes, seconds, and N or S"),
        ("LOC", "1 2 3 4 N 0 E 0", "LOC data: \"4\": expected degrees up to 90, minutes, seconds, and N or S"),
        ("LOC", "1 N 0 E -100001", "LOC data: \"-100001\": expected an altitude such as -24m"),
        ("EUI48", "00-00-5e-00-53", "EUI48 data: \"00-00-5e-00-53\": expected six bytes such as 00-00-5e-00-53-2a"),
        (
            "APL", "1:192.0.2.0/33",
            "APL data: \"1:192.0.2.0/33\": expected a prefix such as 1:192.0.2.0/24 or !2:2001:db8::/32"
        ),
        ("IPSECKEY", "10 4 2 . AQID", "IPSECKEY data: \"4\": expected a number up to 3"),
        ("AMTRELAY", "10 0 0 a.", "AMTRELAY data: \"a.\": expected a dot, because the gateway type is 0"),
        ("CERT", "PGPX 0 0 AQID", "CERT data: \"PGPX\": expected a number, or a name such as PKIX"),
        ("DNSKEY", "ZONE|X 3 8 AQID", "DNSKEY data: \"ZONE|X\": expected a number, or flags such as ZONE|KSK"),
        ("WKS", "192.0.2.1 tcp nosuch", "WKS data: \"nosuch\": expected a port number, or a name such as smtp"),
        ("NULL", "x", ##"NULL data: "x": expected \# <length> <hexadecimal digits>"##),
        ("NSEC3", "1 0 0 - AQ!D", "NSEC3 data: \"AQ!D\": expected base32"),
        ("LOC", ##"\# 2 0000"##, "RDATA: \"0000\": expected valid LOC RDATA"),
    ]

    @Test(arguments: badData)
    func badDataIsRefused(type: String, text: String, expected: String) throws {
        let type = try #require(RRType(name: type))
        let error = #expect(throws: RecordTextError.self) { try RecordText.parse(type: type, text: text) }
        #expect(error?.description == expected)
    }

    @Test func noDataEverTraps() throws {
        var random = SeededRandom(test: #function)
        let words = [
            "0", "1", "3", "10", "255", "N", "E", "-", ".", "a.b.", "::1", "192.0.2.1", "AQID", "00", "1:0.0.0.0/0",
            "tcp",
            "-24m", "0.5", "A", "NS", "\"q\"", "=", "+", "0x00", "00-00-5e-00-53-2a", "1:2:3:4",
        ]
        for _ in 0..<20_000 * SeededRandom.effort {
            let type = try #require(RRType(name: Self.data.randomElement(using: &random)?.type ?? "A"))
            let octets = random.bytes(upTo: 40)
            let written = RecordText.format(type: type, rdata: octets)
            if let again = try? RecordText.parse(type: type, text: written) {
                #expect(again == octets, "seed \(random.seed): \(type) \(written)")
            }
            let items = (0..<Int.random(in: 0...8, using: &random)).map { _ in words.randomElement(using: &random) ?? ""
            }
            let text = items.joined(separator: " ")
            if let rdata = try? RecordText.parse(type: type, text: text) {
                #expect(MessageGenerator.isWellFormed(type, rdata), "seed \(random.seed): \(type) \(text)")
            }
        }
    }
}
