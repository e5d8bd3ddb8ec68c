import DNSServer
import DNSWire
import Settings
import Testing

@testable import DNSSEC

struct KeyTests {
    @Test("The P-256 key of RFC 6605 §6.1 has the published key tag and DS record")
    func ecdsaVector() throws {
        let key = try TestKeys.read(
            """
            example.net. 3600 IN DNSKEY 257 3 13 (
                GojIhhXUN/u4v54ZQqGSnyhWJwaubCvTmeexv7bR6edb
                krSqQpF64cYbcB7wNcP+e+MAnLr+Wi9xMWyQLc8NAA== )
            """,
            "Private-key-format: v1.2\nAlgorithm: 13\nPrivateKey: GU6SnQ/Ou+xC5RumuIUIuJZteXT2z0O/ok1s38Et6mQ=")
        let ds = RecordText.format(type: .ds, rdata: key.dnskey.delegationSigner)
        #expect(ds == "55648 13 2 B4C8C1FE2E7477127B27115656AD6256F424625BF5C1E2770CE6D6E37DF61D17")
    }

    @Test("An ECDSA key whose leading zeros are omitted is read")
    func shortScalar() throws {
        // The private key is 1, so the public key is the curve's base point.
        _ = try TestKeys.read(
            "a. DNSKEY 256 3 13 axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpZP"
                + "40Li/hp/m47n60p8D54WK84zV2sxXs7LtkBoN79R9Q==",
            "Private-key-format: v1.3\nAlgorithm: 13\nPrivateKey: AQ==")
    }

    @Test("Comments, CRLF and letter case do not matter")
    func editedFiles() throws {
        let key = try TestKeys.read(
            "; a key\r\nEXAMPLE.com in 1h dnskey 257 3 ED25519 l02Woi0iS8Aa25FQkUd9RMzZ HJpBoRQwAQEX1SxZJA4= ;{id}\r\n",
            "; a key\r\n" + TestKeys.ed25519Private.replacing("\n", with: " \r\n") + "activate: 19700101000100\r\n")
        #expect(key.dnskey == (try TestKeys.read().dnskey))
        #expect(key.ttl == 3_600)
        #expect(key.timing.times == [.activate: 60])
    }

    @Test(
        "An invalid file is reported with its location, and without the secret",
        arguments: [
            ("3 15 l", "3 16 l", "K.key:1: algorithm 16 is not supported"),
            ("257", "512", "K.key:1: the flags are 512"),
            ("DNSKEY", "DS", "K.key:1: is not a DNSKEY record"),
            (" IN ", " CH ", "K.key:1: found 'CH' before DNSKEY"),
            ("A4=\n", "A4=\nb. A 1", "K.key:2: is a second entry"),
            ("l02W", "m02W", "K.private: does not belong to K.key: the public keys differ"),
            ("m: 15", "m: 13", "K.private: does not belong to K.key: its algorithm is 13"),
            ("v1.2", "v2.0", "K.private:1: the format is 'v2.0'"),
            ("NjI=", "Nj!=", "K.private:3: PrivateKey is not valid base64"),
            ("PrivateKey: ", "", "K.private:3: expected a line of the form"),
            ("PrivateKey", "Label", "K.private: refers to a key in a hardware security module"),
            ("NjI=\n", "NjI=\nDelete: 2030", "K.private:4: Delete is '2030'"),
        ])
    func errors(old: String, new: String, expected: String) {
        let error = #expect(throws: UserError.self) {
            try TestKeys.read(
                TestKeys.ed25519Public.replacing(old, with: new), TestKeys.ed25519Private.replacing(old, with: new))
        }
        let line = error?.line ?? ""
        #expect(line.hasPrefix(expected) && !line.contains("ODIy"), "\(line)")
    }

    /// Returns the indexes of the keys that are published, sign the key set, sign data and are in CDS.
    private func roles(_ keys: KeyPair..., at now: Int64 = 0) -> String {
        let zone = ZoneKeys(zone: keys[0].dnskey.zone, keys: keys, at: now)
        let lists = [zone.published, zone.keySetSigners, zone.dataSigners].map { $0.map(\.dnskey) } + [zone.delegated]
        let indexes: [String] = lists.map { list in
            let publicKeys = list.map(\.publicKey)
            return keys.indices.filter { publicKeys.contains(keys[$0].dnskey.publicKey) }.map { "\($0)" }.joined()
        }
        return indexes.joined(separator: "/") + (zone.problems.isEmpty ? "" : " problem")
    }

    @Test("Roles follow from the flags, separately for each algorithm")
    func flags() throws {
        let (ksk, zsk) = (try TestKeys.generate(), try TestKeys.generate(ksk: false))
        #expect(roles(ksk) == "0/0/0/0")
        #expect(roles(zsk) == "0/0/0/0")
        #expect(roles(ksk, zsk) == "01/01/1/0")
        #expect(roles(ksk, try TestKeys.generate()) == "01/01/01/01")
        #expect(roles(zsk, try TestKeys.generate(.ecdsaP256SHA256)) == "01/01/01/01")
    }

    @Test(
        "A pre-publish rollover follows the keys' times",
        arguments: [(9, "01/01/1/0"), (10, "012/01/1/0"), (20, "012/02/2/0"), (30, "02/02/2/0")])
    func schedule(now: Int, expected: String) throws {
        let old = try TestKeys.generate(ksk: false, times: [.inactive: 20, .delete: 30])
        let new = try TestKeys.generate(ksk: false, times: [.publish: 10, .activate: 20])
        #expect(roles(try TestKeys.generate(), old, new, at: Int64(now)) == expected)
    }

    @Test("A zone never publishes keys without signing, and other times are honoured")
    func specialTimes() throws {
        let ksk = try TestKeys.generate()
        #expect(roles(try TestKeys.generate(times: [.inactive: 0])) == "0/0/0/0 problem")
        #expect(roles(try TestKeys.generate(times: [.delete: 0])) == "/// problem")
        #expect(roles(ksk, try TestKeys.generate(times: [.created: 0])) == "0/0/0/0")
        #expect(roles(ksk, try TestKeys.generate(times: [.revoke: 0])) == "01/01/0/0")
        #expect(roles(ksk, try TestKeys.generate(times: [.syncPublish: 1])) == "01/01/01/0")
        #expect(roles(ksk, try TestKeys.generate(times: [.syncDelete: 0])) == "01/01/01/0")
    }

    @Test("nsec3 is the default only if SkyDNS's configuration names the key")
    func denialDefault() throws {
        enum Section: SettingSection {
            static let title = "DNSSEC"
            static let settings = DNSSECSettings.all
        }
        func mode(_ flags: [String: [String]], skyDNS: String = "", stored: Bool = false) throws -> String? {
            var values = try SettingValues(
                SettingTable([Section.self]), flags: flags, environment: ["SKYDNS_DNSSEC": skyDNS])
            if stored { values.override("dnssec-key", with: "K", fromStoreKey: "/skydns/config") }
            return values.withSkyDNSDenialDefault().value(DNSSECSettings.denial)
        }
        #expect(try mode([:], skyDNS: "K") == "nsec3")
        #expect(try mode([:], stored: true) == "nsec3")
        #expect(try mode(["dnssec-key": ["K"]], skyDNS: "K") == "compact")
        #expect(try mode(["dnssec-denial": ["compact"]], stored: true) == "compact")
    }
}
