import RegdnsTestKit
import RegistryStore
import SQLite
import Testing

@testable import History

struct TicketTests {
    static let filler = String(repeating: "x", count: 1_000)

    func author(_ ticket: String) -> WriteAuthor { WriteAuthor(api: "http", client: "10.9.9.9", ticket: ticket) }

    @Test("The requests with a ticket form one entry, between those of other clients")
    func oneEntry() async throws {
        let fixture = try HistoryFixture()
        let (id, ticket) = fixture.history.recorder.begin(in: .default)
        for number in 0..<10 {
            #expect(try fixture.request([fixture.put("web", "w\(number)")], by: author(ticket)) == id)
            fixture.clock.advance(milliseconds: 700)
            try fixture.request([fixture.put("db", "d\(number)")])
        }
        let entries = try await fixture.page().entries
        #expect(entries.map(\.changeCount) == Array(repeating: 1, count: 10) + [10])
        #expect(try await fixture.history.entry(id, in: .default).records().count == 10)
    }

    @Test("A ticket counts only for an hour, in its namespace, and on the process that issued it")
    func invalidTickets() async throws {
        let (fixture, other) = (try HistoryFixture(), try HistoryFixture())
        let (id, ticket) = fixture.history.recorder.begin(in: .default)
        let foreign = other.history.recorder.tickets.ticket(for: id, in: .default)
        for (number, text) in ["\(id)", "\(id).0", foreign, ""].enumerated() {
            #expect(try fixture.request([fixture.put("web", "w\(number)")], by: author(text)) != id)
        }
        #expect(try fixture.request([fixture.put("web", "a", in: "team")], by: author(ticket)) != id)
        fixture.clock.advance(milliseconds: 3_599_999)
        #expect(try fixture.request([fixture.put("web", "b")], by: author(ticket)) == id)
        fixture.clock.advance(milliseconds: 1)
        #expect(try fixture.request([fixture.put("web", "c")], by: author(ticket)) != id)
    }

    @Test(
        "An entry that fits the reported room stays whole, and one of twice that size is marked", arguments: [1, 2],
        [false, true])
    func room(factor: Int, isBusy: Bool) async throws {
        let fixture = try HistoryFixture()
        for number in 0..<(isBusy ? 1_500 : 0) {
            try fixture.request([
                fixture.put("db", "d\(number)", in: number % 2 == 0 ? "default" : "team", text: Self.filler)
            ])
        }
        let store = try #require(fixture.history.store)
        let room = try await store.read { file throws(SQLiteError) in try file.room(for: .default) }
        #expect(room > (isBusy ? 200_000 : 700_000))
        fixture.clock.advance(milliseconds: 1)
        let (id, ticket) = fixture.history.recorder.begin(in: .default)
        let count = factor * room / (Self.filler.count + 170)
        for number in 0..<count {
            try fixture.request([fixture.put("web", "w\(number)", text: Self.filler)], by: author(ticket))
            if number % 100 == 0 { try await fixture.flush() }
        }
        let entry = try await fixture.history.entry(id, in: .default)
        let isWhole = factor == 1
        #expect((entry.records().count == count) == isWhole)
        #expect(entry.mayBeIncomplete == !isWhole)
        #expect(try await fixture.page([("service_name", "web")]).entries.map(\.isUndoable) == [isWhole])
    }
}
