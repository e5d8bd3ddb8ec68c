// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part1 = #"""
        {"openapi":"3.1.0","info":{"title":"regdns","version":"v1","summary":"Registry of services that the DNS answer\#
        s from.","description":"Register services, keep them alive by heartbeats, find them, and see what the DNS answ\#
        ers. The API is that of Amalgam8's registry with additions. Bodies are JSON in UTF-8; bounds of texts count oc\#
        tets. Names of members are read in any letter case, null is as if a member was not there, and unknown members \#
        are ignored.","license":{"name":"See the repository"}},"servers":[{"url":"/","description":"The port of --http\#
        "}],"tags":[{"name":"instances","description":"Register, keep alive, find and delete instances of services"},{\#
        "name":"services","description":"What runs under which name"},{"name":"lookup","description":"What the DNS ans\#
        wers and why"},{"name":"definitions","description":"What a service is beside where it runs"},{"name":"transfer\#
        ","description":"Export and import everything in a namespace"},{"name":"operations","description":"Whether the\#
         server is alive, ready and well"},{"name":"sources","description":"Services that do not register themselves"}\#
        ,{"name":"cluster","description":"Members, keys and data of the cluster; without --gossip each call answers 40\#
        9"}],"security":[{},{"token":[]}],"paths":{"/api/v1/instances":{"get":{"operationId":"ListInstances","tags":["\#
        instances"],"summary":"List instances","description":"Without any filter but fields, instances that are STARTI\#
        NG or OUT_OF_SERVICE are left out.","parameters":[{"name":"id","in":"query","description":"Only the one with t\#
        his id","schema":{"type":"string"}},{"name":"service_name","in":"query","description":"Only those of this serv\#
        ice","schema":{"type":"string"},"example":"web"},{"name":"status","in":"query","description":"Only those with \#
        this status; ALL for every one","schema":{"type":"string"},"example":"ALL"},{"name":"tags","in":"query","descr\#
        iption":"Only those with all of these tags, separated by commas","schema":{"type":"string"},"example":"v1"},{"\#
        $ref":"#/components/parameters/fields"}],"responses":{"200":{"description":"The instances","content":{"applica\#
        tion/json":{"schema":{"type":"object","additionalProperties":false,"required":["instances"],"properties":{"ins\#
        tances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"301":{"$ref":"#/components/res\#
        ponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Una\#
        uthorized"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"4\#
        15":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$\#
        ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/co\#
        mponents/responses/Unavailable"}}},"post":{"operationId":"Register","tags":["instances"],"summary":"Register a\#
        n instance","description":"What was registered under the id before is replaced. Without instance_id the id is \#
        made from service and endpoint.","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref\#
        ":"#/components/schemas/Registration"}}}},"responses":{"201":{"description":"It is registered, and the DNS ans\#
        wers it","headers":{"Location":{"description":"Where the instance is","schema":{"type":"string"}}},"content":{\#
        "application/json":{"schema":{"$ref":"#/components/schemas/Registered"}}},"links":{"renew":{"operationId":"Ren\#
        ew","parameters":{"id":"$response.body#/id"}},"get":{"operationId":"GetInstance","parameters":{"id":"$response\#
        .body#/id"}},"deregister":{"operationId":"Deregister","parameters":{"id":"$response.body#/id"}}}},"301":{"$ref\#
        ":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compo\#
        nents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/respon\#
        ses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"}\#
        ,"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":\#
        {"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#\#
        /components/responses/Unavailable"}}}},"/api/v1/instances/{id}":{"parameters":[{"$ref":"#/components/parameter\#
        s/id"}],"get":{"operationId":"GetInstance","tags":["instances"],"summary":"Show an instance","parameters":[{"$\#
        ref":"#/components/parameters/fields"}],"responses":{"200":{"description":"The instance","content":{"applicati\#
        on/json":{"schema":{"$ref":"#/components/schemas/Instance"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly\#
        "},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"404\#
        ":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components\#
        /responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"Update","tags":["ins\#
        tances"],"summary":"Replace an instance","description":"An instance_id in the body must be that of the path.",\#
        "requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Update"}}\#
        }},"responses":{"200":{"description":"It is replaced, and its lease begins anew","content":{"application/json"\#
        :{"schema":{"$ref":"#/components/schemas/Registered"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"40\#
        0":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$r\#
        ef":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components\#
        /responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLo\#
        ng"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"4\#
        29":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref\#
        ":"#/components/responses/Unavailable"}}},"delete":{"operationId":"Deregister","tags":["instances"],"summary":\#
        "Deregister an instance","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components\#
        /responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses\#
        /Unauthorized"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict\#
        "},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":\#
        "#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/comp\#
        onents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/res\#
        ponses/Unavailable"}}}},"/api/v1/instances/{id}/heartbeat":{"parameters":[{"$ref":"#/components/parameters/id"\#
        }],"put":{"operationId":"Renew","tags":["instances"],"summary":"Renew the lease of an instance","description":\#
        "After 410 the instance has to be registered again.","responses":{"200":{"$ref":"#/components/responses/Done"}\#
        ,"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$\#
        ref":"#/components/responses/Unauthorized"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/c\#
        omponents/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/respon\#
        ses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpe\#
        cted"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"50\#
        3":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/heartbeats":{"post":{"operationId":"RenewMany","t\#
        ags":["instances"],"summary":"Renew the leases of many instances","description":"For agents that keep many ins\#
        tances alive. Ids that no instance has are in the answer, and the others are renewed all the same; after 503 a\#
        ll can be sent again.","requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object"\#
        ,"required":["ids"],"properties":{"ids":{"type":"array","maxItems":1000,"items":{"type":["string","null"]},"de\#
        scription":"Of the instances"}}},"example":{"ids":["web-1","web-2"]}}}},"responses":{"200":{"description":"Wha\#
        t is there is renewed","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"\#
        required":["renewed","gone"],"properties":{"renewed":{"type":"integer","description":"How many have their whol\#
        e lease again"},"gone":{"type":"array","items":{"type":"string"},"description":"Ids that have to be registered\#
         again"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malforme\#
        d"},"401":{"$ref":"#/components/responses/Unauthorized"},"408":{"$ref":"#/components/responses/TooSlow"},"413"\#
        :{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/services":{"get":{"o\#
        perationId":"ListServices","tags":["services"],"summary":"List the names of all services","responses":{"200":{\#
        "description":"The names","content":{"application/json":{"schema":{"type":"object","additionalProperties":fals\#
        e,"required":["services"],"properties":{"services":{"type":"array","items":{"type":"string"}},"dns_names":{"ty\#
        pe":"object","description":"By service, the names in the DNS that do not begin with the name as it was registe\#
        red","additionalProperties":{"$ref":"#/components/schemas/Names"}}}}}}},"301":{"$ref":"#/components/responses/\#
        HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthoriz\#
        ed"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$\#
        ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#\#
        /components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/component\#
        s/responses/Unavailable"}}}},"/api/v1/services/{name}":{"get":{"operationId":"ListServiceInstances","tags":["s\#
        ervices"],"summary":"List the instances of a service","parameters":[{"name":"name","in":"path","required":true\#
        ,"description":"Name of the service","schema":{"type":"string","minLength":1},"example":"web"}],"responses":{"\#
        200":{"description":"All instances, whatever their status","content":{"application/json":{"schema":{"type":"ob\#
        ject","additionalProperties":false,"required":["service_name","instances"],"properties":{"service_name":{"type\#
        ":"string"},"instances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"301":{"$ref":"\#
        #/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/componen\#
        ts/responses/Unauthorized"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTy\#
        pe"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":\#
        {"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/\#
        events":{"get":{"operationId":"Events","tags":["services"],"summary":"Follow what changes","description":"Serv\#
        er-sent events: ready, then registered, updated, deregistered and expired, each with the instance and the revi\#
        sion. After compacted, list again. A comment comes at least every 15 s.","parameters":[{"name":"service_name",\#
        "in":"query","description":"Only those of this service","schema":{"type":"string"}},{"name":"Last-Event-ID","i\#
        n":"header","description":"The revision after which it goes on","schema":{"type":"string","pattern":"^[0-9]{0,\#
        18}$"}}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/responses/HTT\#
        PSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"\#
        },"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref\#
        ":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/co\#
        mponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/r\#
        esponses/Unavailable"}}}},"/api/v1/skipped":{"get":{"operationId":"ListSkipped","tags":["services"],"summary":\#
        "List keys that the DNS cannot use","description":"Values that etcd's clients wrote where services lie, and th\#
        at are none.","responses":{"200":{"description":"The keys, each with the reason","content":{"application/json"\#
        :{"schema":{"type":"object","additionalProperties":false,"required":["skipped"],"properties":{"skipped":{"type\#
        ":"array","items":{"type":"object","additionalProperties":false,"required":["key","reason"],"properties":{"key\#
        ":{"type":"string"},"reason":{"type":"string"}}}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400"\#
        :{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"408":{"$ref\#
        ":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/component\#
        s/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respo\#
        nses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unava\#
        ilable"}}}},"/api/v1/lookup":{"get":{"operationId":"Lookup","tags":["lookup"],"summary":"Ask the DNS, and why"\#
        ,"description":"The answer is what the DNS says over TCP to the clients of your namespace. The reasons are sen\#
        tences for people; programs tell them apart by what they are about.","parameters":[{"name":"name","in":"query"\#
        ,"required":true,"description":"A domain name, or an address, which stands for its reverse name","schema":{"ty\#
        pe":"string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5\#
        ]){1,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\\.?)$"},"example":"web.\#
        skydns.local"},{"name":"type","in":"query","description":"The type of the records, A when nothing is said, PTR\#
         for an address","schema":{"type":"string","pattern":"^([Aa]|[Aa]6|[Aa][Aa][Aa][Aa]|[Aa][Ff][Ss][Dd][Bb]|[Aa][\#
        Mm][Tt][Rr][Ee][Ll][Aa][Yy]|[Aa][Nn][Yy]|[Aa][Pp][Ll]|[Aa][Tt][Mm][Aa]|[Aa][Vv][Cc]|[Aa][Xx][Ff][Rr]|[Bb][Rr][\#
        Ii][Dd]|[Cc][Aa][Aa]|[Cc][Dd][Nn][Ss][Kk][Ee][Yy]|[Cc][Dd][Ss]|[Cc][Ee][Rr][Tt]|[Cc][Nn][Aa][Mm][Ee]|[Cc][Ss][\#
        Yy][Nn][Cc]|[Dd][Hh][Cc][Ii][Dd]|[Dd][Nn][Aa][Mm][Ee]|[Dd][Nn][Ss][Kk][Ee][Yy]|[Dd][Oo][Aa]|[Dd][Ss]|[Dd][Ss][\#
        Yy][Nn][Cc]|[Ee][Ii][Dd]|[Ee][Uu][Ii]48|[Ee][Uu][Ii]64|[Gg][Ii][Dd]|[Gg][Pp][Oo][Ss]|[Hh][Hh][Ii][Tt]|[Hh][Ii]\#
        [Nn][Ff][Oo]|[Hh][Ii][Pp]|[Hh][Tt][Tt][Pp][Ss]|[Ii][Pp][Ss][Ee][Cc][Kk][Ee][Yy]|[Ii][Ss][Dd][Nn]|[Ii][Xx][Ff][\#
        Rr]|[Kk][Ee][Yy]|[Kk][Xx]|[Ll]32|[Ll]64|[Ll][Oo][Cc]|[Ll][Pp]|[Mm][Aa][Ii][Ll][Aa]|[Mm][Aa][Ii][Ll][Bb]|[Mm][B\#
        b]|[Mm][Dd]|[Mm][Ff]|[Mm][Gg]|[Mm][Ii][Nn][Ff][Oo]|[Mm][Rr]|[Mm][Xx]|[Nn][Aa][Pp][Tt][Rr]|[Nn][Ii][Dd]|[Nn][Ii\#
        ][Mm][Ll][Oo][Cc]|[Nn][Ii][Nn][Ff][Oo]|[Nn][Ss]|[Nn][Ss][Aa][Pp]|[Nn][Ss][Aa][Pp]-[Pp][Tt][Rr]|[Nn][Ss][Ee][Cc\#
        ]|[Nn][Ss][Ee][Cc]3|[Nn][Ss][Ee][Cc]3[Pp][Aa][Rr][Aa][Mm]|[Nn][Uu][Ll][Ll]|[Nn][Xx][Nn][Aa][Mm][Ee]|[Nn][Xx][T\#
        t]|[Oo][Pp][Ee][Nn][Pp][Gg][Pp][Kk][Ee][Yy]|[Oo][Pp][Tt]|[Pp][Tt][Rr]|[Pp][Xx]|[Rr][Ee][Ss][Ii][Nn][Ff][Oo]|[R\#
        r][Kk][Ee][Yy]|[Rr][Pp]|[Rr][Rr][Ss][Ii][Gg]|[Rr][Tt]|[Ss][Ii][Gg]|[Ss][Ii][Nn][Kk]|[Ss][Mm][Ii][Mm][Ee][Aa]|[\#
        Ss][Oo][Aa]|[Ss][Pp][Ff]|[Ss][Rr][Vv]|[Ss][Ss][Hh][Ff][Pp]|[Ss][Vv][Cc][Bb]|[Tt][Aa][Ll][Ii][Nn][Kk]|[Tt][Kk][\#
        Ee][Yy]|[Tt][Ll][Ss][Aa]|[Tt][Ss][Ii][Gg]|[Tt][Xx][Tt]|[Uu][Ii][Dd]|[Uu][Ii][Nn][Ff][Oo]|[Uu][Nn][Ss][Pp][Ee][\#
        Cc]|[Uu][Rr][Ii]|[Ww][Aa][Ll][Ll][Ee][Tt]|[Ww][Kk][Ss]|[Xx]25|[Zz][Oo][Nn][Ee][Mm][Dd]|[*]|[Tt][Yy][Pp][Ee](0|\#
        [1-9][0-9]{0,3}|[1-5][0-9]{4}))$"},"example":"SRV"}],"responses":{"200":{"description":"The answer and its rea\#
        sons","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Answer"}}}},"301":{"$ref":"#/compo\#
        nents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/resp\#
        onses/Unauthorized"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/Too\#
        Long"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},\#
        "429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$r\#
        ef":"#/components/responses/Unavailable"}}}},"/api/v1/definitions":{"get":{"operationId":"ListDefinitions","ta\#
        gs":["definitions"],"summary":"List definitions","parameters":[{"name":"after","in":"query","description":"Goe\#
        s on behind this name","schema":{"type":"string"}}],"responses":{"200":{"description":"The definitions by serv\#
        ice; next has the last name when there are more","content":{"application/json":{"schema":{"type":"object","add\#
        itionalProperties":false,"required":["definitions"],"properties":{"definitions":{"type":"object","additionalPr\#
        operties":{"$ref":"#/components/schemas/Definition"}},"next":{"type":"string"}}}}}},"301":{"$ref":"#/component\#
        s/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/response\#
        s/Unauthorized"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}}},"/api/v1/definitions/{service}":{"parameters":[{"name":"service","in"\#
        :"path","required":true,"description":"Name of the service","schema":{"type":"string","minLength":1,"maxLength\#
        ":64},"example":"web"}],"get":{"operationId":"GetDefinition","tags":["definitions"],"summary":"Show the defini\#
        tion of a service","responses":{"200":{"description":"The definition, octet for octet as it was put","content"\#
        :{"application/json":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"301":{"$ref":"#/components/respo\#
        nses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unaut\#
        horized"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"41\#
        3":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref"\#
        :"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compone\#
        nts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"Define\#
        ","tags":["definitions"],"summary":"Define a service","requestBody":{"required":true,"content":{"application/j\#
        son":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"responses":{"200":{"$ref":"#/components/response\#
        s/Defined"},"201":{"$ref":"#/components/responses/Defined"},"301":{"$ref":"#/components/responses/HTTPSOnly"},\#
        "400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{\#
        "$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compone\#
        nts/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses\#
        /ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMan\#
        y"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},\#
        "delete":{"operationId":"Undefine","tags":["definitions"],"summary":"Delete the definition of a service","resp\#
        onses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{\#
        "$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"404":{"$ref":\#
        "#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components\#
        /responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Co\#
        ntentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"}\#
        ,"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/\#
        api/v1/export":{"get":{"operationId":"Export","tags":["transfer"],"summary":"Export all entries of the namespa\#
        ce","description":"Streams the lines that regdns export writes after its header. A complete response ends with\#
         the line {\"end\":true}.","parameters":[{"name":"sources","in":"query","description":"Whether to include the \#
        instances that sources discovered","schema":{"type":"string","enum":["true","false"]}}],"responses":{"200":{"d\#
        escription":"One JSON object per line","content":{"application/x-ndjson":{}}},"301":{"$ref":"#/components/resp\#
        onses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unau\#
        thorized"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"41\#
        5":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$r\#
        ef":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/com\#
        ponents/responses/Unavailable"}}}},"/api/v1/import":{"post":{"operationId":"Import","tags":["transfer"],"summa\#
        ry":"Import one entry","description":"The body is one line of an export, of up to 10 MiB, for an instance, a k\#
        ey, a Consul node or a Consul session. It replaces the entry of the same name.","requestBody":{"required":true\#
        ,"content":{"application/json":{"schema":{"type":"object","description":"An entry","properties":{"instance":{"\#
        description":"An instance, with its other fields in details"},"key":{"description":"A key, with its value in v\#
        alue or value_base64"},"consul_node":{"description":"A node of the Consul API"},"consul_session":{"description\#
        ":"A session of the Consul API"}},"example":{"key":"/config/color","value":"blue"}}}}},"responses":{"200":{"$r\#
        ef":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/componen\#
        ts/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/resp\#
        onses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},\#
        "410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/\#
        components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compone\#
        nts/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respon\#
        ses/Unavailable"}}}},"/uptime":{"get":{"operationId":"Uptime","tags":["operations"],"summary":"Show uptime, lo\#
        ad and build","security":[],"responses":{"200":{"description":"Amalgam8's health page","content":{"application\#
        /json":{"schema":{"$ref":"#/components/schemas/Uptime"}}}},"400":{"$ref":"#/components/responses/Malformed"},"\#
        408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}}},"/healthz":{"get":{"operationId":"Health","tags":["operations"],"summary":"Wh\#
        ether the server is alive","description":"503 names what hangs; a restart helps then.","security":[],"response\#
        s":{"200":{"description":"It is, and this is what it runs on","content":{"application/json":{"schema":{"type":\#
        "object","required":["status","node"],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"addi\#
        tionalProperties":{"type":"string"}}}}},"400":{"$ref":"#/components/responses/Malformed"},"408":{"$ref":"#/com\#
        ponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Una\#
        vailable"}}},"head":{"operationId":"HealthHead","tags":["operations"],"summary":"The same without a body","des\#
        cription":"503 names what hangs; a restart helps then.","security":[],"responses":{"200":{"description":"It is\#
        , and this is what it runs on","content":{"application/json":{"schema":{"type":"object","required":["status","\#
        node"],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"additionalProperties":{"type":"stri\#
        ng"}}}}},"400":{"$ref":"#/components/responses/Malformed"},"408":{"$ref":"#/components/responses/TooSlow"},"41\#
        3":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":\#
        "#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/readyz":{"get":\#
        {"operationId":"Ready","tags":["operations"],"summary":"Whether the server is ready","description":"503 has th\#
        e reasons why it is not.","security":[],"responses":{"200":{"description":"It is","content":{"application/json\#
        ":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/components/responses/Malformed"},"40\#
        8":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/\#
        components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"It\#
         is not, or it hangs","content":{"application/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readines\#
        s"},{"$ref":"#/components/schemas/Error"}]}}}}}},"head":{"operationId":"ReadyHead","tags":["operations"],"summ\#
        ary":"The same without a body","description":"503 has the reasons why it is not.","security":[],"responses":{"\#
        200":{"description":"It is","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Readiness"}}\#
        }},"400":{"$ref":"#/components/responses/Malformed"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$\#
        ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"description":"It is not, or it hangs","content":{"application/json":{"\#
        schema":{"anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/components/schemas/Error"}]}}}}}}},"/me\#
        trics":{"get":{"operationId":"Metrics","tags":["operations"],"summary":"Figures for Prometheus","security":[{}\#
        ,{"operators":[]}],"responses":{"200":{"description":"The figures","content":{"text/plain":{"schema":{"type":"\#
        string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"\#
        },"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"\#
        408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"\#
        #/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compo\#
        nents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/resp\#
        onses/Unavailable"}}},"head":{"operationId":"MetricsHead","tags":["operations"],"summary":"The same without a \#
        body","security":[{},{"operators":[]}],"responses":{"200":{"description":"The figures","content":{"text/plain"\#
        :{"schema":{"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/\#
        responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respons\#
        es/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLo\#
        ng"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"4\#
        29":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref\#
        ":"#/components/responses/Unavailable"}}}},"/openapi.json":{"get":{"operationId":"Description","tags":["operat\#
        ions"],"summary":"This description","security":[],"parameters":[{"name":"If-None-Match","in":"header","descrip\#
        tion":"The ETag of a copy","schema":{"type":"string"}}],"responses":{"200":{"description":"The description","h\#
        eaders":{"ETag":{"required":true,"description":"Changes with the description","schema":{"type":"string"}}},"co\#
        ntent":{"application/json":{"schema":{"type":"object"}}}},"304":{"description":"The copy is still good"},"400"\#
        :{"$ref":"#/components/responses/Malformed"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/\#
        responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"Descripti\#
        onHead","tags":["operations"],"summary":"The same without a body","security":[],"parameters":[{"name":"If-None\#
        -Match","in":"header","description":"The ETag of a copy","schema":{"type":"string"}}],"responses":{"200":{"des\#
        cription":"The description","headers":{"ETag":{"required":true,"description":"Changes with the description","s\#
        chema":{"type":"string"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"304":{"description":"\#
        The copy is still good"},"400":{"$ref":"#/components/responses/Malformed"},"408":{"$ref":"#/components/respons\#
        es/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"\#
        },"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"\#
        /api/v1/status":{"get":{"operationId":"Status","tags":["operations"],"summary":"Show counts, facts and what is\#
         wrong","security":[{},{"operators":[]}],"responses":{"200":{"description":"The server's account of itself","c\#
        ontent":{"application/json":{"schema":{"$ref":"#/components/schemas/Status"}}}},"301":{"$ref":"#/components/re\#
        sponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Un\#
        authorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSl\#
        ow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417"\#
        :{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#\#
        /components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources":{\#
        "get":{"operationId":"Sources","tags":["sources"],"summary":"Show the sources in which services are found","se\#
        curity":[{},{"operators":[]}],"responses":{"200":{"description":"The sources","content":{"application/json":{"\#
        schema":{"type":"object","additionalProperties":false,"required":["sources"],"properties":{"sources":{"type":"\#
        array","items":{"$ref":"#/components/schemas/Source"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},\#
        "400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{\#
        "$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"\#
        #/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/componen\#
        ts/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/response\#
        s/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns":{"descripti\#
        on":"Served where --catalog-ssdp is given.","get":{"operationId":"SSDPURNs","tags":["sources"],"summary":"Show\#
         which devices count","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag","co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/respo\#
        nses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unaut\#
        horized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound\#
        "},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$re\#
        f":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/c\#
        omponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/\#
        responses/Unavailable"}}},"put":{"operationId":"SetSSDPURNs","tags":["sources"],"summary":"Set which devices c\#
        ount","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":\#
        {"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"description":"The URNs by tag","content":{"applic\#
        ation/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"\#
        },"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403"\#
        :{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref\#
        ":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/componen\#
        ts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respons\#
        es/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooL\#
        ong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"operationId":"AddSSDPURNs","tags":["sourc\#
        es"],"summary":"Add devices to those that count","security":[{},{"operators":[]}],"requestBody":{"required":tr\#
        ue,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"descri\#
        ption":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301"\#
        :{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"\#
        #/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/c\#
        omponents/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/res\#
        ponses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conten\#
        tType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"43\#
        1":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete\#
        ":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Go back to the list of the node's file","secur\#
        ity":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{\#
        "schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$re\#
        f":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/c\#
        omponents/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/componen\#
        ts/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/\#
        TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{\#
        "$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns/{urn}":{"description":"Served where\#
         --catalog-ssdp is given.","delete":{"operationId":"RemoveSSDPURN","tags":["sources"],"summary":"Remove one UR\#
        N","security":[{},{"operators":[]}],"parameters":[{"name":"urn","in":"path","required":true,"description":"The\#
         URN","schema":{"type":"string","minLength":1},"example":"urn:schemas-upnp-org:service:api:2.0"}],"responses":\#
        {"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/\#
        URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},\#
        "401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"40\#
        4":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#\#
        /components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/r\#
        esponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/response\#
        s/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavaila\#
        ble"}}}},"/api/v1/cluster/members":{"get":{"operationId":"ClusterMembers","tags":["cluster"],"summary":"List t\#
        he members","security":[{},{"operators":[]}],"responses":{"200":{"description":"All that are known","content":\#
        {"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["members"],"properties\#
        ":{"members":{"type":"array","items":{"$ref":"#/components/schemas/Member"}}}}}}},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/Too\#
        Slow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415"\#
        :{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref\#
        ":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"get":{"operationId":"ClusterSync","tags":["cluster"]\#
        ,"summary":"Show how far this node agrees with the others","security":[{},{"operators":[]}],"responses":{"200"\#
        :{"description":"What it has of everybody's registrations","content":{"application/json":{"schema":{"$ref":"#/\#
        components/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/res\#
        ponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/\#
        OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluste\#
        r"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":\#
        {"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/\#
        components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/ver\#
        ify":{"post":{"operationId":"ClusterVerify","tags":["cluster"],"summary":"Compare with what all members have n\#
        ow","security":[{},{"operators":[]}],"responses":{"200":{"description":"A verdict on each member","content":{"\#
        application/json":{"schema":{"$ref":"#/components/schemas/Verification"}}}},"301":{"$ref":"#/components/respon\#
        ses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauth\#
        orized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$re\#
        f":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/c\#
        omponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/\#
        responses/Unavailable"}}}},"/api/v1/cluster/events":{"get":{"operationId":"ClusterEvents","tags":["cluster"],"\#
        summary":"Follow what happens to the members","security":[{},{"operators":[]}],"responses":{"200":{"$ref":"#/c\#
        omponents/responses/Stream"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/res\#
        ponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/\#
        OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluste\#
        r"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":\#
        {"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/\#
        components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/joi\#
        n":{"post":{"operationId":"ClusterJoin","tags":["cluster"],"summary":"Join members","security":[{},{"operators\#
        ":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["ad\#
        dresses"],"properties":{"addresses":{"type":"array","minItems":1,"maxItems":64,"items":{"type":"string"},"desc\#
        ription":"HOST:PORT of their gossip"}}},"example":{"addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"desc\#
        ription":"How many addresses were dialled, and which answered","content":{"application/json":{"schema":{"type"\#
        :"object","additionalProperties":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"intege\#
        r"},"joined":{"type":"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}\#
        }}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":\#
        {"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$\#
        ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/comp\#
        onents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/res\#
        ponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Head\#
        TooLong"},"502":{"description":"Nobody answered","content":{"application/json":{"schema":{"type":"object","add\#
        itionalProperties":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{\#
        "type":"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$r\#
        ef":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","ta\#
        gs":["cluster"],"summary":"Leave the cluster","description":"The node serves on, alone.","security":[{},{"oper\#
        ators":[]}],"responses":{"200":{"description":"Done","content":{"application/json":{"schema":{"type":"object",\#
        "additionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components\#
        /responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respon\#
        ses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCl\#
        uster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"4\#
        17":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref"\#
        :"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster\#
        /force-leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"summary":"Give up a dead m\#
        ember","security":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","required":true,"description"\#
        :"Name of the member","schema":{"type":"string","minLength":1}}],"responses":{"200":{"description":"Done","con\#
        tent":{"application/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/compone\#
        nts/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/respon\#
        ses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses\#
        /NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},\#
        "413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$r\#
        ef":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/comp\#
        onents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys":{\#
        "get":{"operationId":"ClusterKeys","tags":["cluster"],"summary":"Show the fingerprints of the gossip's keys","\#
        security":[{},{"operators":[]}],"responses":{"200":{"description":"The keys, never a key itself","content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPS\#
        Only"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},\#
        "403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"\#
        $ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/com\#
        ponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components\#
        /responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses\#
        /Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKeysInstall","tags":["cluster"\#
        ],"summary":"Rotate, first step: all members take the key","security":[{},{"operators":[]}],"requestBody":{"re\#
        quired":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":\#
        {"200":{"description":"The keys, never a key itself","content":{"application/json":{"schema":{"$ref":"#/compon\#
        ents/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses\#
        /Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operat\#
        orsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"4\#
        13":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref\#
        ":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compon\#
        ents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/use"\#
        :{"post":{"operationId":"ClusterKeysUse","tags":["cluster"],"summary":"Rotate, second step: all members encryp\#
        t with the key","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":\#
        {"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":{"description":"The keys, never a ke\#
        y itself","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/com\#
        ponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/re\#
        sponses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemo\#
        ve","tags":["cluster"],"summary":"Rotate, last step: all members forget a key","security":[{},{"operators":[]}\#
        ],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipK\#
        ey"}}}},"responses":{"200":{"description":"The keys, never a key itself","content":{"application/json":{"schem\#
        a":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/\#
        components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/compone\#
        nts/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/resp\#
        onses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conten\#
        tType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"43\#
        1":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/\#
        v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],"summary":"Go on to the \#
        next key of the passphrase","security":[{},{"operators":[]}],"responses":{"200":{"description":"The number of \#
        the key","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["ep\#
        och"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"\#
        $ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"\#
        #/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compon\#
        ents/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respons\#
        es/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooM\#
        any"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}\#
        }},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves","tags":["cluster"],"summary":"Whether e\#
        nds of leases are held back when too many are due at once","security":[{},{"operators":[]}],"responses":{"200"
        """#
}
