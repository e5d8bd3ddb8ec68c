import FoundationEssentials

extension String {
    /// The UTF-8 bytes of the string. The literal string `\0` becomes a single zero byte.
    var data: Data { Data(utf8.elementsEqual("\\0".utf8) ? [0] : Array(utf8)) }
}
