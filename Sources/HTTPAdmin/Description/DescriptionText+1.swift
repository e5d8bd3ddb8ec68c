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
        ame ID. Without instance_id, the ID is derived from the service name and endpoint.","requestBody":{"required":\#
        true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Registration"}}}},"responses":{"201\#
        ":{"description":"The instance is registered","headers":{"Location":{"description":"URL of the instance","sche\#
        ma":{"type":"string"}}},"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Registered"}}},"\#
        links":{"renew":{"operationId":"Renew","parameters":{"id":"$response.body#/id"}},"get":{"operationId":"GetInst\#
        ance","parameters":{"id":"$response.body#/id"}},"deregister":{"operationId":"Deregister","parameters":{"id":"$\#
        response.body#/id"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses\#
        /Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"}\#
        ,"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref\#
        ":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/compo\#
        nents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/respo\#
        nses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id}":{"parameter\#
        s":[{"$ref":"#/components/parameters/id"}],"get":{"operationId":"GetInstance","tags":["instances"],"summary":"\#
        Get an instance","parameters":[{"$ref":"#/components/parameters/fields"}],"responses":{"200":{"description":"T\#
        he instance","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Instance"}}}},"301":{"$ref"\#
        :"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compon\#
        ents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/res\#
        ponses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLon\#
        g"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"42\#
        9":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref"\#
        :"#/components/responses/Unavailable"}}},"put":{"operationId":"Update","tags":["instances"],"summary":"Replace\#
         an instance","description":"If the body has an instance_id, it must match the ID in the path.","requestBody":\#
        {"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Update"}}}},"responses"\#
        :{"200":{"description":"The instance is replaced and its lease restarts","content":{"application/json":{"schem\#
        a":{"$ref":"#/components/schemas/Registered"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$re\#
        f":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/c\#
        omponents/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/respons\#
        es/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"41\#
        5":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$r\#
        ef":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/com\#
        ponents/responses/Unavailable"}}},"delete":{"operationId":"Deregister","tags":["instances"],"summary":"Deregis\#
        ter an instance","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/respons\#
        es/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unautho\#
        rized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409"\#
        :{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/comp\#
        onents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/res\#
        ponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Head\#
        TooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id}/heartbeat":{"paramete\#
        rs":[{"$ref":"#/components/parameters/id"}],"put":{"operationId":"Renew","tags":["instances"],"summary":"Renew\#
         the lease of an instance","description":"After a 410 response, register the instance again.","responses":{"20\#
        0":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/c\#
        omponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/componen\#
        ts/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/\#
        Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":\#
        {"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref"\#
        :"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compon\#
        ents/responses/Unavailable"}}}},"/api/v1/heartbeats":{"post":{"operationId":"RenewMany","tags":["instances"],"\#
        summary":"Renew the leases of many instances","description":"Renews up to 1,000 leases in one request. Unknown\#
         IDs are listed in the response and do not affect the others. The request is safe to retry after a 503.","requ\#
        estBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["ids"],"propert\#
        ies":{"ids":{"type":"array","maxItems":1000,"items":{"type":["string","null"]},"description":"Instance IDs"}}}\#
        ,"example":{"ids":["web-1","web-2"]}}}},"responses":{"200":{"description":"All existing instances are renewed"\#
        ,"content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["renewed","\#
        gone"],"properties":{"renewed":{"type":"integer","description":"Number of renewed leases"},"gone":{"type":"arr\#
        ay","items":{"type":"string"},"description":"IDs that no longer exist and must be registered again"}}}}}},"301\#
        ":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":\#
        "#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/compo\#
        nents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/response\#
        s/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMa\#
        ny"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}\#
        },"/api/v1/services":{"get":{"operationId":"ListServices","tags":["services"],"summary":"List the names of all\#
         services","responses":{"200":{"description":"The service names","content":{"application/json":{"schema":{"typ\#
        e":"object","additionalProperties":false,"required":["services"],"properties":{"services":{"type":"array","ite\#
        ms":{"type":"string"}},"dns_names":{"type":"object","description":"DNS names of the services whose DNS name di\#
        ffers from the registered name","additionalProperties":{"$ref":"#/components/schemas/Names"}}}}}}},"301":{"$re\#
        f":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/comp\#
        onents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/r\#
        esponses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conte\#
        ntType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"4\#
        31":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api\#
        /v1/services/{name}":{"get":{"operationId":"ListServiceInstances","tags":["services"],"summary":"List the inst\#
        ances of a service","parameters":[{"name":"name","in":"path","required":true,"description":"Service name","sch\#
        ema":{"type":"string","minLength":1},"example":"web"}],"responses":{"200":{"description":"All instances of the\#
         service, in any status","content":{"application/json":{"schema":{"type":"object","additionalProperties":false\#
        ,"required":["service_name","instances"],"properties":{"service_name":{"type":"string"},"instances":{"type":"a\#
        rray","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"}\#
        ,"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":\#
        {"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/c\#
        omponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/resp\#
        onses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/T\#
        ooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable\#
        "}}}},"/api/v1/events":{"get":{"operationId":"Events","tags":["services"],"summary":"Watch for changes","descr\#
        iption":"Streams server-sent events. The first is ready; registered, updated, deregistered and expired events \#
        follow, each with the instance and the revision. A compacted event means that changes were missed, so list the\#
         instances again. A change of health is an updated event; if the state changed, its transition field has the s\#
        tates from and to. An idle stream carries a comment at least every 15 seconds.","parameters":[{"name":"service\#
        _name","in":"query","description":"Filter by service name","schema":{"type":"string"}},{"name":"Last-Event-ID"\#
        ,"in":"header","description":"Resume after this revision","schema":{"type":"string","pattern":"^[0-9]{0,18}$"}\#
        }],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/responses/HTTPSOnly\#
        "},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403\#
        ":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components\#
        /responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/skipped":{"get":{"operationId":"\#
        ListSkipped","tags":["services"],"summary":"List keys that are not valid service records","description":"These\#
         are values that etcd clients wrote under the SkyDNS prefix and that regdns cannot resolve.","responses":{"200\#
        ":{"description":"The keys and the reason each is skipped","content":{"application/json":{"schema":{"type":"ob\#
        ject","additionalProperties":false,"required":["skipped"],"properties":{"skipped":{"type":"array","items":{"ty\#
        pe":"object","additionalProperties":false,"required":["key","reason"],"properties":{"key":{"type":"string"},"r\#
        eason":{"type":"string"}}}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components\#
        /responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respon\#
        ses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"}\#
        ,"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":\#
        {"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#\#
        /components/responses/Unavailable"}}}},"/api/v1/instances/{id}/checks/{check}":{"parameters":[{"$ref":"#/compo\#
        nents/parameters/id"},{"name":"check","in":"path","required":true,"description":"Check ID","schema":{"type":"s\#
        tring","minLength":1},"example":"ttl"}],"put":{"operationId":"ReportCheck","tags":["health"],"summary":"Report\#
         the state of a TTL check","description":"The check turns critical if the next report does not arrive within i\#
        ts TTL. A report does not renew the lease.","requestBody":{"required":false,"content":{"application/json":{"sc\#
        hema":{"$ref":"#/components/schemas/CheckReport"}}}},"responses":{"200":{"$ref":"#/components/responses/Done"}\#
        ,"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$\#
        ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/\#
        components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/re\#
        sponses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"\#
        },"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429"\#
        :{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"\#
        #/components/responses/Unavailable"}}}},"/api/v1/instances/{id}/drain":{"parameters":[{"$ref":"#/components/pa\#
        rameters/id"}],"put":{"operationId":"DrainInstance","tags":["health"],"summary":"Drain an instance","descripti\#
        on":"Takes an instance from any API or source out of service. The drain survives re-registration, and lasts un\#
        til it is deleted or the instance has been absent for 24 hours.","requestBody":{"required":false,"content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/DrainRequest"}}}},"responses":{"200":{"$ref":"#/compo\#
        nents/responses/Drained"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respon\#
        ses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Ful\#
        l"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$\#
        ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/component\#
        s/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respo\#
        nses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unava\#
        ilable"}}},"delete":{"operationId":"UndrainInstance","tags":["health"],"summary":"End the drain of an instance\#
        ","description":"Returns 409 if only the drain of its host applies to the instance.","responses":{"200":{"$ref\#
        ":"#/components/responses/Undrained"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compo\#
        nents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/r\#
        esponses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conf\#
        lict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$r\#
        ef":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/\#
        components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components\#
        /responses/Unavailable"}}}},"/api/v1/hosts/{address}/drain":{"parameters":[{"name":"address","in":"path","requ\#
        ired":true,"description":"The IP address or host name in the endpoints of the instances","schema":{"type":"str\#
        ing","minLength":1,"maxLength":253},"example":"10.0.0.9"}],"put":{"operationId":"DrainHost","tags":["health"],\#
        "summary":"Drain all current and future instances on a host","requestBody":{"required":false,"content":{"appli\#
        cation/json":{"schema":{"$ref":"#/components/schemas/DrainRequest"}}}},"responses":{"200":{"$ref":"#/component\#
        s/responses/Drained"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/\#
        Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},\#
        "408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref"\#
        :"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/compon\#
        ents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/respon\#
        ses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"UndrainHost",\#
        "tags":["health"],"summary":"End the drain of a host","responses":{"200":{"$ref":"#/components/responses/Undra\#
        ined"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"40\#
        1":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$re\#
        f":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/compone\#
        nts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadToo\#
        Long"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/drains":{"get":{"operationId":"ListDrai\#
        ns","tags":["health"],"summary":"List the drains of instances and hosts","responses":{"200":{"description":"Th\#
        e drains, including those of instances that are no longer registered","content":{"application/json":{"schema":\#
        {"type":"object","additionalProperties":false,"required":["drains"],"properties":{"drains":{"type":"array","it\#
        ems":{"$ref":"#/components/schemas/Drain"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$re\#
        f":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/c\#
        omponents/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/res\#
        ponses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Une\#
        xpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},\#
        "503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/policies":{"get":{"operationId":"ListPolicies"\#
        ,"tags":["policies"],"summary":"List routing policies","responses":{"200":{"description":"The policies","conte\#
        nt":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["policies"],"prope\#
        rties":{"policies":{"type":"array","items":{"$ref":"#/components/schemas/Policy"}}}}}}},"301":{"$ref":"#/compo\#
        nents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/resp\#
        onses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/To\#
        oSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"4\#
        17":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref"\#
        :"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/policie\#
        s/{service}":{"parameters":[{"name":"service","in":"path","required":true,"description":"Service name, in any \#
        case","schema":{"type":"string","minLength":1,"maxLength":128},"example":"web"}],"get":{"operationId":"GetPoli\#
        cy","tags":["policies"],"summary":"Get the routing policy of a service","responses":{"200":{"description":"The\#
         policy","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Policy"}}}},"301":{"$ref":"#/co\#
        mponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/r\#
        esponses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses\#
        /NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"4\#
        15":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$\#
        ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/co\#
        mponents/responses/Unavailable"}}},"put":{"operationId":"SetPolicy","tags":["policies"],"summary":"Create or r\#
        eplace the routing policy of a service","requestBody":{"required":true,"content":{"application/json":{"schema"\#
        :{"$ref":"#/components/schemas/Policy"}}}},"responses":{"200":{"description":"The policy","content":{"applicat\#
        ion/json":{"schema":{"$ref":"#/components/schemas/Policy"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"\#
        },"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403"\#
        :{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compo\#
        nents/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respons\#
        es/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooM\#
        any"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}\#
        },"delete":{"operationId":"DeletePolicy","tags":["policies"],"summary":"Delete the routing policy of a service\#
        ","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},\#
        "400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{\#
        "$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/co\#
        mponents/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/resp\#
        onses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unex\#
        pected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"\#
        503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/records":{"get":{"operationId":"ListRecords","t\#
        ags":["records"],"summary":"List dynamic records","description":"Lists the records that dynamic updates have a\#
        dded, ordered by name with its labels read from the root. A page has at most 1,000 records and about 4 MiB.","\#
        parameters":[{"name":"name","in":"query","description":"List only the records at exactly this name","schema":{\#
        "type":"string"},"example":"laptop.skydns.local"},{"name":"after","in":"query","description":"The value of nex\#
        t in the previous page","schema":{"type":"string"}}],"responses":{"200":{"description":"One page of records","\#
        content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["records"],"p\#
        roperties":{"records":{"type":"array","items":{"$ref":"#/components/schemas/DynamicRecord"}},"next":{"type":"s\#
        tring","description":"Present if there is another page. Pass it as after"}}}}}},"301":{"$ref":"#/components/re\#
        sponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Un\#
        authorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},\#
        "413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$r\#
        ef":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/comp\#
        onents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/lookup":{"get":\#
        {"operationId":"Lookup","tags":["lookup"],"summary":"Resolve a name and explain the result","description":"Ret\#
        urns the response that a DNS client of your namespace would get over TCP, with an explanation. The text of eac\#
        h reason is for people and may change; programs should use its what field.","parameters":[{"name":"name","in":\#
        "query","required":true,"description":"A domain name, or an IP address for a reverse lookup","schema":{"type":\#
        "string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1\#
        ,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\\.?)$"},"example":"web.skyd\#
        ns.local"},{"name":"type","in":"query","description":"Record type; the default is A, or PTR for an IP address"\#
        ,"schema":{"type":"string","pattern":"^([Aa]|[Aa]6|[Aa][Aa][Aa][Aa]|[Aa][Ff][Ss][Dd][Bb]|[Aa][Mm][Tt][Rr][Ee][\#
        Ll][Aa][Yy]|[Aa][Nn][Yy]|[Aa][Pp][Ll]|[Aa][Tt][Mm][Aa]|[Aa][Vv][Cc]|[Aa][Xx][Ff][Rr]|[Bb][Rr][Ii][Dd]|[Cc][Aa]\#
        [Aa]|[Cc][Dd][Nn][Ss][Kk][Ee][Yy]|[Cc][Dd][Ss]|[Cc][Ee][Rr][Tt]|[Cc][Nn][Aa][Mm][Ee]|[Cc][Ss][Yy][Nn][Cc]|[Dd]\#
        [Hh][Cc][Ii][Dd]|[Dd][Nn][Aa][Mm][Ee]|[Dd][Nn][Ss][Kk][Ee][Yy]|[Dd][Oo][Aa]|[Dd][Ss]|[Dd][Ss][Yy][Nn][Cc]|[Ee]\#
        [Ii][Dd]|[Ee][Uu][Ii]48|[Ee][Uu][Ii]64|[Gg][Ii][Dd]|[Gg][Pp][Oo][Ss]|[Hh][Hh][Ii][Tt]|[Hh][Ii][Nn][Ff][Oo]|[Hh\#
        ][Ii][Pp]|[Hh][Tt][Tt][Pp][Ss]|[Ii][Pp][Ss][Ee][Cc][Kk][Ee][Yy]|[Ii][Ss][Dd][Nn]|[Ii][Xx][Ff][Rr]|[Kk][Ee][Yy]\#
        |[Kk][Xx]|[Ll]32|[Ll]64|[Ll][Oo][Cc]|[Ll][Pp]|[Mm][Aa][Ii][Ll][Aa]|[Mm][Aa][Ii][Ll][Bb]|[Mm][Bb]|[Mm][Dd]|[Mm]\#
        [Ff]|[Mm][Gg]|[Mm][Ii][Nn][Ff][Oo]|[Mm][Rr]|[Mm][Xx]|[Nn][Aa][Pp][Tt][Rr]|[Nn][Ii][Dd]|[Nn][Ii][Mm][Ll][Oo][Cc\#
        ]|[Nn][Ii][Nn][Ff][Oo]|[Nn][Ss]|[Nn][Ss][Aa][Pp]|[Nn][Ss][Aa][Pp]-[Pp][Tt][Rr]|[Nn][Ss][Ee][Cc]|[Nn][Ss][Ee][C\#
        c]3|[Nn][Ss][Ee][Cc]3[Pp][Aa][Rr][Aa][Mm]|[Nn][Uu][Ll][Ll]|[Nn][Xx][Nn][Aa][Mm][Ee]|[Nn][Xx][Tt]|[Oo][Pp][Ee][\#
        Nn][Pp][Gg][Pp][Kk][Ee][Yy]|[Oo][Pp][Tt]|[Pp][Tt][Rr]|[Pp][Xx]|[Rr][Ee][Ss][Ii][Nn][Ff][Oo]|[Rr][Kk][Ee][Yy]|[\#
        Rr][Pp]|[Rr][Rr][Ss][Ii][Gg]|[Rr][Tt]|[Ss][Ii][Gg]|[Ss][Ii][Nn][Kk]|[Ss][Mm][Ii][Mm][Ee][Aa]|[Ss][Oo][Aa]|[Ss]\#
        [Pp][Ff]|[Ss][Rr][Vv]|[Ss][Ss][Hh][Ff][Pp]|[Ss][Vv][Cc][Bb]|[Tt][Aa][Ll][Ii][Nn][Kk]|[Tt][Kk][Ee][Yy]|[Tt][Ll]\#
        [Ss][Aa]|[Tt][Ss][Ii][Gg]|[Tt][Xx][Tt]|[Uu][Ii][Dd]|[Uu][Ii][Nn][Ff][Oo]|[Uu][Nn][Ss][Pp][Ee][Cc]|[Uu][Rr][Ii]\#
        |[Ww][Aa][Ll][Ll][Ee][Tt]|[Ww][Kk][Ss]|[Xx]25|[Zz][Oo][Nn][Ee][Mm][Dd]|[*]|[Tt][Yy][Pp][Ee](0|[1-9][0-9]{0,3}|\#
        [1-5][0-9]{4}))$"},"example":"SRV"}],"responses":{"200":{"description":"The DNS response and its explanation",\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/Answer"}}}},"301":{"$ref":"#/components/\#
        responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/\#
        Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"\#
        },"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"\#
        $ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/co\#
        mponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/definitions":\#
        {"get":{"operationId":"ListDefinitions","tags":["definitions"],"summary":"List definitions","parameters":[{"na\#
        me":"after","in":"query","description":"Start after this service name","schema":{"type":"string"}}],"responses\#
        ":{"200":{"description":"Definitions by service name. If there are more, pass next as the after parameter","co\#
        ntent":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["definitions"],\#
        "properties":{"definitions":{"type":"object","additionalProperties":{"$ref":"#/components/schemas/Definition"}\#
        },"next":{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/\#
        responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respons\#
        es/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},\#
        "415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{\#
        "$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/\#
        components/responses/Unavailable"}}}},"/api/v1/definitions/{service}":{"parameters":[{"name":"service","in":"p\#
        ath","required":true,"description":"Service name","schema":{"type":"string","minLength":1,"maxLength":64},"exa\#
        mple":"web"}],"get":{"operationId":"GetDefinition","tags":["definitions"],"summary":"Get the definition of a s\#
        ervice","responses":{"200":{"description":"The definition, exactly as it was stored","content":{"application/j\#
        son":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"}\#
        ,"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":\#
        {"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/c\#
        omponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/resp\#
        onses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/T\#
        ooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable\#
        "}}},"put":{"operationId":"Define","tags":["definitions"],"summary":"Create or replace the definition of a ser\#
        vice","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Def\#
        inition"}}}},"responses":{"200":{"$ref":"#/components/responses/Defined"},"201":{"$ref":"#/components/response\#
        s/Defined"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"\#
        },"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$r\#
        ef":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/compon\#
        ents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respo\#
        nses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTo\#
        oLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"Undefine","tags":["defi\#
        nitions"],"summary":"Delete the definition of a service","responses":{"200":{"$ref":"#/components/responses/Do\#
        ne"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401"\#
        :{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref"\#
        :"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/component\#
        s/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/C\#
        ontentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"\#
        },"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"\#
        /api/v1/export":{"get":{"operationId":"Export","tags":["transfer"],"summary":"Export all entries of the namesp\#
        ace","description":"Streams the lines that regdns export writes after its header. A complete response ends wit\#
        h the line {\"end\":true}.","parameters":[{"name":"sources","in":"query","description":"Whether to include the\#
         instances that sources discovered","schema":{"type":"string","enum":["true","false"]}}],"responses":{"200":{"\#
        description":"One JSON object per line","content":{"application/x-ndjson":{}}},"301":{"$ref":"#/components/res\#
        ponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Una\#
        uthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"\#
        413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$re\#
        f":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compo\#
        nents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/import":{"post":\#
        {"operationId":"Import","tags":["transfer"],"summary":"Import one entry","description":"The body is one line o\#
        f an export, of up to 10 MiB, for an instance, a key, a Consul node or a Consul session. It replaces the entry\#
         of the same name.","requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","d\#
        escription":"One export entry","properties":{"instance":{"description":"An instance, with its other fields in \#
        details"},"key":{"description":"A key, with its value in value or value_base64"},"drain":{"description":"A dra\#
        in of an instance or a host"},"policy":{"description":"The name of a service, with its routing policy in value\#
        "},"record":{"description":"A DNS record from a dynamic update"},"consul_node":{"description":"A node of the C\#
        onsul API"},"consul_session":{"description":"A session of the Consul API"}},"example":{"key":"/config/color","\#
        value":"blue"}}}}},"responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/respo\#
        nses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unaut\#
        horized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{\#
        "$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/compon\#
        ents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respo\#
        nses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTo\#
        oLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/backup":{"get":{"operationId":"Backup"\#
        ,"tags":["transfer"],"summary":"Stream a backup of the permanent entries","description":"The response is the f\#
        ile that regdns backup writes. It covers all namespaces with the operator token or on a server without authent\#
        ication, and otherwise the client's own namespace. A complete response ends with a line that has the entry cou\#
        nt and the SHA-256 of all previous lines.","parameters":[{"name":"ns","in":"query","description":"Back up only\#
         this namespace","schema":{"type":"string","minLength":1,"maxLength":1024,"pattern":"^[^\\x00-\\x1f\\x7f]+$"},\#
        "example":"default"}],"responses":{"200":{"description":"One JSON object per line","content":{"application/x-n\#
        djson":{}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"\#
        },"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":\#
        {"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/com\#
        ponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components\#
        /responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses\#
        /Unavailable"}}}},"/api/v1/restore":{"post":{"operationId":"Restore","tags":["transfer"],"summary":"Restore or\#
         prune a batch of permanent entries","description":"Each operation is applied separately and has its own resul\#
        t. Leased and discovered instances and locked keys are skipped. The body may be up to 16 MiB. A namespace othe\#
        r than the client's own requires the operator token.","parameters":[{"name":"ns","in":"query","description":"N\#
        amespace to write to; the default is the client's own","schema":{"type":"string","minLength":1,"maxLength":102\#
        4,"pattern":"^[^\\x00-\\x1f\\x7f]+$"},"example":"default"},{"name":"dry_run","in":"query","description":"Wheth\#
        er to only validate the operations","schema":{"type":"string","enum":["true","false"]}}],"requestBody":{"requi\#
        red":true,"content":{"application/json":{"schema":{"type":"object","description":"A batch of operations","requ\#
        ired":["operations"],"properties":{"operations":{"type":"array","maxItems":256,"description":"Each is an objec\#
        t with either put, an entry line of a backup as a string, or delete, an object with the entry's kind and its B\#
        ase64-encoded name and instance ID (name, instance)","items":{"type":"object"}}},"example":{"operations":[{"pu\#
        t":"{\"key\":\"/config/color\",\"value\":\"blue\"}"}]}}}}},"responses":{"200":{"description":"One result for e\#
        ach operation, in order","content":{"application/json":{"schema":{"type":"object","required":["results"],"prop\#
        erties":{"results":{"type":"array","items":{"type":"object","required":["status"],"properties":{"status":{"typ\#
        e":"string","enum":["ok","skipped","failed"]},"reason":{"type":"string","description":"Why the operation was s\#
        kipped or failed, or a warning"}}}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/co\#
        mponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/component\#
        s/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/T\#
        ooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"\#
        },"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"\#
        $ref":"#/components/responses/Unavailable"}}}},"/uptime":{"get":{"operationId":"Uptime","tags":["operations"],\#
        "summary":"Get uptime, load averages and build information","security":[],"responses":{"200":{"description":"T\#
        he health report in Amalgam8's format","content":{"application/json":{"schema":{"$ref":"#/components/schemas/U\#
        ptime"}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},\#
        "408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":\#
        "#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/comp\#
        onents/responses/Unavailable"}}}},"/healthz":{"get":{"operationId":"Health","tags":["operations"],"summary":"C\#
        heck liveness","description":"A 503 response lists the components that are stalled; restart the server.","secu\#
        rity":[],"responses":{"200":{"description":"The server is alive; the other fields describe its configuration",\#
        "content":{"application/json":{"schema":{"type":"object","required":["status","node"],"properties":{"status":{\#
        "const":"alive"},"node":{"type":"string"}},"additionalProperties":{"type":"string"}}}}},"400":{"$ref":"#/compo\#
        nents/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpecte\#
        d"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},\#
        "head":{"operationId":"HealthHead","tags":["operations"],"summary":"Same as GET, without a response body","des\#
        cription":"A 503 response lists the components that are stalled; restart the server.","security":[],"responses\#
        ":{"200":{"description":"The server is alive; the other fields describe its configuration","content":{"applica\#
        tion/json":{"schema":{"type":"object","required":["status","node"],"properties":{"status":{"const":"alive"},"n\#
        ode":{"type":"string"}},"additionalProperties":{"type":"string"}}}}},"400":{"$ref":"#/components/responses/Mal\#
        formed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413\#
        ":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"\#
        #/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/readyz":{"get":{\#
        "operationId":"Ready","tags":["operations"],"summary":"Check readiness","description":"A 503 response lists th\#
        e reasons why the server is not ready.","security":[],"responses":{"200":{"description":"The server is ready",\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/componen\#
        ts/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/response\#
        s/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"}\#
        ,"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"The server is not ready, or is stal\#
        led","content":{"application/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/co\#
        mponents/schemas/Error"}]}}}}}},"head":{"operationId":"ReadyHead","tags":["operations"],"summary":"Same as GET\#
        , without a response body","description":"A 503 response lists the reasons why the server is not ready.","secu\#
        rity":[],"responses":{"200":{"description":"The server is ready","content":{"application/json":{"schema":{"$re\#
        f":"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/com\#
        ponents/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/respo\#
        nses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTo\#
        oLong"},"503":{"description":"The server is not ready, or is stalled","content":{"application/json":{"schema":\#
        {"anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/components/schemas/Error"}]}}}}}}},"/metrics":{\#
        "get":{"operationId":"Metrics","tags":["operations"],"summary":"Get Prometheus metrics","security":[{},{"opera\#
        tors":[]}],"responses":{"200":{"description":"Metrics in the Prometheus text format","content":{"text/plain":{\#
        "schema":{"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}},"head":{"operationId":"MetricsHead","tags":["operations"],"summary":"S\#
        ame as GET, without a response body","security":[{},{"operators":[]}],"responses":{"200":{"description":"Metri\#
        cs in the Prometheus text format","content":{"text/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/comp\#
        onents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/res\#
        ponses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/respon\#
        ses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTyp\#
        e"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{\#
        "$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/openapi.\#
        json":{"get":{"operationId":"Description","tags":["operations"],"summary":"Get this OpenAPI document","securit\#
        y":[],"parameters":[{"name":"If-None-Match","in":"header","description":"ETag of a cached copy","schema":{"typ\#
        e":"string"}}],"responses":{"200":{"description":"The OpenAPI document","headers":{"ETag":{"required":true,"de\#
        scription":"Changes whenever the document changes","schema":{"type":"string"}}},"content":{"application/json":\#
        {"schema":{"type":"object"}}}},"304":{"description":"The cached copy is current"},"400":{"$ref":"#/components/\#
        responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/T\#
        ooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"4\#
        31":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head"\#
        :{"operationId":"DescriptionHead","tags":["operations"],"summary":"Same as GET, without a response body","secu\#
        rity":[],"parameters":[{"name":"If-None-Match","in":"header","description":"ETag of a cached copy","schema":{"\#
        type":"string"}}],"responses":{"200":{"description":"The OpenAPI document","headers":{"ETag":{"required":true,\#
        "description":"Changes whenever the document changes","schema":{"type":"string"}}},"content":{"application/jso\#
        n":{"schema":{"type":"object"}}}},"304":{"description":"The cached copy is current"},"400":{"$ref":"#/componen\#
        ts/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/response\#
        s/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"}\#
        ,"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/\#
        api/v1/status":{"get":{"operationId":"Status","tags":["operations"],"summary":"Get the status of this node","s\#
        ecurity":[{},{"operators":[]}],"responses":{"200":{"description":"Counts, configuration, problems and warnings\#
        ","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Status"}}}},"301":{"$ref":"#/component\#
        s/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/response\#
        s/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/T\#
        ooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"\#
        417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref\#
        ":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cache"\#
        :{"delete":{"operationId":"FlushCache","tags":["operations"],"summary":"Flush the forwarding cache","descripti\#
        on":"Removes cached upstream responses and failures from this node. Other nodes have their own caches.","secur\#
        ity":[{},{"operators":[]}],"parameters":[{"name":"name","in":"query","description":"Flush only this name, the \#
        names below it and aliases to them. An IP address means its reverse name","schema":{"type":"string","maxLength\#
        ":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63}(\\.([^.\\\\]|\\#
        \\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\\.?)$"},"example":"example.com"}],"responses":\#
        {"200":{"description":"The responses were removed","content":{"application/json":{"schema":{"type":"object","a\#
        dditionalProperties":false,"required":["node","name","flushed"],"properties":{"node":{"type":"string"},"name":\#
        {"type":"string","description":"The flushed name, or . for all names"},"flushed":{"type":"integer","descriptio\#
        n":"Number of cached responses that were removed"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400\#
        ":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$re\#
        f":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/co
        """#
}
