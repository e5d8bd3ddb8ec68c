import JSON

/// A v2 API error response, with the same fields as etcd's `v2error`.
struct V2Error: Error, Equatable {
    /// The etcd 3.4 error codes that this API uses. Codes from 600 on are specific to regdns.
    enum Code: Int {
        case keyNotFound = 100
        case compareFailed = 101
        case notAFile = 102
        case notADirectory = 104
        case keyExists = 105
        case rootReadOnly = 107
        case directoryNotEmpty = 108
        case unauthorized = 110
        case previousValueRequired = 201
        case ttlNotANumber = 202
        case indexNotANumber = 203
        case invalidField = 209
        case invalidForm = 210
        case refreshWithValue = 211
        case refreshWithoutTTL = 212
        case internalError = 300
        case historyCleared = 401
        /// regdns: the request, or the response to it, exceeds a size limit.
        case tooLarge = 602
        /// regdns: the server is overloaded. A retry may succeed.
        case overloaded = 603
        /// regdns: the registry is at capacity.
        case storeFull = 604
        /// regdns: the write could not be persisted to disk.
        case notPersisted = 605
        /// regdns: the token's scope does not allow the request.
        case denied = 606
    }

    let code: Code
    /// The subject of the error, such as a key, a parameter or a failed comparison. Omitted from the response if empty.
    let cause: [UInt8]
    /// The store's index, or 0 for parameter errors.
    var index: Int64

    init(_ code: Code, cause: [UInt8], index: Int64 = 0) {
        self.code = code
        self.cause = cause
        self.index = index
    }

    init(_ code: Code, cause: String, index: Int64 = 0) {
        self.init(code, cause: Array(cause.utf8), index: index)
    }

    /// The error for a listing that no retry can make succeed.
    static func responseTooLarge(limit: Int, index: Int64) -> V2Error {
        V2Error(
            .tooLarge,
            cause: "response: more than \(limit) bytes; request less: list a subdirectory, omit recursive, "
                + "or page through the keys with the v3 API; --memory-limit lowers this limit", index: index)
    }

    var message: String {
        switch code {
        case .keyNotFound: "Key not found"
        case .compareFailed: "Compare failed"
        case .notAFile: "Not a file"
        case .notADirectory: "Not a directory"
        case .keyExists: "Key already exists"
        case .rootReadOnly: "Root is read only"
        case .directoryNotEmpty: "Directory not empty"
        case .unauthorized: "The request requires user authentication"
        case .previousValueRequired: "PrevValue is Required in POST form"
        case .ttlNotANumber: "The given TTL in POST form is not a number"
        case .indexNotANumber: "The given index in POST form is not a number"
        case .invalidField: "Invalid field"
        case .invalidForm: "Invalid POST form"
        case .refreshWithValue: "Value provided on refresh"
        case .refreshWithoutTTL: "A TTL must be provided on refresh"
        case .internalError: "Raft Internal Error"
        case .historyCleared: "The event in requested index is outdated and cleared"
        case .tooLarge: "Request too large"
        case .overloaded: "Server is busy"
        case .storeFull: "Registry is full"
        case .notPersisted: "Write cannot be persisted"
        case .denied: "Permission denied"
        }
    }

    /// The HTTP status that etcd uses for the code.
    var httpStatus: Int {
        switch code {
        case .keyNotFound: 404
        case .unauthorized: 401
        case .compareFailed, .keyExists: 412
        case .notAFile, .directoryNotEmpty, .denied: 403
        case .notADirectory, .rootReadOnly, .previousValueRequired, .ttlNotANumber, .indexNotANumber, .invalidField,
            .invalidForm, .refreshWithValue, .refreshWithoutTTL, .historyCleared:
            400
        case .internalError: 500
        case .tooLarge: 413
        case .overloaded, .notPersisted: 503
        case .storeFull: 507
        }
    }

    /// The JSON body, with a trailing newline as in etcd.
    var json: [UInt8] {
        JSONWriter.etcdObject(endsWithNewline: true) { json in
            json.member("errorCode", Int64(code.rawValue))
            json.member("message", message)
            if !cause.isEmpty {
                json.name("cause")
                json.string(bytes: cause)
            }
            json.member("index", index)
        }
    }
}
