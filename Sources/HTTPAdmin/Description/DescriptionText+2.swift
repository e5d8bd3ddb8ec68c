// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        :{"description":"Whether they are","content":{"application/json":{"schema":{"type":"object","additionalPropert\#
        ies":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/\#
        HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthoriz\#
        ed"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"40\#
        9":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"\#
        #/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compo\#
        nents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/resp\#
        onses/Unavailable"}}},"put":{"operationId":"ClusterPreserve","tags":["cluster"],"summary":"Set it","security":\#
        [{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object",\#
        "required":["on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"descri\#
        ption":"Whether they are","content":{"application/json":{"schema":{"type":"object","additionalProperties":fals\#
        e,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly\#
        "},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403\#
        ":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref\#
        ":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compone\#
        nts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/res\#
        ponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Una\#
        vailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bearer","description":"The to\#
        ken of a namespace, where the server has --auth"},"operators":{"type":"http","scheme":"bearer","description":"\#
        The token of --operator-token-file, where the server has --auth"}},"parameters":{"id":{"name":"id","in":"path"\#
        ,"required":true,"description":"Id of the instance","schema":{"type":"string","minLength":1},"example":"i1"},"\#
        fields":{"name":"fields","in":"query","description":"The members wanted beside id and endpoint, separated by c\#
        ommas","schema":{"type":"string","pattern":"^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tag\#
        s|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer)(,(id|endpoint|service_name|ttl|st\#
        atus|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer))*\#
        )?$"},"example":"service_name,status,dns_names"}},"responses":{"Done":{"description":"Done; the body is empty"\#
        },"Defined":{"description":"It is defined; 201 when it was not before","content":{"application/json":{"schema"\#
        :{"type":"object","additionalProperties":false,"required":["service_name"],"properties":{"service_name":{"type\#
        ":"string"}}}}}},"Stream":{"description":"The events","content":{"text/event-stream":{}}},"HTTPSOnly":{"descri\#
        ption":"The server takes this by HTTPS alone (--require-https)","headers":{"Location":{"required":true,"descri\#
        ption":"The same at https","schema":{"type":"string"}}}},"Malformed":{"description":"The request is wrong; det\#
        ail says where and what was expected","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Er\#
        ror"}}}},"TooSlow":{"description":"The body did not arrive in time","content":{"application/json":{"schema":{"\#
        $ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The body is longer than the server takes","co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description":"The\#
         request expects something else than a 100","content":{"application/json":{"schema":{"$ref":"#/components/sche\#
        mas/Error"}}}},"HeadTooLong":{"description":"The head is longer than the server takes","content":{"application\#
        /json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is not applic\#
        ation/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unautho\#
        rized":{"description":"The token is missing or refused","content":{"application/json":{"schema":{"$ref":"#/com\#
        ponents/schemas/Error"}}}},"OperatorsOnly":{"description":"This is the operators' where there are tenants","co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"description":"The names\#
        pace is full (--namespace-capacity)","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Err\#
        or"}}}},"NotFound":{"description":"Nothing has this name","content":{"application/json":{"schema":{"$ref":"#/c\#
        omponents/schemas/Error"}}}},"Conflict":{"description":"Another door or catalog has it, or it was changed at t\#
        he same time","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"d\#
        escription":"The node has no cluster, or the cluster refuses","content":{"application/json":{"schema":{"$ref":\#
        "#/components/schemas/Error"}}}},"Gone":{"description":"No instance has this id, any more or at all","content"\#
        :{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany":{"description":"The namespac\#
        e has made as many requests as it may (--namespace-rate)","content":{"application/json":{"schema":{"$ref":"#/c\#
        omponents/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"Seconds","schema":{"type"\#
        :"integer"}}}},"Unavailable":{"description":"The server hangs, is too busy, or its store takes no writes now",\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"\#
        object","description":"A refusal","required":["Error","detail"],"properties":{"Error":{"type":"string","descri\#
        ption":"What failed, in the words of Amalgam8"},"detail":{"type":"string","description":"The reason"}}},"Names\#
        ":{"type":"array","items":{"type":"string"}},"Update":{"type":"object","description":"What replaces a registra\#
        tion","required":["service_name","endpoint"],"properties":{"service_name":{"type":"string","minLength":1,"maxL\#
        ength":64,"description":"The service"},"endpoint":{"type":"object","description":"Where the instance is","requ\#
        ired":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"stri\#
        ng","minLength":1,"maxLength":128,"description":"HOST:PORT, a URL, or any text, which the DNS does not answer"\#
        }}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"description":"The lease in whole second\#
        s, written without a fraction, within --lease-min and --lease-max; 0 for --lease-default"},"status":{"type":["\#
        string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][\#
        Ii][Cc][Ee])?$","description":"UP, STARTING or OUT_OF_SERVICE; the DNS answers UP alone"},"tags":{"type":["arr\#
        ay","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Further names in the DNS"},"metada\#
        ta":{"description":"Any JSON of up to 1,024 octets"},"lease":{"description":"never: the registration stays unt\#
        il it is deleted"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"Priority o\#
        f SRV records; 0 for the server's"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"descripti\#
        on":"Weight of SRV records; 0 counts as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":\#
        "Text of TXT records"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":\#
        "How long an answer may be cached, in seconds; 0 for the server's"}},"example":{"service_name":"web","endpoint\#
        ":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type":"object","description":"What is re\#
        gistered","required":["service_name","endpoint"],"properties":{"service_name":{"type":"string","minLength":1,"\#
        maxLength":64,"description":"The service"},"endpoint":{"type":"object","description":"Where the instance is","\#
        required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"\#
        string","minLength":1,"maxLength":128,"description":"HOST:PORT, a URL, or any text, which the DNS does not ans\#
        wer"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"description":"The lease in whole se\#
        conds, written without a fraction, within --lease-min and --lease-max; 0 for --lease-default"},"status":{"type\#
        ":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][\#
        Vv][Ii][Cc][Ee])?$","description":"UP, STARTING or OUT_OF_SERVICE; the DNS answers UP alone"},"tags":{"type":[\#
        "array","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Further names in the DNS"},"me\#
        tadata":{"description":"Any JSON of up to 1,024 octets"},"lease":{"description":"never: the registration stays\#
         until it is deleted"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"Priori\#
        ty of SRV records; 0 for the server's"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"descr\#
        iption":"Weight of SRV records; 0 counts as 100"},"text":{"type":["string","null"],"maxLength":1024,"descripti\#
        on":"Text of TXT records"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"descripti\#
        on":"How long an answer may be cached, in seconds; 0 for the server's"},"instance_id":{"type":["string","null"\#
        ],"maxLength":255,"description":"The id"}},"example":{"service_name":"web","instance_id":"i1","endpoint":{"typ\#
        e":"http","value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type":"object","description":"What \#
        was registered","additionalProperties":false,"required":["id","links"],"properties":{"id":{"type":"string"},"t\#
        tl":{"type":"integer","description":"The lease in seconds; absent when it stays"},"links":{"type":"object","ad\#
        ditionalProperties":false,"required":["self","heartbeat"],"properties":{"self":{"type":"string"},"heartbeat":{\#
        "type":"string"}}},"dns":{"type":"boolean","description":"Whether the DNS answers it; said when it is not at t\#
        he name of its service"},"dns_reason":{"type":"string","description":"Why the DNS does not answer it"},"dns_na\#
        mes":{"$ref":"#/components/schemas/Names"}}},"Instance":{"type":"object","description":"A registered instance"\#
        ,"additionalProperties":false,"required":["id","endpoint"],"properties":{"id":{"type":"string"},"service_name"\#
        :{"type":"string"},"endpoint":{"type":"object","additionalProperties":false,"required":["type","value"],"prope\#
        rties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":"integer","description":"The lease \#
        in seconds; absent when it stays"},"status":{"type":"string"},"metadata":{},"last_heartbeat":{"type":"string",\#
        "description":"In RFC 3339; 0001-01-01T00:00:00Z for an instance that has none"},"tags":{"type":"array","items\#
        ":{"type":"string"}},"priority":{"type":"integer"},"weight":{"type":"integer"},"text":{"type":"string"},"ttl_a\#
        nswer":{"type":"integer"},"key":{"type":"string","description":"The key in the etcd doors"},"dns":{"type":"boo\#
        lean","description":"Whether the DNS answers it"},"dns_reason":{"type":"string","description":"Why the DNS doe\#
        s not answer it"},"dns_names":{"$ref":"#/components/schemas/Names"}}},"Definition":{"type":"object","descripti\#
        on":"What a service is; other members are yours","properties":{"content_hash":{"type":["string","null"]},"dock\#
        er_hash":{"type":["string","null"],"description":"The image"},"requirements":{"type":["object","null"],"proper\#
        ties":{"cpu":{"type":["number","null"]},"memory":{"type":["number","null"]},"network":{"type":["object","null"\#
        ],"properties":{"soft":{"type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description":"\#
        Milliseconds"}}},"hard":{"type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description":\#
        "Milliseconds"}}}}}}}},"example":{"content_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"net\#
        work":{"soft":{"rtt":20}},"cpu":2}}},"Record":{"type":"object","description":"A record, as zone files write it\#
        ","additionalProperties":false,"required":["name","type","ttl","data"],"properties":{"name":{"type":"string"},\#
        "type":{"type":"string"},"ttl":{"type":"integer"},"data":{"type":"string"}}},"Answer":{"type":"object","descri\#
        ption":"An answer of the DNS and why it is what it is","additionalProperties":false,"required":["name","type",\#
        "rcode","authoritative","truncated","source","answers","authority","additional","why"],"properties":{"name":{"\#
        type":"string","description":"The name asked for, with a dot at its end"},"type":{"type":"string"},"rcode":{"t\#
        ype":"string","description":"NOERROR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"}\#
        ,"truncated":{"type":"boolean","description":"Whether it shows a part of what there is"},"source":{"enum":["re\#
        gistry","zone","forward","cache","local","none"],"description":"registry: registrations. zone: the file of a z\#
        one. forward: another server, asked now. cache: what another server said before. local: this server itself. no\#
        ne: nothing, since it was refused or failed"},"answers":{"type":"array","items":{"$ref":"#/components/schemas/\#
        Record"}},"authority":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"additional":{"type":"ar\#
        ray","items":{"$ref":"#/components/schemas/Record"}},"why":{"type":"array","items":{"$ref":"#/components/schem\#
        as/Reason"}}},"example":{"name":"web.skydns.local.","type":"A","rcode":"NOERROR","authoritative":true,"truncat\#
        ed":false,"source":"registry","answers":[{"name":"web.skydns.local.","type":"A","ttl":60,"data":"10.0.0.7"}],"\#
        authority":[],"additional":[],"why":[{"what":"domain","text":"web.skydns.local is in the domain skydns.local, \#
        where registrations have their names."},{"what":"instance","text":"web/i1 answers as an instance of the servic\#
        e; its TTL of 60 s is what its lease has left.","key":"/skydns/local/skydns/web/i1","id":"i1","service":"web"}\#
        ]}},"Reason":{"type":"object","description":"A reason","additionalProperties":false,"required":["what","text"]\#
        ,"properties":{"what":{"enum":["domain","name","instance","left_out","record","alias","part","ttl","forward","\#
        access","nothing"],"description":"domain: the domain or zone of the name. name: what the name stands for. inst\#
        ance: a registration in the answer. left_out: one that is not. record: records of a zone's file. alias: a name\#
         that leads to another. part: a large set of which a part is shown. ttl: how long the answer may be cached. fo\#
        rward: other servers. access: who may ask. nothing: why there are no records"},"text":{"type":"string","descri\#
        ption":"A sentence"},"key":{"type":"string","description":"Key of the registration that it is about"},"id":{"t\#
        ype":"string"},"service":{"type":"string"}}},"Uptime":{"type":"object","additionalProperties":false,"required"\#
        :["UPTIME"],"properties":{"UPTIME":{"type":"object","additionalProperties":false,"required":["healthy","proper\#
        ties"],"properties":{"healthy":{"type":"boolean"},"properties":{"type":"object","additionalProperties":false,"\#
        required":["uptime","load_1m","load_5m","load_15m","build_version","build_revision","build_date","build_govers\#
        ion"],"properties":{"uptime":{"type":"string","description":"Like 1h2m3s"},"load_1m":{"type":"number"},"load_5\#
        m":{"type":"number"},"load_15m":{"type":"number"},"build_version":{"type":"string"},"build_revision":{"type":"\#
        string"},"build_date":{"type":"string"},"build_goversion":{"type":"string","description":"The compiler"}}}}}}}\#
        ,"Readiness":{"type":"object","additionalProperties":false,"required":["ready","reasons"],"properties":{"ready\#
        ":{"type":"boolean"},"reasons":{"type":"array","items":{"type":"string"},"description":"Why it is not ready"},\#
        "degraded":{"type":"array","items":{"type":"string"},"description":"What works less well than it should"}}},"S\#
        tatus":{"type":"object","additionalProperties":false,"required":["node","version","ready","not_ready","uptime_\#
        seconds","revision","facts","counts","figures","degraded","warnings"],"properties":{"node":{"type":"string"},"\#
        version":{"type":"string"},"ready":{"type":"boolean"},"not_ready":{"type":"array","items":{"type":"string"}},"\#
        uptime_seconds":{"type":"integer"},"revision":{"type":"integer"},"facts":{"type":"object","additionalPropertie\#
        s":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":"integer"},"description":"Servi\#
        ces, instances, leases and the like"},"figures":{"type":"object","additionalProperties":{"type":["number","nul\#
        l"]},"description":"Questions per second, members and the like"},"degraded":{"type":"array","items":{"type":"o\#
        bject","additionalProperties":false,"required":["what","why"],"properties":{"what":{"type":"string"},"why":{"t\#
        ype":"string"}}}},"warnings":{"type":"array","items":{"type":"string"},"description":"Settings that may not be\#
         meant"}}},"Source":{"type":"object","description":"Where services are found that do not register themselves",\#
        "additionalProperties":false,"required":["source","place","state","writer","things","registrations","entries",\#
        "complaints","counts"],"properties":{"source":{"type":"string"},"place":{"type":"string"},"state":{"enum":["co\#
        nnecting","connected","lost"]},"problem":{"type":"string"},"writer":{"type":"boolean","description":"Whether t\#
        his node writes what the source has"},"last_list":{"type":"string"},"things":{"type":"integer","description":"\#
        Files, containers and the like"},"registrations":{"type":"integer"},"entries":{"type":"integer"},"complaints":\#
        {"type":"array","items":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":"integer"}\#
        }}},"URNs":{"type":"object","description":"Which devices count, as in RackHD's registry.json","required":["ssd\#
        p"],"properties":{"ssdp":{"type":"object","required":["tags"],"properties":{"tags":{"type":"object","descripti\#
        on":"The URNs of each tag; a URN has one","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additiona\#
        lProperties":{"type":"array","items":{"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example"\#
        :{"ssdp":{"tags":{"RackHD":["urn:schemas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"object","additionalP\#
        roperties":false,"required":["name","address","state","role","version","ready","rtt_ms","since","incarnation",\#
        "self","metadata"],"properties":{"name":{"type":"string"},"address":{"type":"string"},"state":{"enum":["alive"\#
        ,"suspect","dead","left"]},"role":{"type":"string"},"version":{"type":"string"},"ready":{"type":["boolean","nu\#
        ll"]},"rtt_ms":{"type":["number","null"]},"since":{"type":"string","description":"When the state last changed,\#
         in RFC 3339"},"incarnation":{"type":"integer"},"self":{"type":"boolean"},"metadata":{"type":"object","additio\#
        nalProperties":{"type":"string"}},"metadata_hex":{"type":"string"}}},"Sync":{"type":"object","additionalProper\#
        ties":false,"required":["phase","origin","context_hash","entries_hash","origins","peers","queues"],"properties\#
        ":{"phase":{"type":"string"},"origin":{"type":"string"},"context_hash":{"type":"string"},"entries_hash":{"type\#
        ":"string"},"origins":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["origi\#
        n","head","floor","gaps","hash"],"properties":{"origin":{"type":"string"},"head":{"type":"integer"},"floor":{"\#
        type":"integer"},"gaps":{"type":"integer"},"hash":{"type":"string"}}}},"peers":{"type":"array","items":{"type"\#
        :"object","additionalProperties":false,"required":["name","agreed"],"properties":{"name":{"type":"string"},"ag\#
        reed":{"type":["string","null"]}}}},"queues":{"type":"object","additionalProperties":{"type":"integer"}}}},"Ve\#
        rification":{"type":"object","additionalProperties":false,"required":["equal","context_hash","entries_hash","m\#
        embers"],"properties":{"equal":{"type":"boolean"},"context_hash":{"type":"string"},"entries_hash":{"type":"str\#
        ing"},"members":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["name","verd\#
        ict"],"properties":{"name":{"type":"string"},"verdict":{"enum":["equal","behind","diverged","silent"]},"contex\#
        t_hash":{"type":"string"},"entries_hash":{"type":"string"}}}}}},"Keys":{"type":"object","additionalProperties"\#
        :false,"required":["encrypted","epoch","kept","keys"],"properties":{"encrypted":{"type":"boolean"},"epoch":{"t\#
        ype":"integer","description":"Number of the passphrase's key"},"kept":{"type":"boolean","description":"Whether\#
         a restart would know them"},"warning":{"type":"string"},"keys":{"type":"array","items":{"type":"object","addi\#
        tionalProperties":false,"required":["kind","fingerprint","primary"],"properties":{"kind":{"enum":["key","passp\#
        hrase"]},"fingerprint":{"type":"string"},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"object","requi\#
        red":["key"],"properties":{"key":{"type":"string","description":"16, 24 or 32 octets in base64","pattern":"^([\#
        A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
