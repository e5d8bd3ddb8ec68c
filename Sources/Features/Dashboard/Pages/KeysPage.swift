import APISupport
import HTTPServer
import RegistryStore

/// The keys and directories that start with a prefix.
struct KeysPage {
    let pageRequest: PageRequest
    let prefix: [UInt8]
    let keys: TenantKeys
    let list: KeyList
    /// The namespaces suggested to an operator.
    let namespaces: [String]
    /// Why some keys are missing from the list; empty if none are.
    let problem: String

    /// The most bytes of a value that a row shows.
    private static let previewBytes = 160

    private static let key = Column("Key", "name")
    private static let value = Column("Value", "data")
    private static let size = Column("Size", "size")
    private static let lease = Column("Lease", "lease")

    func write(into html: inout HTMLWriter) {
        let text = KeyText.escape(prefix[...])
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: "Keys")
            html.add(.span, .class("hint"), text: counted(keys.count(KeyRange(prefix: prefix)), "key"))
        }
        html.add(.form, .class("filter"), .action(Link(.keys)), .init(.role, "search")) { html in
            html.searchField("prefix", label: "Prefix", value: text, placeholder: "/consul/kv/")
            if pageRequest.visibility == .all {
                html.suggestingField("ns", label: "Namespace", value: pageRequest.namespace.tenant, namespaces)
            }
            html.add(.button, text: "Browse")
        }
        if !problem.isEmpty { html.add(.p, .class("error"), .init(.role, "alert"), text: problem) }
        if !prefix.isEmpty { html.breadcrumbs(to: prefix[...], pageRequest) }
        guard !list.rows.isEmpty else {
            let hint = "Keys written through the etcd API or Consul KV appear here, as does the key of each instance."
            html.add(
                .p, .class("empty"), text: prefix.isEmpty ? "No keys yet. \(hint)" : "No key starts with this prefix.")
            return
        }
        html.table("Keys", [Self.key, Self.value, Self.size, Self.lease]) { html in
            for row in list.rows {
                switch row {
                case .key(let item): write(item, &html)
                case .directory(let path): write(directory: path, &html)
                }
            }
        }
        html.pages(
            list.part,
            ListAddress(.keys, [("prefix", text), ("ns", pageRequest.namespaceParameter(pageRequest.namespace))]))
    }

    /// A key relative to the directory that the prefix is in. A key equal to that directory is shown in full.
    private func name(_ key: [UInt8]) -> String {
        let start = prefix.lastIndex(of: KeyList.slash).map { $0 + 1 } ?? 0
        return KeyText.escape(start < key.count ? key[start...] : key[...])
    }

    private func write(directory path: [UInt8], _ html: inout HTMLWriter) {
        html.row(KeyText.escape(path[...])) { html in
            html.cell(Self.key) {
                $0.add(.a, .class("directory"), .href(.keys(path[...], pageRequest)), text: name(path))
            }
            html.cell(Self.value, "")
            html.cell(Self.size, counted(keys.count(KeyRange(prefix: path)), "key"))
            html.cell(Self.lease, "")
        }
    }

    private func write(_ item: TenantKeys.Item, _ html: inout HTMLWriter) {
        let key = item.entry.key
        let value = item.value
        let preview = ValuePreview(value, limit: Self.previewBytes)
        html.row(KeyText.escape(key[...])) { html in
            html.cell(Self.key) { $0.add(.a, .href(.key(key, pageRequest)), text: name(key)) }
            html.cell(Self.value) { html in
                if let text = preview.text, !value.isEmpty {
                    html.add(.code, text: preview.isTruncated ? text + "…" : text)
                } else {
                    html.add(.span, .class("hint"), text: value.isEmpty ? "empty" : "binary data")
                }
            }
            html.cell(Self.size, counted(value.count, "byte"))
            html.cell(Self.lease) { $0.lease(item.lease) }
        }
    }
}

