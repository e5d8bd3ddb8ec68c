// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        #/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components\#
        /responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respon\#
        ses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavai\#
        lable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bearer","description":"The token\#
         of a namespace, where the server has --auth"},"operators":{"type":"http","scheme":"bearer","description":"The\#
         token of --operator-token-file, where the server has --auth"}},"parameters":{"id":{"name":"id","in":"path","r\#
        equired":true,"description":"Id of the instance","schema":{"type":"string","minLength":1},"example":"i1"},"fie\#
        lds":{"name":"fields","in":"query","description":"The members wanted beside id and endpoint, separated by comm\#
        as","schema":{"type":"string","pattern":"^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|l\#
        inks|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer)(,(id|endpoint|service_name|ttl|statu\#
        s|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer))*)?$\#
        "},"example":"service_name,status,dns_names"}},"responses":{"Done":{"description":"Done; the body is empty"},"\#
        Defined":{"description":"It is defined; 201 when it was not before","content":{"application/json":{"schema":{"\#
        type":"object","additionalProperties":false,"required":["service_name"],"properties":{"service_name":{"type":"\#
        string"}}}}}},"Stream":{"description":"The events","content":{"text/event-stream":{}}},"HTTPSOnly":{"descripti\#
        on":"The server takes this by HTTPS alone (--require-https)","headers":{"Location":{"required":true,"descripti\#
        on":"The same at https","schema":{"type":"string"}}}},"Malformed":{"description":"The request is wrong; detail\#
         says where and what was expected","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error\#
        "}}}},"TooSlow":{"description":"The body did not arrive in time","content":{"application/json":{"schema":{"$re\#
        f":"#/components/schemas/Error"}}}},"TooLong":{"description":"The body is longer than the server takes","conte\#
        nt":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description":"The re\#
        quest expects something else than a 100","content":{"application/json":{"schema":{"$ref":"#/components/schemas\#
        /Error"}}}},"HeadTooLong":{"description":"The head is longer than the server takes","content":{"application/js\#
        on":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is not applicati\#
        on/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unauthoriz\#
        ed":{"description":"The token is missing or refused","content":{"application/json":{"schema":{"$ref":"#/compon\#
        ents/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cors) or Host (--allowed-hosts) is not allowe\#
        d","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"OperatorsOnly":{"descript\#
        ion":"The route is for operators, or the Origin or Host is not allowed","content":{"application/json":{"schema\#
        ":{"$ref":"#/components/schemas/Error"}}}},"Full":{"description":"The namespace is full (--namespace-capacity)\#
        , or the Origin or Host is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/\#
        Error"}}}},"NotFound":{"description":"Nothing has this name","content":{"application/json":{"schema":{"$ref":"\#
        #/components/schemas/Error"}}}},"Conflict":{"description":"Another door or catalog has it, or it was changed a\#
        t the same time","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":\#
        {"description":"The node has no cluster, or the cluster refuses","content":{"application/json":{"schema":{"$re\#
        f":"#/components/schemas/Error"}}}},"Gone":{"description":"No instance has this id, any more or at all","conte\#
        nt":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany":{"description":"The names\#
        pace has made as many requests as it may (--namespace-rate)","content":{"application/json":{"schema":{"$ref":"\#
        #/components/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"Seconds","schema":{"ty\#
        pe":"integer"}}}},"Unavailable":{"description":"The server is loading its initial state, hangs, is too busy, o\#
        r its store accepts no writes","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}\#
        }},"schemas":{"Error":{"type":"object","description":"A refusal","required":["Error","detail"],"properties":{"\#
        Error":{"type":"string","description":"What failed, in the words of Amalgam8"},"detail":{"type":"string","desc\#
        ription":"The reason"}}},"Names":{"type":"array","items":{"type":"string"}},"Update":{"type":"object","descrip\#
        tion":"What replaces a registration","required":["service_name","endpoint"],"properties":{"service_name":{"typ\#
        e":"string","minLength":1,"maxLength":64,"description":"The service"},"endpoint":{"type":"object","description\#
        ":"Where the instance is","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https"\#
        ,"user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT, a URL, or any text,\#
         which the DNS does not answer"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"descript\#
        ion":"The lease in whole seconds, written without a fraction, within --lease-min and --lease-max; 0 for --leas\#
        e-default"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu]\#
        [Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP, STARTING or OUT_OF_SERVICE; the DNS answers \#
        UP alone"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Fur\#
        ther names in the DNS"},"metadata":{"description":"Any JSON of up to 1,024 octets"},"lease":{"description":"ne\#
        ver: the registration stays until it is deleted"},"priority":{"type":["integer","null"],"minimum":0,"maximum":\#
        65535,"description":"Priority of SRV records; 0 for the server's"},"weight":{"type":["integer","null"],"minimu\#
        m":0,"maximum":65535,"description":"Weight of SRV records; 0 counts as 100"},"text":{"type":["string","null"],\#
        "maxLength":1024,"description":"Text of TXT records"},"ttl_answer":{"type":["integer","null"],"minimum":0,"max\#
        imum":2147483647,"description":"How long an answer may be cached, in seconds; 0 for the server's"}},"example":\#
        {"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type":"ob\#
        ject","description":"What is registered","required":["service_name","endpoint"],"properties":{"service_name":{\#
        "type":"string","minLength":1,"maxLength":64,"description":"The service"},"endpoint":{"type":"object","descrip\#
        tion":"Where the instance is","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","ht\#
        tps","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT, a URL, or any t\#
        ext, which the DNS does not answer"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"desc\#
        ription":"The lease in whole seconds, written without a fraction, within --lease-min and --lease-max; 0 for --\#
        lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo]\#
        [Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP, STARTING or OUT_OF_SERVICE; the DNS answ\#
        ers UP alone"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","null"]},"description":\#
        "Further names in the DNS"},"metadata":{"description":"Any JSON of up to 1,024 octets"},"lease":{"description"\#
        :"never: the registration stays until it is deleted"},"priority":{"type":["integer","null"],"minimum":0,"maxim\#
        um":65535,"description":"Priority of SRV records; 0 for the server's"},"weight":{"type":["integer","null"],"mi\#
        nimum":0,"maximum":65535,"description":"Weight of SRV records; 0 counts as 100"},"text":{"type":["string","nul\#
        l"],"maxLength":1024,"description":"Text of TXT records"},"ttl_answer":{"type":["integer","null"],"minimum":0,\#
        "maximum":2147483647,"description":"How long an answer may be cached, in seconds; 0 for the server's"},"instan\#
        ce_id":{"type":["string","null"],"maxLength":255,"description":"The id"}},"example":{"service_name":"web","ins\#
        tance_id":"i1","endpoint":{"type":"http","value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type\#
        ":"object","description":"What was registered","additionalProperties":false,"required":["id","links"],"propert\#
        ies":{"id":{"type":"string"},"ttl":{"type":"integer","description":"The lease in seconds; absent when it stays\#
        "},"links":{"type":"object","additionalProperties":false,"required":["self","heartbeat"],"properties":{"self":\#
        {"type":"string"},"heartbeat":{"type":"string"}}},"dns":{"type":"boolean","description":"Whether the DNS answe\#
        rs it; said when it is not at the name of its service"},"dns_reason":{"type":"string","description":"Why the D\#
        NS does not answer it"},"dns_names":{"$ref":"#/components/schemas/Names"}}},"Instance":{"type":"object","descr\#
        iption":"A registered instance","additionalProperties":false,"required":["id","endpoint"],"properties":{"id":{\#
        "type":"string"},"service_name":{"type":"string"},"endpoint":{"type":"object","additionalProperties":false,"re\#
        quired":["type","value"],"properties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":"int\#
        eger","description":"The lease in seconds; absent when it stays"},"status":{"type":"string"},"metadata":{},"la\#
        st_heartbeat":{"type":"string","description":"In RFC 3339; 0001-01-01T00:00:00Z for an instance that has none"\#
        },"tags":{"type":"array","items":{"type":"string"}},"priority":{"type":"integer"},"weight":{"type":"integer"},\#
        "text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"type":"string","description":"The key in the \#
        etcd doors"},"dns":{"type":"boolean","description":"Whether the DNS answers it"},"dns_reason":{"type":"string"\#
        ,"description":"Why the DNS does not answer it"},"dns_names":{"$ref":"#/components/schemas/Names"}}},"Definiti\#
        on":{"type":"object","description":"What a service is; other members are yours","properties":{"content_hash":{\#
        "type":["string","null"]},"docker_hash":{"type":["string","null"],"description":"The image"},"requirements":{"\#
        type":["object","null"],"properties":{"cpu":{"type":["number","null"]},"memory":{"type":["number","null"]},"ne\#
        twork":{"type":["object","null"],"properties":{"soft":{"type":["object","null"],"properties":{"rtt":{"type":["\#
        number","null"],"description":"Milliseconds"}}},"hard":{"type":["object","null"],"properties":{"rtt":{"type":[\#
        "number","null"],"description":"Milliseconds"}}}}}}}},"example":{"content_hash":"Qm1","docker_hash":"team/web@\#
        sha256:1f","requirements":{"network":{"soft":{"rtt":20}},"cpu":2}}},"Record":{"type":"object","description":"A\#
         record, as zone files write it","additionalProperties":false,"required":["name","type","ttl","data"],"propert\#
        ies":{"name":{"type":"string"},"type":{"type":"string"},"ttl":{"type":"integer"},"data":{"type":"string"}}},"A\#
        nswer":{"type":"object","description":"An answer of the DNS and why it is what it is","additionalProperties":f\#
        alse,"required":["name","type","rcode","authoritative","truncated","source","answers","authority","additional"\#
        ,"why"],"properties":{"name":{"type":"string","description":"The name asked for, with a dot at its end"},"type\#
        ":{"type":"string"},"rcode":{"type":"string","description":"NOERROR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"au\#
        thoritative":{"type":"boolean"},"truncated":{"type":"boolean","description":"Whether it shows a part of what t\#
        here is"},"source":{"enum":["registry","zone","forward","cache","local","none"],"description":"registry: regis\#
        trations. zone: the file of a zone. forward: another server, asked now. cache: what another server said before\#
        . local: this server itself. none: nothing, since it was refused or failed"},"answers":{"type":"array","items"\#
        :{"$ref":"#/components/schemas/Record"}},"authority":{"type":"array","items":{"$ref":"#/components/schemas/Rec\#
        ord"}},"additional":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"why":{"type":"array","ite\#
        ms":{"$ref":"#/components/schemas/Reason"}}},"example":{"name":"web.skydns.local.","type":"A","rcode":"NOERROR\#
        ","authoritative":true,"truncated":false,"source":"registry","answers":[{"name":"web.skydns.local.","type":"A"\#
        ,"ttl":60,"data":"10.0.0.7"}],"authority":[],"additional":[],"why":[{"what":"domain","text":"web.skydns.local \#
        is in the domain skydns.local, where registrations have their names."},{"what":"instance","text":"web/i1 answe\#
        rs as an instance of the service; its TTL of 60 s is what its lease has left.","key":"/skydns/local/skydns/web\#
        /i1","id":"i1","service":"web"}]}},"Reason":{"type":"object","description":"A reason","additionalProperties":f\#
        alse,"required":["what","text"],"properties":{"what":{"enum":["domain","name","instance","left_out","record","\#
        alias","part","ttl","forward","access","nothing"],"description":"domain: the domain or zone of the name. name:\#
         what the name stands for. instance: a registration in the answer. left_out: one that is not. record: records \#
        of a zone's file. alias: a name that leads to another. part: a large set of which a part is shown. ttl: how lo\#
        ng the answer may be cached. forward: other servers. access: who may ask. nothing: why there are no records"},\#
        "text":{"type":"string","description":"A sentence"},"key":{"type":"string","description":"Key of the registrat\#
        ion that it is about"},"id":{"type":"string"},"service":{"type":"string"}}},"Uptime":{"type":"object","additio\#
        nalProperties":false,"required":["UPTIME"],"properties":{"UPTIME":{"type":"object","additionalProperties":fals\#
        e,"required":["healthy","properties"],"properties":{"healthy":{"type":"boolean"},"properties":{"type":"object"\#
        ,"additionalProperties":false,"required":["uptime","load_1m","load_5m","load_15m","build_version","build_revis\#
        ion","build_date","build_goversion"],"properties":{"uptime":{"type":"string","description":"Like 1h2m3s"},"loa\#
        d_1m":{"type":"number"},"load_5m":{"type":"number"},"load_15m":{"type":"number"},"build_version":{"type":"stri\#
        ng"},"build_revision":{"type":"string"},"build_date":{"type":"string"},"build_goversion":{"type":"string","des\#
        cription":"The compiler"}}}}}}},"Readiness":{"type":"object","additionalProperties":false,"required":["ready",\#
        "reasons"],"properties":{"ready":{"type":"boolean"},"reasons":{"type":"array","items":{"type":"string"},"descr\#
        iption":"Why it is not ready"},"degraded":{"type":"array","items":{"type":"string"},"description":"What works \#
        less well than it should"}}},"Status":{"type":"object","additionalProperties":false,"required":["node","versio\#
        n","ready","not_ready","uptime_seconds","revision","facts","counts","figures","degraded","warnings"],"properti\#
        es":{"node":{"type":"string"},"version":{"type":"string"},"ready":{"type":"boolean"},"not_ready":{"type":"arra\#
        y","items":{"type":"string"}},"uptime_seconds":{"type":"integer"},"revision":{"type":"integer"},"facts":{"type\#
        ":"object","additionalProperties":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":\#
        "integer"},"description":"Services, instances, leases and the like"},"figures":{"type":"object","additionalPro\#
        perties":{"type":["number","null"]},"description":"Questions per second, members and the like"},"degraded":{"t\#
        ype":"array","items":{"type":"object","additionalProperties":false,"required":["what","why"],"properties":{"wh\#
        at":{"type":"string"},"why":{"type":"string"}}}},"warnings":{"type":"array","items":{"type":"string"},"descrip\#
        tion":"Settings that may not be meant"}}},"Source":{"type":"object","description":"Where services are found th\#
        at do not register themselves","additionalProperties":false,"required":["source","place","state","writer","thi\#
        ngs","registrations","entries","complaints","counts"],"properties":{"source":{"type":"string"},"place":{"type"\#
        :"string"},"state":{"enum":["connecting","connected","lost"]},"problem":{"type":"string"},"writer":{"type":"bo\#
        olean","description":"Whether this node writes what the source has"},"last_list":{"type":"string"},"things":{"\#
        type":"integer","description":"Files, containers and the like"},"registrations":{"type":"integer"},"entries":{\#
        "type":"integer"},"complaints":{"type":"array","items":{"type":"string"}},"counts":{"type":"object","additiona\#
        lProperties":{"type":"integer"}}}},"URNs":{"type":"object","description":"Which devices count, as in RackHD's \#
        registry.json","required":["ssdp"],"properties":{"ssdp":{"type":"object","required":["tags"],"properties":{"ta\#
        gs":{"type":"object","description":"The URNs of each tag; a URN has one","propertyNames":{"pattern":"^[^\\x00-\#
        \\x20\\x7f]{1,64}$"},"additionalProperties":{"type":"array","items":{"type":"string","pattern":"^[^\\x00-\\x20\#
        \\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"RackHD":["urn:schemas-upnp-org:service:api:2.0"]}}}},"Member\#
        ":{"type":"object","additionalProperties":false,"required":["name","address","state","role","version","ready",\#
        "rtt_ms","since","incarnation","self","metadata"],"properties":{"name":{"type":"string"},"address":{"type":"st\#
        ring"},"state":{"enum":["alive","suspect","dead","left"]},"role":{"type":"string"},"version":{"type":"string"}\#
        ,"ready":{"type":["boolean","null"]},"rtt_ms":{"type":["number","null"]},"since":{"type":"string","description\#
        ":"When the state last changed, in RFC 3339"},"incarnation":{"type":"integer"},"self":{"type":"boolean"},"meta\#
        data":{"type":"object","additionalProperties":{"type":"string"}},"metadata_hex":{"type":"string"}}},"Sync":{"t\#
        ype":"object","additionalProperties":false,"required":["phase","origin","context_hash","entries_hash","origins\#
        ","peers","queues"],"properties":{"phase":{"type":"string"},"origin":{"type":"string"},"context_hash":{"type":\#
        "string"},"entries_hash":{"type":"string"},"origins":{"type":"array","items":{"type":"object","additionalPrope\#
        rties":false,"required":["origin","head","floor","gaps","hash"],"properties":{"origin":{"type":"string"},"head\#
        ":{"type":"integer"},"floor":{"type":"integer"},"gaps":{"type":"integer"},"hash":{"type":"string"}}}},"peers":\#
        {"type":"array","items":{"type":"object","additionalProperties":false,"required":["name","agreed"],"properties\#
        ":{"name":{"type":"string"},"agreed":{"type":["string","null"]}}}},"queues":{"type":"object","additionalProper\#
        ties":{"type":"integer"}}}},"Verification":{"type":"object","additionalProperties":false,"required":["equal","\#
        context_hash","entries_hash","members"],"properties":{"equal":{"type":"boolean"},"context_hash":{"type":"strin\#
        g"},"entries_hash":{"type":"string"},"members":{"type":"array","items":{"type":"object","additionalProperties"\#
        :false,"required":["name","verdict"],"properties":{"name":{"type":"string"},"verdict":{"enum":["equal","behind\#
        ","diverged","silent"]},"context_hash":{"type":"string"},"entries_hash":{"type":"string"}}}}}},"Keys":{"type":\#
        "object","additionalProperties":false,"required":["encrypted","epoch","kept","keys"],"properties":{"encrypted"\#
        :{"type":"boolean"},"epoch":{"type":"integer","description":"Number of the passphrase's key"},"kept":{"type":"\#
        boolean","description":"Whether a restart would know them"},"warning":{"type":"string"},"keys":{"type":"array"\#
        ,"items":{"type":"object","additionalProperties":false,"required":["kind","fingerprint","primary"],"properties\#
        ":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"type":"string"},"primary":{"type":"boolean"}}}}}},"Gos\#
        sipKey":{"type":"object","required":["key"],"properties":{"key":{"type":"string","description":"16, 24 or 32 o\#
        ctets in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"\#
        MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
