import Testing

@testable import RegistryStore

struct PunycodeTests {
    /// Samples (A) to (S) of RFC 3492 section 7.1, with ASCII letters in their original case.
    @Test(
        "The RFC 3492 samples are encoded correctly",
        arguments: [
            ("ليهمابتكلموشعربي؟", "egbpdaj6bu4bxfgehfvwxn"), ("他们为什么不说中文", "ihqwcrb4cv8a8dqg056pqjye"),
            ("他們爲什麽不說中文", "ihqwctvzc91f659drss3x8bo0yb"), ("Pročprostěnemluvíčesky", "Proprostnemluvesky-uyb24dma41a"),
            ("למההםפשוטלאמדבריםעברית", "4dbcagdahymbxekheh6e0a7fei0b"),
            ("यहलोगहिन्दीक्योंनहींबोलसकतेहैं", "i1baa7eci9glrd9b2ae1bj0hfcgg6iyaf8o0a1dig0cd"),
            ("なぜみんな日本語を話してくれないのか", "n8jok5ay5dzabd5bym9f0cm5685rrjetr6pdxa"),
            ("세계의모든사람들이한국어를이해한다면얼마나좋을까", "989aomsvi5e83db1d2a355cv1e0vak1dwrv93d5xbh15a0dt30a5jpsd879ccm6fea98c"),
            ("почемужеонинеговорятпорусски", "b1abfaaepdrnnbgefbadotcwatmq2g4l"),
            ("PorquénopuedensimplementehablarenEspañol", "PorqunopuedensimplementehablarenEspaol-fmd56a"),
            ("TạisaohọkhôngthểchỉnóitiếngViệt", "TisaohkhngthchnitingVit-kjcr8268qyxafd2f1b9g"),
            ("3年B組金八先生", "3B-ww4c5e180e575a65lsy2b"),
            ("安室奈美恵-with-SUPER-MONKEYS", "-with-SUPER-MONKEYS-pc58ag80a8qai00g7n9n"),
            ("Hello-Another-Way-それぞれの場所", "Hello-Another-Way--fc4qua05auwb3674vfr0b"),
            ("ひとつ屋根の下2", "2-u9tlzr9756bt3uc0v"), ("MajiでKoiする5秒前", "MajiKoi5-783gue6qz075azm5e"),
            ("パフィーdeルンバ", "de-jg4avhby1noc0d"), ("そのスピードで", "d9juau41awczczp"), ("-> $1.00 <-", "-> $1.00 <--"),
        ])
    func samples(text: String, code: String) {
        let scalars = Array(text.unicodeScalars)
        let encoded = Punycode.encode(scalars, maxBytes: code.utf8.count)
        #expect(encoded.map { String(decoding: $0, as: UTF8.self) } == code)
        #expect(Punycode.encode(scalars, maxBytes: code.utf8.count - 1) == nil)
    }

    @Test(
        "Names with non-ASCII letters become A-labels",
        arguments: [
            ("東京", "xn--1lqs71d"), ("大阪", "xn--pssu33l"), ("Cafe\u{301} Zürich", "xn--caf-zrich-d4a5s"),
            ("ÉCOLE", "xn--cole-9oa"), ("École", "xn--cole-9oa"), ("-東京-", "xn--1lqs71d"),
            ("über_all!", "xn--ber-all-m2a"), ("XN--1LQS71D", "xn--1lqs71d"), ("xn--1lqs71d", "xn--1lqs71d"),
            ("a--b", "a--b"),
            // No letters.
            ("™x", "-x"), ("🎉", "-"), ("!!!", "-"),
        ])
    func labels(original: String, label: String) {
        #expect(text(KeyLayout.dnsLabel(original)) == label)
    }

    @Test("A label has at most 63 bytes for any input", arguments: 0..<200)
    func bounds(round: Int) {
        let letters = Array("東京大阪ひとつ屋根の下éüßабвخط-_ .a1🎉")
        let original = String((0..<round).map { letters[($0 &* 7 &+ round) % letters.count] })
        let label = KeyLayout.dnsLabel(original)
        #expect(label.isEmpty == original.isEmpty)
        #expect(label.isEmpty || KeyLayout.isLabel(label), "\(original)")
    }
}
