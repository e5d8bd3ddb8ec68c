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
        wers and why"},{"name":"definitions","description":"What a service is beside where it runs"},{"name":"operatio\#
        ns","description":"Whether the server is alive, ready and well"},{"name":"sources","description":"Services tha\#
        t do not register themselves"},{"name":"cluster","description":"Members, keys and data of the cluster; without\#
         --gossip each call answers 409"}],"security":[{},{"token":[]}],"paths":{"/api/v1/instances":{"get":{"operatio\#
        nId":"ListInstances","tags":["instances"],"summary":"List instances","description":"Without any filter but fie\#
        lds, instances that are STARTING or OUT_OF_SERVICE are left out.","parameters":[{"name":"id","in":"query","des\#
        cription":"Only the one with this id","schema":{"type":"string"}},{"name":"service_name","in":"query","descrip\#
        tion":"Only those of this service","schema":{"type":"string"},"example":"web"},{"name":"status","in":"query","\#
        description":"Only those with this status; ALL for every one","schema":{"type":"string"},"example":"ALL"},{"na\#
        me":"tags","in":"query","description":"Only those with all of these tags, separated by commas","schema":{"type\#
        ":"string"},"example":"v1"},{"$ref":"#/components/parameters/fields"}],"responses":{"200":{"description":"The \#
        instances","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["\#
        instances"],"properties":{"instances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"\#
        301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$re\#
        f":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/co\#
        mponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respo\#
        nses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/To\#
        oMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"\#
        }}},"post":{"operationId":"Register","tags":["instances"],"summary":"Register an instance","description":"What\#
         was registered under the id before is replaced. Without instance_id the id is made from service and endpoint.\#
        ","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Registr\#
        ation"}}}},"responses":{"201":{"description":"It is registered, and the DNS answers it","headers":{"Location":\#
        {"description":"Where the instance is","schema":{"type":"string"}}},"content":{"application/json":{"schema":{"\#
        $ref":"#/components/schemas/Registered"}}},"links":{"renew":{"operationId":"Renew","parameters":{"id":"$respon\#
        se.body#/id"}},"get":{"operationId":"GetInstance","parameters":{"id":"$response.body#/id"}},"deregister":{"ope\#
        rationId":"Deregister","parameters":{"id":"$response.body#/id"}}}},"301":{"$ref":"#/components/responses/HTTPS\#
        Only"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},\#
        "403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/\#
        components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}}},"/api/v1/instances/{id}":{"parameters":[{"$ref":"#/components/parameters/id"}],"get":{"operationId":"G\#
        etInstance","tags":["instances"],"summary":"Show an instance","parameters":[{"$ref":"#/components/parameters/f\#
        ields"}],"responses":{"200":{"description":"The instance","content":{"application/json":{"schema":{"$ref":"#/c\#
        omponents/schemas/Instance"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/\#
        responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respons\#
        es/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"Up\#
        date","tags":["instances"],"summary":"Replace an instance","description":"An instance_id in the body must be t\#
        hat of the path.","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components\#
        /schemas/Update"}}}},"responses":{"200":{"description":"It is replaced, and its lease begins anew","content":{\#
        "application/json":{"schema":{"$ref":"#/components/schemas/Registered"}}}},"301":{"$ref":"#/components/respons\#
        es/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unautho\#
        rized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$\#
        ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/componen\#
        ts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respons\#
        es/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooL\#
        ong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"Deregister","tags":["inst\#
        ances"],"summary":"Deregister an instance","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$\#
        ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/co\#
        mponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components\#
        /responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Go\#
        ne"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417"\#
        :{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#\#
        /components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/\#
        {id}/heartbeat":{"parameters":[{"$ref":"#/components/parameters/id"}],"put":{"operationId":"Renew","tags":["in\#
        stances"],"summary":"Renew the lease of an instance","description":"After 410 the instance has to be registere\#
        d again.","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTP\#
        SOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"}\#
        ,"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref\#
        ":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/\#
        responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/\#
        Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong\#
        "},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/heartbeats":{"post":{"operationId":"RenewMa\#
        ny","tags":["instances"],"summary":"Renew the leases of many instances","description":"For agents that keep ma\#
        ny instances alive. Ids that no instance has are in the answer, and the others are renewed all the same; after\#
         503 all can be sent again.","requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"o\#
        bject","required":["ids"],"properties":{"ids":{"type":"array","maxItems":1000,"items":{"type":["string","null"\#
        ]},"description":"Of the instances"}}},"example":{"ids":["web-1","web-2"]}}}},"responses":{"200":{"description\#
        ":"What is there is renewed","content":{"application/json":{"schema":{"type":"object","additionalProperties":f\#
        alse,"required":["renewed","gone"],"properties":{"renewed":{"type":"integer","description":"How many have thei\#
        r whole lease again"},"gone":{"type":"array","items":{"type":"string"},"description":"Ids that have to be regi\#
        stered again"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Ma\#
        lformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"\#
        },"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref\#
        ":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/co\#
        mponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/r\#
        esponses/Unavailable"}}}},"/api/v1/services":{"get":{"operationId":"ListServices","tags":["services"],"summary\#
        ":"List the names of all services","responses":{"200":{"description":"The names","content":{"application/json"\#
        :{"schema":{"type":"object","additionalProperties":false,"required":["services"],"properties":{"services":{"ty\#
        pe":"array","items":{"type":"string"}},"dns_names":{"type":"object","description":"By service, the names in th\#
        e DNS that do not begin with the name as it was registered","additionalProperties":{"$ref":"#/components/schem\#
        as/Names"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malfo\#
        rmed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"\#
        408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"\#
        #/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compo\#
        nents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/resp\#
        onses/Unavailable"}}}},"/api/v1/services/{name}":{"get":{"operationId":"ListServiceInstances","tags":["service\#
        s"],"summary":"List the instances of a service","parameters":[{"name":"name","in":"path","required":true,"desc\#
        ription":"Name of the service","schema":{"type":"string","minLength":1},"example":"web"}],"responses":{"200":{\#
        "description":"All instances, whatever their status","content":{"application/json":{"schema":{"type":"object",\#
        "additionalProperties":false,"required":["service_name","instances"],"properties":{"service_name":{"type":"str\#
        ing"},"instances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"301":{"$ref":"#/comp\#
        onents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/res\#
        ponses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/N\#
        otFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415\#
        ":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$re\#
        f":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/comp\#
        onents/responses/Unavailable"}}}},"/api/v1/events":{"get":{"operationId":"Events","tags":["services"],"summary\#
        ":"Follow what changes","description":"Server-sent events: ready, then registered, updated, deregistered and e\#
        xpired, each with the instance and the revision. After compacted, list again. A comment comes at least every 1\#
        5 s.","parameters":[{"name":"service_name","in":"query","description":"Only those of this service","schema":{"\#
        type":"string"}},{"name":"Last-Event-ID","in":"header","description":"The revision after which it goes on","sc\#
        hema":{"type":"string","pattern":"^[0-9]{0,18}$"}}],"responses":{"200":{"$ref":"#/components/responses/Stream"\#
        },"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"\#
        $ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}}},"/api/v1/skipped":{"get":{"operationId":"ListSkipped","tags":["services"],"summary":"List keys that th\#
        e DNS cannot use","description":"Values that etcd's clients wrote where services lie, and that are none.","res\#
        ponses":{"200":{"description":"The keys, each with the reason","content":{"application/json":{"schema":{"type"\#
        :"object","additionalProperties":false,"required":["skipped"],"properties":{"skipped":{"type":"array","items":\#
        {"type":"object","additionalProperties":false,"required":["key","reason"],"properties":{"key":{"type":"string"\#
        },"reason":{"type":"string"}}}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compon\#
        ents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/re\#
        sponses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLo\#
        ng"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"4\#
        29":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref\#
        ":"#/components/responses/Unavailable"}}}},"/api/v1/lookup":{"get":{"operationId":"Lookup","tags":["lookup"],"\#
        summary":"Ask the DNS, and why","description":"The answer is what the DNS says over TCP to the clients of your\#
         namespace. The reasons are sentences for people; programs tell them apart by what they are about.","parameter\#
        s":[{"name":"name","in":"query","required":true,"description":"A domain name, or an address, which stands for \#
        its reverse name","schema":{"type":"string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9\#
        ]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){\#
        1,63})*\\.?)$"},"example":"web.skydns.local"},{"name":"type","in":"query","description":"The type of the recor\#
        ds, A when nothing is said, PTR for an address","schema":{"type":"string","pattern":"^([Aa]|[Aa]6|[Aa][Aa][Aa]\#
        [Aa]|[Aa][Ff][Ss][Dd][Bb]|[Aa][Mm][Tt][Rr][Ee][Ll][Aa][Yy]|[Aa][Nn][Yy]|[Aa][Pp][Ll]|[Aa][Tt][Mm][Aa]|[Aa][Vv]\#
        [Cc]|[Aa][Xx][Ff][Rr]|[Bb][Rr][Ii][Dd]|[Cc][Aa][Aa]|[Cc][Dd][Nn][Ss][Kk][Ee][Yy]|[Cc][Dd][Ss]|[Cc][Ee][Rr][Tt]\#
        |[Cc][Nn][Aa][Mm][Ee]|[Cc][Ss][Yy][Nn][Cc]|[Dd][Hh][Cc][Ii][Dd]|[Dd][Nn][Aa][Mm][Ee]|[Dd][Nn][Ss][Kk][Ee][Yy]|\#
        [Dd][Oo][Aa]|[Dd][Ss]|[Dd][Ss][Yy][Nn][Cc]|[Ee][Ii][Dd]|[Ee][Uu][Ii]48|[Ee][Uu][Ii]64|[Gg][Ii][Dd]|[Gg][Pp][Oo\#
        ][Ss]|[Hh][Hh][Ii][Tt]|[Hh][Ii][Nn][Ff][Oo]|[Hh][Ii][Pp]|[Hh][Tt][Tt][Pp][Ss]|[Ii][Pp][Ss][Ee][Cc][Kk][Ee][Yy]\#
        |[Ii][Ss][Dd][Nn]|[Ii][Xx][Ff][Rr]|[Kk][Ee][Yy]|[Kk][Xx]|[Ll]32|[Ll]64|[Ll][Oo][Cc]|[Ll][Pp]|[Mm][Aa][Ii][Ll][\#
        Aa]|[Mm][Aa][Ii][Ll][Bb]|[Mm][Bb]|[Mm][Dd]|[Mm][Ff]|[Mm][Gg]|[Mm][Ii][Nn][Ff][Oo]|[Mm][Rr]|[Mm][Xx]|[Nn][Aa][P\#
        p][Tt][Rr]|[Nn][Ii][Dd]|[Nn][Ii][Mm][Ll][Oo][Cc]|[Nn][Ii][Nn][Ff][Oo]|[Nn][Ss]|[Nn][Ss][Aa][Pp]|[Nn][Ss][Aa][P\#
        p]-[Pp][Tt][Rr]|[Nn][Ss][Ee][Cc]|[Nn][Ss][Ee][Cc]3|[Nn][Ss][Ee][Cc]3[Pp][Aa][Rr][Aa][Mm]|[Nn][Uu][Ll][Ll]|[Nn]\#
        [Xx][Nn][Aa][Mm][Ee]|[Nn][Xx][Tt]|[Oo][Pp][Ee][Nn][Pp][Gg][Pp][Kk][Ee][Yy]|[Oo][Pp][Tt]|[Pp][Tt][Rr]|[Pp][Xx]|\#
        [Rr][Ee][Ss][Ii][Nn][Ff][Oo]|[Rr][Kk][Ee][Yy]|[Rr][Pp]|[Rr][Rr][Ss][Ii][Gg]|[Rr][Tt]|[Ss][Ii][Gg]|[Ss][Ii][Nn]\#
        [Kk]|[Ss][Mm][Ii][Mm][Ee][Aa]|[Ss][Oo][Aa]|[Ss][Pp][Ff]|[Ss][Rr][Vv]|[Ss][Ss][Hh][Ff][Pp]|[Ss][Vv][Cc][Bb]|[Tt\#
        ][Aa][Ll][Ii][Nn][Kk]|[Tt][Kk][Ee][Yy]|[Tt][Ll][Ss][Aa]|[Tt][Ss][Ii][Gg]|[Tt][Xx][Tt]|[Uu][Ii][Dd]|[Uu][Ii][Nn\#
        ][Ff][Oo]|[Uu][Nn][Ss][Pp][Ee][Cc]|[Uu][Rr][Ii]|[Ww][Aa][Ll][Ll][Ee][Tt]|[Ww][Kk][Ss]|[Xx]25|[Zz][Oo][Nn][Ee][\#
        Mm][Dd]|[*]|[Tt][Yy][Pp][Ee](0|[1-9][0-9]{0,3}|[1-5][0-9]{4}))$"},"example":"SRV"}],"responses":{"200":{"descr\#
        iption":"The answer and its reasons","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Ans\#
        wer"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"\#
        401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$\#
        ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compon\#
        ents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/re\#
        sponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Un\#
        available"}}}},"/api/v1/definitions":{"get":{"operationId":"ListDefinitions","tags":["definitions"],"summary":\#
        "List definitions","parameters":[{"name":"after","in":"query","description":"Goes on behind this name","schema\#
        ":{"type":"string"}}],"responses":{"200":{"description":"The definitions by service; next has the last name wh\#
        en there are more","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"requ\#
        ired":["definitions"],"properties":{"definitions":{"type":"object","additionalProperties":{"$ref":"#/component\#
        s/schemas/Definition"}},"next":{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":\#
        {"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref"\#
        :"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/component\#
        s/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/response\#
        s/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLo\#
        ng"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/definitions/{service}":{"parameters":[{"n\#
        ame":"service","in":"path","required":true,"description":"Name of the service","schema":{"type":"string","minL\#
        ength":1,"maxLength":64},"example":"web"}],"get":{"operationId":"GetDefinition","tags":["definitions"],"summar\#
        y":"Show the definition of a service","responses":{"200":{"description":"The definition, octet for octet as it\#
         was put","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"301":{"$ref":\#
        "#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compone\#
        nts/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/resp\#
        onses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}},"put":{"operationId":"Define","tags":["definitions"],"summary":"Define\#
         a service","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schem\#
        as/Definition"}}}},"responses":{"200":{"$ref":"#/components/responses/Defined"},"201":{"$ref":"#/components/re\#
        sponses/Defined"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malf\#
        ormed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408\#
        ":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components\#
        /responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"Undefine","tags":\#
        ["definitions"],"summary":"Delete the definition of a service","responses":{"200":{"$ref":"#/components/respon\#
        ses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"}\#
        ,"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{\#
        "$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/com\#
        ponents/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respo\#
        nses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/To\#
        oMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"\#
        }}}},"/uptime":{"get":{"operationId":"Uptime","tags":["operations"],"summary":"Show uptime, load and build","s\#
        ecurity":[],"responses":{"200":{"description":"Amalgam8's health page","content":{"application/json":{"schema"\#
        :{"$ref":"#/components/schemas/Uptime"}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/\#
        components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/re\#
        sponses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/Hea\#
        dTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/healthz":{"get":{"operationId":"Health","t\#
        ags":["operations"],"summary":"Whether the server is alive","description":"503 names what hangs; a restart hel\#
        ps then.","security":[],"responses":{"200":{"description":"It is, and this is what it runs on","content":{"app\#
        lication/json":{"schema":{"type":"object","required":["status","node"],"properties":{"status":{"const":"alive"\#
        },"node":{"type":"string"}},"additionalProperties":{"type":"string"}}}}},"400":{"$ref":"#/components/responses\#
        /Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},\#
        "413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$re\#
        f":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operat\#
        ionId":"HealthHead","tags":["operations"],"summary":"The same without a body","description":"503 names what ha\#
        ngs; a restart helps then.","security":[],"responses":{"200":{"description":"It is, and this is what it runs o\#
        n","content":{"application/json":{"schema":{"type":"object","required":["status","node"],"properties":{"status\#
        ":{"const":"alive"},"node":{"type":"string"}},"additionalProperties":{"type":"string"}}}}},"400":{"$ref":"#/co\#
        mponents/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/re\#
        sponses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpe\#
        cted"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}\#
        }}},"/readyz":{"get":{"operationId":"Ready","tags":["operations"],"summary":"Whether the server is ready","des\#
        cription":"503 has the reasons why it is not.","security":[],"responses":{"200":{"description":"It is","conten\#
        t":{"application/json":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/components/resp\#
        onses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSl\#
        ow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":\#
        {"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"It is not, or it hangs","content":{"applic\#
        ation/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/components/schemas/Error"\#
        }]}}}}}},"head":{"operationId":"ReadyHead","tags":["operations"],"summary":"The same without a body","descript\#
        ion":"503 has the reasons why it is not.","security":[],"responses":{"200":{"description":"It is","content":{"\#
        application/json":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/components/responses\#
        /Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},\#
        "413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$re\#
        f":"#/components/responses/HeadTooLong"},"503":{"description":"It is not, or it hangs","content":{"application\#
        /json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/components/schemas/Error"}]}}}\#
        }}}},"/metrics":{"get":{"operationId":"Metrics","tags":["operations"],"summary":"Figures for Prometheus","secu\#
        rity":[{},{"operators":[]}],"responses":{"200":{"description":"The figures","content":{"text/plain":{"schema":\#
        {"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/M\#
        alformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operator\#
        sOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":\#
        {"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref"\#
        :"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compon\#
        ents/responses/Unavailable"}}},"head":{"operationId":"MetricsHead","tags":["operations"],"summary":"The same w\#
        ithout a body","security":[{},{"operators":[]}],"responses":{"200":{"description":"The figures","content":{"te\#
        xt/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/co\#
        mponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/component\#
        s/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/respon\#
        ses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpe\#
        cted"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"50\#
        3":{"$ref":"#/components/responses/Unavailable"}}}},"/openapi.json":{"get":{"operationId":"Description","tags"\#
        :["operations"],"summary":"This description","security":[],"parameters":[{"name":"If-None-Match","in":"header"\#
        ,"description":"The ETag of a copy","schema":{"type":"string"}}],"responses":{"200":{"description":"The descri\#
        ption","headers":{"ETag":{"required":true,"description":"Changes with the description","schema":{"type":"strin\#
        g"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"304":{"description":"The copy is still goo\#
        d"},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{\#
        "$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/comp\#
        onents/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/\#
        responses/Unavailable"}}},"head":{"operationId":"DescriptionHead","tags":["operations"],"summary":"The same wi\#
        thout a body","security":[],"parameters":[{"name":"If-None-Match","in":"header","description":"The ETag of a c\#
        opy","schema":{"type":"string"}}],"responses":{"200":{"description":"The description","headers":{"ETag":{"requ\#
        ired":true,"description":"Changes with the description","schema":{"type":"string"}}},"content":{"application/j\#
        son":{"schema":{"type":"object"}}}},"304":{"description":"The copy is still good"},"400":{"$ref":"#/components\#
        /responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/\#
        TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"\#
        431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/ap\#
        i/v1/status":{"get":{"operationId":"Status","tags":["operations"],"summary":"Show counts, facts and what is wr\#
        ong","security":[{},{"operators":[]}],"responses":{"200":{"description":"The server's account of itself","cont\#
        ent":{"application/json":{"schema":{"$ref":"#/components/schemas/Status"}}}},"301":{"$ref":"#/components/respo\#
        nses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unaut\#
        horized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"\#
        },"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"\#
        $ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/co\#
        mponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources":{"ge\#
        t":{"operationId":"Sources","tags":["sources"],"summary":"Show the sources in which services are found","secur\#
        ity":[{},{"operators":[]}],"responses":{"200":{"description":"The sources","content":{"application/json":{"sch\#
        ema":{"type":"object","additionalProperties":false,"required":["sources"],"properties":{"sources":{"type":"arr\#
        ay","items":{"$ref":"#/components/schemas/Source"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"40\#
        0":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$r\#
        ef":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/c\#
        omponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/\#
        responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/H\#
        eadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns":{"description"\#
        :"Served where --catalog-ssdp is given.","get":{"operationId":"SSDPURNs","tags":["sources"],"summary":"Show wh\#
        ich devices count","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag","conte\#
        nt":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/response\#
        s/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthor\#
        ized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},\#
        "408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":\#
        "#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/comp\#
        onents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/res\#
        ponses/Unavailable"}}},"put":{"operationId":"SetSSDPURNs","tags":["sources"],"summary":"Set which devices coun\#
        t","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$\#
        ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"description":"The URNs by tag","content":{"applicati\#
        on/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"\#
        400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"\#
        $ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"\#
        #/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/\#
        responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/\#
        Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong\#
        "},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"operationId":"AddSSDPURNs","tags":["sources"\#
        ],"summary":"Add devices to those that count","security":[{},{"operators":[]}],"requestBody":{"required":true,\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"descripti\#
        on":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"\#
        $ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/c\#
        omponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/comp\#
        onents/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/respon\#
        ses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTy\#
        pe"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":\#
        {"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{\#
        "operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Go back to the list of the node's file","security\#
        ":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"sc\#
        hema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":\#
        "#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/comp\#
        onents/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/\#
        responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/Too\#
        Long"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},\#
        "429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$r\#
        ef":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns/{urn}":{"description":"Served where --\#
        catalog-ssdp is given.","delete":{"operationId":"RemoveSSDPURN","tags":["sources"],"summary":"Remove one URN",\#
        "security":[{},{"operators":[]}],"parameters":[{"name":"urn","in":"path","required":true,"description":"The UR\#
        N","schema":{"type":"string","minLength":1},"example":"urn:schemas-upnp-org:service:api:2.0"}],"responses":{"2\#
        00":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URN\#
        s"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"40\#
        1":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":\#
        {"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/co\#
        mponents/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/resp\#
        onses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/T\#
        ooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable\#
        "}}}},"/api/v1/cluster/members":{"get":{"operationId":"ClusterMembers","tags":["cluster"],"summary":"List the \#
        members","security":[{},{"operators":[]}],"responses":{"200":{"description":"All that are known","content":{"a\#
        pplication/json":{"schema":{"type":"object","additionalProperties":false,"required":["members"],"properties":{\#
        "members":{"type":"array","items":{"$ref":"#/components/schemas/Member"}}}}}}},"301":{"$ref":"#/components/res\#
        ponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Una\#
        uthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlo\#
        w"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"\#
        $ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"\#
        #/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/componen\#
        ts/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"get":{"operationId":"ClusterSync","tags":["cluster"],"s\#
        ummary":"Show how far this node agrees with the others","security":[{},{"operators":[]}],"responses":{"200":{"\#
        description":"What it has of everybody's registrations","content":{"application/json":{"schema":{"$ref":"#/com\#
        ponents/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respon\#
        ses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Ope\#
        ratorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/verify\#
        ":{"post":{"operationId":"ClusterVerify","tags":["cluster"],"summary":"Compare with what all members have now"\#
        ,"security":[{},{"operators":[]}],"responses":{"200":{"description":"A verdict on each member","content":{"app\#
        lication/json":{"schema":{"$ref":"#/components/schemas/Verification"}}}},"301":{"$ref":"#/components/responses\#
        /HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthori\#
        zed"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"4\#
        09":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":\#
        "#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/comp\#
        onents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/res\#
        ponses/Unavailable"}}}},"/api/v1/cluster/events":{"get":{"operationId":"ClusterEvents","tags":["cluster"],"sum\#
        mary":"Follow what happens to the members","security":[{},{"operators":[]}],"responses":{"200":{"$ref":"#/comp\#
        onents/responses/Stream"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respon\#
        ses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Ope\#
        ratorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/join":\#
        {"post":{"operationId":"ClusterJoin","tags":["cluster"],"summary":"Join members","security":[{},{"operators":[\#
        ]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["addre\#
        sses"],"properties":{"addresses":{"type":"array","minItems":1,"maxItems":64,"items":{"type":"string"},"descrip\#
        tion":"HOST:PORT of their gossip"}}},"example":{"addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"descrip\#
        tion":"How many addresses were dialled, and which answered","content":{"application/json":{"schema":{"type":"o\#
        bject","additionalProperties":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"}\#
        ,"joined":{"type":"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}}\#
        ,"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$\#
        ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref\#
        ":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/compone\#
        nts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadToo\#
        Long"},"502":{"description":"Nobody answered","content":{"application/json":{"schema":{"type":"object","additi\#
        onalProperties":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"ty\#
        pe":"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$ref"\#
        :"#/components/responses/Unavailable"}}}},"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","tags"\#
        :["cluster"],"summary":"Leave the cluster","description":"The node serves on, alone.","security":[{},{"operato\#
        rs":[]}],"responses":{"200":{"description":"Done","content":{"application/json":{"schema":{"type":"object","ad\#
        ditionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoClust\#
        er"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417"\#
        :{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#\#
        /components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/fo\#
        rce-leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"summary":"Give up a dead memb\#
        er","security":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","required":true,"description":"N\#
        ame of the member","schema":{"type":"string","minLength":1}}],"responses":{"200":{"description":"Done","conten\#
        t":{"application/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/components\#
        /responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses\#
        /Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/No\#
        tFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"41\#
        3":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref"\#
        :"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compone\#
        nts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys":{"ge\#
        t":{"operationId":"ClusterKeys","tags":["cluster"],"summary":"Show the fingerprints of the gossip's keys","sec\#
        urity":[{},{"operators":[]}],"responses":{"200":{"description":"The keys, never a key itself","content":{"appl\#
        ication/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnl\#
        y"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"40\#
        3":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$re\#
        f":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compon\#
        ents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/re\#
        sponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Un\#
        available"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKeysInstall","tags":["cluster"],"\#
        summary":"Rotate, first step: all members take the key","security":[{},{"operators":[]}],"requestBody":{"requi\#
        red":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"2\#
        00":{"description":"The keys, never a key itself","content":{"application/json":{"schema":{"$ref":"#/component\#
        s/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Ma\#
        lformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operators\#
        Only"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413"\#
        :{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/use":{"\#
        post":{"operationId":"ClusterKeysUse","tags":["cluster"],"summary":"Rotate, second step: all members encrypt w\#
        ith the key","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"s\#
        chema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":{"description":"The keys, never a key i\#
        tself","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/compon\#
        ents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/respo\#
        nses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/response\#
        s/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},\#
        "415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{\#
        "$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/\#
        components/responses/Unavailable"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemove"\#
        ,"tags":["cluster"],"summary":"Rotate, last step: all members forget a key","security":[{},{"operators":[]}],"\#
        requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"\#
        }}}},"responses":{"200":{"description":"The keys, never a key itself","content":{"application/json":{"schema":\#
        {"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/com\#
        ponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components\#
        /responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/respons\#
        es/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTy\#
        pe"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":\#
        {"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/\#
        cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],"summary":"Go on to the nex\#
        t key of the passphrase","security":[{},{"operators":[]}],"responses":{"200":{"description":"The number of the\#
         key","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["epoch\#
        "],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$re\#
        f":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/c\#
        omponents/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/component\#
        s/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/\#
        ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},\#
        "/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves","tags":["cluster"],"summary":"Whether ends\#
         of leases are held back when too many are due at once","security":[{},{"operators":[]}],"responses":{"200":{"\#
        description":"Whether they are","content":{"application/json":{"schema":{"type":"object","additionalProperties\#
        ":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTT\#
        PSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"\#
        },"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":\#
        {"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/c\#
        omponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/componen\#
        ts/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respons\#
        es/Unavailable"}}},"put":{"operationId":"ClusterPreserve","tags":["cluster"],"summary":"Set it","security":[{}\#
        ,{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","re\#
        quired":["on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"descripti\#
        on":"Whether they are","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"\#
        required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},\#
        "400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{\#
        "$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"
        """#
}
