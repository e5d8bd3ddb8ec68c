// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys":{"get":{\#
        "operationId":"ClusterKeys","tags":["cluster"],"summary":"List gossip key fingerprints","security":[{},{"opera\#
        tors":[]}],"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","c\#
        ontent":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/resp\#
        onses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unau\#
        thorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow\#
        "},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$\#
        ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#\#
        /components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/component\#
        s/responses/Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKeysInstall","tags"\#
        :["cluster"],"summary":"Install a gossip key on all members (rotation step 1)","security":[{},{"operators":[]}\#
        ],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipK\#
        ey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","cont\#
        ent":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/respons\#
        es/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unautho\#
        rized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},\#
        "409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref\#
        ":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/co\#
        mponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/r\#
        esponses/Unavailable"}}}},"/api/v1/cluster/keys/use":{"post":{"operationId":"ClusterKeysUse","tags":["cluster"\#
        ],"summary":"Make a key the primary key on all members (rotation step 2)","security":[{},{"operators":[]}],"re\#
        questBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}\#
        }},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":\#
        {"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HT\#
        TPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized\#
        "},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409"\#
        :{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/\#
        components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compone\#
        nts/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respon\#
        ses/Unavailable"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemove","tags":["cluster\#
        "],"summary":"Remove a gossip key from all members (rotation step 3)","security":[{},{"operators":[]}],"reques\#
        tBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"\#
        responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"ap\#
        plication/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSO\#
        nly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"\#
        403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$\#
        ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/comp\#
        onents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/\#
        responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/\#
        Unavailable"}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],"\#
        summary":"Rotate to the next key derived from the passphrase","security":[{},{"operators":[]}],"responses":{"2\#
        00":{"description":"The new key epoch","content":{"application/json":{"schema":{"type":"object","additionalPro\#
        perties":false,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/Too\#
        Slow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415"\#
        :{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref\#
        ":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves","tags":["\#
        cluster"],"summary":"Get the self-preservation setting, which delays expiry when many leases expire together",\#
        "security":[{},{"operators":[]}],"responses":{"200":{"description":"Whether self-preservation is enabled","con\#
        tent":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["on"],"propertie\#
        s":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components\#
        /responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respon\#
        ses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCl\#
        uster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"4\#
        17":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref"\#
        :"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operation\#
        Id":"ClusterPreserve","tags":["cluster"],"summary":"Enable or disable self-preservation","security":[{},{"oper\#
        ators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required"\#
        :["on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"description":"Wh\#
        ether self-preservation is enabled","content":{"application/json":{"schema":{"type":"object","additionalProper\#
        ties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses\#
        /HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthori\#
        zed"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"4\#
        09":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":\#
        "#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/comp\#
        onents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/res\#
        ponses/Unavailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bearer","descriptio\#
        n":"A token for one namespace. Required unless --auth is none"},"operators":{"type":"http","scheme":"bearer","\#
        description":"The operator token (--operator-token-file). It acts for the namespace in the X-Regdns-Namespace \#
        header, or for the default namespace"}},"parameters":{"id":{"name":"id","in":"path","required":true,"descripti\#
        on":"Instance ID","schema":{"type":"string","minLength":1},"example":"i1"},"fields":{"name":"fields","in":"que\#
        ry","description":"Comma-separated fields to return in addition to id and endpoint","schema":{"type":"string",\#
        "pattern":"^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|\#
        key|source|priority|weight|text|ttl_answer)(,(id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags\#
        |links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer))*)?$"},"example":"service_name,sta\#
        tus,dns_names"}},"responses":{"Done":{"description":"Success; the body is empty"},"Defined":{"description":"Th\#
        e definition is stored; the status is 201 if it is new","content":{"application/json":{"schema":{"type":"objec\#
        t","additionalProperties":false,"required":["service_name"],"properties":{"service_name":{"type":"string"}}}}}\#
        },"Stream":{"description":"A stream of server-sent events","content":{"text/event-stream":{}}},"HTTPSOnly":{"d\#
        escription":"The server requires HTTPS (--require-https)","headers":{"Location":{"required":true,"description"\#
        :"The same URL with the https scheme","schema":{"type":"string"}}}},"Malformed":{"description":"The request is\#
         invalid; detail names the field and the expected value","content":{"application/json":{"schema":{"$ref":"#/co\#
        mponents/schemas/Error"}}}},"TooSlow":{"description":"The request body timed out","content":{"application/json\#
        ":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The request body is too large",\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description":"\#
        The Expect header has a value other than 100-continue","content":{"application/json":{"schema":{"$ref":"#/comp\#
        onents/schemas/Error"}}}},"HeadTooLong":{"description":"The request headers are too large","content":{"applica\#
        tion/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is not ap\#
        plication/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Una\#
        uthorized":{"description":"The token is missing or invalid","content":{"application/json":{"schema":{"$ref":"#\#
        /components/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cors), Host (--allowed-hosts) or X-Reg\#
        dns-Namespace header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Err\#
        or"}}}},"OperatorsOnly":{"description":"The route requires the operator token, or the Origin or Host header is\#
         not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"descri\#
        ption":"The namespace is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespace header is not \#
        allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"descrip\#
        tion":"The resource does not exist","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Erro\#
        r"}}}},"Conflict":{"description":"The entry is managed by another API or by a source, or was modified concurre\#
        ntly","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"descripti\#
        on":"The node is not in a cluster, or the cluster rejected the request","content":{"application/json":{"schema\#
        ":{"$ref":"#/components/schemas/Error"}}}},"Gone":{"description":"The instance has expired, was deregistered, \#
        or never existed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany":{\#
        "description":"The namespace has exceeded its rate limit (--namespace-rate)","content":{"application/json":{"s\#
        chema":{"$ref":"#/components/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"Second\#
        s to wait before retrying","schema":{"type":"integer"}}}},"Unavailable":{"description":"The server is loading \#
        its initial state, stalled or overloaded, or its store is rejecting writes","content":{"application/json":{"sc\#
        hema":{"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"object","description":"An error re\#
        sponse","required":["Error","detail"],"properties":{"Error":{"type":"string","description":"A summary; the sam\#
        e text as Amalgam8 where Amalgam8 has this error"},"detail":{"type":"string","description":"The specific cause\#
        "}}},"Names":{"type":"array","items":{"type":"string"}},"Update":{"type":"object","description":"The request b\#
        ody that replaces an instance","required":["service_name","endpoint"],"properties":{"service_name":{"type":"st\#
        ring","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","description":"Th\#
        e address of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https\#
        ","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any other\#
         text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"de\#
        scription":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent select\#
        s --lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|\#
        [Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OUT_OF_SER\#
        VICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","nul\#
        l"]},"description":"Tags, which can be used in DNS names and as filters"},"metadata":{"description":"Any JSON \#
        value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":4294967295},{"\#
        enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object","array","bool\#
        ean"]}],"description":"The lease as seconds or a duration, unless ttl is set. never registers a permanent inst\#
        ance and overrides ttl. Other JSON types are ignored, as in Amalgam8"},"priority":{"type":["integer","null"],"\#
        minimum":0,"maximum":65535,"description":"SRV priority; 0 selects the server default"},"weight":{"type":["inte\#
        ger","null"],"minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["str\#
        ing","null"],"maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":{"type":["integer","null\#
        "],"minimum":0,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the server default"}},"exampl\#
        e":{"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type":\#
        "object","description":"The request body that registers an instance","required":["service_name","endpoint"],"p\#
        roperties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"Service name"},"endpoi\#
        nt":{"type":"object","description":"The address of the instance","required":["type","value"],"properties":{"ty\#
        pe":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"descr\#
        iption":"HOST:PORT or a URL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integer","null"\#
        ],"minimum":0,"maximum":4294967295,"description":"The lease in seconds (not the DNS TTL), clamped to --lease-m\#
        in and --lease-max. 0 or absent selects --lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu]\#
        [Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP\#
         (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxIt\#
        ems":64,"items":{"type":["string","null"]},"description":"Tags, which can be used in DNS names and as filters"\#
        },"metadata":{"description":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"\#
        ],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,\#
        3})$"},{"type":["object","array","boolean"]}],"description":"The lease as seconds or a duration, unless ttl is\#
         set. never registers a permanent instance and overrides ttl. Other JSON types are ignored, as in Amalgam8"},"\#
        priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 selects the se\#
        rver default"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV weight; 0 is\#
         treated as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Content of the TXT record"}\#
        ,"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL in seconds; 0\#
         selects the server default"},"instance_id":{"type":["string","null"],"maxLength":255,"description":"Instance \#
        ID; derived from the service name and endpoint if absent"}},"example":{"service_name":"web","instance_id":"i1"\#
        ,"endpoint":{"type":"http","value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type":"object","de\#
        scription":"The result of a registration","additionalProperties":false,"required":["id","links"],"properties":\#
        {"id":{"type":"string"},"ttl":{"type":"integer","description":"The lease in seconds; absent for a permanent in\#
        stance"},"links":{"type":"object","additionalProperties":false,"required":["self","heartbeat"],"properties":{"\#
        self":{"type":"string"},"heartbeat":{"type":"string"}}},"dns":{"type":"boolean","description":"Whether the ins\#
        tance resolves; present only if it does not resolve under its service name"},"dns_reason":{"type":"string","de\#
        scription":"Why the instance does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"}}},"Instance"\#
        :{"type":"object","description":"A registered instance","additionalProperties":false,"required":["id","endpoin\#
        t"],"properties":{"id":{"type":"string"},"service_name":{"type":"string"},"endpoint":{"type":"object","additio\#
        nalProperties":false,"required":["type","value"],"properties":{"type":{"type":"string"},"value":{"type":"strin\#
        g"}}},"ttl":{"type":"integer","description":"The lease in seconds; absent for a permanent instance"},"status":\#
        {"type":"string"},"metadata":{},"last_heartbeat":{"type":"string","description":"RFC 3339 time; 0001-01-01T00:\#
        00:00Z for an instance without heartbeats"},"tags":{"type":"array","items":{"type":"string"}},"priority":{"typ\#
        e":"integer"},"weight":{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"typ\#
        e":"string","description":"The key of the instance in the etcd API"},"source":{"type":"string","description":"\#
        The API or source that registered the instance; returned only if requested in fields"},"dns":{"type":"boolean"\#
        ,"description":"Whether the instance resolves"},"dns_reason":{"type":"string","description":"Why the instance \#
        does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"}}},"Definition":{"type":"object","descript\#
        ion":"A service definition. It may contain any additional fields","properties":{"content_hash":{"type":["strin\#
        g","null"]},"docker_hash":{"type":["string","null"],"description":"Container image reference"},"requirements":\#
        {"type":["object","null"],"properties":{"cpu":{"type":["number","null"]},"memory":{"type":["number","null"]},"\#
        network":{"type":["object","null"],"properties":{"soft":{"type":["object","null"],"properties":{"rtt":{"type":\#
        ["number","null"],"description":"Round-trip time in milliseconds"}}},"hard":{"type":["object","null"],"propert\#
        ies":{"rtt":{"type":["number","null"],"description":"Round-trip time in milliseconds"}}}}}}}},"example":{"cont\#
        ent_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"network":{"soft":{"rtt":20}},"cpu":2}}},"R\#
        ecord":{"type":"object","description":"A DNS record, with its data in zone file format","additionalProperties"\#
        :false,"required":["name","type","ttl","data"],"properties":{"name":{"type":"string"},"type":{"type":"string"}\#
        ,"ttl":{"type":"integer"},"data":{"type":"string"}}},"Answer":{"type":"object","description":"A DNS response w\#
        ith an explanation","additionalProperties":false,"required":["name","type","rcode","authoritative","truncated"\#
        ,"source","answers","authority","additional","why"],"properties":{"name":{"type":"string","description":"The q\#
        ueried name, with a trailing dot"},"type":{"type":"string"},"rcode":{"type":"string","description":"NOERROR, N\#
        XDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"truncated":{"type":"boolean","descrip\#
        tion":"Whether some records were omitted"},"source":{"enum":["registry","zone","forward","cache","local","none\#
        "],"description":"Origin of the response: registered instances (registry), a zone file (zone), an upstream ser\#
        ver (forward), the forwarding cache (cache), a built-in name (local), or none if the query was refused or fail\#
        ed"},"answers":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"authority":{"type":"array","it\#
        ems":{"$ref":"#/components/schemas/Record"}},"additional":{"type":"array","items":{"$ref":"#/components/schema\#
        s/Record"}},"why":{"type":"array","items":{"$ref":"#/components/schemas/Reason"}}},"example":{"name":"web.skyd\#
        ns.local.","type":"A","rcode":"NOERROR","authoritative":true,"truncated":false,"source":"registry","answers":[\#
        {"name":"web.skydns.local.","type":"A","ttl":60,"data":"10.0.0.7"}],"authority":[],"additional":[],"why":[{"wh\#
        at":"domain","text":"web.skydns.local is in the domain skydns.local, which is served from the registry."},{"wh\#
        at":"instance","text":"web/i1 matches as an instance of the service; its TTL of 60 s is the time left on its l\#
        ease.","key":"/skydns/local/skydns/web/i1","id":"i1","service":"web"}]}},"Reason":{"type":"object","descriptio\#
        n":"One step of the explanation","additionalProperties":false,"required":["what","text"],"properties":{"what":\#
        {"enum":["domain","name","instance","left_out","record","alias","part","ttl","forward","access","nothing"],"de\#
        scription":"The topic: the domain or zone (domain), the meaning of the name (name), an included instance (inst\#
        ance), an omitted instance (left_out), zone file records (record), a CNAME (alias), a subset of a large result\#
         (part), the TTL (ttl), upstream servers (forward), access rules (access), or why there are no records (nothin\#
        g)"},"text":{"type":"string","description":"A human-readable explanation"},"key":{"type":"string","description\#
        ":"Key of the instance concerned"},"id":{"type":"string"},"service":{"type":"string"}}},"Uptime":{"type":"obje\#
        ct","additionalProperties":false,"required":["UPTIME"],"properties":{"UPTIME":{"type":"object","additionalProp\#
        erties":false,"required":["healthy","properties"],"properties":{"healthy":{"type":"boolean"},"properties":{"ty\#
        pe":"object","additionalProperties":false,"required":["uptime","load_1m","load_5m","load_15m","build_version",\#
        "build_revision","build_date","build_goversion"],"properties":{"uptime":{"type":"string","description":"A dura\#
        tion such as 1h2m3s"},"load_1m":{"type":"number"},"load_5m":{"type":"number"},"load_15m":{"type":"number"},"bu\#
        ild_version":{"type":"string"},"build_revision":{"type":"string"},"build_date":{"type":"string"},"build_govers\#
        ion":{"type":"string","description":"The Swift compiler version"}}}}}}},"Readiness":{"type":"object","addition\#
        alProperties":false,"required":["ready","reasons"],"properties":{"ready":{"type":"boolean"},"reasons":{"type":\#
        "array","items":{"type":"string"},"description":"Why the server is not ready"},"degraded":{"type":"array","ite\#
        ms":{"type":"string"},"description":"Problems that do not affect readiness"}}},"Status":{"type":"object","addi\#
        tionalProperties":false,"required":["node","version","ready","not_ready","uptime_seconds","revision","facts","\#
        counts","figures","degraded","warnings"],"properties":{"node":{"type":"string"},"version":{"type":"string"},"r\#
        eady":{"type":"boolean"},"not_ready":{"type":"array","items":{"type":"string"}},"uptime_seconds":{"type":"inte\#
        ger"},"revision":{"type":"integer"},"facts":{"type":"object","additionalProperties":{"type":"string"}},"counts\#
        ":{"type":"object","additionalProperties":{"type":"integer"},"description":"Numbers of services, instances, le\#
        ases and other entries"},"figures":{"type":"object","additionalProperties":{"type":["number","null"]},"descrip\#
        tion":"Other metrics, such as queries per second and the number of members"},"degraded":{"type":"array","items\#
        ":{"type":"object","additionalProperties":false,"required":["what","why"],"properties":{"what":{"type":"string\#
        "},"why":{"type":"string"}}}},"warnings":{"type":"array","items":{"type":"string"},"description":"Settings tha\#
        t are risky or have no effect"}}},"Source":{"type":"object","description":"A source that regdns discovers serv\#
        ices from","additionalProperties":false,"required":["source","place","state","writer","things","registrations"\#
        ,"entries","complaints","counts"],"properties":{"source":{"type":"string"},"place":{"type":"string"},"state":{\#
        "enum":["connecting","connected","lost"]},"problem":{"type":"string"},"writer":{"type":"boolean","description"\#
        :"Whether this node writes the instances of this source to the registry"},"last_list":{"type":"string"},"thing\#
        s":{"type":"integer","description":"Number of objects in the source, such as files or containers"},"registrati\#
        ons":{"type":"integer"},"entries":{"type":"integer"},"complaints":{"type":"array","items":{"type":"string"}},"\#
        counts":{"type":"object","additionalProperties":{"type":"integer"}}}},"URNs":{"type":"object","description":"T\#
        he URNs of the SSDP devices to register, in the format of RackHD's registry.json","required":["ssdp"],"propert\#
        ies":{"ssdp":{"type":"object","required":["tags"],"properties":{"tags":{"type":"object","description":"URNs by\#
         tag; each URN belongs to one tag","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalProper\#
        ties":{"type":"array","items":{"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp\#
        ":{"tags":{"RackHD":["urn:schemas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"object","additionalProperti\#
        es":false,"required":["name","address","state","role","version","ready","rtt_ms","since","incarnation","self",\#
        "metadata"],"properties":{"name":{"type":"string"},"address":{"type":"string"},"state":{"enum":["alive","suspe\#
        ct","dead","left"]},"role":{"type":"string"},"version":{"type":"string"},"ready":{"type":["boolean","null"]},"\#
        rtt_ms":{"type":["number","null"]},"since":{"type":"string","description":"RFC 3339 time of the last state cha\#
        nge"},"incarnation":{"type":"integer"},"self":{"type":"boolean"},"metadata":{"type":"object","additionalProper\#
        ties":{"type":"string"}},"metadata_hex":{"type":"string"}}},"Sync":{"type":"object","additionalProperties":fal\#
        se,"required":["phase","origin","context_hash","entries_hash","origins","peers","queues"],"properties":{"phase\#
        ":{"type":"string"},"origin":{"type":"string"},"context_hash":{"type":"string"},"entries_hash":{"type":"string\#
        "},"origins":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["origin","head"\#
        ,"floor","gaps","hash"],"properties":{"origin":{"type":"string"},"head":{"type":"integer"},"floor":{"type":"in\#
        teger"},"gaps":{"type":"integer"},"hash":{"type":"string"}}}},"peers":{"type":"array","items":{"type":"object"\#
        ,"additionalProperties":false,"required":["name","agreed"],"properties":{"name":{"type":"string"},"agreed":{"t\#
        ype":["string","null"]}}}},"queues":{"type":"object","additionalProperties":{"type":"integer"}}}},"Verificatio\#
        n":{"type":"object","additionalProperties":false,"required":["equal","context_hash","entries_hash","members"],\#
        "properties":{"equal":{"type":"boolean"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"me\#
        mbers":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["name","verdict"],"pr\#
        operties":{"name":{"type":"string"},"verdict":{"enum":["equal","behind","diverged","silent"]},"context_hash":{\#
        "type":"string"},"entries_hash":{"type":"string"}}}}}},"Keys":{"type":"object","additionalProperties":false,"r\#
        equired":["encrypted","epoch","kept","keys"],"properties":{"encrypted":{"type":"boolean"},"epoch":{"type":"int\#
        eger","description":"Index of the current key derived from the passphrase"},"kept":{"type":"boolean","descript\#
        ion":"Whether the keys are persisted across a restart"},"warning":{"type":"string"},"keys":{"type":"array","it\#
        ems":{"type":"object","additionalProperties":false,"required":["kind","fingerprint","primary"],"properties":{"\#
        kind":{"enum":["key","passphrase"]},"fingerprint":{"type":"string"},"primary":{"type":"boolean"}}}}}},"GossipK\#
        ey":{"type":"object","required":["key"],"properties":{"key":{"type":"string","description":"16, 24 or 32 bytes\#
         in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyM\#
        zQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
