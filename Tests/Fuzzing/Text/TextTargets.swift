/// The targets for the protocols and formats of the APIs and discovery sources.
let textTargets: [any FuzzTarget] = [
    TargetGroup(name: "http1", parsers: [.http1], parts: [HTTP1RequestPart(), HeaderValuePart(), ProbeResponsePart()]),
    TargetGroup(
        name: "http-connection", parsers: [.httpConnection, .http2Heads],
        parts: [HTTPConnectionPart(), HTTP2HeadPart()]),
    TargetGroup(
        name: "grpc", parsers: [.grpcFraming, .http2Framing],
        parts: [GRPCServerPart(), GRPCClientPart(), GRPCMessagePart(), GRPCHeaderPart()]),
    TargetGroup(name: "json-xml", parsers: [.json, .xml], parts: [JSONPart(), XMLPart()]),
    TargetGroup(name: "jwt", parsers: [.jwt], parts: [TokenPart(), SignedClaimsPart(), TokenKeyFilePart()]),
    TargetGroup(name: "consul-filter", parsers: [.consulFilters, .patterns], parts: [FilterPart(), PatternPart()]),
    TargetGroup(
        name: "template-resp-ssdp", parsers: [.tagTemplates, .resp, .ssdp],
        parts: [TagTemplatePart(), RESPPart(), SSDPPart()]),
    TargetGroup(name: "service-value", parsers: [.serviceValues], parts: [ServiceValuePart(), EndpointAndLabelPart()]),
    TargetGroup(
        name: "catalog-kubernetes", parsers: [.catalogFiles, .kubernetes],
        parts: [CatalogFilePart(), KubernetesListPart()]),
    TargetGroup(name: "site-stream", parsers: [.siteStreams], parts: [SiteStreamPart()]),
    TargetGroup(
        name: "node-setup", parsers: [.nodeSetup], parts: [InvitationPart(), AdmissionPart(), ClientFilePart()]),
]

extension Parser {
    fileprivate static let nodeSetup = Parser(
        "node-setup",
        paths: files(in: "Features/NodeSetup/Invitations", "InvitationToken") + files(in: "Support/YAML", "YAMLText"))

    fileprivate static let siteStreams = Parser("site-streams", paths: files(in: "Features/Sites", "ExportMessage"))
    fileprivate static let http1 = Parser(
        "HTTP/1",
        paths: files(
            in: "Protocols/HTTPServer/Listener", "BodyReader", "ChunkLine", "HeadReader", "HostSyntax", "RequestReader"
        )
            + files(in: "Protocols/HTTPServer/Message", "Credentials", "HTTPFields", "HeaderText", "URLText")
            + files(in: "Services/HealthChecks/Probing", "ProbeResponseReader"))

    fileprivate static let httpConnection = Parser(
        "HTTP/1-connection", paths: files(in: "Protocols/HTTPServer/Listener", "HTTPConnection", "HTTP1ResponseWriter"))

    fileprivate static let http2Heads = Parser(
        "HTTP/2-heads", paths: files(in: "Protocols/HTTPServer/Listener", "HTTP2HeadReader"))

    fileprivate static let serviceValues = Parser(
        "service-values",
        paths: files(
            in: "RegistryStore", "Codec/EndpointAddress", "Codec/KeyLayout+Labels", "Codec/Punycode",
            "Codec/SkyDNSMessage", "Core/SimpleValueParser", "Health/StoredHealth"))

    fileprivate static let catalogFiles = Parser(
        "catalog-files",
        paths: files(in: "Support/YAML", "YAMLEvents", "YAMLReader") + files(in: "Features/FileSource", "SourceFile"))

    fileprivate static let kubernetes = Parser(
        "Kubernetes",
        paths: ["Sources/Features/Kubernetes/ClusterDNS/Objects"]
            + files(
                in: "Features/Kubernetes", "API/JSONReader+Kubernetes", "API/KubernetesListParser", "KubernetesObject"))

    fileprivate static let grpcFraming = Parser(
        "gRPC-framing", paths: files(in: "Protocols/GRPC", "CallHeaders", "Client/ClientStatus", "MessageFraming"))

    fileprivate static let http2Framing = Parser("HTTP/2-framing", paths: ["Sources/Protocols/GRPC/HTTP2"])

    fileprivate static let json = Parser("JSON", paths: ["Sources/Support/JSON"])

    fileprivate static let xml = Parser("XML", paths: ["Sources/Support/XML"])

    fileprivate static let jwt = Parser(
        "JWT",
        paths: files(
            in: "Features/AccessControl/Tokens", "Base64URL", "ClaimRequirements", "SignedToken", "TokenError",
            "TokenKey", "TokenKeys", "WebKey"))

    fileprivate static let consulFilters = Parser("Consul-filters", paths: ["Sources/Features/ConsulAPI/Filters"])

    fileprivate static let patterns = Parser("RE2", paths: ["Sources/Support/RE2"])

    fileprivate static let tagTemplates = Parser(
        "tag-templates",
        paths: files(in: "Features/DockerSource", "TagTemplate", "TagTemplate+Functions", "TagTemplateReader"))

    fileprivate static let resp = Parser(
        "RESP", paths: files(in: "Protocols/RESP", "RESPCommand", "RESPReader", "RESPValue"))

    fileprivate static let ssdp = Parser(
        "SSDP", paths: files(in: "Features/SSDPSource", "SSDPDevice", "SSDPMessage", "SSDPVersionIndex"))
}
