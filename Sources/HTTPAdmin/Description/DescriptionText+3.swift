// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part3 = #"""
        ce":{"type":"string"},"place":{"type":"string"},"state":{"enum":["connecting","connected","lost"]},"problem":{\#
        "type":"string"},"writer":{"type":"boolean","description":"Whether this node writes the instances of this sour\#
        ce to the registry"},"last_list":{"type":"string"},"things":{"type":"integer","description":"Number of objects\#
         in the source, such as files or containers"},"registrations":{"type":"integer"},"entries":{"type":"integer"},\#
        "complaints":{"type":"array","items":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"typ\#
        e":"integer"}}}},"URNs":{"type":"object","description":"The URNs of the SSDP devices to register, in the forma\#
        t of RackHD's registry.json","required":["ssdp"],"properties":{"ssdp":{"type":"object","required":["tags"],"pr\#
        operties":{"tags":{"type":"object","description":"URNs by tag; each URN belongs to one tag","propertyNames":{"\#
        pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalProperties":{"type":"array","items":{"type":"string","patte\#
        rn":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"RackHD":["urn:schemas-upnp-org:service:ap\#
        i:2.0"]}}}},"Member":{"type":"object","additionalProperties":false,"required":["name","address","state","role"\#
        ,"version","ready","rtt_ms","since","incarnation","self","metadata"],"properties":{"name":{"type":"string"},"a\#
        ddress":{"type":"string"},"state":{"enum":["alive","suspect","dead","left"]},"role":{"type":"string"},"version\#
        ":{"type":"string"},"ready":{"type":["boolean","null"]},"rtt_ms":{"type":["number","null"]},"since":{"type":"s\#
        tring","description":"RFC 3339 time of the last state change"},"incarnation":{"type":"integer"},"self":{"type"\#
        :"boolean"},"metadata":{"type":"object","additionalProperties":{"type":"string"}},"metadata_hex":{"type":"stri\#
        ng"}}},"Sync":{"type":"object","additionalProperties":false,"required":["phase","origin","context_hash","entri\#
        es_hash","origins","peers","queues"],"properties":{"phase":{"type":"string"},"origin":{"type":"string"},"conte\#
        xt_hash":{"type":"string"},"entries_hash":{"type":"string"},"origins":{"type":"array","items":{"type":"object"\#
        ,"additionalProperties":false,"required":["origin","head","floor","gaps","hash"],"properties":{"origin":{"type\#
        ":"string"},"head":{"type":"integer"},"floor":{"type":"integer"},"gaps":{"type":"integer"},"hash":{"type":"str\#
        ing"}}}},"peers":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["name","agr\#
        eed"],"properties":{"name":{"type":"string"},"agreed":{"type":["string","null"]}}}},"queues":{"type":"object",\#
        "additionalProperties":{"type":"integer"}}}},"Verification":{"type":"object","additionalProperties":false,"req\#
        uired":["equal","context_hash","entries_hash","members"],"properties":{"equal":{"type":"boolean"},"context_has\#
        h":{"type":"string"},"entries_hash":{"type":"string"},"members":{"type":"array","items":{"type":"object","addi\#
        tionalProperties":false,"required":["name","verdict"],"properties":{"name":{"type":"string"},"verdict":{"enum"\#
        :["equal","behind","diverged","silent"]},"context_hash":{"type":"string"},"entries_hash":{"type":"string"}}}}}\#
        },"Keys":{"type":"object","additionalProperties":false,"required":["encrypted","epoch","kept","keys"],"propert\#
        ies":{"encrypted":{"type":"boolean"},"epoch":{"type":"integer","description":"Index of the current key derived\#
         from the passphrase"},"kept":{"type":"boolean","description":"Whether the keys are persisted across a restart\#
        "},"warning":{"type":"string"},"keys":{"type":"array","items":{"type":"object","additionalProperties":false,"r\#
        equired":["kind","fingerprint","primary"],"properties":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"t\#
        ype":"string"},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"object","required":["key"],"properties":\#
        {"key":{"type":"string","description":"16, 24 or 32 bytes in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0\#
        -9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
