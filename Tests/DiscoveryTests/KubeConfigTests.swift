import Testing

@testable import Discovery
@testable import Kubernetes

struct KubeConfigTests {
    @Test(
        "An invalid kubeconfig is rejected with a reason and location",
        arguments: [
            ("{}", nil, "current-context is not set"),
            ("current-context: c", nil, "context c is not defined"),
            ("a: [", "2:1", "is not valid YAML"),
            (
                config("server: https://k, insecure-skip-tls-verify: true", "token: t"), "3:77",
                "insecure-skip-tls-verify is not supported"
            ),
            (config("tls-server-name: k", "token: t"), "3:31", "has no server"),
            (config("server: https://k", "exec: {command: aws}"), "4:32", "logs in with exec"),
            (config("server: https://k, proxy-url: http://p", "token: t"), "3:62", "proxy-url is not supported"),
            (config("server: https://k", "as-groups: [a]"), "4:25", "require 'as' to be set"),
            (config("server: https://k", "as: a, as-groups: b"), "4:44", "as-groups: expected a list of strings"),
        ])
    func kubeconfig(_ text: String, _ location: String?, _ reason: String) {
        let fault = #expect(throws: KubeConfig.ParseError.self) { try KubeConfig(parsing: Array(text.utf8)) }
        #expect(fault?.location == location && fault?.reason.contains(reason) == true, "\(fault.debugDescription)")
    }

    private static func config(_ cluster: String, _ user: String) -> String {
        """
        current-context: c
        contexts: [{name: c, context: {cluster: k, user: u}}]
        clusters: [{name: k, cluster: {\(cluster)}}]
        users: [{name: u, user: {\(user)}}]
        """
    }
}
