// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part3 = #"""
        "peers","queues"],"properties":{"phase":{"type":"string"},"origin":{"type":"string"},"context_hash":{"type":"s\#
        tring"},"entries_hash":{"type":"string"},"origins":{"type":"array","items":{"type":"object","additionalPropert\#
        ies":false,"required":["origin","head","floor","gaps","hash"],"properties":{"origin":{"type":"string"},"head":\#
        {"type":"integer"},"floor":{"type":"integer"},"gaps":{"type":"integer"},"hash":{"type":"string"}}}},"peers":{"\#
        type":"array","items":{"type":"object","additionalProperties":false,"required":["name","agreed"],"properties":\#
        {"name":{"type":"string"},"agreed":{"type":["string","null"]}}}},"queues":{"type":"object","additionalProperti\#
        es":{"type":"integer"}}}},"Verification":{"type":"object","additionalProperties":false,"required":["equal","co\#
        ntext_hash","entries_hash","members"],"properties":{"equal":{"type":"boolean"},"context_hash":{"type":"string"\#
        },"entries_hash":{"type":"string"},"members":{"type":"array","items":{"type":"object","additionalProperties":f\#
        alse,"required":["name","verdict"],"properties":{"name":{"type":"string"},"verdict":{"enum":["equal","behind",\#
        "diverged","silent"]},"context_hash":{"type":"string"},"entries_hash":{"type":"string"}}}}}},"Keys":{"type":"o\#
        bject","additionalProperties":false,"required":["encrypted","epoch","kept","keys"],"properties":{"encrypted":{\#
        "type":"boolean"},"epoch":{"type":"integer","description":"Index of the current key derived from the passphras\#
        e"},"kept":{"type":"boolean","description":"Whether the keys are persisted across a restart"},"warning":{"type\#
        ":"string"},"keys":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["kind","f\#
        ingerprint","primary"],"properties":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"type":"string"},"pri\#
        mary":{"type":"boolean"}}}}}},"GossipKey":{"type":"object","required":["key"],"properties":{"key":{"type":"str\#
        ing","description":"16, 24 or 32 bytes in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-\#
        9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
