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
        in DNS responses"},{"name":"lookup","description":"Resolve a name and explain the result"},{"name":"definition\#
        s","description":"Per-service documents that exist independently of instances"},{"name":"transfer","descriptio\#
        n":"Export and import everything in a namespace"},{"name":"operations","description":"Liveness, readiness, sta\#
        tus and metrics"},{"name":"sources","description":"Sources that regdns discovers services from"},{"name":"clus\#
        ter","description":"Cluster membership, gossip keys and replication state. Without --gossip, these routes retu\#
        rn 409"}],"security":[{},{"token":[]},{"operators":[]}],"paths":{"/api/v1/instances":{"get":{"operationId":"Li\#
        stInstances","tags":["instances"],"summary":"List instances","description":"If the request has no filter (fiel\#
        ds is not a filter), STARTING, OUT_OF_SERVICE and drained instances are omitted, and so are those with a criti\#
        cal check in their checks field.","parameters":[{"name":"id","in":"query","description":"Filter by instance ID\#
        ","schema":{"type":"string"}},{"name":"service_name","in":"query","description":"Filter by service name","sche\#
        ma":{"type":"string"},"example":"web"},{"name":"status","in":"query","description":"Filter by the effective st\#
        atus, which includes health; ALL matches every status","schema":{"type":"string"},"example":"ALL"},{"name":"ta\#
        gs","in":"query","description":"Comma-separated tags; an instance must have all of them","schema":{"type":"str\#
        ing"},"example":"v1"},{"$ref":"#/components/parameters/fields"}],"responses":{"200":{"description":"The matchi\#
        ng instances","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required"\#
        :["instances"],"properties":{"instances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}\#
        },"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"\#
        $ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}},"post":{"operationId":"Register","tags":["instances"],"summary":"Register an instance","description":"R\#
        eplaces any instance with the same ID. Without instance_id, the ID is derived from the service name and endpoi\#
        nt.","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Regi\#
        stration"}}}},"responses":{"201":{"description":"The instance is registered","headers":{"Location":{"descripti\#
        on":"URL of the instance","schema":{"type":"string"}}},"content":{"application/json":{"schema":{"$ref":"#/comp\#
        onents/schemas/Registered"}}},"links":{"renew":{"operationId":"Renew","parameters":{"id":"$response.body#/id"}\#
        },"get":{"operationId":"GetInstance","parameters":{"id":"$response.body#/id"}},"deregister":{"operationId":"De\#
        register","parameters":{"id":"$response.body#/id"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":\#
        {"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref"\#
        :"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/re\#
        sponses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conte\#
        ntType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"4\#
        31":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api\#
        /v1/instances/{id}":{"parameters":[{"$ref":"#/components/parameters/id"}],"get":{"operationId":"GetInstance","\#
        tags":["instances"],"summary":"Get an instance","parameters":[{"$ref":"#/components/parameters/fields"}],"resp\#
        onses":{"200":{"description":"The instance","content":{"application/json":{"schema":{"$ref":"#/components/sche\#
        mas/Instance"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malf\#
        ormed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},\#
        "404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref"\#
        :"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/compon\#
        ents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/respon\#
        ses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"Update","tags":[\#
        "instances"],"summary":"Replace an instance","description":"If the body has an instance_id, it must match the \#
        ID in the path.","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/\#
        schemas/Update"}}}},"responses":{"200":{"description":"The instance is replaced and its lease restarts","conte\#
        nt":{"application/json":{"schema":{"$ref":"#/components/schemas/Registered"}}}},"301":{"$ref":"#/components/re\#
        sponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Un\#
        authorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409\#
        ":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/com\#
        ponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/re\#
        sponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Hea\#
        dTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"Deregister","tags":[\#
        "instances"],"summary":"Deregister an instance","responses":{"200":{"$ref":"#/components/responses/Done"},"301\#
        ":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":\#
        "#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/compo\#
        nents/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/respons\#
        es/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},\#
        "417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$re\#
        f":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/insta\#
        nces/{id}/heartbeat":{"parameters":[{"$ref":"#/components/parameters/id"}],"put":{"operationId":"Renew","tags"\#
        :["instances"],"summary":"Renew the lease of an instance","description":"After a 410 response, register the in\#
        stance again.","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/components/responses\#
        /HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthori\#
        zed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{\#
        "$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/compon\#
        ents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respo\#
        nses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTo\#
        oLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/heartbeats":{"post":{"operationId":"Re\#
        newMany","tags":["instances"],"summary":"Renew the leases of many instances","description":"Renews up to 1,000\#
         leases in one request. Unknown IDs are listed in the response and do not affect the others. The request is sa\#
        fe to retry after a 503.","requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"obje\#
        ct","required":["ids"],"properties":{"ids":{"type":"array","maxItems":1000,"items":{"type":["string","null"]},\#
        "description":"Instance IDs"}}},"example":{"ids":["web-1","web-2"]}}}},"responses":{"200":{"description":"All \#
        existing instances are renewed","content":{"application/json":{"schema":{"type":"object","additionalProperties\#
        ":false,"required":["renewed","gone"],"properties":{"renewed":{"type":"integer","description":"Number of renew\#
        ed leases"},"gone":{"type":"array","items":{"type":"string"},"description":"IDs that no longer exist and must \#
        be registered again"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respo\#
        nses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Re\#
        jected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415"\#
        :{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref\#
        ":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}}},"/api/v1/services":{"get":{"operationId":"ListServices","tags":["services"],"\#
        summary":"List the names of all services","responses":{"200":{"description":"The service names","content":{"ap\#
        plication/json":{"schema":{"type":"object","additionalProperties":false,"required":["services"],"properties":{\#
        "services":{"type":"array","items":{"type":"string"}},"dns_names":{"type":"object","description":"DNS names of\#
         the services whose DNS name differs from the registered name","additionalProperties":{"$ref":"#/components/sc\#
        hemas/Names"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Ma\#
        lformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"\#
        },"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref\#
        ":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/co\#
        mponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/r\#
        esponses/Unavailable"}}}},"/api/v1/services/{name}":{"get":{"operationId":"ListServiceInstances","tags":["serv\#
        ices"],"summary":"List the instances of a service","parameters":[{"name":"name","in":"path","required":true,"d\#
        escription":"Service name","schema":{"type":"string","minLength":1},"example":"web"}],"responses":{"200":{"des\#
        cription":"All instances of the service, in any status","content":{"application/json":{"schema":{"type":"objec\#
        t","additionalProperties":false,"required":["service_name","instances"],"properties":{"service_name":{"type":"\#
        string"},"instances":{"type":"array","items":{"$ref":"#/components/schemas/Instance"}}}}}}},"301":{"$ref":"#/c\#
        omponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/\#
        responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/response\#
        s/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"\#
        415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"\#
        $ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/c\#
        omponents/responses/Unavailable"}}}},"/api/v1/events":{"get":{"operationId":"Events","tags":["services"],"summ\#
        ary":"Watch for changes","description":"Streams server-sent events. The first is ready; registered, updated, d\#
        eregistered and expired events follow, each with the instance and the revision. A compacted event means that c\#
        hanges were missed, so list the instances again. A change of health is an updated event; if the state changed,\#
         its transition field has the states from and to. An idle stream carries a comment at least every 15 seconds."\#
        ,"parameters":[{"name":"service_name","in":"query","description":"Filter by service name","schema":{"type":"st\#
        ring"}},{"name":"Last-Event-ID","in":"header","description":"Resume after this revision","schema":{"type":"str\#
        ing","pattern":"^[0-9]{0,18}$"}}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#\#
        /components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/component\#
        s/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/respon\#
        ses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTyp\#
        e"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{\#
        "$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/s\#
        kipped":{"get":{"operationId":"ListSkipped","tags":["services"],"summary":"List keys that are not valid servic\#
        e records","description":"These are values that etcd clients wrote under the SkyDNS prefix and that regdns can\#
        not resolve.","responses":{"200":{"description":"The keys and the reason each is skipped","content":{"applicat\#
        ion/json":{"schema":{"type":"object","additionalProperties":false,"required":["skipped"],"properties":{"skippe\#
        d":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["key","reason"],"properti\#
        es":{"key":{"type":"string"},"reason":{"type":"string"}}}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnl\#
        y"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"40\#
        3":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#\#
        /components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/component\#
        s/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses\#
        /HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id}/checks/{check}":\#
        {"parameters":[{"$ref":"#/components/parameters/id"},{"name":"check","in":"path","required":true,"description"\#
        :"Check ID","schema":{"type":"string","minLength":1},"example":"ttl"}],"put":{"operationId":"ReportCheck","tag\#
        s":["health"],"summary":"Report the state of a TTL check","description":"The check turns critical if the next \#
        report does not arrive within its TTL. A report does not renew the lease.","requestBody":{"required":false,"co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/CheckReport"}}}},"responses":{"200":{"$ref"\#
        :"#/components/responses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/\#
        responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respons\#
        es/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"\#
        #/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/componen\#
        ts/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/response\#
        s/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/instances/{id}/drain":{"parame\#
        ters":[{"$ref":"#/components/parameters/id"}],"put":{"operationId":"DrainInstance","tags":["health"],"summary"\#
        :"Drain an instance","description":"Takes an instance from any API or source out of service. The drain survive\#
        s re-registration, and lasts until it is deleted or the instance has been absent for 24 hours.","requestBody":\#
        {"required":false,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/DrainRequest"}}}},"res\#
        ponses":{"200":{"$ref":"#/components/responses/Drained"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"40\#
        0":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$r\#
        ef":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components\#
        /responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components/responses/TooLo\#
        ng"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"4\#
        29":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref\#
        ":"#/components/responses/Unavailable"}}},"delete":{"operationId":"UndrainInstance","tags":["health"],"summary\#
        ":"End the drain of an instance","description":"Returns 409 if only the drain of its host applies to the insta\#
        nce.","responses":{"200":{"$ref":"#/components/responses/Undrained"},"301":{"$ref":"#/components/responses/HTT\#
        PSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"\#
        },"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$re\#
        f":"#/components/responses/Conflict"},"410":{"$ref":"#/components/responses/Gone"},"413":{"$ref":"#/components\#
        /responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses\#
        /Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLon\#
        g"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/hosts/{address}/drain":{"parameters":[{"na\#
        me":"address","in":"path","required":true,"description":"The IP address or host name in the endpoints of the i\#
        nstances","schema":{"type":"string","minLength":1,"maxLength":253},"example":"10.0.0.9"}],"put":{"operationId"\#
        :"DrainHost","tags":["health"],"summary":"Drain all current and future instances on a host","requestBody":{"re\#
        quired":false,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/DrainRequest"}}}},"respons\#
        es":{"200":{"$ref":"#/components/responses/Drained"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{\#
        "$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":\#
        "#/components/responses/Full"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/res\#
        ponses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conten\#
        tType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"43\#
        1":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete\#
        ":{"operationId":"UndrainHost","tags":["health"],"summary":"End the drain of a host","responses":{"200":{"$ref\#
        ":"#/components/responses/Undrained"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compo\#
        nents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/r\#
        esponses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conf\#
        lict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"41\#
        7":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":\#
        "#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/drains":\#
        {"get":{"operationId":"ListDrains","tags":["health"],"summary":"List the drains of instances and hosts","respo\#
        nses":{"200":{"description":"The drains, including those of instances that are no longer registered","content"\#
        :{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["drains"],"properties\#
        ":{"drains":{"type":"array","items":{"$ref":"#/components/schemas/Drain"}}}}}}},"301":{"$ref":"#/components/re\#
        sponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Un\#
        authorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},\#
        "413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$r\#
        ef":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/comp\#
        onents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/policies":{"get\#
        ":{"operationId":"ListPolicies","tags":["policies"],"summary":"List routing policies","responses":{"200":{"des\#
        cription":"The policies","content":{"application/json":{"schema":{"type":"object","additionalProperties":false\#
        ,"required":["policies"],"properties":{"policies":{"type":"array","items":{"$ref":"#/components/schemas/Policy\#
        "}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"\#
        401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$\#
        ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compon\#
        ents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/re\#
        sponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Un\#
        available"}}}},"/api/v1/policies/{service}":{"parameters":[{"name":"service","in":"path","required":true,"desc\#
        ription":"Service name, in any case","schema":{"type":"string","minLength":1,"maxLength":128},"example":"web"}\#
        ],"get":{"operationId":"GetPolicy","tags":["policies"],"summary":"Get the routing policy of a service","respon\#
        ses":{"200":{"description":"The policy","content":{"application/json":{"schema":{"$ref":"#/components/schemas/\#
        Policy"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"\#
        },"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":\#
        {"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/co\#
        mponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/r\#
        esponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/He\#
        adTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"SetPolicy","tags":["po\#
        licies"],"summary":"Create or replace the routing policy of a service","requestBody":{"required":true,"content\#
        ":{"application/json":{"schema":{"$ref":"#/components/schemas/Policy"}}}},"responses":{"200":{"description":"T\#
        he policy","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Policy"}}}},"301":{"$ref":"#/\#
        components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components\#
        /responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$ref":"#/components/responses/T\#
        ooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415\#
        ":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$re\#
        f":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/comp\#
        onents/responses/Unavailable"}}},"delete":{"operationId":"DeletePolicy","tags":["policies"],"summary":"Delete \#
        the routing policy of a service","responses":{"200":{"$ref":"#/components/responses/Done"},"301":{"$ref":"#/co\#
        mponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/r\#
        esponses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses\#
        /NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"\#
        413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$re\#
        f":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compo\#
        nents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/lookup":{"get":{\#
        "operationId":"Lookup","tags":["lookup"],"summary":"Resolve a name and explain the result","description":"Retu\#
        rns the response that a DNS client of your namespace would get over TCP, with an explanation. The text of each\#
         reason is for people and may change; programs should use its what field.","parameters":[{"name":"name","in":"\#
        query","required":true,"description":"A domain name, or an IP address for a reverse lookup","schema":{"type":"\#
        string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,\#
        63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\\.?)$"},"example":"web.skydn\#
        s.local"},{"name":"type","in":"query","description":"Record type; the default is A, or PTR for an IP address",\#
        "schema":{"type":"string","pattern":"^([Aa]|[Aa]6|[Aa][Aa][Aa][Aa]|[Aa][Ff][Ss][Dd][Bb]|[Aa][Mm][Tt][Rr][Ee][L\#
        l][Aa][Yy]|[Aa][Nn][Yy]|[Aa][Pp][Ll]|[Aa][Tt][Mm][Aa]|[Aa][Vv][Cc]|[Aa][Xx][Ff][Rr]|[Bb][Rr][Ii][Dd]|[Cc][Aa][\#
        Aa]|[Cc][Dd][Nn][Ss][Kk][Ee][Yy]|[Cc][Dd][Ss]|[Cc][Ee][Rr][Tt]|[Cc][Nn][Aa][Mm][Ee]|[Cc][Ss][Yy][Nn][Cc]|[Dd][\#
        Hh][Cc][Ii][Dd]|[Dd][Nn][Aa][Mm][Ee]|[Dd][Nn][Ss][Kk][Ee][Yy]|[Dd][Oo][Aa]|[Dd][Ss]|[Dd][Ss][Yy][Nn][Cc]|[Ee][\#
        Ii][Dd]|[Ee][Uu][Ii]48|[Ee][Uu][Ii]64|[Gg][Ii][Dd]|[Gg][Pp][Oo][Ss]|[Hh][Hh][Ii][Tt]|[Hh][Ii][Nn][Ff][Oo]|[Hh]\#
        [Ii][Pp]|[Hh][Tt][Tt][Pp][Ss]|[Ii][Pp][Ss][Ee][Cc][Kk][Ee][Yy]|[Ii][Ss][Dd][Nn]|[Ii][Xx][Ff][Rr]|[Kk][Ee][Yy]|\#
        [Kk][Xx]|[Ll]32|[Ll]64|[Ll][Oo][Cc]|[Ll][Pp]|[Mm][Aa][Ii][Ll][Aa]|[Mm][Aa][Ii][Ll][Bb]|[Mm][Bb]|[Mm][Dd]|[Mm][\#
        Ff]|[Mm][Gg]|[Mm][Ii][Nn][Ff][Oo]|[Mm][Rr]|[Mm][Xx]|[Nn][Aa][Pp][Tt][Rr]|[Nn][Ii][Dd]|[Nn][Ii][Mm][Ll][Oo][Cc]\#
        |[Nn][Ii][Nn][Ff][Oo]|[Nn][Ss]|[Nn][Ss][Aa][Pp]|[Nn][Ss][Aa][Pp]-[Pp][Tt][Rr]|[Nn][Ss][Ee][Cc]|[Nn][Ss][Ee][Cc\#
        ]3|[Nn][Ss][Ee][Cc]3[Pp][Aa][Rr][Aa][Mm]|[Nn][Uu][Ll][Ll]|[Nn][Xx][Nn][Aa][Mm][Ee]|[Nn][Xx][Tt]|[Oo][Pp][Ee][N\#
        n][Pp][Gg][Pp][Kk][Ee][Yy]|[Oo][Pp][Tt]|[Pp][Tt][Rr]|[Pp][Xx]|[Rr][Ee][Ss][Ii][Nn][Ff][Oo]|[Rr][Kk][Ee][Yy]|[R\#
        r][Pp]|[Rr][Rr][Ss][Ii][Gg]|[Rr][Tt]|[Ss][Ii][Gg]|[Ss][Ii][Nn][Kk]|[Ss][Mm][Ii][Mm][Ee][Aa]|[Ss][Oo][Aa]|[Ss][\#
        Pp][Ff]|[Ss][Rr][Vv]|[Ss][Ss][Hh][Ff][Pp]|[Ss][Vv][Cc][Bb]|[Tt][Aa][Ll][Ii][Nn][Kk]|[Tt][Kk][Ee][Yy]|[Tt][Ll][\#
        Ss][Aa]|[Tt][Ss][Ii][Gg]|[Tt][Xx][Tt]|[Uu][Ii][Dd]|[Uu][Ii][Nn][Ff][Oo]|[Uu][Nn][Ss][Pp][Ee][Cc]|[Uu][Rr][Ii]|\#
        [Ww][Aa][Ll][Ll][Ee][Tt]|[Ww][Kk][Ss]|[Xx]25|[Zz][Oo][Nn][Ee][Mm][Dd]|[*]|[Tt][Yy][Pp][Ee](0|[1-9][0-9]{0,3}|[\#
        1-5][0-9]{4}))$"},"example":"SRV"}],"responses":{"200":{"description":"The DNS response and its explanation","\#
        content":{"application/json":{"schema":{"$ref":"#/components/schemas/Answer"}}}},"301":{"$ref":"#/components/r\#
        esponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/U\#
        nauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/definitions":{\#
        "get":{"operationId":"ListDefinitions","tags":["definitions"],"summary":"List definitions","parameters":[{"nam\#
        e":"after","in":"query","description":"Start after this service name","schema":{"type":"string"}}],"responses"\#
        :{"200":{"description":"Definitions by service name. If there are more, pass next as the after parameter","con\#
        tent":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["definitions"],"\#
        properties":{"definitions":{"type":"object","additionalProperties":{"$ref":"#/components/schemas/Definition"}}\#
        ,"next":{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/r\#
        esponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/response\#
        s/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"\#
        415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"\#
        $ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/c\#
        omponents/responses/Unavailable"}}}},"/api/v1/definitions/{service}":{"parameters":[{"name":"service","in":"pa\#
        th","required":true,"description":"Service name","schema":{"type":"string","minLength":1,"maxLength":64},"exam\#
        ple":"web"}],"get":{"operationId":"GetDefinition","tags":["definitions"],"summary":"Get the definition of a se\#
        rvice","responses":{"200":{"description":"The definition, exactly as it was stored","content":{"application/js\#
        on":{"schema":{"$ref":"#/components/schemas/Definition"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},\#
        "400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{\#
        "$ref":"#/components/responses/Rejected"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/co\#
        mponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respo\#
        nses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/To\#
        oMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"\#
        }}},"put":{"operationId":"Define","tags":["definitions"],"summary":"Create or replace the definition of a serv\#
        ice","requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Defi\#
        nition"}}}},"responses":{"200":{"$ref":"#/components/responses/Defined"},"201":{"$ref":"#/components/responses\#
        /Defined"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"}\#
        ,"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"$re\#
        f":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/compone\#
        nts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadToo\#
        Long"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"Undefine","tags":["defin\#
        itions"],"summary":"Delete the definition of a service","responses":{"200":{"$ref":"#/components/responses/Don\#
        e"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":\#
        {"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"404":{"$ref":\#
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
        thorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"4\#
        13":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref\#
        ":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compon\#
        ents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/import":{"post":{\#
        "operationId":"Import","tags":["transfer"],"summary":"Import one entry","description":"The body is one line of\#
         an export, of up to 10 MiB, for an instance, a key, a Consul node or a Consul session. It replaces the entry \#
        of the same name.","requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","de\#
        scription":"One export entry","properties":{"instance":{"description":"An instance, with its other fields in d\#
        etails"},"key":{"description":"A key, with its value in value or value_base64"},"drain":{"description":"A drai\#
        n of an instance or a host"},"policy":{"description":"The name of a service, with its routing policy in value"\#
        },"consul_node":{"description":"A node of the Consul API"},"consul_session":{"description":"A session of the C\#
        onsul API"}},"example":{"key":"/config/color","value":"blue"}}}}},"responses":{"200":{"$ref":"#/components/res\#
        ponses/Done"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malforme\#
        d"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Full"},"408":{"\#
        $ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"410":{"$ref":"#/comp\#
        onents/responses/Gone"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/\#
        ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},\#
        "/api/v1/backup":{"get":{"operationId":"Backup","tags":["transfer"],"summary":"Stream a backup of the permanen\#
        t entries","description":"The response is the file that regdns backup writes. It covers all namespaces with th\#
        e operator token or on a server without authentication, and otherwise the client's own namespace. A complete r\#
        esponse ends with a line that has the entry count and the SHA-256 of all previous lines.","parameters":[{"name\#
        ":"ns","in":"query","description":"Back up only this namespace","schema":{"type":"string","minLength":1,"maxLe\#
        ngth":1024,"pattern":"^[^\\x00-\\x1f\\x7f]+$"},"example":"default"}],"responses":{"200":{"description":"One JS\#
        ON object per line","content":{"application/x-ndjson":{}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"\#
        400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"\#
        $ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/comp\#
        onents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/res\#
        ponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/Head\#
        TooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/restore":{"post":{"operationId":"Res\#
        tore","tags":["transfer"],"summary":"Restore or prune a batch of permanent entries","description":"Each operat\#
        ion is applied separately and has its own result. Leased and discovered instances and locked keys are skipped.\#
         The body may be up to 16 MiB. A namespace other than the client's own requires the operator token.","paramete\#
        rs":[{"name":"ns","in":"query","description":"Namespace to write to; the default is the client's own","schema"\#
        :{"type":"string","minLength":1,"maxLength":1024,"pattern":"^[^\\x00-\\x1f\\x7f]+$"},"example":"default"},{"na\#
        me":"dry_run","in":"query","description":"Whether to only validate the operations","schema":{"type":"string","\#
        enum":["true","false"]}}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"obje\#
        ct","description":"A batch of operations","required":["operations"],"properties":{"operations":{"type":"array"\#
        ,"maxItems":256,"description":"Each is an object with either put, an entry line of a backup as a string, or de\#
        lete, an object with the entry's kind and its Base64-encoded name and instance ID (name, instance)","items":{"\#
        type":"object"}}},"example":{"operations":[{"put":"{\"key\":\"/config/color\",\"value\":\"blue\"}"}]}}}}},"res\#
        ponses":{"200":{"description":"One result for each operation, in order","content":{"application/json":{"schema\#
        ":{"type":"object","required":["results"],"properties":{"results":{"type":"array","items":{"type":"object","re\#
        quired":["status"],"properties":{"status":{"type":"string","enum":["ok","skipped","failed"]},"reason":{"type":\#
        "string","description":"Why the operation was skipped or failed, or a warning"}}}}}}}}},"301":{"$ref":"#/compo\#
        nents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/resp\#
        onses/Unauthorized"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/To\#
        oSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"4\#
        17":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref"\#
        :"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/uptime":{"get"\#
        :{"operationId":"Uptime","tags":["operations"],"summary":"Get uptime, load averages and build information","se\#
        curity":[],"responses":{"200":{"description":"The health report in Amalgam8's format","content":{"application/\#
        json":{"schema":{"$ref":"#/components/schemas/Uptime"}}}},"400":{"$ref":"#/components/responses/Malformed"},"4\#
        03":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"\#
        #/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/healthz":{"get":{"operation\#
        Id":"Health","tags":["operations"],"summary":"Check liveness","description":"A 503 response lists the componen\#
        ts that are stalled; restart the server.","security":[],"responses":{"200":{"description":"The server is alive\#
        ; the other fields describe its configuration","content":{"application/json":{"schema":{"type":"object","requi\#
        red":["status","node"],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"additionalPropertie\#
        s":{"type":"string"}}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/respons\#
        es/Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},\#
        "417":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{\#
        "$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"HealthHead","tags":["operations"],"summa\#
        ry":"Same as GET, without a response body","description":"A 503 response lists the components that are stalled\#
        ; restart the server.","security":[],"responses":{"200":{"description":"The server is alive; the other fields \#
        describe its configuration","content":{"application/json":{"schema":{"type":"object","required":["status","nod\#
        e"],"properties":{"status":{"const":"alive"},"node":{"type":"string"}},"additionalProperties":{"type":"string"\#
        }}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408"\#
        :{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/co\#
        mponents/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/component\#
        s/responses/Unavailable"}}}},"/readyz":{"get":{"operationId":"Ready","tags":["operations"],"summary":"Check re\#
        adiness","description":"A 503 response lists the reasons why the server is not ready.","security":[],"response\#
        s":{"200":{"description":"The server is ready","content":{"application/json":{"schema":{"$ref":"#/components/s\#
        chemas/Readiness"}}}},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/\#
        Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"41\#
        7":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"de\#
        scription":"The server is not ready, or is stalled","content":{"application/json":{"schema":{"anyOf":[{"$ref":\#
        "#/components/schemas/Readiness"},{"$ref":"#/components/schemas/Error"}]}}}}}},"head":{"operationId":"ReadyHea\#
        d","tags":["operations"],"summary":"Same as GET, without a response body","description":"A 503 response lists \#
        the reasons why the server is not ready.","security":[],"responses":{"200":{"description":"The server is ready\#
        ","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Readiness"}}}},"400":{"$ref":"#/compon\#
        ents/responses/Malformed"},"403":{"$ref":"#/components/responses/Rejected"},"408":{"$ref":"#/components/respon\#
        ses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"description":"The server is not ready, or is st\#
        alled","content":{"application/json":{"schema":{"anyOf":[{"$ref":"#/components/schemas/Readiness"},{"$ref":"#/\#
        components/schemas/Error"}]}}}}}}},"/metrics":{"get":{"operationId":"Metrics","tags":["operations"],"summary":\#
        "Get Prometheus metrics","security":[{},{"operators":[]}],"responses":{"200":{"description":"Metrics in the Pr\#
        ometheus text format","content":{"text/plain":{"schema":{"type":"string"}}}},"301":{"$ref":"#/components/respo\#
        nses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unaut\#
        horized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"\#
        },"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"\#
        $ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/co\#
        mponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"head":{"operationId":"\#
        MetricsHead","tags":["operations"],"summary":"Same as GET, without a response body","security":[{},{"operators\#
        ":[]}],"responses":{"200":{"description":"Metrics in the Prometheus text format","content":{"text/plain":{"sch\#
        ema":{"type":"string"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respon\#
        ses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Ope\#
        ratorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"\#
        415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"\#
        $ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/c\#
        omponents/responses/Unavailable"}}}},"/openapi.json":{"get":{"operationId":"Description","tags":["operations"]\#
        ,"summary":"Get this OpenAPI document","security":[],"parameters":[{"name":"If-None-Match","in":"header","desc\#
        ription":"ETag of a cached copy","schema":{"type":"string"}}],"responses":{"200":{"description":"The OpenAPI d\#
        ocument","headers":{"ETag":{"required":true,"description":"Changes whenever the document changes","schema":{"t\#
        ype":"string"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"304":{"description":"The cached\#
         copy is current"},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/Rej\#
        ected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"417":\#
        {"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref"\#
        :"#/components/responses/Unavailable"}}},"head":{"operationId":"DescriptionHead","tags":["operations"],"summar\#
        y":"Same as GET, without a response body","security":[],"parameters":[{"name":"If-None-Match","in":"header","d\#
        escription":"ETag of a cached copy","schema":{"type":"string"}}],"responses":{"200":{"description":"The OpenAP\#
        I document","headers":{"ETag":{"required":true,"description":"Changes whenever the document changes","schema":\#
        {"type":"string"}}},"content":{"application/json":{"schema":{"type":"object"}}}},"304":{"description":"The cac\#
        hed copy is current"},"400":{"$ref":"#/components/responses/Malformed"},"403":{"$ref":"#/components/responses/\#
        Rejected"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"41\#
        7":{"$ref":"#/components/responses/Unexpected"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$r\#
        ef":"#/components/responses/Unavailable"}}}},"/api/v1/status":{"get":{"operationId":"Status","tags":["operatio\#
        ns"],"summary":"Get the status of this node","security":[{},{"operators":[]}],"responses":{"200":{"description\#
        ":"Counts, configuration, problems and warnings","content":{"application/json":{"schema":{"$ref":"#/components\#
        /schemas/Status"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/M\#
        alformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operator\#
        sOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":\#
        {"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref"\#
        :"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compon\#
        ents/responses/Unavailable"}}}},"/api/v1/cache":{"delete":{"operationId":"FlushCache","tags":["operations"],"s\#
        ummary":"Flush the forwarding cache","description":"Removes cached upstream responses and failures from this n\#
        ode. Other nodes have their own caches.","security":[{},{"operators":[]}],"parameters":[{"name":"name","in":"q\#
        uery","description":"Flush only this name, the names below it and aliases to them. An IP address means its rev\#
        erse name","schema":{"type":"string","maxLength":253,"pattern":"^(\\.|([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\#
        \\2[0-4][0-9]|\\\\25[0-5]){1,63}(\\.([^.\\\\]|\\\\[^0-9]|\\\\[01][0-9]{2}|\\\\2[0-4][0-9]|\\\\25[0-5]){1,63})*\#
        \\.?)$"},"example":"example.com"}],"responses":{"200":{"description":"The responses were removed","content":{"\#
        application/json":{"schema":{"type":"object","additionalProperties":false,"required":["node","name","flushed"]\#
        ,"properties":{"node":{"type":"string"},"name":{"type":"string","description":"The flushed name, or . for all \#
        names"},"flushed":{"type":"integer","description":"Number of cached responses that were removed"}}}}}},"301":{\#
        "$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/\#
        components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/com\#
        ponents/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/respon\#
        ses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/Too\#
        Many"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}\#
        }}},"/api/v1/sources":{"get":{"operationId":"Sources","tags":["sources"],"summary":"List discovery sources","s\#
        ecurity":[{},{"operators":[]}],"responses":{"200":{"description":"The state of each source","content":{"applic\#
        ation/json":{"schema":{"type":"object","additionalProperties":false,"required":["sources"],"properties":{"sour\#
        ces":{"type":"array","items":{"$ref":"#/components/schemas/Source"}}}}}}},"301":{"$ref":"#/components/response\#
        s/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthor\#
        ized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"\#
        413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$re\#
        f":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compo\#
        nents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urn\#
        s":{"description":"Available only with --catalog-ssdp.","get":{"operationId":"SSDPURNs","tags":["sources"],"su\#
        mmary":"List the URNs of the SSDP devices to register","security":[{},{"operators":[]}],"responses":{"200":{"d\#
        escription":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},
        """#
}
