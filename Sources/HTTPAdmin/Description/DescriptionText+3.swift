// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part3 = #"""
        ,"origin","context_hash","entries_hash","origins","peers","queues"],"properties":{"phase":{"type":"string"},"o\#
        rigin":{"type":"string"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"origins":{"type":"\#
        array","items":{"type":"object","additionalProperties":false,"required":["origin","head","floor","gaps","hash"\#
        ],"properties":{"origin":{"type":"string"},"head":{"type":"integer"},"floor":{"type":"integer"},"gaps":{"type"\#
        :"integer"},"hash":{"type":"string"}}}},"peers":{"type":"array","items":{"type":"object","additionalProperties\#
        ":false,"required":["name","agreed"],"properties":{"name":{"type":"string"},"agreed":{"type":["string","null"]\#
        }}}},"queues":{"type":"object","additionalProperties":{"type":"integer"}}}},"Verification":{"type":"object","a\#
        dditionalProperties":false,"required":["equal","context_hash","entries_hash","members"],"properties":{"equal":\#
        {"type":"boolean"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"members":{"type":"array"\#
        ,"items":{"type":"object","additionalProperties":false,"required":["name","verdict"],"properties":{"name":{"ty\#
        pe":"string"},"verdict":{"enum":["equal","behind","diverged","silent"]},"context_hash":{"type":"string"},"entr\#
        ies_hash":{"type":"string"}}}}}},"Keys":{"type":"object","additionalProperties":false,"required":["encrypted",\#
        "epoch","kept","keys"],"properties":{"encrypted":{"type":"boolean"},"epoch":{"type":"integer","description":"I\#
        ndex of the current key derived from the passphrase"},"kept":{"type":"boolean","description":"Whether the keys\#
         are persisted across a restart"},"warning":{"type":"string"},"keys":{"type":"array","items":{"type":"object",\#
        "additionalProperties":false,"required":["kind","fingerprint","primary"],"properties":{"kind":{"enum":["key","\#
        passphrase"]},"fingerprint":{"type":"string"},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"object","\#
        required":["key"],"properties":{"key":{"type":"string","description":"16, 24 or 32 bytes in base64","pattern":\#
        "^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}\#
        }}}
        """#
}
