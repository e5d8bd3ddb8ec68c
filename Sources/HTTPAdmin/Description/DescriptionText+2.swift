// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        ":{"200":{"description":"The number of the key","content":{"application/json":{"schema":{"type":"object","addi\#
        tionalProperties":false,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/co\#
        mponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/r\#
        esponses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/resp\#
        onses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLon\#
        g"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"42\#
        9":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref"\#
        :"#/components/responses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves",\#
        "tags":["cluster"],"summary":"Whether ends of leases are held back when too many are due at once","security":[\#
        {},{"operators":[]}],"responses":{"200":{"description":"Whether they are","content":{"application/json":{"sche\#
        ma":{"type":"object","additionalProperties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}}\#
        ,"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$\#
        ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref\#
        ":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/compone\#
        nts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadToo\#
        Long"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"ClusterPreserve","tags":["c\#
        luster"],"summary":"Set it","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"applic\#
        ation/json":{"schema":{"type":"object","required":["on"],"properties":{"on":{"type":"boolean"}}},"example":{"o\#
        n":true}}}},"responses":{"200":{"description":"Whether they are","content":{"application/json":{"schema":{"typ\#
        e":"object","additionalProperties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"\#
        $ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/c\#
        omponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/comp\#
        onents/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/respo\#
        nses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexp\#
        ected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"5\#
        03":{"$ref":"#/components/responses/Unavailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http",\#
        "scheme":"bearer","description":"The token of a namespace, where the server has --auth"},"operators":{"type":"\#
        http","scheme":"bearer","description":"The token of --operator-token-file, where the server has --auth"}},"par\#
        ameters":{"id":{"name":"id","in":"path","required":true,"description":"Id of the instance","schema":{"type":"s\#
        tring","minLength":1},"example":"i1"},"fields":{"name":"fields","in":"query","description":"The members wanted\#
         beside id and endpoint, separated by commas","schema":{"type":"string","pattern":"^((id|endpoint|service_name\#
        |ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_an\#
        swer)(,(id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|so\#
        urce|priority|weight|text|ttl_answer))*)?$"},"example":"service_name,status,dns_names"}},"responses":{"Done":{\#
        "description":"Done; the body is empty"},"Defined":{"description":"It is defined; 201 when it was not before",\#
        "content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["service_nam\#
        e"],"properties":{"service_name":{"type":"string"}}}}}},"Stream":{"description":"The events","content":{"text/\#
        event-stream":{}}},"HTTPSOnly":{"description":"The server takes this by HTTPS alone (--require-https)","header\#
        s":{"Location":{"required":true,"description":"The same at https","schema":{"type":"string"}}}},"Malformed":{"\#
        description":"The request is wrong; detail says where and what was expected","content":{"application/json":{"s\#
        chema":{"$ref":"#/components/schemas/Error"}}}},"TooSlow":{"description":"The body did not arrive in time","co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The bo\#
        dy is longer than the server takes","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Erro\#
        r"}}}},"Unexpected":{"description":"The request expects something else than a 100","content":{"application/jso\#
        n":{"schema":{"$ref":"#/components/schemas/Error"}}}},"HeadTooLong":{"description":"The head is longer than th\#
        e server takes","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType"\#
        :{"description":"The body is not application/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#\#
        /components/schemas/Error"}}}},"Unauthorized":{"description":"The token is missing or refused","content":{"app\#
        lication/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cor\#
        s) or Host (--allowed-hosts) is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/sch\#
        emas/Error"}}}},"OperatorsOnly":{"description":"The route is for operators, or the Origin or Host is not allow\#
        ed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"description":"Th\#
        e namespace is full (--namespace-capacity), or the Origin or Host is not allowed","content":{"application/json\#
        ":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"description":"Nothing has this name","conten\#
        t":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Conflict":{"description":"Another d\#
        oor or catalog has it, or it was changed at the same time","content":{"application/json":{"schema":{"$ref":"#/\#
        components/schemas/Error"}}}},"NoCluster":{"description":"The node has no cluster, or the cluster refuses","co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Gone":{"description":"No instan\#
        ce has this id, any more or at all","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Erro\#
        r"}}}},"TooMany":{"description":"The namespace has made as many requests as it may (--namespace-rate)","conten\#
        t":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}},"headers":{"Retry-After":{"required":\#
        true,"description":"Seconds","schema":{"type":"integer"}}}},"Unavailable":{"description":"The server is loadin\#
        g its initial state, hangs, is too busy, or its store accepts no writes","content":{"application/json":{"schem\#
        a":{"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"object","description":"A refusal","re\#
        quired":["Error","detail"],"properties":{"Error":{"type":"string","description":"What failed, in the words of \#
        Amalgam8"},"detail":{"type":"string","description":"The reason"}}},"Names":{"type":"array","items":{"type":"st\#
        ring"}},"Update":{"type":"object","description":"What replaces a registration","required":["service_name","end\#
        point"],"properties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"The service"\#
        },"endpoint":{"type":"object","description":"Where the instance is","required":["type","value"],"properties":{\#
        "type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"de\#
        scription":"HOST:PORT, a URL, or any text, which the DNS does not answer"}}},"ttl":{"type":["integer","null"],\#
        "minimum":0,"maximum":4294967295,"description":"The lease in whole seconds, written without a fraction, within\#
         --lease-min and --lease-max; 0 for --lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]\#
        |[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP, ST\#
        ARTING or OUT_OF_SERVICE; the DNS answers UP alone"},"tags":{"type":["array","null"],"maxItems":64,"items":{"t\#
        ype":["string","null"]},"description":"Further names in the DNS"},"metadata":{"description":"Any JSON of up to\#
         1,024 octets"},"lease":{"description":"never: the registration stays until it is deleted"},"priority":{"type"\#
        :["integer","null"],"minimum":0,"maximum":65535,"description":"Priority of SRV records; 0 for the server's"},"\#
        weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"Weight of SRV records; 0 counts \#
        as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Text of TXT records"},"ttl_answer":{\#
        "type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"How long an answer may be cached, in\#
         seconds; 0 for the server's"}},"example":{"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:80\#
        01"},"ttl":60}},"Registration":{"type":"object","description":"What is registered","required":["service_name",\#
        "endpoint"],"properties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"The serv\#
        ice"},"endpoint":{"type":"object","description":"Where the instance is","required":["type","value"],"propertie\#
        s":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128\#
        ,"description":"HOST:PORT, a URL, or any text, which the DNS does not answer"}}},"ttl":{"type":["integer","nul\#
        l"],"minimum":0,"maximum":4294967295,"description":"The lease in whole seconds, written without a fraction, wi\#
        thin --lease-min and --lease-max; 0 for --lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu]\#
        [Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP\#
        , STARTING or OUT_OF_SERVICE; the DNS answers UP alone"},"tags":{"type":["array","null"],"maxItems":64,"items"\#
        :{"type":["string","null"]},"description":"Further names in the DNS"},"metadata":{"description":"Any JSON of u\#
        p to 1,024 octets"},"lease":{"description":"never: the registration stays until it is deleted"},"priority":{"t\#
        ype":["integer","null"],"minimum":0,"maximum":65535,"description":"Priority of SRV records; 0 for the server's\#
        "},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"Weight of SRV records; 0 cou\#
        nts as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Text of TXT records"},"ttl_answe\#
        r":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"How long an answer may be cached\#
        , in seconds; 0 for the server's"},"instance_id":{"type":["string","null"],"maxLength":255,"description":"The \#
        id"}},"example":{"service_name":"web","instance_id":"i1","endpoint":{"type":"http","value":"10.0.0.7:8000"},"t\#
        ags":["v1"],"ttl":60}},"Registered":{"type":"object","description":"What was registered","additionalProperties\#
        ":false,"required":["id","links"],"properties":{"id":{"type":"string"},"ttl":{"type":"integer","description":"\#
        The lease in seconds; absent when it stays"},"links":{"type":"object","additionalProperties":false,"required":\#
        ["self","heartbeat"],"properties":{"self":{"type":"string"},"heartbeat":{"type":"string"}}},"dns":{"type":"boo\#
        lean","description":"Whether the DNS answers it; said when it is not at the name of its service"},"dns_reason"\#
        :{"type":"string","description":"Why the DNS does not answer it"},"dns_names":{"$ref":"#/components/schemas/Na\#
        mes"}}},"Instance":{"type":"object","description":"A registered instance","additionalProperties":false,"requir\#
        ed":["id","endpoint"],"properties":{"id":{"type":"string"},"service_name":{"type":"string"},"endpoint":{"type"\#
        :"object","additionalProperties":false,"required":["type","value"],"properties":{"type":{"type":"string"},"val\#
        ue":{"type":"string"}}},"ttl":{"type":"integer","description":"The lease in seconds; absent when it stays"},"s\#
        tatus":{"type":"string"},"metadata":{},"last_heartbeat":{"type":"string","description":"In RFC 3339; 0001-01-0\#
        1T00:00:00Z for an instance that has none"},"tags":{"type":"array","items":{"type":"string"}},"priority":{"typ\#
        e":"integer"},"weight":{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"typ\#
        e":"string","description":"The key in the etcd doors"},"dns":{"type":"boolean","description":"Whether the DNS \#
        answers it"},"dns_reason":{"type":"string","description":"Why the DNS does not answer it"},"dns_names":{"$ref"\#
        :"#/components/schemas/Names"}}},"Definition":{"type":"object","description":"What a service is; other members\#
         are yours","properties":{"content_hash":{"type":["string","null"]},"docker_hash":{"type":["string","null"],"d\#
        escription":"The image"},"requirements":{"type":["object","null"],"properties":{"cpu":{"type":["number","null"\#
        ]},"memory":{"type":["number","null"]},"network":{"type":["object","null"],"properties":{"soft":{"type":["obje\#
        ct","null"],"properties":{"rtt":{"type":["number","null"],"description":"Milliseconds"}}},"hard":{"type":["obj\#
        ect","null"],"properties":{"rtt":{"type":["number","null"],"description":"Milliseconds"}}}}}}}},"example":{"co\#
        ntent_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"network":{"soft":{"rtt":20}},"cpu":2}}},\#
        "Record":{"type":"object","description":"A record, as zone files write it","additionalProperties":false,"requi\#
        red":["name","type","ttl","data"],"properties":{"name":{"type":"string"},"type":{"type":"string"},"ttl":{"type\#
        ":"integer"},"data":{"type":"string"}}},"Answer":{"type":"object","description":"An answer of the DNS and why \#
        it is what it is","additionalProperties":false,"required":["name","type","rcode","authoritative","truncated","\#
        source","answers","authority","additional","why"],"properties":{"name":{"type":"string","description":"The nam\#
        e asked for, with a dot at its end"},"type":{"type":"string"},"rcode":{"type":"string","description":"NOERROR,\#
         NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"truncated":{"type":"boolean","descr\#
        iption":"Whether it shows a part of what there is"},"source":{"enum":["registry","zone","forward","cache","loc\#
        al","none"],"description":"registry: registrations. zone: the file of a zone. forward: another server, asked n\#
        ow. cache: what another server said before. local: this server itself. none: nothing, since it was refused or \#
        failed"},"answers":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"authority":{"type":"array"\#
        ,"items":{"$ref":"#/components/schemas/Record"}},"additional":{"type":"array","items":{"$ref":"#/components/sc\#
        hemas/Record"}},"why":{"type":"array","items":{"$ref":"#/components/schemas/Reason"}}},"example":{"name":"web.\#
        skydns.local.","type":"A","rcode":"NOERROR","authoritative":true,"truncated":false,"source":"registry","answer\#
        s":[{"name":"web.skydns.local.","type":"A","ttl":60,"data":"10.0.0.7"}],"authority":[],"additional":[],"why":[\#
        {"what":"domain","text":"web.skydns.local is in the domain skydns.local, where registrations have their names.\#
        "},{"what":"instance","text":"web/i1 answers as an instance of the service; its TTL of 60 s is what its lease \#
        has left.","key":"/skydns/local/skydns/web/i1","id":"i1","service":"web"}]}},"Reason":{"type":"object","descri\#
        ption":"A reason","additionalProperties":false,"required":["what","text"],"properties":{"what":{"enum":["domai\#
        n","name","instance","left_out","record","alias","part","ttl","forward","access","nothing"],"description":"dom\#
        ain: the domain or zone of the name. name: what the name stands for. instance: a registration in the answer. l\#
        eft_out: one that is not. record: records of a zone's file. alias: a name that leads to another. part: a large\#
         set of which a part is shown. ttl: how long the answer may be cached. forward: other servers. access: who may\#
         ask. nothing: why there are no records"},"text":{"type":"string","description":"A sentence"},"key":{"type":"s\#
        tring","description":"Key of the registration that it is about"},"id":{"type":"string"},"service":{"type":"str\#
        ing"}}},"Uptime":{"type":"object","additionalProperties":false,"required":["UPTIME"],"properties":{"UPTIME":{"\#
        type":"object","additionalProperties":false,"required":["healthy","properties"],"properties":{"healthy":{"type\#
        ":"boolean"},"properties":{"type":"object","additionalProperties":false,"required":["uptime","load_1m","load_5\#
        m","load_15m","build_version","build_revision","build_date","build_goversion"],"properties":{"uptime":{"type":\#
        "string","description":"Like 1h2m3s"},"load_1m":{"type":"number"},"load_5m":{"type":"number"},"load_15m":{"typ\#
        e":"number"},"build_version":{"type":"string"},"build_revision":{"type":"string"},"build_date":{"type":"string\#
        "},"build_goversion":{"type":"string","description":"The compiler"}}}}}}},"Readiness":{"type":"object","additi\#
        onalProperties":false,"required":["ready","reasons"],"properties":{"ready":{"type":"boolean"},"reasons":{"type\#
        ":"array","items":{"type":"string"},"description":"Why it is not ready"},"degraded":{"type":"array","items":{"\#
        type":"string"},"description":"What works less well than it should"}}},"Status":{"type":"object","additionalPr\#
        operties":false,"required":["node","version","ready","not_ready","uptime_seconds","revision","facts","counts",\#
        "figures","degraded","warnings"],"properties":{"node":{"type":"string"},"version":{"type":"string"},"ready":{"\#
        type":"boolean"},"not_ready":{"type":"array","items":{"type":"string"}},"uptime_seconds":{"type":"integer"},"r\#
        evision":{"type":"integer"},"facts":{"type":"object","additionalProperties":{"type":"string"}},"counts":{"type\#
        ":"object","additionalProperties":{"type":"integer"},"description":"Services, instances, leases and the like"}\#
        ,"figures":{"type":"object","additionalProperties":{"type":["number","null"]},"description":"Questions per sec\#
        ond, members and the like"},"degraded":{"type":"array","items":{"type":"object","additionalProperties":false,"\#
        required":["what","why"],"properties":{"what":{"type":"string"},"why":{"type":"string"}}}},"warnings":{"type":\#
        "array","items":{"type":"string"},"description":"Settings that may not be meant"}}},"Source":{"type":"object",\#
        "description":"Where services are found that do not register themselves","additionalProperties":false,"require\#
        d":["source","place","state","writer","things","registrations","entries","complaints","counts"],"properties":{\#
        "source":{"type":"string"},"place":{"type":"string"},"state":{"enum":["connecting","connected","lost"]},"probl\#
        em":{"type":"string"},"writer":{"type":"boolean","description":"Whether this node writes what the source has"}\#
        ,"last_list":{"type":"string"},"things":{"type":"integer","description":"Files, containers and the like"},"reg\#
        istrations":{"type":"integer"},"entries":{"type":"integer"},"complaints":{"type":"array","items":{"type":"stri\#
        ng"}},"counts":{"type":"object","additionalProperties":{"type":"integer"}}}},"URNs":{"type":"object","descript\#
        ion":"Which devices count, as in RackHD's registry.json","required":["ssdp"],"properties":{"ssdp":{"type":"obj\#
        ect","required":["tags"],"properties":{"tags":{"type":"object","description":"The URNs of each tag; a URN has \#
        one","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalProperties":{"type":"array","items":\#
        {"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"RackHD":["urn:sche\#
        mas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"object","additionalProperties":false,"required":["name","\#
        address","state","role","version","ready","rtt_ms","since","incarnation","self","metadata"],"properties":{"nam\#
        e":{"type":"string"},"address":{"type":"string"},"state":{"enum":["alive","suspect","dead","left"]},"role":{"t\#
        ype":"string"},"version":{"type":"string"},"ready":{"type":["boolean","null"]},"rtt_ms":{"type":["number","nul\#
        l"]},"since":{"type":"string","description":"When the state last changed, in RFC 3339"},"incarnation":{"type":\#
        "integer"},"self":{"type":"boolean"},"metadata":{"type":"object","additionalProperties":{"type":"string"}},"me\#
        tadata_hex":{"type":"string"}}},"Sync":{"type":"object","additionalProperties":false,"required":["phase","orig\#
        in","context_hash","entries_hash","origins","peers","queues"],"properties":{"phase":{"type":"string"},"origin"\#
        :{"type":"string"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"origins":{"type":"array"\#
        ,"items":{"type":"object","additionalProperties":false,"required":["origin","head","floor","gaps","hash"],"pro\#
        perties":{"origin":{"type":"string"},"head":{"type":"integer"},"floor":{"type":"integer"},"gaps":{"type":"inte\#
        ger"},"hash":{"type":"string"}}}},"peers":{"type":"array","items":{"type":"object","additionalProperties":fals\#
        e,"required":["name","agreed"],"properties":{"name":{"type":"string"},"agreed":{"type":["string","null"]}}}},"\#
        queues":{"type":"object","additionalProperties":{"type":"integer"}}}},"Verification":{"type":"object","additio\#
        nalProperties":false,"required":["equal","context_hash","entries_hash","members"],"properties":{"equal":{"type\#
        ":"boolean"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"members":{"type":"array","item\#
        s":{"type":"object","additionalProperties":false,"required":["name","verdict"],"properties":{"name":{"type":"s\#
        tring"},"verdict":{"enum":["equal","behind","diverged","silent"]},"context_hash":{"type":"string"},"entries_ha\#
        sh":{"type":"string"}}}}}},"Keys":{"type":"object","additionalProperties":false,"required":["encrypted","epoch\#
        ","kept","keys"],"properties":{"encrypted":{"type":"boolean"},"epoch":{"type":"integer","description":"Number \#
        of the passphrase's key"},"kept":{"type":"boolean","description":"Whether a restart would know them"},"warning\#
        ":{"type":"string"},"keys":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["\#
        kind","fingerprint","primary"],"properties":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"type":"strin\#
        g"},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"object","required":["key"],"properties":{"key":{"ty\#
        pe":"string","description":"16, 24 or 32 octets in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|\#
        [A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
