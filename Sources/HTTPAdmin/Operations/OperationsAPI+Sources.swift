import APISupport
import HTTPServer
import JSON

extension OperationsAPI {
    func sources() -> HTTPResponse {
        .json(.ok) { json in
            json.name("sources")
            json.beginArray()
            for source in providers.sources() { source.write(into: &json) }
            json.endArray()
        }
    }
}
