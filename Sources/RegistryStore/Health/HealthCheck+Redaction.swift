extension HealthCheck {
    /// The check with a placeholder for each header value.
    package var withRedactedHeaders: HealthCheck {
        var check = self
        check.headers = headers.map { Header(name: $0.name, value: "REDACTED") }
        return check
    }

    /// The check without anything else that may hold credentials: its body and the query of its path.
    package var withoutCredentials: HealthCheck {
        var check = withRedactedHeaders
        check.path = String(path.prefix { $0 != "?" })
        if !body.isEmpty { check.body = "REDACTED" }
        return check
    }
}