/// One key and its value.
struct KeyPage {
    /// The most bytes shown of a text value and of a binary value. The download has all of them.
    private static let textBytes = 64 << 10
    private static let binaryBytes = 4 << 10

    let pageRequest: PageRequest
    let key: [UInt8]
    /// Nil if the key does not exist.
    let item: TenantKeys.Item?

    func write(into html: inout HTMLWriter) {
        html.breadcrumbs(to: key.lastIndex(of: KeyList.slash).map { key[...$0] } ?? [], pageRequest)
        html.add(.div, .class("title")) { html in
            html.add(.h1, .class("key"), text: KeyText.escape(key[...]))
            if item != nil {
                html.add(.a, .class("button"), .href(.key(key, pageRequest, download: true)), text: "Download value")
            }
        }
        guard let item else {
            html.add(.p, .class("empty"), text: "This key does not exist. It may have expired or been deleted.")
            return
        }
        let value = item.value
        html.add(.dl, .class("facts")) { html in
            html.property("Size") { $0.text(counted(value.count, "byte")) }
            html.property("Lease") { $0.lease(item.lease) }
            html.property("Version") { $0.text("\(item.entry.putCount)") }
            html.property("Create revision") { $0.text("\(item.entry.createRevision)") }
            html.property("Mod revision") { $0.text("\(item.entry.modRevision)") }
            if let identity = item.entry.identity {
                let link = Link(
                    .instance, ["id": identity.id, "ns": pageRequest.namespaceParameter(pageRequest.namespace)])
                html.property("Instance") { $0.add(.a, .href(link), text: "\(identity.id) (\(identity.service))") }
            }
        }
        write(value: value, &html)
    }

    private func write(value: [UInt8], _ html: inout HTMLWriter) {
        let text = ValuePreview(value, limit: Self.textBytes).text
        html.add(.h2, text: text == nil ? "Value (binary)" : "Value")
        guard !value.isEmpty else {
            html.add(.p, .class("hint"), text: "The value is empty.")
            return
        }
        let shown = text?.utf8.count ?? min(value.count, Self.binaryBytes)
        if shown < value.count {
            let note = "Showing the first \(grouped(shown)) of \(counted(value.count, "byte"))."
            html.add(.p, .class("hint"), text: "\(note) Download the value to see all of it.")
        }
        html.add(.pre, .class(text == nil ? "binary" : "text"), text == nil ? .init(.tabindex, "0") : nil) { html in
            html.add(.code, text: text ?? ValuePreview.hexDump(value[..<shown]))
        }
    }
}

extension Link {
    /// The list of the keys that start with a prefix.
    static func keys(_ prefix: ArraySlice<UInt8>, _ pageRequest: PageRequest) -> Link {
        Link(
            Destination.keys,
            ["prefix": KeyText.escape(prefix), "ns": pageRequest.namespaceParameter(pageRequest.namespace)])
    }

    /// The page of one key, or its raw value.
    static func key(_ key: [UInt8], _ pageRequest: PageRequest, download: Bool = false) -> Link {
        Link(
            Destination.key,
            [
                "key": KeyText.escape(key[...]), "ns": pageRequest.namespaceParameter(pageRequest.namespace),
                "download": download ? "1" : nil,
            ])
    }
}

extension HTMLWriter {
    /// Links to the top level and to each directory in a path.
    fileprivate mutating func breadcrumbs(to path: ArraySlice<UInt8>, _ pageRequest: PageRequest) {
        // Limits the size of the page: a prefix in the URL can have thousands of slashes.
        let depthLimit = 32
        add(.nav, .class("path"), .init(.ariaLabel, "Parent directories")) { html in
            html.add(.a, .href(.keys([], pageRequest)), text: "All keys")
            var start = path.startIndex
            let slashes = path.indices.dropFirst().filter { path[$0] == KeyList.slash }
            for end in slashes.prefix(depthLimit) {
                html.add(.a, .href(.keys(path[...end], pageRequest)), text: KeyText.escape(path[start...end]))
                start = end + 1
            }
        }
    }
}
