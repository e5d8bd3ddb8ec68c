import DNSWire

/// Responses in class CHAOS that identify the server. All names but `domain.regdns` are SkyDNS's.
enum ChaosAnswers {
    private static let authors = ["Erik St. Martin", "Brian Ketelsen", "Miek Gieben", "Michael Crosby"]

    /// Returns the TXT response for a lowercased name, or nil if the query should be refused.
    static func answer(_ name: [UInt8], domain: OwnerName, version: [UInt8], disclosedDomain: OwnerName?)
        -> ComposedAnswer?
    {
        let texts: [[UInt8]]
        switch TreeName.labels(of: name).map({ String(decoding: $0, as: UTF8.self) }) {
        case ["version", "bind"], ["version", "server"]: texts = [version]
        case ["hostname", "bind"], ["id", "server"]: texts = [Array("localhost".utf8)]
        case ["authors", "bind"]: texts = authors.shuffled().map { Array($0.utf8) }
        case ["domain", "regdns"]:
            guard let disclosedDomain else { return nil }
            texts = [Array(disclosedDomain.textWithoutFinalDot.utf8)]
        default:
            guard name == domain.wire else { return nil }
            texts = authors.shuffled().map { Array($0.utf8) }
        }
        var answer = ComposedAnswer(type: .txt)
        var writer = BodyWriter(queryName: name)
        for text in texts {
            let start = writer.begin(owner: name, type: .txt, rrclass: .ch, ttl: 0)
            writer.put(Resolver.characterStrings(text))
            writer.end(rdata: start)
        }
        answer.answerCount = texts.count
        answer.records = writer.records
        answer.body = writer.body
        return answer
    }
}
