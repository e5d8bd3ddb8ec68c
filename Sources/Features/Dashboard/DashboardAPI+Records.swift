import APISupport
import HTTPServer
import RegistryStore

/// The read-only page of dynamic records.
extension DashboardAPI {
    func records(_ pageRequest: PageRequest) async -> HTTPResponse {
        let list = await RecordList(
            registry, namespaces(pageRequest, of: .records), search: pageRequest["q"], page: pageRequest.page)
        let content = RecordsPage(pageRequest: pageRequest, list: list, namespaces: namespaceSuggestions(pageRequest))
        var page = await page(pageRequest, "Records", .records)
        // The event stream reports only instances, so this page polls.
        page.events = nil
        return page.render { content.write(into: &$0) }
    }
}
