// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        Keys","tags":["cluster"],"summary":"List gossip key fingerprints","security":[{},{"operators":[]}],"responses"\#
        :{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"application/\#
        json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400\#
        ":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$re\#
        f":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/co\#
        mponents/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/res\#
        ponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/\#
        TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailabl\#
        e"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKeysInstall","tags":["cluster"],"summary"\#
        :"Install a gossip key on all members (rotation step 1)","security":[{},{"operators":[]}],"requestBody":{"requ\#
        ired":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"\#
        200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"application/jso\#
        n":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{\#
        "$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":\#
        "#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compo\#
        nents/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respon\#
        ses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/Too\#
        Many"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}\#
        }}},"/api/v1/cluster/keys/use":{"post":{"operationId":"ClusterKeysUse","tags":["cluster"],"summary":"Make a ke\#
        y the primary key on all members (rotation step 2)","security":[{},{"operators":[]}],"requestBody":{"required"\#
        :true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":\#
        {"description":"The key fingerprints; the keys themselves are never returned","content":{"application/json":{"\#
        schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref\#
        ":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/co\#
        mponents/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components\#
        /responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/C\#
        ontentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"\#
        },"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"\#
        /api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemove","tags":["cluster"],"summary":"Remove a\#
         gossip key from all members (rotation step 3)","security":[{},{"operators":[]}],"requestBody":{"required":tru\#
        e,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":{"de\#
        scription":"The key fingerprints; the keys themselves are never returned","content":{"application/json":{"sche\#
        ma":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#\#
        /components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/compon\#
        ents/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/res\#
        ponses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conte\#
        ntType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"4\#
        31":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api\#
        /v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],"summary":"Rotate to th\#
        e next key derived from the passphrase","security":[{},{"operators":[]}],"responses":{"200":{"description":"Th\#
        e new key epoch","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"requir\#
        ed":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},\#
        "400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{\#
        "$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"\#
        #/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components\#
        /responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respon\#
        ses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavai\#
        lable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves","tags":["cluster"],"summary":"G\#
        et the self-preservation setting, which delays expiry when many leases expire together","security":[{},{"opera\#
        tors":[]}],"responses":{"200":{"description":"Whether self-preservation is enabled","content":{"application/js\#
        on":{"schema":{"type":"object","additionalProperties":false,"required":["on"],"properties":{"on":{"type":"bool\#
        ean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"}\#
        ,"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"4\#
        08":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":\#
        "#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/compone\#
        nts/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/respons\#
        es/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"ClusterPreserve",\#
        "tags":["cluster"],"summary":"Enable or disable self-preservation","security":[{},{"operators":[]}],"requestBo\#
        dy":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["on"],"properties":{\#
        "on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"description":"Whether self-preservatio\#
        n is enabled","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required"\#
        :["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$\#
        ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#\#
        /components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compone\#
        nts/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/response\#
        s/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMa\#
        ny"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}\#
        }},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bearer","description":"A token for one na\#
        mespace. Required unless --auth is none"},"operators":{"type":"http","scheme":"bearer","description":"The oper\#
        ator token (--operator-token-file). It acts for the namespace in the X-Regdns-Namespace header, or for the def\#
        ault namespace"}},"parameters":{"id":{"name":"id","in":"path","required":true,"description":"Instance ID","sch\#
        ema":{"type":"string","minLength":1},"example":"i1"},"fields":{"name":"fields","in":"query","description":"Com\#
        ma-separated fields to return in addition to id and endpoint","schema":{"type":"string","pattern":"^((id|endpo\#
        int|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|we\#
        ight|text|ttl_answer)(,(id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|\#
        dns_names|key|source|priority|weight|text|ttl_answer))*)?$"},"example":"service_name,status,dns_names"}},"resp\#
        onses":{"Done":{"description":"Success; the body is empty"},"Defined":{"description":"The definition is stored\#
        ; the status is 201 if it is new","content":{"application/json":{"schema":{"type":"object","additionalProperti\#
        es":false,"required":["service_name"],"properties":{"service_name":{"type":"string"}}}}}},"Stream":{"descripti\#
        on":"A stream of server-sent events","content":{"text/event-stream":{}}},"HTTPSOnly":{"description":"The serve\#
        r requires HTTPS (--require-https)","headers":{"Location":{"required":true,"description":"The same URL with th\#
        e https scheme","schema":{"type":"string"}}}},"Malformed":{"description":"The request is invalid; detail names\#
         the field and the expected value","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error\#
        "}}}},"TooSlow":{"description":"The request body timed out","content":{"application/json":{"schema":{"$ref":"#\#
        /components/schemas/Error"}}}},"TooLong":{"description":"The request body is too large","content":{"applicatio\#
        n/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description":"The Expect header has \#
        a value other than 100-continue","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}\#
        }}},"HeadTooLong":{"description":"The request headers are too large","content":{"application/json":{"schema":{\#
        "$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is not application/json in UTF-\#
        8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unauthorized":{"descripti\#
        on":"The token is missing or invalid","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Er\#
        ror"}}}},"Rejected":{"description":"The Origin (--cors), Host (--allowed-hosts) or X-Regdns-Namespace header i\#
        s not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"OperatorsOnly\#
        ":{"description":"The route requires the operator token, or the Origin or Host header is not allowed","content\#
        ":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"description":"The namespace \#
        is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespace header is not allowed","content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"description":"The resource do\#
        es not exist","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Conflict":{"de\#
        scription":"The entry is managed by another API or by a source, or was modified concurrently","content":{"appl\#
        ication/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"description":"The node is not i\#
        n a cluster, or the cluster rejected the request","content":{"application/json":{"schema":{"$ref":"#/component\#
        s/schemas/Error"}}}},"Gone":{"description":"The instance has expired, was deregistered, or never existed","con\#
        tent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany":{"description":"The nam\#
        espace has exceeded its rate limit (--namespace-rate)","content":{"application/json":{"schema":{"$ref":"#/comp\#
        onents/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"Seconds to wait before retry\#
        ing","schema":{"type":"integer"}}}},"Unavailable":{"description":"The server is loading its initial state, sta\#
        lled or overloaded, or its store is rejecting writes","content":{"application/json":{"schema":{"$ref":"#/compo\#
        nents/schemas/Error"}}}}},"schemas":{"Error":{"type":"object","description":"An error response","required":["E\#
        rror","detail"],"properties":{"Error":{"type":"string","description":"A summary; the same text as Amalgam8 whe\#
        re Amalgam8 has this error"},"detail":{"type":"string","description":"The specific cause"}}},"Names":{"type":"\#
        array","items":{"type":"string"}},"Update":{"type":"object","description":"The request body that replaces an i\#
        nstance","required":["service_name","endpoint"],"properties":{"service_name":{"type":"string","minLength":1,"m\#
        axLength":64,"description":"Service name"},"endpoint":{"type":"object","description":"The address of the insta\#
        nce","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"t\#
        ype":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any other text is stored but do\#
        es not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"description":"The lease \#
        in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selects --lease-default"},"s\#
        tatus":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_\#
        [Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instance\#
        s resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Ta\#
        gs, which can be used in DNS names and as filters"},"metadata":{"description":"Any JSON value of up to 1,024 b\#
        ytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]}],"\#
        description":"The lease in seconds, like ttl; if both are non-zero they must be equal. never registers a perma\#
        nent instance and overrides ttl"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"descripti\#
        on":"SRV priority; 0 selects the server default"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65\#
        535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],"maxLength":1024,"descri\#
        ption":"Content of the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"\#
        description":"DNS TTL in seconds; 0 selects the server default"}},"example":{"service_name":"web","endpoint":{\#
        "type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type":"object","description":"The request b\#
        ody that registers an instance","required":["service_name","endpoint"],"properties":{"service_name":{"type":"s\#
        tring","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","description":"T\#
        he address of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","http\#
        s","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any othe\#
        r text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"d\#
        escription":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selec\#
        ts --lease-default"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]\#
        |[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OUT_OF_SE\#
        RVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","nu\#
        ll"]},"description":"Tags, which can be used in DNS names and as filters"},"metadata":{"description":"Any JSON\#
         value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":4294967295},{\#
        "enum":["never",""]}],"description":"The lease in seconds, like ttl; if both are non-zero they must be equal. \#
        never registers a permanent instance and overrides ttl"},"priority":{"type":["integer","null"],"minimum":0,"ma\#
        ximum":65535,"description":"SRV priority; 0 selects the server default"},"weight":{"type":["integer","null"],"\#
        minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],"\#
        maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0\#
        ,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the server default"},"instance_id":{"type":\#
        ["string","null"],"maxLength":255,"description":"Instance ID; derived from the service name and endpoint if ab\#
        sent"}},"example":{"service_name":"web","instance_id":"i1","endpoint":{"type":"http","value":"10.0.0.7:8000"},\#
        "tags":["v1"],"ttl":60}},"Registered":{"type":"object","description":"The result of a registration","additiona\#
        lProperties":false,"required":["id","links"],"properties":{"id":{"type":"string"},"ttl":{"type":"integer","des\#
        cription":"The lease in seconds; absent for a permanent instance"},"links":{"type":"object","additionalPropert\#
        ies":false,"required":["self","heartbeat"],"properties":{"self":{"type":"string"},"heartbeat":{"type":"string"\#
        }}},"dns":{"type":"boolean","description":"Whether the instance resolves; present only if it does not resolve \#
        under its service name"},"dns_reason":{"type":"string","description":"Why the instance does not resolve"},"dns\#
        _names":{"$ref":"#/components/schemas/Names"}}},"Instance":{"type":"object","description":"A registered instan\#
        ce","additionalProperties":false,"required":["id","endpoint"],"properties":{"id":{"type":"string"},"service_na\#
        me":{"type":"string"},"endpoint":{"type":"object","additionalProperties":false,"required":["type","value"],"pr\#
        operties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":"integer","description":"The lea\#
        se in seconds; absent for a permanent instance"},"status":{"type":"string"},"metadata":{},"last_heartbeat":{"t\#
        ype":"string","description":"RFC 3339 time; 0001-01-01T00:00:00Z for an instance without heartbeats"},"tags":{\#
        "type":"array","items":{"type":"string"}},"priority":{"type":"integer"},"weight":{"type":"integer"},"text":{"t\#
        ype":"string"},"ttl_answer":{"type":"integer"},"key":{"type":"string","description":"The key of the instance i\#
        n the etcd API"},"source":{"type":"string","description":"The API or source that registered the instance; retu\#
        rned only if requested in fields"},"dns":{"type":"boolean","description":"Whether the instance resolves"},"dns\#
        _reason":{"type":"string","description":"Why the instance does not resolve"},"dns_names":{"$ref":"#/components\#
        /schemas/Names"}}},"Definition":{"type":"object","description":"A service definition. It may contain any addit\#
        ional fields","properties":{"content_hash":{"type":["string","null"]},"docker_hash":{"type":["string","null"],\#
        "description":"Container image reference"},"requirements":{"type":["object","null"],"properties":{"cpu":{"type\#
        ":["number","null"]},"memory":{"type":["number","null"]},"network":{"type":["object","null"],"properties":{"so\#
        ft":{"type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description":"Round-trip time in \#
        milliseconds"}}},"hard":{"type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description":\#
        "Round-trip time in milliseconds"}}}}}}}},"example":{"content_hash":"Qm1","docker_hash":"team/web@sha256:1f","\#
        requirements":{"network":{"soft":{"rtt":20}},"cpu":2}}},"Record":{"type":"object","description":"A DNS record,\#
         with its data in zone file format","additionalProperties":false,"required":["name","type","ttl","data"],"prop\#
        erties":{"name":{"type":"string"},"type":{"type":"string"},"ttl":{"type":"integer"},"data":{"type":"string"}}}\#
        ,"Answer":{"type":"object","description":"A DNS response with an explanation","additionalProperties":false,"re\#
        quired":["name","type","rcode","authoritative","truncated","source","answers","authority","additional","why"],\#
        "properties":{"name":{"type":"string","description":"The queried name, with a trailing dot"},"type":{"type":"s\#
        tring"},"rcode":{"type":"string","description":"NOERROR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative"\#
        :{"type":"boolean"},"truncated":{"type":"boolean","description":"Whether some records were omitted"},"source":\#
        {"enum":["registry","zone","forward","cache","local","none"],"description":"Origin of the response: registered\#
         instances (registry), a zone file (zone), an upstream server (forward), the forwarding cache (cache), a built\#
        -in name (local), or none if the query was refused or failed"},"answers":{"type":"array","items":{"$ref":"#/co\#
        mponents/schemas/Record"}},"authority":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"additi\#
        onal":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"why":{"type":"array","items":{"$ref":"#\#
        /components/schemas/Reason"}}},"example":{"name":"web.skydns.local.","type":"A","rcode":"NOERROR","authoritati\#
        ve":true,"truncated":false,"source":"registry","answers":[{"name":"web.skydns.local.","type":"A","ttl":60,"dat\#
        a":"10.0.0.7"}],"authority":[],"additional":[],"why":[{"what":"domain","text":"web.skydns.local is in the doma\#
        in skydns.local, which is served from the registry."},{"what":"instance","text":"web/i1 matches as an instance\#
         of the service; its TTL of 60 s is the time left on its lease.","key":"/skydns/local/skydns/web/i1","id":"i1"\#
        ,"service":"web"}]}},"Reason":{"type":"object","description":"One step of the explanation","additionalProperti\#
        es":false,"required":["what","text"],"properties":{"what":{"enum":["domain","name","instance","left_out","reco\#
        rd","alias","part","ttl","forward","access","nothing"],"description":"The topic: the domain or zone (domain), \#
        the meaning of the name (name), an included instance (instance), an omitted instance (left_out), zone file rec\#
        ords (record), a CNAME (alias), a subset of a large result (part), the TTL (ttl), upstream servers (forward), \#
        access rules (access), or why there are no records (nothing)"},"text":{"type":"string","description":"A human-\#
        readable explanation"},"key":{"type":"string","description":"Key of the instance concerned"},"id":{"type":"str\#
        ing"},"service":{"type":"string"}}},"Uptime":{"type":"object","additionalProperties":false,"required":["UPTIME\#
        "],"properties":{"UPTIME":{"type":"object","additionalProperties":false,"required":["healthy","properties"],"p\#
        roperties":{"healthy":{"type":"boolean"},"properties":{"type":"object","additionalProperties":false,"required"\#
        :["uptime","load_1m","load_5m","load_15m","build_version","build_revision","build_date","build_goversion"],"pr\#
        operties":{"uptime":{"type":"string","description":"A duration such as 1h2m3s"},"load_1m":{"type":"number"},"l\#
        oad_5m":{"type":"number"},"load_15m":{"type":"number"},"build_version":{"type":"string"},"build_revision":{"ty\#
        pe":"string"},"build_date":{"type":"string"},"build_goversion":{"type":"string","description":"The Swift compi\#
        ler version"}}}}}}},"Readiness":{"type":"object","additionalProperties":false,"required":["ready","reasons"],"\#
        properties":{"ready":{"type":"boolean"},"reasons":{"type":"array","items":{"type":"string"},"description":"Why\#
         the server is not ready"},"degraded":{"type":"array","items":{"type":"string"},"description":"Problems that d\#
        o not affect readiness"}}},"Status":{"type":"object","additionalProperties":false,"required":["node","version"\#
        ,"ready","not_ready","uptime_seconds","revision","facts","counts","figures","degraded","warnings"],"properties\#
        ":{"node":{"type":"string"},"version":{"type":"string"},"ready":{"type":"boolean"},"not_ready":{"type":"array"\#
        ,"items":{"type":"string"}},"uptime_seconds":{"type":"integer"},"revision":{"type":"integer"},"facts":{"type":\#
        "object","additionalProperties":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":"i\#
        nteger"},"description":"Numbers of services, instances, leases and other entries"},"figures":{"type":"object",\#
        "additionalProperties":{"type":["number","null"]},"description":"Other metrics, such as queries per second and\#
         the number of members"},"degraded":{"type":"array","items":{"type":"object","additionalProperties":false,"req\#
        uired":["what","why"],"properties":{"what":{"type":"string"},"why":{"type":"string"}}}},"warnings":{"type":"ar\#
        ray","items":{"type":"string"},"description":"Settings that are risky or have no effect"}}},"Source":{"type":"\#
        object","description":"A source that regdns discovers services from","additionalProperties":false,"required":[\#
        "source","place","state","writer","things","registrations","entries","complaints","counts"],"properties":{"sou\#
        rce":{"type":"string"},"place":{"type":"string"},"state":{"enum":["connecting","connected","lost"]},"problem":\#
        {"type":"string"},"writer":{"type":"boolean","description":"Whether this node writes the instances of this sou\#
        rce to the registry"},"last_list":{"type":"string"},"things":{"type":"integer","description":"Number of object\#
        s in the source, such as files or containers"},"registrations":{"type":"integer"},"entries":{"type":"integer"}\#
        ,"complaints":{"type":"array","items":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"ty\#
        pe":"integer"}}}},"URNs":{"type":"object","description":"The URNs of the SSDP devices to register, in the form\#
        at of RackHD's registry.json","required":["ssdp"],"properties":{"ssdp":{"type":"object","required":["tags"],"p\#
        roperties":{"tags":{"type":"object","description":"URNs by tag; each URN belongs to one tag","propertyNames":{\#
        "pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalProperties":{"type":"array","items":{"type":"string","patt\#
        ern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"RackHD":["urn:schemas-upnp-org:service:a\#
        pi:2.0"]}}}},"Member":{"type":"object","additionalProperties":false,"required":["name","address","state","role\#
        ","version","ready","rtt_ms","since","incarnation","self","metadata"],"properties":{"name":{"type":"string"},"\#
        address":{"type":"string"},"state":{"enum":["alive","suspect","dead","left"]},"role":{"type":"string"},"versio\#
        n":{"type":"string"},"ready":{"type":["boolean","null"]},"rtt_ms":{"type":["number","null"]},"since":{"type":"\#
        string","description":"RFC 3339 time of the last state change"},"incarnation":{"type":"integer"},"self":{"type\#
        ":"boolean"},"metadata":{"type":"object","additionalProperties":{"type":"string"}},"metadata_hex":{"type":"str\#
        ing"}}},"Sync":{"type":"object","additionalProperties":false,"required":["phase","origin","context_hash","entr\#
        ies_hash","origins","peers","queues"],"properties":{"phase":{"type":"string"},"origin":{"type":"string"},"cont\#
        ext_hash":{"type":"string"},"entries_hash":{"type":"string"},"origins":{"type":"array","items":{"type":"object\#
        ","additionalProperties":false,"required":["origin","head","floor","gaps","hash"],"properties":{"origin":{"typ\#
        e":"string"},"head":{"type":"integer"},"floor":{"type":"integer"},"gaps":{"type":"integer"},"hash":{"type":"st\#
        ring"}}}},"peers":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["name","ag\#
        reed"],"properties":{"name":{"type":"string"},"agreed":{"type":["string","null"]}}}},"queues":{"type":"object"\#
        ,"additionalProperties":{"type":"integer"}}}},"Verification":{"type":"object","additionalProperties":false,"re\#
        quired":["equal","context_hash","entries_hash","members"],"properties":{"equal":{"type":"boolean"},"context_ha\#
        sh":{"type":"string"},"entries_hash":{"type":"string"},"members":{"type":"array","items":{"type":"object","add\#
        itionalProperties":false,"required":["name","verdict"],"properties":{"name":{"type":"string"},"verdict":{"enum\#
        ":["equal","behind","diverged","silent"]},"context_hash":{"type":"string"},"entries_hash":{"type":"string"}}}}\#
        }},"Keys":{"type":"object","additionalProperties":false,"required":["encrypted","epoch","kept","keys"],"proper\#
        ties":{"encrypted":{"type":"boolean"},"epoch":{"type":"integer","description":"Index of the current key derive\#
        d from the passphrase"},"kept":{"type":"boolean","description":"Whether the keys are persisted across a restar\#
        t"},"warning":{"type":"string"},"keys":{"type":"array","items":{"type":"object","additionalProperties":false,"\#
        required":["kind","fingerprint","primary"],"properties":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"\#
        type":"string"},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"object","required":["key"],"properties"\#
        :{"key":{"type":"string","description":"16, 24 or 32 bytes in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z\#
        0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
