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
        rvices and watch them for changes"},{"name":"health","description":"Report TTL checks, and drain instances and\#
         hosts"},{"name":"policies","description":"Per-service routing policies, which select and order the instances \#
        in DNS responses"},{"name":"records","description":"DNS records from dynamic updates (RFC 2136)"},{"name":"loo\#
        kup","description":"Resolve a name and explain the result"},{"name":"definitions","description":"Per-service d\#
        ocuments that exist independently of instances"},{"name":"transfer","description":"Export and import everythin\#
        g in a namespace"},{"name":"operations","description":"Liveness, readiness, status and metrics"},{"name":"sour\#
        ces","description":"Sources that regdns discovers services from"},{"name":"cluster","description":"Cluster mem\#
        bership, gossip keys and replication state. Without --gossip, these routes return 409"}],"security":[{},{"toke\#
        n":[]},{"operators":[]}],"paths":{"/api/v1/instances":{"get":{"operationId":"ListInstances","tags":["instances\#
        "],"summary":"List instances","description":"If the request has no filter (fields is not a filter), STARTING, \#
        OUT_OF_SERVICE and drained instances are omitted, and so are those with a critical check in their checks field\#
        .","parameters":[{"name":"id","in":"query","description":"Filter by instance ID","schema":{"type":"string"}},{\#
        "name":"service_name","in":"query","description":"Filter by service name","schema":{"type":"string"},"example"\#
        :"web"},{"name":"status","in":"query","description":"Filter by the effective status, which includes health; AL\#
        L matches every status","schema":{"type":"string"},"example":"ALL"},{"name":"tags","in":"query","description":\#
        "Comma-separated tags; an instance must have all of them","schema":{"type":"string"},"example":"v1"},{"$ref":"\#
        #/components/parameters/fields"}],"responses":{"200":{"description":"The matching instances","content":{"appli\#
        cation/json":{"schema":{"type":"object","additionalProperties":false,"required":["instances"],"properties":{"i\#
        nstances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"301":{"$ref":"#/components/r\#
        esponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/U\#
        nauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"operationId":"R\#
        egister","tags":["instances"],"summary":"Register an instance","description":"Replaces any instance with the s\#
        ame ID, unless replace is false. Without instance_id, the ID is derived from the service name and endpoint. Ho\#
        lders that register the same ID, service and endpoint share the instance.","requestBody":{"required":true,"con\#
        tent":{"application/json":{"schema":{"$ref":"#/components/schemas/Registration"}}}},"responses":{"201":{"descr\#
        iption":"The instance is registered","headers":{"Location":{"description":"URL of the instance","schema":{"typ\#
        e":"string"}}},"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Registered"}}},"links":{"\#
        renew":{"operationId":"Renew","parameters":{"id":"$response.body#/id"}},"get":{"operationId":"GetInstance","pa\#
        rameters":{"id":"$response.body#/id"}},"deregister":{"operationId":"Deregister","parameters":{"id":"$response.\#
        body#/id"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malforme\#
        d"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"\#
        $ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Taken"},"413":{"$ref":"#/compone\#
        nts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadToo\#
        Long"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id}":{"parameters":[{"$ref":\#
        "#/components/parameters/id"}],"get":{"operationId":"GetInstance","tags":["instances"],"summary":"Get an insta\#
        nce","parameters":[{"$ref":"#/components/parameters/fields"}],"responses":{"200":{"description":"The instance"\#
        ,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Instance"}}}},"301":{"$ref":"#/componen\#
        ts/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/respons\#
        es/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFo\#
        und"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"\#
        $ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"\#
        #/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/componen\#
        ts/responses/Unavailable"}}},"put":{"operationId":"Update","tags":["instances"],"summary":"Replace an instance\#
        ","description":"If the body has an instance_id, it must match the ID in the path.","requestBody":{"required":\#
        true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Update"}}}},"responses":{"200":{"de\#
        scription":"The instance is replaced and its lease restarts","content":{"application/json":{"schema":{"$ref":"\#
        #/components/schemas/Registered"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compon\#
        ents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/re\#
        sponses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"\#
        },"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"\#
        #/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compo\#
        nents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/resp\#
        onses/Unavailable"}}},"delete":{"operationId":"Deregister","tags":["instances"],"summary":"Deregister an insta\#
        nce","description":"With holder, removes that holder, and deregisters the instance only if it was the last.","\#
        parameters":[{"$ref":"#/components/parameters/holder"}],"responses":{"200":{"description":"Success. The body i\#
        s empty, or with holder an object whose holders field lists the remaining ones"},"301":{"$ref":"#/components/r\#
        esponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/U\#
        nauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"\#
        #/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/componen\#
        ts/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/response\#
        s/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id}/heartbeat":{"pa\#
        rameters":[{"$ref":"#/components/parameters/id"}],"put":{"operationId":"Renew","tags":["instances"],"summary":\#
        "Renew the lease of an instance","description":"After a 410 response, register the instance again.","parameter\#
        s":[{"$ref":"#/components/parameters/holder"}],"responses":{"200":{"$ref":"#/components/responses/Done"},"301"\#
        :{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"\#
        #/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/compon\#
        ents/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/response\#
        s/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"\#
        417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref\#
        ":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/heartb\#
        eats":{"post":{"operationId":"RenewMany","tags":["instances"],"summary":"Renew the leases of many instances","\#
        description":"Renews up to 1,000 leases in one request. Unknown IDs are listed in the response and do not affe\#
        ct the others. The request is safe to retry after a 503.","requestBody":{"required":true,"content":{"applicati\#
        on/json":{"schema":{"type":"object","required":["ids"],"properties":{"ids":{"type":"array","maxItems":1000,"it\#
        ems":{"type":["string","null"]},"description":"Instance IDs"},"holders":{"type":["array","null"],"maxItems":10\#
        00,"items":{"type":["string","null"],"pattern":"^[A-Za-z0-9-]{0,64}$"},"description":"The holder for each ID, \#
        in the same order; empty for none"}}},"example":{"ids":["web-1","web-2"]}}}},"responses":{"200":{"description"\#
        :"All existing instances are renewed","content":{"application/json":{"schema":{"type":"object","additionalProp\#
        erties":false,"required":["renewed","gone"],"properties":{"renewed":{"type":"integer","description":"Number of\#
         renewed leases"},"gone":{"type":"array","items":{"type":"string"},"description":"IDs that no longer exist, or\#
         not for their holder, and must be registered again"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"\#
        400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"\#
        $ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/comp\#
        onents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/res\#
        ponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Head\#
        TooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/services":{"get":{"operationId":"Lis\#
        tServices","tags":["services"],"summary":"List the names of all services","responses":{"200":{"description":"T\#
        he service names","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"requi\#
        red":["services"],"properties":{"services":{"type":"array","items":{"type":"string"}},"dns_names":{"type":"obj\#
        ect","description":"DNS names of the services whose DNS name differs from the registered name","additionalProp\#
        erties":{"$ref":"#/components/schemas/Names"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"\#
        $ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"\#
        #/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/\#
        responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/\#
        Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong\#
        "},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/services/{name}":{"get":{"operationId":"Lis\#
        tServiceInstances","tags":["services"],"summary":"List the instances of a service","parameters":[{"name":"name\#
        ","in":"path","required":true,"description":"Service name","schema":{"type":"string","minLength":1},"example":\#
        "web"}],"responses":{"200":{"description":"All instances of the service, in any status","content":{"applicatio\#
        n/json":{"schema":{"type":"object","additionalProperties":false,"required":["service_name","instances"],"prope\#
        rties":{"service_name":{"type":"string"},"instances":{"type":"array","items":{"$ref":"#/components/schemas/Ins\#
        tance"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malforme\#
        d"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404\#
        ":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components\#
        /responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/events":{"get":{"operationId":"E\#
        vents","tags":["services"],"summary":"Watch for changes","description":"Streams server-sent events. The first \#
        is ready; registered, updated, deregistered and expired events follow, each with the instance and the revision\#
        . A compacted event means that changes were missed, so list the instances again. A change of health is an upda\#
        ted event; if the state changed, its transition field has the states from and to. An idle stream carries a com\#
        ment at least every 15 seconds.","parameters":[{"name":"service_name","in":"query","description":"Filter by se\#
        rvice name","schema":{"type":"string"}},{"name":"Last-Event-ID","in":"header","description":"Resume after this\#
         revision","schema":{"type":"string","pattern":"^[0-9]{0,18}$"}}],"responses":{"200":{"$ref":"#/components/res\#
        ponses/Stream"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malfor\#
        med"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"4\#
        08":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#\#
        /components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compon\#
        ents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respo\#
        nses/Unavailable"}}}},"/api/v1/skipped":{"get":{"operationId":"ListSkipped","tags":["services"],"summary":"Lis\#
        t keys that are not valid service records","description":"These are values that etcd clients wrote under the S\#
        kyDNS prefix and that regdns cannot resolve.","responses":{"200":{"description":"The keys and the reason each \#
        is skipped","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":[\#
        "skipped"],"properties":{"skipped":{"type":"array","items":{"type":"object","additionalProperties":false,"requ\#
        ired":["key","reason"],"properties":{"key":{"type":"string"},"reason":{"type":"string"}}}}}}}}},"301":{"$ref":\#
        "#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compone\#
        nts/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/resp\#
        onses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentT\#
        ype"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431"\#
        :{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1\#
        /instances/{id}/checks/{check}":{"parameters":[{"$ref":"#/components/parameters/id"},{"name":"check","in":"pat\#
        h","required":true,"description":"Check ID","schema":{"type":"string","minLength":1},"example":"ttl"}],"put":{\#
        "operationId":"ReportCheck","tags":["health"],"summary":"Report the state of a TTL check","description":"The c\#
        heck turns critical if the next report does not arrive within its TTL. A report does not renew the lease.","re\#
        questBody":{"required":false,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/CheckReport\#
        "}}}},"responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnl\#
        y"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"40\#
        3":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"\#
        #/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/\#
        responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Content\#
        Type"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431\#
        ":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v\#
        1/instances/{id}/drain":{"parameters":[{"$ref":"#/components/parameters/id"}],"put":{"operationId":"DrainInsta\#
        nce","tags":["health"],"summary":"Drain an instance","description":"Takes an instance from any API or source o\#
        ut of service. The drain survives re-registration, and lasts until it is deleted or the instance has been abse\#
        nt for 24 hours.","requestBody":{"required":false,"content":{"application/json":{"schema":{"$ref":"#/component\#
        s/schemas/DrainRequest"}}}},"responses":{"200":{"$ref":"#/components/responses/Drained"},"301":{"$ref":"#/comp\#
        onents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/res\#
        ponses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSl\#
        ow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$re\#
        f":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/comp\#
        onents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/resp\#
        onses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"UndrainInst\#
        ance","tags":["health"],"summary":"End the drain of an instance","description":"Returns 409 if only the drain \#
        of its host applies to the instance.","responses":{"200":{"$ref":"#/components/responses/Undrained"},"301":{"$\#
        ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/co\#
        mponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components\#
        /responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Go\#
        ne"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417"\#
        :{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#\#
        /components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/hosts/{add\#
        ress}/drain":{"parameters":[{"name":"address","in":"path","required":true,"description":"The IP address or hos\#
        t name in the endpoints of the instances","schema":{"type":"string","minLength":1,"maxLength":253},"example":"\#
        10.0.0.9"}],"put":{"operationId":"DrainHost","tags":["health"],"summary":"Drain all current and future instanc\#
        es on a host","requestBody":{"required":false,"content":{"application/json":{"schema":{"$ref":"#/components/sc\#
        hemas/DrainRequest"}}}},"responses":{"200":{"$ref":"#/components/responses/Drained"},"301":{"$ref":"#/componen\#
        ts/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/respons\#
        es/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref\#
        ":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/co\#
        mponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/r\#
        esponses/Unavailable"}}},"delete":{"operationId":"UndrainHost","tags":["health"],"summary":"End the drain of a\#
         host","responses":{"200":{"$ref":"#/components/responses/Undrained"},"301":{"$ref":"#/components/responses/HT\#
        TPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized\#
        "},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$r\#
        ef":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compon\#
        ents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/re\#
        sponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Un\#
        available"}}}},"/api/v1/drains":{"get":{"operationId":"ListDrains","tags":["health"],"summary":"List the drain\#
        s of instances and hosts","responses":{"200":{"description":"The drains, including those of instances that are\#
         no longer registered","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"\#
        required":["drains"],"properties":{"drains":{"type":"array","items":{"$ref":"#/components/schemas/Drain"}}}}}}\#
        },"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"\#
        $ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}}},"/api/v1/policies":{"get":{"operationId":"ListPolicies","tags":["policies"],"summary":"List routing po\#
        licies","responses":{"200":{"description":"The policies","content":{"application/json":{"schema":{"type":"obje\#
        ct","additionalProperties":false,"required":["policies"],"properties":{"policies":{"type":"array","items":{"$r\#
        ef":"#/components/schemas/Policy"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/co\#
        mponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/component\#
        s/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/T\#
        ooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"\#
        },"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"\#
        $ref":"#/components/responses/Unavailable"}}}},"/api/v1/policies/{service}":{"parameters":[{"name":"service","\#
        in":"path","required":true,"description":"Service name, in any case","schema":{"type":"string","minLength":1,"\#
        maxLength":128},"example":"web"}],"get":{"operationId":"GetPolicy","tags":["policies"],"summary":"Get the rout\#
        ing policy of a service","responses":{"200":{"description":"The policy","content":{"application/json":{"schema\#
        ":{"$ref":"#/components/schemas/Policy"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#\#
        /components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/compon\#
        ents/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/respons\#
        es/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType\#
        "},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"\#
        $ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"oper\#
        ationId":"SetPolicy","tags":["policies"],"summary":"Create or replace the routing policy of a service","reques\#
        tBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Policy"}}}},"res\#
        ponses":{"200":{"description":"The policy","content":{"application/json":{"schema":{"$ref":"#/components/schem\#
        as/Policy"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malform\#
        ed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{\#
        "$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/com\#
        ponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/re\#
        sponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Hea\#
        dTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"DeletePolicy","tags"\#
        :["policies"],"summary":"Delete the routing policy of a service","responses":{"200":{"$ref":"#/components/resp\#
        onses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed\#
        "},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404"\#
        :{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/c\#
        omponents/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/res\#
        ponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/\#
        TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailabl\#
        e"}}}},"/api/v1/records":{"get":{"operationId":"ListRecords","tags":["records"],"summary":"List dynamic record\#
        s","description":"Lists the records that dynamic updates have added, ordered by name with its labels read from\#
         the root. A page has at most 1,000 records and about 4 MiB.","parameters":[{"name":"name","in":"query","descr\#
        iption":"List only the records at exactly this name","schema":{"type":"string"},"example":"laptop.skydns.local\#
        "},{"name":"after","in":"query","description":"The value of next in the previous page","schema":{"type":"strin\#
        g"}}],"responses":{"200":{"description":"One page of records","content":{"application/json":{"schema":{"type":\#
        "object","additionalProperties":false,"required":["records"],"properties":{"records":{"type":"array","items":{\#
        "$ref":"#/components/schemas/DynamicRecord"}},"next":{"type":"string","description":"Present if there is anoth\#
        er page. Pass it as after"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components\#
        /responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respon\#
        ses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"}\#
        ,"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":\#
        {"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#\#
        /components/responses/Unavailable"}}}},"/api/v1/lookup":{"get":{"operationId":"Lookup","tags":["lookup"],"summ\#
        ary":"Resolve a name and explain the result","description":"Returns the response that a DNS client of your nam\#
        espace would get over TCP, with an explanation. The text of each reason is for people and may change; programs\#
         should use its what field.","parameters":[{"name":"name","in":"query","required":true,"description":"A domain\#
         name, or an IP address for a reverse lookup","schema":{"type":"string","maxLength":253,"pattern":"^(\\.|([^.\\#
        \\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\#
        \\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\\.?)$"},"example":"web.skydns.local"},{"name":"type","in":"query","descrip\#
        tion":"Record type; the default is A, or PTR for an IP address","schema":{"type":"string","pattern":"^([Aa]|[A\#
        a]6|[Aa][Aa][Aa][Aa]|[Aa][Ff][Ss][Dd][Bb]|[Aa][Mm][Tt][Rr][Ee][Ll][Aa][Yy]|[Aa][Nn][Yy]|[Aa][Pp][Ll]|[Aa][Tt][\#
        Mm][Aa]|[Aa][Vv][Cc]|[Aa][Xx][Ff][Rr]|[Bb][Rr][Ii][Dd]|[Cc][Aa][Aa]|[Cc][Dd][Nn][Ss][Kk][Ee][Yy]|[Cc][Dd][Ss]|\#
        [Cc][Ee][Rr][Tt]|[Cc][Nn][Aa][Mm][Ee]|[Cc][Ss][Yy][Nn][Cc]|[Dd][Hh][Cc][Ii][Dd]|[Dd][Nn][Aa][Mm][Ee]|[Dd][Nn][\#
        Ss][Kk][Ee][Yy]|[Dd][Oo][Aa]|[Dd][Ss]|[Dd][Ss][Yy][Nn][Cc]|[Ee][Ii][Dd]|[Ee][Uu][Ii]48|[Ee][Uu][Ii]64|[Gg][Ii]\#
        [Dd]|[Gg][Pp][Oo][Ss]|[Hh][Hh][Ii][Tt]|[Hh][Ii][Nn][Ff][Oo]|[Hh][Ii][Pp]|[Hh][Tt][Tt][Pp][Ss]|[Ii][Pp][Ss][Ee]\#
        [Cc][Kk][Ee][Yy]|[Ii][Ss][Dd][Nn]|[Ii][Xx][Ff][Rr]|[Kk][Ee][Yy]|[Kk][Xx]|[Ll]32|[Ll]64|[Ll][Oo][Cc]|[Ll][Pp]|[\#
        Mm][Aa][Ii][Ll][Aa]|[Mm][Aa][Ii][Ll][Bb]|[Mm][Bb]|[Mm][Dd]|[Mm][Ff]|[Mm][Gg]|[Mm][Ii][Nn][Ff][Oo]|[Mm][Rr]|[Mm\#
        ][Xx]|[Nn][Aa][Pp][Tt][Rr]|[Nn][Ii][Dd]|[Nn][Ii][Mm][Ll][Oo][Cc]|[Nn][Ii][Nn][Ff][Oo]|[Nn][Ss]|[Nn][Ss][Aa][Pp\#
        ]|[Nn][Ss][Aa][Pp]-[Pp][Tt][Rr]|[Nn][Ss][Ee][Cc]|[Nn][Ss][Ee][Cc]3|[Nn][Ss][Ee][Cc]3[Pp][Aa][Rr][Aa][Mm]|[Nn][\#
        Uu][Ll][Ll]|[Nn][Xx][Nn][Aa][Mm][Ee]|[Nn][Xx][Tt]|[Oo][Pp][Ee][Nn][Pp][Gg][Pp][Kk][Ee][Yy]|[Oo][Pp][Tt]|[Pp][T\#
        t][Rr]|[Pp][Xx]|[Rr][Ee][Ss][Ii][Nn][Ff][Oo]|[Rr][Kk][Ee][Yy]|[Rr][Pp]|[Rr][Rr][Ss][Ii][Gg]|[Rr][Tt]|[Ss][Ii][\#
        Gg]|[Ss][Ii][Nn][Kk]|[Ss][Mm][Ii][Mm][Ee][Aa]|[Ss][Oo][Aa]|[Ss][Pp][Ff]|[Ss][Rr][Vv]|[Ss][Ss][Hh][Ff][Pp]|[Ss]\#
        [Vv][Cc][Bb]|[Tt][Aa][Ll][Ii][Nn][Kk]|[Tt][Kk][Ee][Yy]|[Tt][Ll][Ss][Aa]|[Tt][Ss][Ii][Gg]|[Tt][Xx][Tt]|[Uu][Ii]\#
        [Dd]|[Uu][Ii][Nn][Ff][Oo]|[Uu][Nn][Ss][Pp][Ee][Cc]|[Uu][Rr][Ii]|[Ww][Aa][Ll][Ll][Ee][Tt]|[Ww][Kk][Ss]|[Xx]25|[\#
        Zz][Oo][Nn][Ee][Mm][Dd]|[*]|[Tt][Yy][Pp][Ee](0|[1-9][0-9]{0,3}|[1-5][0-9]{4}))$"},"example":"SRV"}],"responses\#
        ":{"200":{"description":"The DNS response and its explanation","content":{"application/json":{"schema":{"$ref"\#
        :"#/components/schemas/Answer"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/componen\#
        ts/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/resp\#
        onses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}}},"/api/v1/definitions":{"get":{"operationId":"ListDefinitions","tags":\#
        ["definitions"],"summary":"List definitions","parameters":[{"name":"after","in":"query","description":"Start a\#
        fter this service name","schema":{"type":"string"}}],"responses":{"200":{"description":"Definitions by service\#
         name. If there are more, pass next as the after parameter","content":{"application/json":{"schema":{"type":"o\#
        bject","additionalProperties":false,"required":["definitions"],"properties":{"definitions":{"type":"object","a\#
        dditionalProperties":{"$ref":"#/components/schemas/Definition"}},"next":{"type":"string"}}}}}},"301":{"$ref":"\#
        #/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/componen\#
        ts/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTy\#
        pe"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":\#
        {"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/\#
        definitions/{service}":{"parameters":[{"name":"service","in":"path","required":true,"description":"Service nam\#
        e","schema":{"type":"string","minLength":1,"maxLength":64},"example":"web"}],"get":{"operationId":"GetDefiniti\#
        on","tags":["definitions"],"summary":"Get the definition of a service","responses":{"200":{"description":"The \#
        definition, exactly as it was stored","content":{"application/json":{"schema":{"$ref":"#/components/schemas/De\#
        finition"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malforme\#
        d"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404\#
        ":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components\#
        /responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"Define","tags":["def\#
        initions"],"summary":"Create or replace the definition of a service","requestBody":{"required":true,"content":\#
        {"application/json":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"responses":{"200":{"$ref":"#/comp\#
        onents/responses/Defined"},"201":{"$ref":"#/components/responses/Defined"},"301":{"$ref":"#/components/respons\#
        es/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unautho\#
        rized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$\#
        ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compo\#
        nents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/r\#
        esponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/U\#
        navailable"}}},"delete":{"operationId":"Undefine","tags":["definitions"],"summary":"Delete the definition of a\#
         service","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTP\#
        SOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"}\#
        ,"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$re\#
        f":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/compone\#
        nts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadToo\#
        Long"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/export":{"get":{"operationId":"Export",\#
        "tags":["transfer"],"summary":"Export all entries of the namespace","description":"Streams the lines that regd\#
        ns export writes after its header. A complete response ends with the line {\"end\":true}.","parameters":[{"nam\#
        e":"sources","in":"query","description":"Whether to include the instances that sources discovered","schema":{"\#
        type":"string","enum":["true","false"]}}],"responses":{"200":{"description":"One JSON object per line","conten\#
        t":{"application/x-ndjson":{}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/\#
        responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respons\#
        es/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},\#
        "415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{\#
        "$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/\#
        components/responses/Unavailable"}}}},"/api/v1/import":{"post":{"operationId":"Import","tags":["transfer"],"su\#
        mmary":"Import one entry","description":"The body is one line of an export, of up to 10 MiB, for an instance, \#
        a key, a Consul node or a Consul session. It replaces the entry of the same name.","requestBody":{"required":t\#
        rue,"content":{"application/json":{"schema":{"type":"object","description":"One export entry","properties":{"i\#
        nstance":{"description":"An instance, with its other fields in details"},"key":{"description":"A key, with its\#
         value in value or value_base64"},"drain":{"description":"A drain of an instance or a host"},"policy":{"descri\#
        ption":"The name of a service, with its routing policy in value"},"record":{"description":"A DNS record from a\#
         dynamic update"},"consul_node":{"description":"A node of the Consul API"},"consul_session":{"description":"A \#
        session of the Consul API"}},"example":{"key":"/config/color","value":"blue"}}}}},"responses":{"200":{"$ref":"\#
        #/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410"\#
        :{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compo\#
        nents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/r\#
        esponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/U\#
        navailable"}}}},"/api/v1/backup":{"get":{"operationId":"Backup","tags":["transfer"],"summary":"Stream a backup\#
         of the permanent entries","description":"The response is the file that regdns backup writes. It covers all na\#
        mespaces with the operator token or on a server without authentication, and otherwise the client's own namespa\#
        ce. A complete response ends with a line that has the entry count and the SHA-256 of all previous lines.","par\#
        ameters":[{"name":"ns","in":"query","description":"Back up only this namespace","schema":{"type":"string","min\#
        Length":1,"maxLength":1024,"pattern":"^[^\\x00-\\x1f\\x7f]+$"},"example":"default"}],"responses":{"200":{"desc\#
        ription":"One JSON object per line","content":{"application/x-ndjson":{}}},"301":{"$ref":"#/components/respons\#
        es/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unautho\#
        rized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413"\#
        :{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/restore":{"post":{"o\#
        perationId":"Restore","tags":["transfer"],"summary":"Restore or prune a batch of permanent entries","descripti\#
        on":"Each operation is applied separately and has its own result. Leased and discovered instances and locked k\#
        eys are skipped. The body may be up to 16 MiB. A namespace other than the client's own requires the operator t\#
        oken.","parameters":[{"name":"ns","in":"query","description":"Namespace to write to; the default is the client\#
        's own","schema":{"type":"string","minLength":1,"maxLength":1024,"pattern":"^[^\\x00-\\x1f\\x7f]+$"},"example"\#
        :"default"},{"name":"dry_run","in":"query","description":"Whether to only validate the operations","schema":{"\#
        type":"string","enum":["true","false"]}}],"requestBody":{"required":true,"content":{"application/json":{"schem\#
        a":{"type":"object","description":"A batch of operations","required":["operations"],"properties":{"operations"\#
        :{"type":"array","maxItems":256,"description":"Each is an object with either put, an entry line of a backup as\#
         a string, or delete, an object with the entry's kind and its Base64-encoded name and instance ID (name, insta\#
        nce)","items":{"type":"object"}}},"example":{"operations":[{"put":"{\"key\":\"/config/color\",\"value\":\"blue\#
        \"}"}]}}}}},"responses":{"200":{"description":"One result for each operation, in order","content":{"applicatio\#
        n/json":{"schema":{"type":"object","required":["results"],"properties":{"results":{"type":"array","items":{"ty\#
        pe":"object","required":["status"],"properties":{"status":{"type":"string","enum":["ok","skipped","failed"]},"\#
        reason":{"type":"string","description":"Why the operation was skipped or failed, or a warning"}}}}}}}}},"301":\#
        {"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#\#
        /components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/compone\#
        nts/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/\#
        ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},\#
        "/uptime":{"get":{"operationId":"Uptime","tags":["operations"],"summary":"Get uptime, load averages and build \#
        information","security":[],"responses":{"200":{"description":"The health report in Amalgam8's format","content\#
        ":{"application/json":{"schema":{"$ref":"#/components/schemas/Uptime"}}}},"400":{"$ref":"#/components/response\#
        s/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$r\#
        ef":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/healthz":{"\#
        get":{"operationId":"Health","tags":["operations"],"summary":"Check liveness","description":"A 503 response li\#
        sts the components that are stalled; restart the server.","security":[],"responses":{"200":{"description":"The\#
         server is alive; the other fields describe its configuration","content":{"application/json":{"schema":{"type"\#
        :"object","required":["status","node"],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"add\#
        itionalProperties":{"type":"string"}}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/co\#
        mponents/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/resp\#
        onses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadT\#
        ooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"HealthHead","tags":["ope\#
        rations"],"summary":"Same as GET, without a response body","description":"A 503 response lists the components \#
        that are stalled; restart the server.","security":[],"responses":{"200":{"description":"The server is alive; t\#
        he other fields describe its configuration","content":{"application/json":{"schema":{"type":"object","required\#
        ":["status","node"],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"additionalProperties":\#
        {"type":"string"}}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/\#
        Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"41\#
        7":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$r\#
        ef":"#/components/responses/Unavailable"}}}},"/readyz":{"get":{"operationId":"Ready","tags":["operations"],"su\#
        mmary":"Check readiness","description":"A 503 response lists the reasons why the server is not ready.","securi\#
        ty":[],"responses":{"200":{"description":"The server is ready","content":{"application/json":{"schema":{"$ref"\#
        :"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/compo\#
        nents/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/respons\#
        es/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooL\#
        ong"},"503":{"description":"The server is not ready, or is stalled","content":{"application/json":{"schema":{"\#
        anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/components/schemas/Error"}]}}}}}},"head":{"operat\#
        ionId":"ReadyHead","tags":["operations"],"summary":"Same as GET, without a response body","description":"A 503\#
         response lists the reasons why the server is not ready.","security":[],"responses":{"200":{"description":"The\#
         server is ready","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{\#
        "$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/c\#
        omponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/resp\#
        onses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"The server is not\#
         ready, or is stalled","content":{"application/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readine\#
        ss"},{"$ref":"#/components/schemas/Error"}]}}}}}}},"/metrics":{"get":{"operationId":"Metrics","tags":["operati\#
        ons"],"summary":"Get Prometheus metrics","security":[{},{"operators":[]}],"responses":{"200":{"description":"M\#
        etrics in the Prometheus text format","content":{"text/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/\#
        components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components\#
        /responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/re\#
        sponses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conten\#
        tType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"43\#
        1":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":\#
        {"operationId":"MetricsHead","tags":["operations"],"summary":"Same as GET, without a response body","security"\#
        :[{},{"operators":[]}],"responses":{"200":{"description":"Metrics in the Prometheus text format","content":{"t\#
        ext/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/c\#
        omponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/componen\#
        ts/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/respo\#
        nses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexp\#
        ected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"5\#
        03":{"$ref":"#/components/responses/Unavailable"}}}},"/openapi.json":{"get":{"operationId":"Description","tags\#
        ":["operations"],"summary":"Get this OpenAPI document","security":[],"parameters":[{"name":"If-None-Match","in\#
        ":"header","description":"ETag of a cached copy","schema":{"type":"string"}}],"responses":{"200":{"description\#
        ":"The OpenAPI document","headers":{"ETag":{"required":true,"description":"Changes whenever the document chang\#
        es","schema":{"type":"string"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"304":{"descript\#
        ion":"The cached copy is current"},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/componen\#
        ts/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/\#
        TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong\#
        "},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"DescriptionHead","tags":["oper\#
        ations"],"summary":"Same as GET, without a response body","security":[],"parameters":[{"name":"If-None-Match",\#
        "in":"header","description":"ETag of a cached copy","schema":{"type":"string"}}],"responses":{"200":{"descript\#
        ion":"The OpenAPI document","headers":{"ETag":{"required":true,"description":"Changes whenever the document ch\#
        anges","schema":{"type":"string"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"304":{"descr\#
        iption":"The cached copy is current"},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/compo\#
        nents/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/respons\#
        es/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooL\#
        ong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/status":{"get":{"operationId":"Status","\#
        tags":["operations"],"summary":"Get the status of this node","security":[{},{"operators":[]}],"responses":{"20\#
        0":{"description":"Counts, configuration, problems and warnings","content":{"application/json":{"schema":{"$re\#
        f":"#/components/schemas/Status"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compon\#
        ents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/re\#
        sponses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/\#
        TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{\#
        "$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cache":{"delete":{"operationId":"FlushCache","tags":[\#
        "operations"],"summary":"Flush the forwarding cache","description":"Removes cached upstream responses and fail\#
        ures from this node. Other nodes have their own caches.","security":[{},{"operators":[]}],"parameters":[{"name\#
        ":"name","in":"query","description":"Flush only this name, the names below it and aliases to them. An IP addre\#
        ss means its reverse name","schema":{"type":"string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\#
        \[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\\#
        25[0-5]){1,63})*\\.?)$"},"example":"example.com"}],"responses":{"200":{"description":"The responses were remov
        """#
}
