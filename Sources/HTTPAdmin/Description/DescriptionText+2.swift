// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        GossipKey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned\#
        ","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/Too\#
        Slow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415"\#
        :{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref\#
        ":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tag\#
        s":["cluster"],"summary":"Rotate to the next key derived from the passphrase","security":[{},{"operators":[]}]\#
        ,"responses":{"200":{"description":"The new key epoch","content":{"application/json":{"schema":{"type":"object\#
        ","additionalProperties":false,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref\#
        ":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compo\#
        nents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/componen\#
        ts/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses\#
        /TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpecte\#
        d"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":\#
        {"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPres\#
        erves","tags":["cluster"],"summary":"Get the self-preservation setting, which delays expiry when many leases e\#
        xpire together","security":[{},{"operators":[]}],"responses":{"200":{"description":"Whether self-preservation \#
        is enabled","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":[\#
        "on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$re\#
        f":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/c\#
        omponents/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/component\#
        s/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/\#
        ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"\#
        put":{"operationId":"ClusterPreserve","tags":["cluster"],"summary":"Enable or disable self-preservation","secu\#
        rity":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"ob\#
        ject","required":["on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"\#
        description":"Whether self-preservation is enabled","content":{"application/json":{"schema":{"type":"object","\#
        additionalProperties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/comp\#
        onents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/res\#
        ponses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/respon\#
        ses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"\#
        },"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429"\#
        :{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"\#
        #/components/responses/Unavailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bea\#
        rer","description":"A token for one namespace. Required unless --auth is none"},"operators":{"type":"http","sc\#
        heme":"bearer","description":"The operator token (--operator-token-file). It acts for the namespace in the X-R\#
        egdns-Namespace header, or for the default namespace"}},"parameters":{"id":{"name":"id","in":"path","required"\#
        :true,"description":"Instance ID","schema":{"type":"string","minLength":1},"example":"i1"},"fields":{"name":"f\#
        ields","in":"query","description":"Comma-separated fields to return in addition to id and endpoint","schema":{\#
        "type":"string","pattern":"^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_r\#
        eason|dns_names|key|source|priority|weight|text|ttl_answer)(,(id|endpoint|service_name|ttl|status|metadata|las\#
        t_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer))*)?$"},"example":"\#
        service_name,status,dns_names"}},"responses":{"Done":{"description":"Success; the body is empty"},"Defined":{"\#
        description":"The definition is stored; the status is 201 if it is new","content":{"application/json":{"schema\#
        ":{"type":"object","additionalProperties":false,"required":["service_name"],"properties":{"service_name":{"typ\#
        e":"string"}}}}}},"Stream":{"description":"A stream of server-sent events","content":{"text/event-stream":{}}}\#
        ,"HTTPSOnly":{"description":"The server requires HTTPS (--require-https)","headers":{"Location":{"required":tr\#
        ue,"description":"The same URL with the https scheme","schema":{"type":"string"}}}},"Malformed":{"description"\#
        :"The request is invalid; detail names the field and the expected value","content":{"application/json":{"schem\#
        a":{"$ref":"#/components/schemas/Error"}}}},"TooSlow":{"description":"The request body timed out","content":{"\#
        application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The request bod\#
        y is too large","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":\#
        {"description":"The Expect header has a value other than 100-continue","content":{"application/json":{"schema"\#
        :{"$ref":"#/components/schemas/Error"}}}},"HeadTooLong":{"description":"The request headers are too large","co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"Th\#
        e body is not application/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas\#
        /Error"}}}},"Unauthorized":{"description":"The token is missing or invalid","content":{"application/json":{"sc\#
        hema":{"$ref":"#/components/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cors), Host (--allowed\#
        -hosts) or X-Regdns-Namespace header is not allowed","content":{"application/json":{"schema":{"$ref":"#/compon\#
        ents/schemas/Error"}}}},"OperatorsOnly":{"description":"The route requires the operator token, or the Origin o\#
        r Host header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}}\#
        ,"Full":{"description":"The namespace is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespac\#
        e header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Not\#
        Found":{"description":"The resource does not exist","content":{"application/json":{"schema":{"$ref":"#/compone\#
        nts/schemas/Error"}}}},"Conflict":{"description":"The entry is managed by another API or by a source, or was m\#
        odified concurrently","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoClus\#
        ter":{"description":"The node is not in a cluster, or the cluster rejected the request","content":{"applicatio\#
        n/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Gone":{"description":"The instance has expired, wa\#
        s deregistered, or never existed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"\#
        }}}},"TooMany":{"description":"The namespace has exceeded its rate limit (--namespace-rate)","content":{"appli\#
        cation/json":{"schema":{"$ref":"#/components/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"desc\#
        ription":"Seconds to wait before retrying","schema":{"type":"integer"}}}},"Unavailable":{"description":"The se\#
        rver is loading its initial state, stalled or overloaded, or its store is rejecting writes","content":{"applic\#
        ation/json":{"schema":{"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"object","descripti\#
        on":"An error response","required":["Error","detail"],"properties":{"Error":{"type":"string","description":"A \#
        summary; the same text as Amalgam8 where Amalgam8 has this error"},"detail":{"type":"string","description":"Th\#
        e specific cause"}}},"Names":{"type":"array","items":{"type":"string"}},"Update":{"type":"object","description\#
        ":"The request body that replaces an instance","required":["service_name","endpoint"],"properties":{"service_n\#
        ame":{"type":"string","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","\#
        description":"The address of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","ud\#
        p","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or \#
        a URL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum\#
        ":4294967295,"description":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 \#
        or absent selects --lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][\#
        Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTI\#
        NG or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type\#
        ":["string","null"]},"description":"Tags, which can be used in DNS names and as filters"},"metadata":{"descrip\#
        tion":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum\#
        ":4294967295},{"enum":["never",""]}],"description":"The lease in seconds, like ttl; if both are non-zero they \#
        must be equal. never registers a permanent instance and overrides ttl"},"priority":{"type":["integer","null"],\#
        "minimum":0,"maximum":65535,"description":"SRV priority; 0 selects the server default"},"weight":{"type":["int\#
        eger","null"],"minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["st\#
        ring","null"],"maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":{"type":["integer","nul\#
        l"],"minimum":0,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the server default"}},"examp\#
        le":{"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type"\#
        :"object","description":"The request body that registers an instance","required":["service_name","endpoint"],"\#
        properties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"Service name"},"endpo\#
        int":{"type":"object","description":"The address of the instance","required":["type","value"],"properties":{"t\#
        ype":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"desc\#
        ription":"HOST:PORT or a URL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integer","null\#
        "],"minimum":0,"maximum":4294967295,"description":"The lease in seconds (not the DNS TTL), clamped to --lease-\#
        min and --lease-max. 0 or absent selects --lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu\#
        ][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"U\#
        P (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxI\#
        tems":64,"items":{"type":["string","null"]},"description":"Tags, which can be used in DNS names and as filters\#
        "},"metadata":{"description":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null\#
        "],"minimum":0,"maximum":4294967295},{"enum":["never",""]}],"description":"The lease in seconds, like ttl; if \#
        both are non-zero they must be equal. never registers a permanent instance and overrides ttl"},"priority":{"ty\#
        pe":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 selects the server default"}\#
        ,"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 10\#
        0"},"text":{"type":["string","null"],"maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":\#
        {"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the s\#
        erver default"},"instance_id":{"type":["string","null"],"maxLength":255,"description":"Instance ID; derived fr\#
        om the service name and endpoint if absent"}},"example":{"service_name":"web","instance_id":"i1","endpoint":{"\#
        type":"http","value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type":"object","description":"Th\#
        e result of a registration","additionalProperties":false,"required":["id","links"],"properties":{"id":{"type":\#
        "string"},"ttl":{"type":"integer","description":"The lease in seconds; absent for a permanent instance"},"link\#
        s":{"type":"object","additionalProperties":false,"required":["self","heartbeat"],"properties":{"self":{"type":\#
        "string"},"heartbeat":{"type":"string"}}},"dns":{"type":"boolean","description":"Whether the instance resolves\#
        ; present only if it does not resolve under its service name"},"dns_reason":{"type":"string","description":"Wh\#
        y the instance does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"}}},"Instance":{"type":"obje\#
        ct","description":"A registered instance","additionalProperties":false,"required":["id","endpoint"],"propertie\#
        s":{"id":{"type":"string"},"service_name":{"type":"string"},"endpoint":{"type":"object","additionalProperties"\#
        :false,"required":["type","value"],"properties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"\#
        type":"integer","description":"The lease in seconds; absent for a permanent instance"},"status":{"type":"strin\#
        g"},"metadata":{},"last_heartbeat":{"type":"string","description":"RFC 3339 time; 0001-01-01T00:00:00Z for an \#
        instance without heartbeats"},"tags":{"type":"array","items":{"type":"string"}},"priority":{"type":"integer"},\#
        "weight":{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"type":"string","d\#
        escription":"The key of the instance in the etcd API"},"source":{"type":"string","description":"The API or sou\#
        rce that registered the instance; returned only if requested in fields"},"dns":{"type":"boolean","description"\#
        :"Whether the instance resolves"},"dns_reason":{"type":"string","description":"Why the instance does not resol\#
        ve"},"dns_names":{"$ref":"#/components/schemas/Names"}}},"Definition":{"type":"object","description":"A servic\#
        e definition. It may contain any additional fields","properties":{"content_hash":{"type":["string","null"]},"d\#
        ocker_hash":{"type":["string","null"],"description":"Container image reference"},"requirements":{"type":["obje\#
        ct","null"],"properties":{"cpu":{"type":["number","null"]},"memory":{"type":["number","null"]},"network":{"typ\#
        e":["object","null"],"properties":{"soft":{"type":["object","null"],"properties":{"rtt":{"type":["number","nul\#
        l"],"description":"Round-trip time in milliseconds"}}},"hard":{"type":["object","null"],"properties":{"rtt":{"\#
        type":["number","null"],"description":"Round-trip time in milliseconds"}}}}}}}},"example":{"content_hash":"Qm1\#
        ","docker_hash":"team/web@sha256:1f","requirements":{"network":{"soft":{"rtt":20}},"cpu":2}}},"Record":{"type"\#
        :"object","description":"A DNS record, with its data in zone file format","additionalProperties":false,"requir\#
        ed":["name","type","ttl","data"],"properties":{"name":{"type":"string"},"type":{"type":"string"},"ttl":{"type"\#
        :"integer"},"data":{"type":"string"}}},"Answer":{"type":"object","description":"A DNS response with an explana\#
        tion","additionalProperties":false,"required":["name","type","rcode","authoritative","truncated","source","ans\#
        wers","authority","additional","why"],"properties":{"name":{"type":"string","description":"The queried name, w\#
        ith a trailing dot"},"type":{"type":"string"},"rcode":{"type":"string","description":"NOERROR, NXDOMAIN, REFUS\#
        ED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"truncated":{"type":"boolean","description":"Whether\#
         some records were omitted"},"source":{"enum":["registry","zone","forward","cache","local","none"],"descriptio\#
        n":"Origin of the response: registered instances (registry), a zone file (zone), an upstream server (forward),\#
         the forwarding cache (cache), a built-in name (local), or none if the query was refused or failed"},"answers"\#
        :{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"authority":{"type":"array","items":{"$ref":"\#
        #/components/schemas/Record"}},"additional":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"w\#
        hy":{"type":"array","items":{"$ref":"#/components/schemas/Reason"}}},"example":{"name":"web.skydns.local.","ty\#
        pe":"A","rcode":"NOERROR","authoritative":true,"truncated":false,"source":"registry","answers":[{"name":"web.s\#
        kydns.local.","type":"A","ttl":60,"data":"10.0.0.7"}],"authority":[],"additional":[],"why":[{"what":"domain","\#
        text":"web.skydns.local is in the domain skydns.local, which is served from the registry."},{"what":"instance"\#
        ,"text":"web/i1 matches as an instance of the service; its TTL of 60 s is the time left on its lease.","key":"\#
        /skydns/local/skydns/web/i1","id":"i1","service":"web"}]}},"Reason":{"type":"object","description":"One step o\#
        f the explanation","additionalProperties":false,"required":["what","text"],"properties":{"what":{"enum":["doma\#
        in","name","instance","left_out","record","alias","part","ttl","forward","access","nothing"],"description":"Th\#
        e topic: the domain or zone (domain), the meaning of the name (name), an included instance (instance), an omit\#
        ted instance (left_out), zone file records (record), a CNAME (alias), a subset of a large result (part), the T\#
        TL (ttl), upstream servers (forward), access rules (access), or why there are no records (nothing)"},"text":{"\#
        type":"string","description":"A human-readable explanation"},"key":{"type":"string","description":"Key of the \#
        instance concerned"},"id":{"type":"string"},"service":{"type":"string"}}},"Uptime":{"type":"object","additiona\#
        lProperties":false,"required":["UPTIME"],"properties":{"UPTIME":{"type":"object","additionalProperties":false,\#
        "required":["healthy","properties"],"properties":{"healthy":{"type":"boolean"},"properties":{"type":"object","\#
        additionalProperties":false,"required":["uptime","load_1m","load_5m","load_15m","build_version","build_revisio\#
        n","build_date","build_goversion"],"properties":{"uptime":{"type":"string","description":"A duration such as 1\#
        h2m3s"},"load_1m":{"type":"number"},"load_5m":{"type":"number"},"load_15m":{"type":"number"},"build_version":{\#
        "type":"string"},"build_revision":{"type":"string"},"build_date":{"type":"string"},"build_goversion":{"type":"\#
        string","description":"The Swift compiler version"}}}}}}},"Readiness":{"type":"object","additionalProperties":\#
        false,"required":["ready","reasons"],"properties":{"ready":{"type":"boolean"},"reasons":{"type":"array","items\#
        ":{"type":"string"},"description":"Why the server is not ready"},"degraded":{"type":"array","items":{"type":"s\#
        tring"},"description":"Problems that do not affect readiness"}}},"Status":{"type":"object","additionalProperti\#
        es":false,"required":["node","version","ready","not_ready","uptime_seconds","revision","facts","counts","figur\#
        es","degraded","warnings"],"properties":{"node":{"type":"string"},"version":{"type":"string"},"ready":{"type":\#
        "boolean"},"not_ready":{"type":"array","items":{"type":"string"}},"uptime_seconds":{"type":"integer"},"revisio\#
        n":{"type":"integer"},"facts":{"type":"object","additionalProperties":{"type":"string"}},"counts":{"type":"obj\#
        ect","additionalProperties":{"type":"integer"},"description":"Numbers of services, instances, leases and other\#
         entries"},"figures":{"type":"object","additionalProperties":{"type":["number","null"]},"description":"Other m\#
        etrics, such as queries per second and the number of members"},"degraded":{"type":"array","items":{"type":"obj\#
        ect","additionalProperties":false,"required":["what","why"],"properties":{"what":{"type":"string"},"why":{"typ\#
        e":"string"}}}},"warnings":{"type":"array","items":{"type":"string"},"description":"Settings that are risky or\#
         have no effect"}}},"Source":{"type":"object","description":"A source that regdns discovers services from","ad\#
        ditionalProperties":false,"required":["source","place","state","writer","things","registrations","entries","co\#
        mplaints","counts"],"properties":{"source":{"type":"string"},"place":{"type":"string"},"state":{"enum":["conne\#
        cting","connected","lost"]},"problem":{"type":"string"},"writer":{"type":"boolean","description":"Whether this\#
         node writes the instances of this source to the registry"},"last_list":{"type":"string"},"things":{"type":"in\#
        teger","description":"Number of objects in the source, such as files or containers"},"registrations":{"type":"\#
        integer"},"entries":{"type":"integer"},"complaints":{"type":"array","items":{"type":"string"}},"counts":{"type\#
        ":"object","additionalProperties":{"type":"integer"}}}},"URNs":{"type":"object","description":"The URNs of the\#
         SSDP devices to register, in the format of RackHD's registry.json","required":["ssdp"],"properties":{"ssdp":{\#
        "type":"object","required":["tags"],"properties":{"tags":{"type":"object","description":"URNs by tag; each URN\#
         belongs to one tag","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalProperties":{"type":\#
        "array","items":{"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"Ra\#
        ckHD":["urn:schemas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"object","additionalProperties":false,"req\#
        uired":["name","address","state","role","version","ready","rtt_ms","since","incarnation","self","metadata"],"p\#
        roperties":{"name":{"type":"string"},"address":{"type":"string"},"state":{"enum":["alive","suspect","dead","le\#
        ft"]},"role":{"type":"string"},"version":{"type":"string"},"ready":{"type":["boolean","null"]},"rtt_ms":{"type\#
        ":["number","null"]},"since":{"type":"string","description":"RFC 3339 time of the last state change"},"incarna\#
        tion":{"type":"integer"},"self":{"type":"boolean"},"metadata":{"type":"object","additionalProperties":{"type":\#
        "string"}},"metadata_hex":{"type":"string"}}},"Sync":{"type":"object","additionalProperties":false,"required":\#
        ["phase","origin","context_hash","entries_hash","origins","peers","queues"],"properties":{"phase":{"type":"str\#
        ing"},"origin":{"type":"string"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"origins":{\#
        "type":"array","items":{"type":"object","additionalProperties":false,"required":["origin","head","floor","gaps\#
        ","hash"],"properties":{"origin":{"type":"string"},"head":{"type":"integer"},"floor":{"type":"integer"},"gaps"\#
        :{"type":"integer"},"hash":{"type":"string"}}}},"peers":{"type":"array","items":{"type":"object","additionalPr\#
        operties":false,"required":["name","agreed"],"properties":{"name":{"type":"string"},"agreed":{"type":["string"\#
        ,"null"]}}}},"queues":{"type":"object","additionalProperties":{"type":"integer"}}}},"Verification":{"type":"ob\#
        ject","additionalProperties":false,"required":["equal","context_hash","entries_hash","members"],"properties":{\#
        "equal":{"type":"boolean"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"members":{"type"\#
        :"array","items":{"type":"object","additionalProperties":false,"required":["name","verdict"],"properties":{"na\#
        me":{"type":"string"},"verdict":{"enum":["equal","behind","diverged","silent"]},"context_hash":{"type":"string\#
        "},"entries_hash":{"type":"string"}}}}}},"Keys":{"type":"object","additionalProperties":false,"required":["enc\#
        rypted","epoch","kept","keys"],"properties":{"encrypted":{"type":"boolean"},"epoch":{"type":"integer","descrip\#
        tion":"Index of the current key derived from the passphrase"},"kept":{"type":"boolean","description":"Whether \#
        the keys are persisted across a restart"},"warning":{"type":"string"},"keys":{"type":"array","items":{"type":"\#
        object","additionalProperties":false,"required":["kind","fingerprint","primary"],"properties":{"kind":{"enum":\#
        ["key","passphrase"]},"fingerprint":{"type":"string"},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"o\#
        bject","required":["key"],"properties":{"key":{"type":"string","description":"16, 24 or 32 bytes in base64","p\#
        attern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2R\#
        lZg=="}}}}}
        """#
}
