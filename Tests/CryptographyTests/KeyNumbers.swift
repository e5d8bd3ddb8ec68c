/// The numbers of a test-only RSA key, in the order of RFC 8017 §3.2.
enum RSANumbers {
    static let all = [
        """
        9e082a91df3f3ad73edc44aff89c06ff2a29b66f0bf30821980647ba717b8fdde19c9cc3dc3b92e7b35e0ff423302c6b\
        624e6bc1f96989401350e953fd77314fa85e8d9d68b39fd6163a0c5c1554eb232d8497ab394a2b41dfc03db42ec3a209\
        6a1e9357868a1db5b3f72a1449bed76adb30574f3835a2bcc682e521bbab94eb
        """,
        "010001",
        """
        5124da4eea75ba0dd9ce1a4accf9b8b1fe814a967c693eec98f5e890b8427cddae41cf50d65d9491fa4cbb1e5d8f17cf\
        cfbb7aa33020db8396277e974cd78dee8d7263ef1d0686ef909bda194825ff45a938a7037243466d49ed4a0e6c11af18\
        3dfdfae45ae71fd7f94251fda2089b7dd15f2f12c77ade6027d7e51d12584859
        """,
        """
        ca9e9300ad7eb509f5a79240f96b3dead763dc96072f0c2279e567dfaa7b2c9e524a9a589e5ecdc12e001880a21f28e9\
        2cd1087bc3c08d993b38330312204677
        """,
        """
        c7aa7070e3ba1c0e24175df506254738a6f67826b8a78150e3bb533c0027b8eb9546259a832542390ef9557385405151\
        adc958713135b0bc2046d4dd0d3cde2d
        """,
        """
        ab9436f5c6f55a4731d01228954dbc2406fb588b6f4fe6ddb70d8db5b8bf0f9c8e2100acf487618329fa08c5bd03d7f8\
        04ec8a5b8bfb9dacd99a10909423e2a7
        """,
        """
        8bf48a9076f0138e4dfa1b200f48be1d95db19e97a71df9145b01eede5e5f21720316556632b10ba5226afa123fc2b84\
        275f052182aef1cd4c8a99d6c0dab399
        """,
        """
        b7a86e3b9bc561a8c066d7341b3b0a5083e44c44428645abb89686ad5ed0c958238af610452cbb1ba95f8256060a13fa\
        637a4a36080655c65cbee26fdff16eb6
        """,
    ]

    /// The PKCS #1 v1.5 SHA-256 signature of "sample", generated with Python's `cryptography`.
    static let signature = """
        56bdbb191ca7e955a173052104fe60251af771184862941fb971239c27027f0bbdfd1162e7afa3f147d4bd2d9216583c\
        5631209f8f433c156c99177e6b367d7ad09e7df8fc3f41156c3660f5df1cebe9fc1c947f9edf979c79eb9c83a2e61c43\
        457b43f30974fc62a7bbba06dfe7cd212f50973490c0455b67e0a4fedbdf0e47
        """
}
