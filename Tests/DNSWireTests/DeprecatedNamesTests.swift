import DNSWire
import Testing

@Suite("Deprecated names")
struct DeprecatedNamesTests {
    // A deprecated function may use deprecated API without a warning.
    @available(*, deprecated)
    @Test("Each earlier name means the same as its replacement")
    func earlierNames() throws {
        #expect(ErrorResponse.lengthMax == ErrorResponse.maxLength)
        #expect(RecordText.lengthMax == RecordText.maxLength)
        #expect(MasterFileLexer.itemsMax == MasterFileLexer.maxItems)
        #expect(MasterFileLexer.Failure.self == MasterFileLexer.SyntaxError.self)
        #expect(MessageReader.Found.self == MessageReader.LocatedRecord.self)

        let question = Question(name: try DomainName("web.example."), type: .a)
        let writer = ResponseWriter(limit: 512, id: 1, flags: .recursionDesired, question: question)
        #expect(writer.room == writer.remainingCapacity)
    }
}
