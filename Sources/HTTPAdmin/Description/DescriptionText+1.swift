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
        uthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"\#
        413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$re\#
        f":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compo\#
        nents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"operationId":"Reg\#
        ister","tags":["instances"],"summary":"Register an instance","description":"What was registered under the id b\#
        efore is replaced. Without instance_id the id is made from service and endpoint.","requestBody":{"required":tr\#
        ue,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Registration"}}}},"responses":{"201":\#
        {"description":"It is registered, and the DNS answers it","headers":{"Location":{"description":"Where the inst\#
        ance is","schema":{"type":"string"}}},"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Re\#
        gistered"}}},"links":{"renew":{"operationId":"Renew","parameters":{"id":"$response.body#/id"}},"get":{"operati\#
        onId":"GetInstance","parameters":{"id":"$response.body#/id"}},"deregister":{"operationId":"Deregister","parame\#
        ters":{"id":"$response.body#/id"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compon\#
        ents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/re\#
        sponses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"\#
        },"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"\#
        $ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/co\#
        mponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id\#
        }":{"parameters":[{"$ref":"#/components/parameters/id"}],"get":{"operationId":"GetInstance","tags":["instances\#
        "],"summary":"Show an instance","parameters":[{"$ref":"#/components/parameters/fields"}],"responses":{"200":{"\#
        description":"The instance","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Instance"}}}\#
        },"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"\#
        $ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#\#
        /components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/r\#
        esponses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/U\#
        nexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"\#
        },"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"Update","tags":["instances"],"su\#
        mmary":"Replace an instance","description":"An instance_id in the body must be that of the path.","requestBody\#
        ":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Update"}}}},"response\#
        s":{"200":{"description":"It is replaced, and its lease begins anew","content":{"application/json":{"schema":{\#
        "$ref":"#/components/schemas/Registered"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"\#
        #/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/compo\#
        nents/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/C\#
        onflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{\#
        "$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":\#
        "#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compone\#
        nts/responses/Unavailable"}}},"delete":{"operationId":"Deregister","tags":["instances"],"summary":"Deregister \#
        an instance","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/H\#
        TTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorize\#
        d"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$\#
        ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/componen\#
        ts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respons\#
        es/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooL\#
        ong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id}/heartbeat":{"parameters":\#
        [{"$ref":"#/components/parameters/id"}],"put":{"operationId":"Renew","tags":["instances"],"summary":"Renew the\#
         lease of an instance","description":"After 410 the instance has to be registered again.","responses":{"200":{\#
        "$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compo\#
        nents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/r\#
        esponses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conf\#
        lict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$r\#
        ef":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/\#
        components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components\#
        /responses/Unavailable"}}}},"/api/v1/heartbeats":{"post":{"operationId":"RenewMany","tags":["instances"],"summ\#
        ary":"Renew the leases of many instances","description":"For agents that keep many instances alive. Ids that n\#
        o instance has are in the answer, and the others are renewed all the same; after 503 all can be sent again.","\#
        requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["ids"],"pro\#
        perties":{"ids":{"type":"array","maxItems":1000,"items":{"type":["string","null"]},"description":"Of the insta\#
        nces"}}},"example":{"ids":["web-1","web-2"]}}}},"responses":{"200":{"description":"What is there is renewed","\#
        content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["renewed","go\#
        ne"],"properties":{"renewed":{"type":"integer","description":"How many have their whole lease again"},"gone":{\#
        "type":"array","items":{"type":"string"},"description":"Ids that have to be registered again"}}}}}},"301":{"$r\#
        ef":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/com\#
        ponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/\#
        responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Cont\#
        entType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"\#
        431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/ap\#
        i/v1/services":{"get":{"operationId":"ListServices","tags":["services"],"summary":"List the names of all servi\#
        ces","responses":{"200":{"description":"The names","content":{"application/json":{"schema":{"type":"object","a\#
        dditionalProperties":false,"required":["services"],"properties":{"services":{"type":"array","items":{"type":"s\#
        tring"}},"dns_names":{"type":"object","description":"By service, the names in the DNS that do not begin with t\#
        he name as it was registered","additionalProperties":{"$ref":"#/components/schemas/Names"}}}}}}},"301":{"$ref"\#
        :"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compon\#
        ents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/res\#
        ponses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Content\#
        Type"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431\#
        ":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v\#
        1/services/{name}":{"get":{"operationId":"ListServiceInstances","tags":["services"],"summary":"List the instan\#
        ces of a service","parameters":[{"name":"name","in":"path","required":true,"description":"Name of the service"\#
        ,"schema":{"type":"string","minLength":1},"example":"web"}],"responses":{"200":{"description":"All instances, \#
        whatever their status","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"\#
        required":["service_name","instances"],"properties":{"service_name":{"type":"string"},"instances":{"type":"arr\#
        ay","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"\#
        400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"\#
        $ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/com\#
        ponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respon\#
        ses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/Too\#
        Many"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}\#
        }}},"/api/v1/events":{"get":{"operationId":"Events","tags":["services"],"summary":"Follow what changes","descr\#
        iption":"Server-sent events: ready, then registered, updated, deregistered and expired, each with the instance\#
         and the revision. After compacted, list again. A comment comes at least every 15 s.","parameters":[{"name":"s\#
        ervice_name","in":"query","description":"Only those of this service","schema":{"type":"string"}},{"name":"Last\#
        -Event-ID","in":"header","description":"The revision after which it goes on","schema":{"type":"string","patter\#
        n":"^[0-9]{0,18}$"}}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"\#
        },"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"\#
        $ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/co\#
        mponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/skipped":{"ge\#
        t":{"operationId":"ListSkipped","tags":["services"],"summary":"List keys that the DNS cannot use","description\#
        ":"Values that etcd's clients wrote where services lie, and that are none.","responses":{"200":{"description":\#
        "The keys, each with the reason","content":{"application/json":{"schema":{"type":"object","additionalPropertie\#
        s":false,"required":["skipped"],"properties":{"skipped":{"type":"array","items":{"type":"object","additionalPr\#
        operties":false,"required":["key","reason"],"properties":{"key":{"type":"string"},"reason":{"type":"string"}}}\#
        }}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"40\#
        1":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$re\#
        f":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/componen\#
        ts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/resp\#
        onses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}}},"/api/v1/lookup":{"get":{"operationId":"Lookup","tags":["lookup"],"summary":"Ask the DNS, and why\#
        ","description":"The answer is what the DNS says over TCP to the clients of your namespace. The reasons are se\#
        ntences for people; programs tell them apart by what they are about.","parameters":[{"name":"name","in":"query\#
        ","required":true,"description":"A domain name, or an address, which stands for its reverse name","schema":{"t\#
        ype":"string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-\#
        5]){1,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\\.?)$"},"example":"web\#
        .skydns.local"},{"name":"type","in":"query","description":"The type of the records, A when nothing is said, PT\#
        R for an address","schema":{"type":"string","pattern":"^([Aa]|[Aa]6|[Aa][Aa][Aa][Aa]|[Aa][Ff][Ss][Dd][Bb]|[Aa]\#
        [Mm][Tt][Rr][Ee][Ll][Aa][Yy]|[Aa][Nn][Yy]|[Aa][Pp][Ll]|[Aa][Tt][Mm][Aa]|[Aa][Vv][Cc]|[Aa][Xx][Ff][Rr]|[Bb][Rr]\#
        [Ii][Dd]|[Cc][Aa][Aa]|[Cc][Dd][Nn][Ss][Kk][Ee][Yy]|[Cc][Dd][Ss]|[Cc][Ee][Rr][Tt]|[Cc][Nn][Aa][Mm][Ee]|[Cc][Ss]\#
        [Yy][Nn][Cc]|[Dd][Hh][Cc][Ii][Dd]|[Dd][Nn][Aa][Mm][Ee]|[Dd][Nn][Ss][Kk][Ee][Yy]|[Dd][Oo][Aa]|[Dd][Ss]|[Dd][Ss]\#
        [Yy][Nn][Cc]|[Ee][Ii][Dd]|[Ee][Uu][Ii]48|[Ee][Uu][Ii]64|[Gg][Ii][Dd]|[Gg][Pp][Oo][Ss]|[Hh][Hh][Ii][Tt]|[Hh][Ii\#
        ][Nn][Ff][Oo]|[Hh][Ii][Pp]|[Hh][Tt][Tt][Pp][Ss]|[Ii][Pp][Ss][Ee][Cc][Kk][Ee][Yy]|[Ii][Ss][Dd][Nn]|[Ii][Xx][Ff]\#
        [Rr]|[Kk][Ee][Yy]|[Kk][Xx]|[Ll]32|[Ll]64|[Ll][Oo][Cc]|[Ll][Pp]|[Mm][Aa][Ii][Ll][Aa]|[Mm][Aa][Ii][Ll][Bb]|[Mm][\#
        Bb]|[Mm][Dd]|[Mm][Ff]|[Mm][Gg]|[Mm][Ii][Nn][Ff][Oo]|[Mm][Rr]|[Mm][Xx]|[Nn][Aa][Pp][Tt][Rr]|[Nn][Ii][Dd]|[Nn][I\#
        i][Mm][Ll][Oo][Cc]|[Nn][Ii][Nn][Ff][Oo]|[Nn][Ss]|[Nn][Ss][Aa][Pp]|[Nn][Ss][Aa][Pp]-[Pp][Tt][Rr]|[Nn][Ss][Ee][C\#
        c]|[Nn][Ss][Ee][Cc]3|[Nn][Ss][Ee][Cc]3[Pp][Aa][Rr][Aa][Mm]|[Nn][Uu][Ll][Ll]|[Nn][Xx][Nn][Aa][Mm][Ee]|[Nn][Xx][\#
        Tt]|[Oo][Pp][Ee][Nn][Pp][Gg][Pp][Kk][Ee][Yy]|[Oo][Pp][Tt]|[Pp][Tt][Rr]|[Pp][Xx]|[Rr][Ee][Ss][Ii][Nn][Ff][Oo]|[\#
        Rr][Kk][Ee][Yy]|[Rr][Pp]|[Rr][Rr][Ss][Ii][Gg]|[Rr][Tt]|[Ss][Ii][Gg]|[Ss][Ii][Nn][Kk]|[Ss][Mm][Ii][Mm][Ee][Aa]|\#
        [Ss][Oo][Aa]|[Ss][Pp][Ff]|[Ss][Rr][Vv]|[Ss][Ss][Hh][Ff][Pp]|[Ss][Vv][Cc][Bb]|[Tt][Aa][Ll][Ii][Nn][Kk]|[Tt][Kk]\#
        [Ee][Yy]|[Tt][Ll][Ss][Aa]|[Tt][Ss][Ii][Gg]|[Tt][Xx][Tt]|[Uu][Ii][Dd]|[Uu][Ii][Nn][Ff][Oo]|[Uu][Nn][Ss][Pp][Ee]\#
        [Cc]|[Uu][Rr][Ii]|[Ww][Aa][Ll][Ll][Ee][Tt]|[Ww][Kk][Ss]|[Xx]25|[Zz][Oo][Nn][Ee][Mm][Dd]|[*]|[Tt][Yy][Pp][Ee](0\#
        |[1-9][0-9]{0,3}|[1-5][0-9]{4}))$"},"example":"SRV"}],"responses":{"200":{"description":"The answer and its re\#
        asons","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Answer"}}}},"301":{"$ref":"#/comp\#
        onents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/res\#
        ponses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/T\#
        ooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"\#
        417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref\#
        ":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/defini\#
        tions":{"get":{"operationId":"ListDefinitions","tags":["definitions"],"summary":"List definitions","parameters\#
        ":[{"name":"after","in":"query","description":"Goes on behind this name","schema":{"type":"string"}}],"respons\#
        es":{"200":{"description":"The definitions by service; next has the last name when there are more","content":{\#
        "application/json":{"schema":{"type":"object","additionalProperties":false,"required":["definitions"],"propert\#
        ies":{"definitions":{"type":"object","additionalProperties":{"$ref":"#/components/schemas/Definition"}},"next"\#
        :{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/response\#
        s/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejec\#
        ted"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"\#
        $ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"\#
        #/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/componen\#
        ts/responses/Unavailable"}}}},"/api/v1/definitions/{service}":{"parameters":[{"name":"service","in":"path","re\#
        quired":true,"description":"Name of the service","schema":{"type":"string","minLength":1,"maxLength":64},"exam\#
        ple":"web"}],"get":{"operationId":"GetDefinition","tags":["definitions"],"summary":"Show the definition of a s\#
        ervice","responses":{"200":{"description":"The definition, octet for octet as it was put","content":{"applicat\#
        ion/json":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"301":{"$ref":"#/components/responses/HTTPSO\#
        nly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"\#
        403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref"\#
        :"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components\#
        /responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respon\#
        ses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavai\#
        lable"}}},"put":{"operationId":"Define","tags":["definitions"],"summary":"Define a service","requestBody":{"re\#
        quired":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"responses"\#
        :{"200":{"$ref":"#/components/responses/Defined"},"201":{"$ref":"#/components/responses/Defined"},"301":{"$ref\#
        ":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compo\#
        nents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/respon\#
        ses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"}\#
        ,"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":\#
        {"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#\#
        /components/responses/Unavailable"}}},"delete":{"operationId":"Undefine","tags":["definitions"],"summary":"Del\#
        ete the definition of a service","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/co\#
        mponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/r\#
        esponses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses\#
        /NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"\#
        413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$re\#
        f":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compo\#
        nents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/export":{"get":{\#
        "operationId":"Export","tags":["transfer"],"summary":"Export all entries of the namespace","description":"Stre\#
        ams the lines that regdns export writes after its header. A complete response ends with the line {\"end\":true\#
        }.","parameters":[{"name":"sources","in":"query","description":"Whether to include the instances that sources \#
        discovered","schema":{"type":"string","enum":["true","false"]}}],"responses":{"200":{"description":"One JSON o\#
        bject per line","content":{"application/x-ndjson":{}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400"\#
        :{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref\#
        ":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/componen\#
        ts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respons\#
        es/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooL\#
        ong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/import":{"post":{"operationId":"Import",\#
        "tags":["transfer"],"summary":"Import one entry","description":"The body is one line of an export, of up to 10\#
         MiB, for an instance, a key, a Consul node or a Consul session. It replaces the entry of the same name.","req\#
        uestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","description":"An entry","\#
        properties":{"instance":{"description":"An instance, with its other fields in details"},"key":{"description":"\#
        A key, with its value in value or value_base64"},"consul_node":{"description":"A node of the Consul API"},"con\#
        sul_session":{"description":"A session of the Consul API"}},"example":{"key":"/config/color","value":"blue"}}}\#
        }},"responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"}\#
        ,"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":\#
        {"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compon\#
        ents/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/T\#
        ooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"\#
        },"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"\#
        $ref":"#/components/responses/Unavailable"}}}},"/uptime":{"get":{"operationId":"Uptime","tags":["operations"],\#
        "summary":"Show uptime, load and build","security":[],"responses":{"200":{"description":"Amalgam8's health pag\#
        e","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Uptime"}}}},"400":{"$ref":"#/componen\#
        ts/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/response\#
        s/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"}\#
        ,"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/\#
        healthz":{"get":{"operationId":"Health","tags":["operations"],"summary":"Whether the server is alive","descrip\#
        tion":"503 names what hangs; a restart helps then.","security":[],"responses":{"200":{"description":"It is, an\#
        d this is what it runs on","content":{"application/json":{"schema":{"type":"object","required":["status","node\#
        "],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"additionalProperties":{"type":"string"}\#
        }}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":\#
        {"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/com\#
        ponents/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components\#
        /responses/Unavailable"}}},"head":{"operationId":"HealthHead","tags":["operations"],"summary":"The same withou\#
        t a body","description":"503 names what hangs; a restart helps then.","security":[],"responses":{"200":{"descr\#
        iption":"It is, and this is what it runs on","content":{"application/json":{"schema":{"type":"object","require\#
        d":["status","node"],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"additionalProperties"\#
        :{"type":"string"}}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses\#
        /Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"4\#
        17":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$\#
        ref":"#/components/responses/Unavailable"}}}},"/readyz":{"get":{"operationId":"Ready","tags":["operations"],"s\#
        ummary":"Whether the server is ready","description":"503 has the reasons why it is not.","security":[],"respon\#
        ses":{"200":{"description":"It is","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Readi\#
        ness"}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"\#
        408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"\#
        It is not, or it hangs","content":{"application/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readin\#
        ess"},{"$ref":"#/components/schemas/Error"}]}}}}}},"head":{"operationId":"ReadyHead","tags":["operations"],"su\#
        mmary":"The same without a body","description":"503 has the reasons why it is not.","security":[],"responses":\#
        {"200":{"description":"It is","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Readiness"\#
        }}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":\#
        {"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/com\#
        ponents/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"It is\#
         not, or it hangs","content":{"application/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readiness"}\#
        ,{"$ref":"#/components/schemas/Error"}]}}}}}}},"/metrics":{"get":{"operationId":"Metrics","tags":["operations"\#
        ],"summary":"Figures for Prometheus","security":[{},{"operators":[]}],"responses":{"200":{"description":"The f\#
        igures","content":{"text/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly\#
        "},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403\#
        ":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref\#
        ":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/compo\#
        nents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/respo\#
        nses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"MetricsHead","\#
        tags":["operations"],"summary":"The same without a body","security":[{},{"operators":[]}],"responses":{"200":{\#
        "description":"The figures","content":{"text/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/components\#
        /responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses\#
        /Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/To\#
        oSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"4\#
        17":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref"\#
        :"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/openapi.json":\#
        {"get":{"operationId":"Description","tags":["operations"],"summary":"This description","security":[],"paramete\#
        rs":[{"name":"If-None-Match","in":"header","description":"The ETag of a copy","schema":{"type":"string"}}],"re\#
        sponses":{"200":{"description":"The description","headers":{"ETag":{"required":true,"description":"Changes wit\#
        h the description","schema":{"type":"string"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"\#
        304":{"description":"The copy is still good"},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":\#
        "#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components\#
        /responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"DescriptionHead","t\#
        ags":["operations"],"summary":"The same without a body","security":[],"parameters":[{"name":"If-None-Match","i\#
        n":"header","description":"The ETag of a copy","schema":{"type":"string"}}],"responses":{"200":{"description":\#
        "The description","headers":{"ETag":{"required":true,"description":"Changes with the description","schema":{"t\#
        ype":"string"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"304":{"description":"The copy i\#
        s still good"},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejecte\#
        d"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$r\#
        ef":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/\#
        components/responses/Unavailable"}}}},"/api/v1/status":{"get":{"operationId":"Status","tags":["operations"],"s\#
        ummary":"Show counts, facts and what is wrong","security":[{},{"operators":[]}],"responses":{"200":{"descripti\#
        on":"The server's account of itself","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Sta\#
        tus"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"\#
        401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408\#
        ":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/c\#
        omponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/componen\#
        ts/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respons\#
        es/Unavailable"}}}},"/api/v1/sources":{"get":{"operationId":"Sources","tags":["sources"],"summary":"Show the s\#
        ources in which services are found","security":[{},{"operators":[]}],"responses":{"200":{"description":"The so\#
        urces","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["sour\#
        ces"],"properties":{"sources":{"type":"array","items":{"$ref":"#/components/schemas/Source"}}}}}}},"301":{"$re\#
        f":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/comp\#
        onents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/compone\#
        nts/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/\#
        ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},\#
        "/api/v1/sources/ssdp/urns":{"description":"Served where --catalog-ssdp is given.","get":{"operationId":"SSDPU\#
        RNs","tags":["sources"],"summary":"Show which devices count","security":[{},{"operators":[]}],"responses":{"20\#
        0":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs\#
        "}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401\#
        ":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{\#
        "$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/com\#
        ponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/re\#
        sponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Hea\#
        dTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"SetSSDPURNs","tags":["s\#
        ources"],"summary":"Set which devices count","security":[{},{"operators":[]}],"requestBody":{"required":true,"\#
        content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"descriptio\#
        n":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$\#
        ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/co\#
        mponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/compo\#
        nents/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/respons\#
        es/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTyp\#
        e"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{\#
        "$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"op\#
        erationId":"AddSSDPURNs","tags":["sources"],"summary":"Add devices to those that count","security":[{},{"opera\#
        tors":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schema\#
        s/URNs"}}}},"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref\#
        ":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/component\#
        s/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respo\#
        nses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/To\#
        oSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415"\#
        :{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref\#
        ":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}},"delete":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Go back\#
         to the list of the node's file","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs \#
        by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/compo\#
        nents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/resp\#
        onses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/respons\#
        es/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/u\#
        rns/{urn}":{"description":"Served where --catalog-ssdp is given.","delete":{"operationId":"RemoveSSDPURN","tag\#
        s":["sources"],"summary":"Remove one URN","security":[{},{"operators":[]}],"parameters":[{"name":"urn","in":"p\#
        ath","required":true,"description":"The URN","schema":{"type":"string","minLength":1},"example":"urn:schemas-u\#
        pnp-org:service:api:2.0"}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{\#
        "schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$re\#
        f":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/c\#
        omponents/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/componen\#
        ts/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/\#
        TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{\#
        "$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/members":{"get":{"operationId":"ClusterMember\#
        s","tags":["cluster"],"summary":"List the members","security":[{},{"operators":[]}],"responses":{"200":{"descr\#
        iption":"All that are known","content":{"application/json":{"schema":{"type":"object","additionalProperties":f\#
        alse,"required":["members"],"properties":{"members":{"type":"array","items":{"$ref":"#/components/schemas/Memb\#
        er"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"}\#
        ,"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"4\#
        08":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":\#
        "#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/compone\#
        nts/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/respons\#
        es/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"get":{"operat\#
        ionId":"ClusterSync","tags":["cluster"],"summary":"Show how far this node agrees with the others","security":[\#
        {},{"operators":[]}],"responses":{"200":{"description":"What it has of everybody's registrations","content":{"\#
        application/json":{"schema":{"$ref":"#/components/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTTP\#
        SOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"}\#
        ,"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{\#
        "$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/co\#
        mponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/component\#
        s/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/response\#
        s/Unavailable"}}}},"/api/v1/cluster/verify":{"post":{"operationId":"ClusterVerify","tags":["cluster"],"summary\#
        ":"Compare with what all members have now","security":[{},{"operators":[]}],"responses":{"200":{"description":\#
        "A verdict on each member","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Verification"\#
        }}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401"\#
        :{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"\#
        $ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/com\#
        ponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/re\#
        sponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Hea\#
        dTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/events":{"get":{"operationI\#
        d":"ClusterEvents","tags":["cluster"],"summary":"Follow what happens to the members","security":[{},{"operator\#
        s":[]}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/responses/HTTP\#
        SOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"}\#
        ,"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{\#
        "$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/co\#
        mponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/component\#
        s/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/response\#
        s/Unavailable"}}}},"/api/v1/cluster/join":{"post":{"operationId":"ClusterJoin","tags":["cluster"],"summary":"J\#
        oin members","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"s\#
        chema":{"type":"object","required":["addresses"],"properties":{"addresses":{"type":"array","minItems":1,"maxIt\#
        ems":64,"items":{"type":"string"},"description":"HOST:PORT of their gossip"}}},"example":{"addresses":["10.0.0\#
        .2:7946"]}}}},"responses":{"200":{"description":"How many addresses were dialled, and which answered","content\#
        ":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["dialled","joined"],\#
        "properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":"string"}},"Error":{"type"\#
        :"string"},"detail":{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/\#
        components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/compone\#
        nts/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/resp\#
        onses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conten\#
        tType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"43\#
        1":{"$ref":"#/components/responses/HeadTooLong"},"502":{"description":"Nobody answered","content":{"applicatio\#
        n/json":{"schema":{"type":"object","additionalProperties":false,"required":["dialled","joined"],"properties":{\#
        "dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":"string"}},"Error":{"type":"string"},"de\#
        tail":{"type":"string"}}}}}},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/leave":{"\#
        post":{"operationId":"ClusterLeave","tags":["cluster"],"summary":"Leave the cluster","description":"The node s\#
        erves on, alone.","security":[{},{"operators":[]}],"responses":{"200":{"description":"Done","content":{"applic\#
        ation/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/components/responses/\#
        HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthoriz\#
        ed"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"40\#
        9":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"\#
        #/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compo\#
        nents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/resp\#
        onses/Unavailable"}}}},"/api/v1/cluster/force-leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":\#
        ["cluster"],"summary":"Give up a dead member","security":[{},{"operators":[]}],"parameters":[{"name":"node","i\#
        n":"path","required":true,"description":"Name of the member","schema":{"type":"string","minLength":1}}],"respo\#
        nses":{"200":{"description":"Done","content":{"application/json":{"schema":{"type":"object","additionalPropert\#
        ies":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malform\#
        ed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"\#
        },"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$re\#
        f":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compon\#
        ents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/re\#
        sponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Un\#
        available"}}}},"/api/v1/cluster/keys":{"get":{"operationId":"ClusterKeys","tags":["cluster"],"summary":"Show t\#
        he fingerprints of the gossip's keys","security":[{},{"operators":[]}],"responses":{"200":{"description":"The \#
        keys, never a key itself","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301\#
        ":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":\#
        "#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/\#
        components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/r\#
        esponses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/U\#
        nexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"\#
        },"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId"\#
        :"ClusterKeysInstall","tags":["cluster"],"summary":"Rotate, first step: all members take the key","security":[\#
        {},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/compone\#
        nts/schemas/GossipKey"}}}},"responses":{"200":{"description":"The keys, never a key itself","content":{"applic\#
        ation/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"\#
        },"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403"\#
        :{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref"\#
        :"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/componen\#
        ts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/resp\#
        onses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}}},"/api/v1/cluster/keys/use":{"post":{"operationId":"ClusterKeysUse","tags":["cluster"],"summary":"\#
        Rotate, second step: all members encrypt with the key","security":[{},{"operators":[]}],"requestBody":{"requir\#
        ed":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"20\#
        0":{"description":"The keys, never a key itself","content":{"application/json":{"schema":{"$ref":"#/components\#
        /schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Mal\#
        formed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsO\#
        nly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":\#
        {"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#\#
        /components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components\#
        /responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/remove":\#
        {"post":{"operationId":"ClusterKeysRemove","tags":["cluster"],"summary":"Rotate, last step: all members forget\#
         a key","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema\#
        ":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":{"description":"The keys, never a key itself\#
        ","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/Too\#
        Slow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415"\#
        :{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref\#
        ":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tag\#
        s":["cluster"],"summary":"Go on to the next key of the passphrase","security":[{},{"operators":[]}],"responses
        """#
}
