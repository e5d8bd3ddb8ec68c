// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part1 = #"""
        {"openapi":"3.1.0","info":{"title":"regdns","version":"v1","summary":"A service registry with a built-in DNS s\#
        erver.","description":"Register service instances, renew their leases with heartbeats, and look them up. The A\#
        PI is a superset of the Amalgam8 registry API. Bodies are JSON in UTF-8, and length limits count bytes. In req\#
        uest bodies, field names are case-insensitive, null is the same as an absent field, and unknown fields are ign\#
        ored. With the operator token, the X-Regdns-Namespace header selects the namespace.","license":{"name":"See th\#
        e repository"}},"servers":[{"url":"/","description":"The HTTP port (--http)"}],"tags":[{"name":"instances","de\#
        scription":"Register, renew, list and deregister service instances"},{"name":"services","description":"List se\#
        rvices and watch them for changes"},{"name":"lookup","description":"Resolve a name and explain the result"},{"\#
        name":"definitions","description":"Per-service documents that exist independently of instances"},{"name":"tran\#
        sfer","description":"Export and import everything in a namespace"},{"name":"operations","description":"Livenes\#
        s, readiness, status and metrics"},{"name":"sources","description":"Sources that regdns discovers services fro\#
        m"},{"name":"cluster","description":"Cluster membership, gossip keys and replication state. Without --gossip, \#
        these routes return 409"}],"security":[{},{"token":[]},{"operators":[]}],"paths":{"/api/v1/instances":{"get":{\#
        "operationId":"ListInstances","tags":["instances"],"summary":"List instances","description":"If the request ha\#
        s no filter (fields is not a filter), STARTING and OUT_OF_SERVICE instances are omitted.","parameters":[{"name\#
        ":"id","in":"query","description":"Filter by instance ID","schema":{"type":"string"}},{"name":"service_name","\#
        in":"query","description":"Filter by service name","schema":{"type":"string"},"example":"web"},{"name":"status\#
        ","in":"query","description":"Filter by status; ALL matches every status","schema":{"type":"string"},"example"\#
        :"ALL"},{"name":"tags","in":"query","description":"Comma-separated tags; an instance must have all of them","s\#
        chema":{"type":"string"},"example":"v1"},{"$ref":"#/components/parameters/fields"}],"responses":{"200":{"descr\#
        iption":"The matching instances","content":{"application/json":{"schema":{"type":"object","additionalPropertie\#
        s":false,"required":["instances"],"properties":{"instances":{"type":"array","items":{"$ref":"#/components/sche\#
        mas/Instance"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/M\#
        alformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected\#
        "},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$re\#
        f":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/c\#
        omponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/\#
        responses/Unavailable"}}},"post":{"operationId":"Register","tags":["instances"],"summary":"Register an instanc\#
        e","description":"Replaces any instance with the same ID. Without instance_id, the ID is derived from the serv\#
        ice name and endpoint.","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/comp\#
        onents/schemas/Registration"}}}},"responses":{"201":{"description":"The instance is registered","headers":{"Lo\#
        cation":{"description":"URL of the instance","schema":{"type":"string"}}},"content":{"application/json":{"sche\#
        ma":{"$ref":"#/components/schemas/Registered"}}},"links":{"renew":{"operationId":"Renew","parameters":{"id":"$\#
        response.body#/id"}},"get":{"operationId":"GetInstance","parameters":{"id":"$response.body#/id"}},"deregister"\#
        :{"operationId":"Deregister","parameters":{"id":"$response.body#/id"}}}},"301":{"$ref":"#/components/responses\#
        /HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthori\#
        zed"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$re\#
        f":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compone\#
        nts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/res\#
        ponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Una\#
        vailable"}}}},"/api/v1/instances/{id}":{"parameters":[{"$ref":"#/components/parameters/id"}],"get":{"operation\#
        Id":"GetInstance","tags":["instances"],"summary":"Get an instance","parameters":[{"$ref":"#/components/paramet\#
        ers/fields"}],"responses":{"200":{"description":"The instance","content":{"application/json":{"schema":{"$ref"\#
        :"#/components/schemas/Instance"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compon\#
        ents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/re\#
        sponses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooS\#
        low"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417\#
        ":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"\#
        #/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId\#
        ":"Update","tags":["instances"],"summary":"Replace an instance","description":"If the body has an instance_id,\#
         it must match the ID in the path.","requestBody":{"required":true,"content":{"application/json":{"schema":{"$\#
        ref":"#/components/schemas/Update"}}}},"responses":{"200":{"description":"The instance is replaced and its lea\#
        se restarts","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Registered"}}}},"301":{"$re\#
        f":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/comp\#
        onents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"\#
        413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$re\#
        f":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compo\#
        nents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"D\#
        eregister","tags":["instances"],"summary":"Deregister an instance","responses":{"200":{"$ref":"#/components/re\#
        sponses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malform\#
        ed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"40\#
        8":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#\#
        /components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respo\#
        nses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/To\#
        oMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"\#
        }}}},"/api/v1/instances/{id}/heartbeat":{"parameters":[{"$ref":"#/components/parameters/id"}],"put":{"operatio\#
        nId":"Renew","tags":["instances"],"summary":"Renew the lease of an instance","description":"After a 410 respon\#
        se, register the instance again.","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/c\#
        omponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/\#
        responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/response\#
        s/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413\#
        ":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":\#
        "#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/componen\#
        ts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/heartbeats":{"post"\#
        :{"operationId":"RenewMany","tags":["instances"],"summary":"Renew the leases of many instances","description":\#
        "Renews up to 1,000 leases in one request. Unknown IDs are listed in the response and do not affect the others\#
        . The request is safe to retry after a 503.","requestBody":{"required":true,"content":{"application/json":{"sc\#
        hema":{"type":"object","required":["ids"],"properties":{"ids":{"type":"array","maxItems":1000,"items":{"type":\#
        ["string","null"]},"description":"Instance IDs"}}},"example":{"ids":["web-1","web-2"]}}}},"responses":{"200":{\#
        "description":"All existing instances are renewed","content":{"application/json":{"schema":{"type":"object","a\#
        dditionalProperties":false,"required":["renewed","gone"],"properties":{"renewed":{"type":"integer","descriptio\#
        n":"Number of renewed leases"},"gone":{"type":"array","items":{"type":"string"},"description":"IDs that no lon\#
        ger exist and must be registered again"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":\#
        "#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/comp\#
        onents/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/respon\#
        ses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpe\#
        cted"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"50\#
        3":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/services":{"get":{"operationId":"ListServices","t\#
        ags":["services"],"summary":"List the names of all services","responses":{"200":{"description":"The service na\#
        mes","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["servic\#
        es"],"properties":{"services":{"type":"array","items":{"type":"string"}},"dns_names":{"type":"object","descrip\#
        tion":"DNS names of the services whose DNS name differs from the registered name","additionalProperties":{"$re\#
        f":"#/components/schemas/Names"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/comp\#
        onents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/\#
        responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/Too\#
        Long"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},\#
        "429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$r\#
        ef":"#/components/responses/Unavailable"}}}},"/api/v1/services/{name}":{"get":{"operationId":"ListServiceInsta\#
        nces","tags":["services"],"summary":"List the instances of a service","parameters":[{"name":"name","in":"path"\#
        ,"required":true,"description":"Service name","schema":{"type":"string","minLength":1},"example":"web"}],"resp\#
        onses":{"200":{"description":"All instances of the service, in any status","content":{"application/json":{"sch\#
        ema":{"type":"object","additionalProperties":false,"required":["service_name","instances"],"properties":{"serv\#
        ice_name":{"type":"string"},"instances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}}\#
        ,"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$\#
        ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/\#
        components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/re\#
        sponses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Un\#
        expected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"}\#
        ,"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/events":{"get":{"operationId":"Events","tags"\#
        :["services"],"summary":"Watch for changes","description":"Streams server-sent events. The first is ready; reg\#
        istered, updated, deregistered and expired events follow, each with the instance and the revision. A compacted\#
         event means that changes were missed, so list the instances again. An idle stream carries a comment at least \#
        every 15 seconds.","parameters":[{"name":"service_name","in":"query","description":"Filter by service name","s\#
        chema":{"type":"string"}},{"name":"Last-Event-ID","in":"header","description":"Resume after this revision","sc\#
        hema":{"type":"string","pattern":"^[0-9]{0,18}$"}}],"responses":{"200":{"$ref":"#/components/responses/Stream"\#
        },"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"\#
        $ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}}},"/api/v1/skipped":{"get":{"operationId":"ListSkipped","tags":["services"],"summary":"List keys that ar\#
        e not valid service records","description":"These are values that etcd clients wrote under the SkyDNS prefix a\#
        nd that regdns cannot resolve.","responses":{"200":{"description":"The keys and the reason each is skipped","c\#
        ontent":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["skipped"],"pr\#
        operties":{"skipped":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["key","\#
        reason"],"properties":{"key":{"type":"string"},"reason":{"type":"string"}}}}}}}}},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"\#
        },"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"\#
        $ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/co\#
        mponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/lookup":{"get\#
        ":{"operationId":"Lookup","tags":["lookup"],"summary":"Resolve a name and explain the result","description":"R\#
        eturns the response that a DNS client of your namespace would get over TCP, with an explanation. The text of e\#
        ach reason is for people and may change; programs should use its what field.","parameters":[{"name":"name","in\#
        ":"query","required":true,"description":"A domain name, or an IP address for a reverse lookup","schema":{"type\#
        ":"string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5])\#
        {1,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\\.?)$"},"example":"web.sk\#
        ydns.local"},{"name":"type","in":"query","description":"Record type; the default is A, or PTR for an IP addres\#
        s","schema":{"type":"string","pattern":"^([Aa]|[Aa]6|[Aa][Aa][Aa][Aa]|[Aa][Ff][Ss][Dd][Bb]|[Aa][Mm][Tt][Rr][Ee\#
        ][Ll][Aa][Yy]|[Aa][Nn][Yy]|[Aa][Pp][Ll]|[Aa][Tt][Mm][Aa]|[Aa][Vv][Cc]|[Aa][Xx][Ff][Rr]|[Bb][Rr][Ii][Dd]|[Cc][A\#
        a][Aa]|[Cc][Dd][Nn][Ss][Kk][Ee][Yy]|[Cc][Dd][Ss]|[Cc][Ee][Rr][Tt]|[Cc][Nn][Aa][Mm][Ee]|[Cc][Ss][Yy][Nn][Cc]|[D\#
        d][Hh][Cc][Ii][Dd]|[Dd][Nn][Aa][Mm][Ee]|[Dd][Nn][Ss][Kk][Ee][Yy]|[Dd][Oo][Aa]|[Dd][Ss]|[Dd][Ss][Yy][Nn][Cc]|[E\#
        e][Ii][Dd]|[Ee][Uu][Ii]48|[Ee][Uu][Ii]64|[Gg][Ii][Dd]|[Gg][Pp][Oo][Ss]|[Hh][Hh][Ii][Tt]|[Hh][Ii][Nn][Ff][Oo]|[\#
        Hh][Ii][Pp]|[Hh][Tt][Tt][Pp][Ss]|[Ii][Pp][Ss][Ee][Cc][Kk][Ee][Yy]|[Ii][Ss][Dd][Nn]|[Ii][Xx][Ff][Rr]|[Kk][Ee][Y\#
        y]|[Kk][Xx]|[Ll]32|[Ll]64|[Ll][Oo][Cc]|[Ll][Pp]|[Mm][Aa][Ii][Ll][Aa]|[Mm][Aa][Ii][Ll][Bb]|[Mm][Bb]|[Mm][Dd]|[M\#
        m][Ff]|[Mm][Gg]|[Mm][Ii][Nn][Ff][Oo]|[Mm][Rr]|[Mm][Xx]|[Nn][Aa][Pp][Tt][Rr]|[Nn][Ii][Dd]|[Nn][Ii][Mm][Ll][Oo][\#
        Cc]|[Nn][Ii][Nn][Ff][Oo]|[Nn][Ss]|[Nn][Ss][Aa][Pp]|[Nn][Ss][Aa][Pp]-[Pp][Tt][Rr]|[Nn][Ss][Ee][Cc]|[Nn][Ss][Ee]\#
        [Cc]3|[Nn][Ss][Ee][Cc]3[Pp][Aa][Rr][Aa][Mm]|[Nn][Uu][Ll][Ll]|[Nn][Xx][Nn][Aa][Mm][Ee]|[Nn][Xx][Tt]|[Oo][Pp][Ee\#
        ][Nn][Pp][Gg][Pp][Kk][Ee][Yy]|[Oo][Pp][Tt]|[Pp][Tt][Rr]|[Pp][Xx]|[Rr][Ee][Ss][Ii][Nn][Ff][Oo]|[Rr][Kk][Ee][Yy]\#
        |[Rr][Pp]|[Rr][Rr][Ss][Ii][Gg]|[Rr][Tt]|[Ss][Ii][Gg]|[Ss][Ii][Nn][Kk]|[Ss][Mm][Ii][Mm][Ee][Aa]|[Ss][Oo][Aa]|[S\#
        s][Pp][Ff]|[Ss][Rr][Vv]|[Ss][Ss][Hh][Ff][Pp]|[Ss][Vv][Cc][Bb]|[Tt][Aa][Ll][Ii][Nn][Kk]|[Tt][Kk][Ee][Yy]|[Tt][L\#
        l][Ss][Aa]|[Tt][Ss][Ii][Gg]|[Tt][Xx][Tt]|[Uu][Ii][Dd]|[Uu][Ii][Nn][Ff][Oo]|[Uu][Nn][Ss][Pp][Ee][Cc]|[Uu][Rr][I\#
        i]|[Ww][Aa][Ll][Ll][Ee][Tt]|[Ww][Kk][Ss]|[Xx]25|[Zz][Oo][Nn][Ee][Mm][Dd]|[*]|[Tt][Yy][Pp][Ee](0|[1-9][0-9]{0,3\#
        }|[1-5][0-9]{4}))$"},"example":"SRV"}],"responses":{"200":{"description":"The DNS response and its explanation\#
        ","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Answer"}}}},"301":{"$ref":"#/component\#
        s/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/response\#
        s/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlo\#
        w"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":\#
        {"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/\#
        components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/definitions\#
        ":{"get":{"operationId":"ListDefinitions","tags":["definitions"],"summary":"List definitions","parameters":[{"\#
        name":"after","in":"query","description":"Start after this service name","schema":{"type":"string"}}],"respons\#
        es":{"200":{"description":"Definitions by service name. If there are more, pass next as the after parameter","\#
        content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["definitions"\#
        ],"properties":{"definitions":{"type":"object","additionalProperties":{"$ref":"#/components/schemas/Definition\#
        "}},"next":{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/component\#
        s/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respo\#
        nses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"\#
        },"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429"\#
        :{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"\#
        #/components/responses/Unavailable"}}}},"/api/v1/definitions/{service}":{"parameters":[{"name":"service","in":\#
        "path","required":true,"description":"Service name","schema":{"type":"string","minLength":1,"maxLength":64},"e\#
        xample":"web"}],"get":{"operationId":"GetDefinition","tags":["definitions"],"summary":"Get the definition of a\#
         service","responses":{"200":{"description":"The definition, exactly as it was stored","content":{"application\#
        /json":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly\#
        "},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403\#
        ":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}},"put":{"operationId":"Define","tags":["definitions"],"summary":"Create or replace the definition of a s\#
        ervice","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/D\#
        efinition"}}}},"responses":{"200":{"$ref":"#/components/responses/Defined"},"201":{"$ref":"#/components/respon\#
        ses/Defined"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malforme\#
        d"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"\#
        $ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/comp\#
        onents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/res\#
        ponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Head\#
        TooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"Undefine","tags":["de\#
        finitions"],"summary":"Delete the definition of a service","responses":{"200":{"$ref":"#/components/responses/\#
        Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"40\#
        1":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$re\#
        f":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compone\#
        nts/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses\#
        /ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMan\#
        y"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}}\#
        ,"/api/v1/export":{"get":{"operationId":"Export","tags":["transfer"],"summary":"Export all entries of the name\#
        space","description":"Streams the lines that regdns export writes after its header. A complete response ends w\#
        ith the line {\"end\":true}.","parameters":[{"name":"sources","in":"query","description":"Whether to include t\#
        he instances that sources discovered","schema":{"type":"string","enum":["true","false"]}}],"responses":{"200":\#
        {"description":"One JSON object per line","content":{"application/x-ndjson":{}}},"301":{"$ref":"#/components/r\#
        esponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/U\#
        nauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/import":{"post\#
        ":{"operationId":"Import","tags":["transfer"],"summary":"Import one entry","description":"The body is one line\#
         of an export, of up to 10 MiB, for an instance, a key, a Consul node or a Consul session. It replaces the ent\#
        ry of the same name.","requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object",\#
        "description":"One export entry","properties":{"instance":{"description":"An instance, with its other fields i\#
        n details"},"key":{"description":"A key, with its value in value or value_base64"},"consul_node":{"description\#
        ":"A node of the Consul API"},"consul_session":{"description":"A session of the Consul API"}},"example":{"key"\#
        :"/config/color","value":"blue"}}}}},"responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"\#
        #/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/componen\#
        ts/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses\#
        /TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413"\#
        :{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/backup":{"get":{"ope\#
        rationId":"Backup","tags":["transfer"],"summary":"Stream a backup of the permanent entries","description":"The\#
         response is the file that regdns backup writes. It covers all namespaces with the operator token or on a serv\#
        er without authentication, and otherwise the client's own namespace. A complete response ends with a line that\#
         has the entry count and the SHA-256 of all previous lines.","parameters":[{"name":"ns","in":"query","descript\#
        ion":"Back up only this namespace","schema":{"type":"string","minLength":1,"maxLength":1024,"pattern":"^[^\\x0\#
        0-\\x1f\\x7f]+$"},"example":"default"}],"responses":{"200":{"description":"One JSON object per line","content"\#
        :{"application/x-ndjson":{}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"4\#
        15":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$\#
        ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/co\#
        mponents/responses/Unavailable"}}}},"/api/v1/restore":{"post":{"operationId":"Restore","tags":["transfer"],"su\#
        mmary":"Restore or prune a batch of permanent entries","description":"Each operation is applied separately and\#
         has its own result. Leased and discovered instances and locked keys are skipped. The body may be up to 16 MiB\#
        . A namespace other than the client's own requires the operator token.","parameters":[{"name":"ns","in":"query\#
        ","description":"Namespace to write to; the default is the client's own","schema":{"type":"string","minLength"\#
        :1,"maxLength":1024,"pattern":"^[^\\x00-\\x1f\\x7f]+$"},"example":"default"},{"name":"dry_run","in":"query","d\#
        escription":"Whether to only validate the operations","schema":{"type":"string","enum":["true","false"]}}],"re\#
        questBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","description":"A batch of\#
         operations","required":["operations"],"properties":{"operations":{"type":"array","maxItems":256,"description"\#
        :"Each is an object with either put, an entry line of a backup as a string, or delete, an object with the entr\#
        y's kind and its Base64-encoded name and instance ID (name, instance)","items":{"type":"object"}}},"example":{\#
        "operations":[{"put":"{\"key\":\"/config/color\",\"value\":\"blue\"}"}]}}}}},"responses":{"200":{"description"\#
        :"One result for each operation, in order","content":{"application/json":{"schema":{"type":"object","required"\#
        :["results"],"properties":{"results":{"type":"array","items":{"type":"object","required":["status"],"propertie\#
        s":{"status":{"type":"string","enum":["ok","skipped","failed"]},"reason":{"type":"string","description":"Why t\#
        he operation was skipped or failed, or a warning"}}}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"\#
        400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"\#
        $ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/comp\#
        onents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/res\#
        ponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Head\#
        TooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/uptime":{"get":{"operationId":"Uptime","tag\#
        s":["operations"],"summary":"Get uptime, load averages and build information","security":[],"responses":{"200"\#
        :{"description":"The health report in Amalgam8's format","content":{"application/json":{"schema":{"$ref":"#/co\#
        mponents/schemas/Uptime"}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/res\#
        ponses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLon\#
        g"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"50\#
        3":{"$ref":"#/components/responses/Unavailable"}}}},"/healthz":{"get":{"operationId":"Health","tags":["operati\#
        ons"],"summary":"Check liveness","description":"A 503 response lists the components that are stalled; restart \#
        the server.","security":[],"responses":{"200":{"description":"The server is alive; the other fields describe i\#
        ts configuration","content":{"application/json":{"schema":{"type":"object","required":["status","node"],"prope\#
        rties":{"status":{"const":"alive"},"node":{"type":"string"}},"additionalProperties":{"type":"string"}}}}},"400\#
        ":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"\#
        #/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/r\#
        esponses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/response\#
        s/Unavailable"}}},"head":{"operationId":"HealthHead","tags":["operations"],"summary":"Same as GET, without a r\#
        esponse body","description":"A 503 response lists the components that are stalled; restart the server.","secur\#
        ity":[],"responses":{"200":{"description":"The server is alive; the other fields describe its configuration","\#
        content":{"application/json":{"schema":{"type":"object","required":["status","node"],"properties":{"status":{"\#
        const":"alive"},"node":{"type":"string"}},"additionalProperties":{"type":"string"}}}}},"400":{"$ref":"#/compon\#
        ents/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/respon\#
        ses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},\#
        "/readyz":{"get":{"operationId":"Ready","tags":["operations"],"summary":"Check readiness","description":"A 503\#
         response lists the reasons why the server is not ready.","security":[],"responses":{"200":{"description":"The\#
         server is ready","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{\#
        "$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/c\#
        omponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/resp\#
        onses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"The server is not\#
         ready, or is stalled","content":{"application/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readine\#
        ss"},{"$ref":"#/components/schemas/Error"}]}}}}}},"head":{"operationId":"ReadyHead","tags":["operations"],"sum\#
        mary":"Same as GET, without a response body","description":"A 503 response lists the reasons why the server is\#
         not ready.","security":[],"responses":{"200":{"description":"The server is ready","content":{"application/jso\#
        n":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/components/responses/Malformed"},"4\#
        03":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"\#
        #/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"description":"The server is not ready, or is stalled","content":{"applicatio\#
        n/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/components/schemas/Error"}]}}\#
        }}}}},"/metrics":{"get":{"operationId":"Metrics","tags":["operations"],"summary":"Get Prometheus metrics","sec\#
        urity":[{},{"operators":[]}],"responses":{"200":{"description":"Metrics in the Prometheus text format","conten\#
        t":{"text/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref\#
        ":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/co\#
        mponents/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components\#
        /responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses\#
        /Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLon\#
        g"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"MetricsHead","tags":["operati\#
        ons"],"summary":"Same as GET, without a response body","security":[{},{"operators":[]}],"responses":{"200":{"d\#
        escription":"Metrics in the Prometheus text format","content":{"text/plain":{"schema":{"type":"string"}}}},"30\#
        1":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref"\#
        :"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}}},"/openapi.json":{"get":{"operationId":"Description","tags":["operations"],"summary":"Get this OpenAPI \#
        document","security":[],"parameters":[{"name":"If-None-Match","in":"header","description":"ETag of a cached co\#
        py","schema":{"type":"string"}}],"responses":{"200":{"description":"The OpenAPI document","headers":{"ETag":{"\#
        required":true,"description":"Changes whenever the document changes","schema":{"type":"string"}}},"content":{"\#
        application/json":{"schema":{"type":"object"}}}},"304":{"description":"The cached copy is current"},"400":{"$r\#
        ef":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/comp\#
        onents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/respons\#
        es/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}},"head":{"operationId":"DescriptionHead","tags":["operations"],"summary":"Same as GET, without a re\#
        sponse body","security":[],"parameters":[{"name":"If-None-Match","in":"header","description":"ETag of a cached\#
         copy","schema":{"type":"string"}}],"responses":{"200":{"description":"The OpenAPI document","headers":{"ETag"\#
        :{"required":true,"description":"Changes whenever the document changes","schema":{"type":"string"}}},"content"\#
        :{"application/json":{"schema":{"type":"object"}}}},"304":{"description":"The cached copy is current"},"400":{\#
        "$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/c\#
        omponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/resp\#
        onses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/U\#
        navailable"}}}},"/api/v1/status":{"get":{"operationId":"Status","tags":["operations"],"summary":"Get the statu\#
        s of this node","security":[{},{"operators":[]}],"responses":{"200":{"description":"Counts, configuration, pro\#
        blems and warnings","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Status"}}}},"301":{"\#
        $ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/c\#
        omponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/comp\#
        onents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respons\#
        es/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooM\#
        any"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}\#
        }},"/api/v1/sources":{"get":{"operationId":"Sources","tags":["sources"],"summary":"List discovery sources","se\#
        curity":[{},{"operators":[]}],"responses":{"200":{"description":"The state of each source","content":{"applica\#
        tion/json":{"schema":{"type":"object","additionalProperties":false,"required":["sources"],"properties":{"sourc\#
        es":{"type":"array","items":{"$ref":"#/components/schemas/Source"}}}}}}},"301":{"$ref":"#/components/responses\#
        /HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthori\#
        zed"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"4\#
        13":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref\#
        ":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compon\#
        ents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns\#
        ":{"description":"Available only with --catalog-ssdp.","get":{"operationId":"SSDPURNs","tags":["sources"],"sum\#
        mary":"List the URNs of the SSDP devices to register","security":[{},{"operators":[]}],"responses":{"200":{"de\#
        scription":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"\#
        301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$re\#
        f":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":\#
        "#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components\#
        /responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses\#
        /Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLon\#
        g"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"SetSSDPURNs","tags":["sources"\#
        ],"summary":"Replace the URN list","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{\#
        "application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"description":"The UR\#
        Ns by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/co\#
        mponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/r\#
        esponses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/resp\#
        onses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflic\#
        t"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":\#
        {"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/\#
        components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"operationId"\#
        :"AddSSDPURNs","tags":["sources"],"summary":"Add URNs to the list","security":[{},{"operators":[]}],"requestBo\#
        dy":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"response\#
        s":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schem\#
        as/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed\#
        "},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},\#
        "404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref"\#
        :"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/component\#
        s/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respo\#
        nses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unava\#
        ilable"}}},"delete":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Reset the URN list to the co\#
        ntents of the node's file","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag\#
        ","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/Not\#
        Found"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413"\#
        :{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns/{u\#
        rn}":{"description":"Available only with --catalog-ssdp.","delete":{"operationId":"RemoveSSDPURN","tags":["sou\#
        rces"],"summary":"Remove one URN","security":[{},{"operators":[]}],"parameters":[{"name":"urn","in":"path","re\#
        quired":true,"description":"The URN","schema":{"type":"string","minLength":1},"example":"urn:schemas-upnp-org:\#
        service:api:2.0"}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema"\#
        :{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/co\#
        mponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/component\#
        s/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"\#
        },"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429"\#
        :{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"\#
        #/components/responses/Unavailable"}}}},"/api/v1/cluster/members":{"get":{"operationId":"ClusterMembers","tags\#
        ":["cluster"],"summary":"List cluster members","security":[{},{"operators":[]}],"responses":{"200":{"descripti\#
        on":"All members that this node knows","content":{"application/json":{"schema":{"type":"object","additionalPro\#
        perties":false,"required":["members"],"properties":{"members":{"type":"array","items":{"$ref":"#/components/sc\#
        hemas/Member"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/M\#
        alformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operator\#
        sOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413\#
        ":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":\#
        "#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/componen\#
        ts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"get\#
        ":{"operationId":"ClusterSync","tags":["cluster"],"summary":"Get this node's replication state","security":[{}\#
        ,{"operators":[]}],"responses":{"200":{"description":"Replication progress by origin and by peer","content":{"\#
        application/json":{"schema":{"$ref":"#/components/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTTP\#
        SOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"}\#
        ,"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{\#
        "$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/co\#
        mponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/component\#
        s/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/response\#
        s/Unavailable"}}}},"/api/v1/cluster/verify":{"post":{"operationId":"ClusterVerify","tags":["cluster"],"summary\#
        ":"Compare this node's data with every other member's","security":[{},{"operators":[]}],"responses":{"200":{"d\#
        escription":"The result for each member","content":{"application/json":{"schema":{"$ref":"#/components/schemas\#
        /Verification"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Mal\#
        formed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsO\#
        nly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":\#
        {"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#\#
        /components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components\#
        /responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/events":{"get\#
        ":{"operationId":"ClusterEvents","tags":["cluster"],"summary":"Watch membership events","security":[{},{"opera\#
        tors":[]}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/responses/H\#
        TTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorize\#
        d"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409\#
        ":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#\#
        /components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compon\#
        ents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respo\#
        nses/Unavailable"}}}},"/api/v1/cluster/join":{"post":{"operationId":"ClusterJoin","tags":["cluster"],"summary"\#
        :"Join a cluster","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json\#
        ":{"schema":{"type":"object","required":["addresses"],"properties":{"addresses":{"type":"array","minItems":1,"\#
        maxItems":64,"items":{"type":"string"},"description":"Gossip addresses of existing members, as HOST:PORT"}}},"\#
        example":{"addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"description":"The number of addresses tried, \#
        and those that responded","content":{"application/json":{"schema":{"type":"object","additionalProperties":fals\#
        e,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":\#
        {"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"301":{"$ref":"#/components/respo\#
        nses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unaut\#
        horized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"\#
        },"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$r\#
        ef":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/\#
        components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"502":{"description":"No ad\#
        dress responded","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"requir\#
        ed":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":"\#
        string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}}},"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","tags":["cluster"],"summary":"Leave\#
         the cluster","description":"The node continues to serve as a standalone server.","security":[{},{"operators":\#
        []}],"responses":{"200":{"description":"Success","content":{"application/json":{"schema":{"type":"object","add\#
        itionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/res\#
        ponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/\#
        OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluste\#
        r"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":\#
        {"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/\#
        components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/for\#
        ce-leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"summary":"Remove a failed memb\#
        er","security":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","required":true,"description":"M\#
        ember name","schema":{"type":"string","minLength":1}}],"responses":{"200":{"description":"Success","content":{\#
        "application/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/components/res\#
        ponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Una\#
        uthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFou\#
        nd"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{\#
        "$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/\#
        components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/
        """#
}
