import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The handlers for forms that register, change and deregister instances.
extension DashboardAPI {
    private func checkWriting(_ visit: PageRequest) throws(APIError) {
        guard !visit.mayWrite else { return }
        throw APIError(
            .forbidden, "Read-only access",
            detail: "The operator token cannot change instances. Sign in with a namespace token.")
    }

    func instance(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        let id = visit.exact("id")
        let instance = try await ShownInstance(id, in: visit.namespace, dashboard: self)
        return await page(visit, id, .services).answer { html in
            if let instance {
                InstancePage(visit: visit, instance: instance).write(into: &html)
            } else {
                InstanceNotFoundPage(id: id).write(into: &html)
            }
        }
    }

    func registration(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        try checkWriting(visit)
        return await registration(visit, problem: nil) { visit[$0] }
    }

    private func registration(
        _ visit: PageRequest, problem: APIError?, _ value: @escaping @Sendable (String) -> String
    ) async -> HTTPResponse {
        let text = problem.map { $0.detail.isEmpty ? $0.message : "\($0.message): \($0.detail)" } ?? ""
        let content = RegisterPage(visit: visit, value: value, problem: text)
        return await page(visit, "Register an instance", .services, isLive: false)
            .answer(problem?.status ?? .ok) { content.write(into: &$0) }
    }

    func register(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        try checkWriting(visit)
        let form = try PostedForm(visit.call)
        do throws(APIError) {
            let body = try RegisterPage.body(of: form)
            let answer = try await api.send(.post, "/api/v1/instances", in: visit.namespace, body: body)
            let id = (try? JSONValue.parse(answer.bytes))?.text("id")
            return .see(Link(.instance, ["id": id, "done": "registered"]).text)
        } catch {
            return await registration(visit, problem: error) { form[$0] }
        }
    }

    /// Returns the instance to change. Throws if it does not exist or the user may not write.
    private func changed(_ id: String, _ visit: PageRequest) async throws(APIError) -> ShownInstance {
        try checkWriting(visit)
        guard let instance = try await ShownInstance(id, in: visit.namespace, dashboard: self) else {
            throw APIError(.gone, "Instance not found", detail: "It may have expired or been deregistered.")
        }
        return instance
    }

    private func checked(_ page: ChangePage) throws(APIError) -> ChangePage {
        guard !page.isPossible else { return page }
        throw APIError(
            .conflict, "Cannot change this instance",
            detail: page.instance.editHint ?? "Valid statuses: \(page.instance.statuses.joined(separator: ", ")).")
    }

    func question(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        let instance = try await changed(visit.exact("id"), visit)
        let content = try checked(ChangePage(visit: visit, instance: instance, requestedChange: visit["to"]))
        return await page(visit, content.title, .services, isLive: false).answer { content.write(into: &$0) }
    }

    func change(_ visit: PageRequest) async throws(APIError) -> HTTPResponse {
        let form = try PostedForm(visit.call)
        let instance = try await changed(form.exact("id"), visit)
        let page = try checked(ChangePage(visit: visit, instance: instance, requestedChange: form["to"]))
        if page.requestedChange == ChangePage.gone {
            try await instance.deregister(api)
            return .see(Link(.service, ["name": instance.service]).text)
        }
        try await instance.change(to: page.requestedChange, api)
        return .see(Link(.instance, ["id": instance.id, "done": "changed"]).text)
    }
}
