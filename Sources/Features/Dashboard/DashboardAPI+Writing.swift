import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The handlers for forms that register, change, drain and deregister instances.
extension DashboardAPI {
    /// Throws unless the user may write, and the request names a namespace that the user can write to.
    func requireWriteAccess(_ pageRequest: PageRequest) throws(APIError) {
        try ScopedAccess.require { access throws(RegistryError) in try access.checkIsWritable() }
        let requested: String = pageRequest.untrimmed("ns")
        // The user may have signed in with another token since the form was opened.
        guard requested.isEmpty || Namespace(requested) == pageRequest.namespace else {
            throw APIError(
                .forbidden, "Namespace not allowed", detail: "Selecting a namespace requires the operator token.")
        }
        do throws(RegistryError) {
            try pageRequest.namespace.checkName()
        } catch {
            throw APIError(error, failing: "Invalid namespace")
        }
    }

    func instance(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let id = pageRequest.untrimmed("id")
        let instance = try await InstanceViewModel(id, in: pageRequest.namespace, dashboard: self)
        return await page(pageRequest, id, .services).render { html in
            if let instance {
                let hostDrain: Drain? = drain(of: .host(instance.entry.host ?? .none), in: pageRequest.namespace)
                InstancePage(pageRequest: pageRequest, instance: instance, isHostDrained: hostDrain != nil)
                    .write(into: &html)
            } else {
                InstanceNotFoundPage(id: id).write(into: &html)
            }
        }
    }

    func registration(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireWriteAccess(pageRequest)
        return await registration(pageRequest, problem: nil) { pageRequest[$0] }
    }

    private func registration(
        _ pageRequest: PageRequest, problem: APIError?, _ value: @escaping @Sendable (String) -> String
    ) async -> HTTPResponse {
        let text = problem.map { $0.detail.isEmpty ? $0.message : "\($0.message): \($0.detail)" } ?? ""
        let content = RegisterPage(pageRequest: pageRequest, value: value, problem: text)
        return await page(pageRequest, "Register an instance", .services, isLive: false)
            .render(problem?.status ?? .ok) { content.write(into: &$0) }
    }

    func register(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        try requireWriteAccess(pageRequest)
        let form = try PostedForm(pageRequest.call)
        do throws(APIError) {
            let body = try RegisterPage.body(of: form)
            let response = try await api.send(.post, "/api/v1/instances", in: pageRequest.namespace, body: body)
            let json: JSONValue? = try? JSONValue.parse(response.bytes)
            let replaced: String? = json?.member("replaced")?.member("service_name")?.stringValue
            return .redirect(
                to: pageRequest.link(.instance, ["id": json?.text("id"), "done": "registered", "replaced": replaced])
                    .text)
        } catch {
            return await registration(pageRequest, problem: error) { form[$0] }
        }
    }

    /// Returns the instance to change. Throws if it does not exist or the user may not write.
    private func instanceToChange(_ id: String, _ pageRequest: PageRequest) async throws(APIError) -> InstanceViewModel
    {
        try requireWriteAccess(pageRequest)
        guard let instance = try await InstanceViewModel(id, in: pageRequest.namespace, dashboard: self) else {
            throw APIError(.gone, "Instance not found", detail: "It may have expired or been deregistered.")
        }
        try ScopedAccess.require { access throws(RegistryError) in try access.check(instance: instance.entry) }
        return instance
    }

    /// Returns the confirmation page, or throws if the instance does not allow the requested change.
    private func validated(_ page: ChangePage) throws(APIError) -> ChangePage {
        guard !page.instance.allows(page.change) else { return page }
        let detail =
            switch page.change {
            case .drain: "It is already drained."
            case .undrain, .undrainHost: "The drain has already been removed or replaced. Reload the instance's page."
            case .status, .deregister:
                page.instance.editHint ?? "Valid statuses: \(page.instance.statuses.joined(separator: ", "))."
            }
        throw APIError(.conflict, "Cannot change this instance", detail: detail)
    }

    func confirmation(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let instance = try await instanceToChange(pageRequest.untrimmed("id"), pageRequest)
        let content = try validated(
            ChangePage(pageRequest: pageRequest, instance: instance, change: InstanceChange(pageRequest["to"])))
        return await page(pageRequest, content.title, .services, isLive: false).render { content.write(into: &$0) }
    }

    func change(_ pageRequest: PageRequest) async throws(APIError) -> HTTPResponse {
        let form = try PostedForm(pageRequest.call)
        let instance = try await instanceToChange(form.untrimmed("id"), pageRequest)
        let change = InstanceChange(form["to"])
        _ = try validated(ChangePage(pageRequest: pageRequest, instance: instance, change: change))
        let done: String
        switch change {
        case .deregister:
            try await instance.deregister(api)
            return .redirect(to: pageRequest.link(.service, ["name": instance.service]).text)
        case .status(let status):
            try await instance.change(to: status, api)
            done = "changed"
        case .drain:
            try await api.drain(.instance(id: instance.id), reason: form["reason"], in: pageRequest.namespace)
            done = "drained"
        case .undrain, .undrainHost:
            let host: ServiceHost? = instance.entry.health?.drain?.host.map(ServiceHost.init(text:))
            try await api.undrain(host.map { .host($0) } ?? .instance(id: instance.id), in: pageRequest.namespace)
            done = "undrained"
        }
        return .redirect(to: pageRequest.link(.instance, ["id": instance.id, "done": done]).text)
    }
}
