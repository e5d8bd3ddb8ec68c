// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        ble"}}},"post":{"operationId":"AddSSDPURNs","tags":["sources"],"summary":"Add URNs to the list","security":[{}\#
        ,{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/component\#
        s/schemas/URNs"}}}},"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema\#
        ":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/c\#
        omponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/componen\#
        ts/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/resp\#
        onses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}},"delete":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":\#
        "Reset the URN list to the contents of the node's file","security":[{},{"operators":[]}],"responses":{"200":{"\#
        description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}}\#
        ,"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$\#
        ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref\#
        ":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/componen\#
        ts/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/\#
        ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany\#
        "},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},\#
        "/api/v1/sources/ssdp/urns/{urn}":{"description":"Available only with --catalog-ssdp.","delete":{"operationId"\#
        :"RemoveSSDPURN","tags":["sources"],"summary":"Remove one URN","security":[{},{"operators":[]}],"parameters":[\#
        {"name":"urn","in":"path","required":true,"description":"The URN","schema":{"type":"string","minLength":1},"ex\#
        ample":"urn:schemas-upnp-org:service:api:2.0"}],"responses":{"200":{"description":"The URNs by tag","content":\#
        {"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HT\#
        TPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized\#
        "},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408\#
        ":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components\#
        /responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/members":{"get":{"operat\#
        ionId":"ClusterMembers","tags":["cluster"],"summary":"List cluster members","security":[{},{"operators":[]}],"\#
        responses":{"200":{"description":"All members that this node knows","content":{"application/json":{"schema":{"\#
        type":"object","additionalProperties":false,"required":["members"],"properties":{"members":{"type":"array","it\#
        ems":{"$ref":"#/components/schemas/Member"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$r\#
        ef":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/\#
        components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/componen\#
        ts/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses\#
        /ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMan\#
        y"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}}\#
        ,"/api/v1/cluster/sync":{"get":{"operationId":"ClusterSync","tags":["cluster"],"summary":"Get this node's repl\#
        ication state","security":[{},{"operators":[]}],"responses":{"200":{"description":"Replication progress by ori\#
        gin and by peer","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Sync"}}}},"301":{"$ref"\#
        :"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compon\#
        ents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/component\#
        s/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/\#
        TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{\#
        "$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/verify":{"post":{"operationId":"ClusterVerify\#
        ","tags":["cluster"],"summary":"Compare this node's data with every other member's","security":[{},{"operators\#
        ":[]}],"responses":{"200":{"description":"The result for each member","content":{"application/json":{"schema":\#
        {"$ref":"#/components/schemas/Verification"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref\#
        ":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/co\#
        mponents/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components\#
        /responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/C\#
        ontentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"\#
        },"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"\#
        /api/v1/cluster/events":{"get":{"operationId":"ClusterEvents","tags":["cluster"],"summary":"Watch membership e\#
        vents","security":[{},{"operators":[]}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$r\#
        ef":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/com\#
        ponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/compon\#
        ents/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/respons\#
        es/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpec\#
        ted"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503\#
        ":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/join":{"post":{"operationId":"ClusterJoin"\#
        ,"tags":["cluster"],"summary":"Join a cluster","security":[{},{"operators":[]}],"requestBody":{"required":true\#
        ,"content":{"application/json":{"schema":{"type":"object","required":["addresses"],"properties":{"addresses":{\#
        "type":"array","minItems":1,"maxItems":64,"items":{"type":"string"},"description":"Gossip addresses of existin\#
        g members, as HOST:PORT"}}},"example":{"addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"description":"Th\#
        e number of addresses tried, and those that responded","content":{"application/json":{"schema":{"type":"object\#
        ","additionalProperties":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joi\#
        ned":{"type":"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"301\#
        ":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":\#
        "#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/\#
        components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/r\#
        esponses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/U\#
        nexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"\#
        },"502":{"description":"No address responded","content":{"application/json":{"schema":{"type":"object","additi\#
        onalProperties":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"ty\#
        pe":"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$ref"\#
        :"#/components/responses/Unavailable"}}}},"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","tags"\#
        :["cluster"],"summary":"Leave the cluster","description":"The node continues to serve as a standalone server."\#
        ,"security":[{},{"operators":[]}],"responses":{"200":{"description":"Success","content":{"application/json":{"\#
        schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"4\#
        00":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$\#
        ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/\#
        components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/r\#
        esponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/response\#
        s/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavaila\#
        ble"}}}},"/api/v1/cluster/force-leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"s\#
        ummary":"Remove a failed member","security":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","re\#
        quired":true,"description":"Member name","schema":{"type":"string","minLength":1}}],"responses":{"200":{"descr\#
        iption":"Success","content":{"application/json":{"schema":{"type":"object","additionalProperties":false}}}},"3\#
        01":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref\#
        ":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"\#
        #/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/\#
        responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Co\#
        ntentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"}\#
        ,"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/\#
        api/v1/cluster/keys":{"get":{"operationId":"ClusterKeys","tags":["cluster"],"summary":"List gossip key fingerp\#
        rints","security":[{},{"operators":[]}],"responses":{"200":{"description":"The key fingerprints; the keys them\#
        selves are never returned","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"30\#
        1":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref"\#
        :"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/\#
        responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/\#
        Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong\#
        "},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId\#
        ":"ClusterKeysInstall","tags":["cluster"],"summary":"Install a gossip key on all members (rotation step 1)","s\#
        ecurity":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":\#
        "#/components/schemas/GossipKey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themsel\#
        ves are never returned","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":\#
        {"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#\#
        /components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/co\#
        mponents/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/res\#
        ponses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Une\#
        xpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},\#
        "503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/use":{"post":{"operationId":"Clus\#
        terKeysUse","tags":["cluster"],"summary":"Make a key the primary key on all members (rotation step 2)","securi\#
        ty":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/co\#
        mponents/schemas/GossipKey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves a\#
        re never returned","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$re\#
        f":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/comp\#
        onents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/compone\#
        nts/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/response\#
        s/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpect\#
        ed"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503"\#
        :{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"Cluste\#
        rKeysRemove","tags":["cluster"],"summary":"Remove a gossip key from all members (rotation step 3)","security":\#
        [{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/compon\#
        ents/schemas/GossipKey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are n\#
        ever returned","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"\#
        #/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/componen\#
        ts/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/\#
        responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/To\#
        oLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"}\#
        ,"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$\#
        ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKey\#
        sRotate","tags":["cluster"],"summary":"Rotate to the next key derived from the passphrase","security":[{},{"op\#
        erators":[]}],"responses":{"200":{"description":"The new key epoch","content":{"application/json":{"schema":{"\#
        type":"object","additionalProperties":false,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}}\#
        ,"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$\#
        ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref\#
        ":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/compone\#
        nts/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/respon\#
        ses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadToo\#
        Long"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId"\#
        :"ClusterPreserves","tags":["cluster"],"summary":"Get the self-preservation setting, which delays expiry when \#
        many leases expire together","security":[{},{"operators":[]}],"responses":{"200":{"description":"Whether self-\#
        preservation is enabled","content":{"application/json":{"schema":{"type":"object","additionalProperties":false\#
        ,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"\#
        },"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403"\#
        :{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref"\#
        :"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/componen\#
        ts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/resp\#
        onses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}},"put":{"operationId":"ClusterPreserve","tags":["cluster"],"summary":"Enable or disable self-preser\#
        vation","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema\#
        ":{"type":"object","required":["on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"respons\#
        es":{"200":{"description":"Whether self-preservation is enabled","content":{"application/json":{"schema":{"typ\#
        e":"object","additionalProperties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"\#
        $ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/c\#
        omponents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/comp\#
        onents/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/respo\#
        nses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexp\#
        ected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"5\#
        03":{"$ref":"#/components/responses/Unavailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http",\#
        "scheme":"bearer","description":"A token for one namespace. Required unless --auth is none"},"operators":{"typ\#
        e":"http","scheme":"bearer","description":"The operator token (--operator-token-file). It acts for the namespa\#
        ce in the X-Regdns-Namespace header, or for the default namespace"}},"parameters":{"id":{"name":"id","in":"pat\#
        h","required":true,"description":"Instance ID","schema":{"type":"string","minLength":1},"example":"i1"},"field\#
        s":{"name":"fields","in":"query","description":"Comma-separated fields to return in addition to id and endpoin\#
        t","schema":{"type":"string","pattern":"^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|li\#
        nks|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer|checks|health|owner_status)(,(id|endpo\#
        int|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|we\#
        ight|text|ttl_answer|checks|health|owner_status))*)?$"},"example":"service_name,status,dns_names"}},"responses\#
        ":{"Done":{"description":"Success; the body is empty"},"Defined":{"description":"The definition is stored; the\#
         status is 201 if it is new","content":{"application/json":{"schema":{"type":"object","additionalProperties":f\#
        alse,"required":["service_name"],"properties":{"service_name":{"type":"string"}}}}}},"Drained":{"description":\#
        "The drain is stored","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Drain"}}}},"Undrai\#
        ned":{"description":"The drain no longer exists","content":{"application/json":{"schema":{"type":"object","add\#
        itionalProperties":false,"required":["was_drained"],"properties":{"was_drained":{"type":"boolean","description\#
        ":"Whether the drain existed"}}}}}},"Stream":{"description":"A stream of server-sent events","content":{"text/\#
        event-stream":{}}},"HTTPSOnly":{"description":"The server requires HTTPS (--require-https)","headers":{"Locati\#
        on":{"required":true,"description":"The same URL with the https scheme","schema":{"type":"string"}}}},"Malform\#
        ed":{"description":"The request is invalid; detail names the field and the expected value","content":{"applica\#
        tion/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooSlow":{"description":"The request body timed\#
         out","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooLong":{"description\#
        ":"The request body is too large","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"\#
        }}}},"Unexpected":{"description":"The Expect header has a value other than 100-continue","content":{"applicati\#
        on/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"HeadTooLong":{"description":"The request headers \#
        are too large","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":\#
        {"description":"The body is not application/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/\#
        components/schemas/Error"}}}},"Unauthorized":{"description":"The token is missing or invalid","content":{"appl\#
        ication/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cors\#
        ), Host (--allowed-hosts) or X-Regdns-Namespace header is not allowed","content":{"application/json":{"schema"\#
        :{"$ref":"#/components/schemas/Error"}}}},"OperatorsOnly":{"description":"The route requires the operator toke\#
        n, or the Origin or Host header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/\#
        schemas/Error"}}}},"Full":{"description":"The namespace is full (--namespace-capacity), or the Origin, Host or\#
         X-Regdns-Namespace header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schem\#
        as/Error"}}}},"NotFound":{"description":"The resource does not exist","content":{"application/json":{"schema":\#
        {"$ref":"#/components/schemas/Error"}}}},"Conflict":{"description":"The entry is managed by another API or by \#
        a source, or was modified concurrently","content":{"application/json":{"schema":{"$ref":"#/components/schemas/\#
        Error"}}}},"NoCluster":{"description":"The node is not in a cluster, or the cluster rejected the request","con\#
        tent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Gone":{"description":"The instan\#
        ce has expired, was deregistered, or never existed","content":{"application/json":{"schema":{"$ref":"#/compone\#
        nts/schemas/Error"}}}},"TooMany":{"description":"The namespace has exceeded its rate limit (--namespace-rate)"\#
        ,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}},"headers":{"Retry-After":{"re\#
        quired":true,"description":"Seconds to wait before retrying","schema":{"type":"integer"}}}},"Unavailable":{"de\#
        scription":"The server is loading its initial state, stalled or overloaded, or its store is rejecting writes",\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"\#
        object","description":"An error response","required":["Error","detail"],"properties":{"Error":{"type":"string"\#
        ,"description":"A summary; the same text as Amalgam8 where Amalgam8 has this error"},"detail":{"type":"string"\#
        ,"description":"The specific cause"}}},"Names":{"type":"array","items":{"type":"string"}},"Update":{"type":"ob\#
        ject","description":"The request body that replaces an instance","required":["service_name","endpoint"],"prope\#
        rties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":\#
        {"type":"object","description":"The address of the instance","required":["type","value"],"properties":{"type":\#
        {"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"descripti\#
        on":"HOST:PORT or a URL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"m\#
        inimum":0,"maximum":4294967295,"description":"The lease in seconds (not the DNS TTL), clamped to --lease-min a\#
        nd --lease-max. 0 or absent selects --lease-default, or no lease if the instance has an active check"},"status\#
        ":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][\#
        Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances res\#
        olve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Tags, w\#
        hich can be used in DNS names and as filters"},"metadata":{"description":"Any JSON value of up to 1,024 bytes"\#
        },"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"type"\#
        :"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"description":"The \#
        lease as seconds or a duration, unless ttl is set. never registers a permanent instance and overrides ttl. Oth\#
        er JSON types are ignored, as in Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,\#
        "description":"SRV priority; 0 selects the server default"},"weight":{"type":["integer","null"],"minimum":0,"m\#
        aximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],"maxLength":10\#
        24,"description":"Content of the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":21\#
        47483647,"description":"DNS TTL in seconds; 0 selects the server default"},"checks":{"type":["array","null"],"\#
        maxItems":16,"items":{"$ref":"#/components/schemas/Check"},"description":"Health checks. The instance resolves\#
         only after each has passed"}},"example":{"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:800\#
        1"},"ttl":60}},"Registration":{"type":"object","description":"The request body that registers an instance","re\#
        quired":["service_name","endpoint"],"properties":{"service_name":{"type":"string","minLength":1,"maxLength":64\#
        ,"description":"Service name"},"endpoint":{"type":"object","description":"The address of the instance","requir\#
        ed":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string\#
        ","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any other text is stored but does not resol\#
        ve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"description":"The lease in seconds (\#
        not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selects --lease-default, or no lease if \#
        the instance has an active check"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][T\#
        t][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTIN\#
        G or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type"\#
        :["string","null"]},"description":"Tags, which can be used in DNS names and as filters"},"metadata":{"descript\#
        ion":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum"\#
        :4294967295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object\#
        ","array","boolean"]}],"description":"The lease as seconds or a duration, unless ttl is set. never registers a\#
         permanent instance and overrides ttl. Other JSON types are ignored, as in Amalgam8"},"priority":{"type":["int\#
        eger","null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 selects the server default"},"weight"\#
        :{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text\#
        ":{"type":["string","null"],"maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":{"type":[\#
        "integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the server def\#
        ault"},"checks":{"type":["array","null"],"maxItems":16,"items":{"$ref":"#/components/schemas/Check"},"descript\#
        ion":"Health checks. The instance resolves only after each has passed"},"instance_id":{"type":["string","null"\#
        ],"maxLength":255,"description":"Instance ID; derived from the service name and endpoint if absent"}},"example\#
        ":{"service_name":"web","instance_id":"i1","endpoint":{"type":"http","value":"10.0.0.7:8000"},"tags":["v1"],"t\#
        tl":60}},"Registered":{"type":"object","description":"The result of a registration","additionalProperties":fal\#
        se,"required":["id","links"],"properties":{"id":{"type":"string"},"ttl":{"type":"integer","description":"The l\#
        ease in seconds; absent for a permanent instance"},"links":{"type":"object","additionalProperties":false,"requ\#
        ired":["self","heartbeat"],"properties":{"self":{"type":"string"},"heartbeat":{"type":"string"}}},"dns":{"type\#
        ":"boolean","description":"Whether the instance resolves; present only if it does not resolve under its servic\#
        e name"},"dns_reason":{"type":"string","description":"Why the instance does not resolve"},"dns_names":{"$ref":\#
        "#/components/schemas/Names"},"health":{"$ref":"#/components/schemas/Health"}}},"Instance":{"type":"object","d\#
        escription":"A registered instance","additionalProperties":false,"required":["id","endpoint"],"properties":{"i\#
        d":{"type":"string"},"service_name":{"type":"string"},"endpoint":{"type":"object","additionalProperties":false\#
        ,"required":["type","value"],"properties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":\#
        "integer","description":"The lease in seconds; absent for a permanent instance"},"status":{"type":"string","de\#
        scription":"The effective status: the owner's, or DOWN if a check is critical, or OUT_OF_SERVICE if the instan\#
        ce is drained"},"owner_status":{"type":"string","description":"The status that the owner set; by default prese\#
        nt only while health overrides it"},"metadata":{},"last_heartbeat":{"type":"string","description":"RFC 3339 ti\#
        me; 0001-01-01T00:00:00Z for an instance without heartbeats"},"tags":{"type":"array","items":{"type":"string"}\#
        },"priority":{"type":"integer"},"weight":{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"int\#
        eger"},"key":{"type":"string","description":"The key of the instance in the etcd API"},"source":{"type":"strin\#
        g","description":"The API or source that registered the instance; returned only if requested in fields"},"dns"\#
        :{"type":"boolean","description":"Whether the instance resolves"},"dns_reason":{"type":"string","description":\#
        "Why the instance does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"},"checks":{"type":"array\#
        ","items":{"$ref":"#/components/schemas/Check"},"description":"The check definitions. Header values of checks \#
        from a source are redacted"},"health":{"$ref":"#/components/schemas/Health"}}},"Check":{"type":"object","descr\#
        iption":"A health check. Field names are case-sensitive, and a field that does not apply to the type is reject\#
        ed","additionalProperties":false,"required":["type"],"properties":{"type":{"enum":["http","https","tcp","grpc"\#
        ,"ttl"]},"id":{"type":["string","null"],"minLength":1,"maxLength":128,"description":"Unique within the instanc\#
        e. The default is the type: http, then http-2"},"host":{"type":["string","null"],"minLength":1,"maxLength":253\#
        ,"description":"The host to probe. The default is the instance's; others need --check-targets"},"port":{"type"\#
        :["integer","null"],"minimum":1,"maximum":65535,"description":"The port to probe. The default is the instance'\#
        s"},"interval":{"type":["string","null"],"description":"Time between probes, from 100ms to 24h. The default is\#
         10s"},"timeout":{"type":["string","null"],"description":"Up to 30s. The default is half the interval, from 50\#
        0ms to 5s, and at most the interval"},"rise":{"type":["integer","null"],"minimum":1,"maximum":1000,"descriptio\#
        n":"Consecutive successes that end the critical state. The default is 1"},"fall":{"type":["integer","null"],"m\#
        inimum":1,"maximum":1000,"description":"Consecutive failures that begin the critical state. The default is 2"}\#
        ,"path":{"type":["string","null"],"pattern":"^/","maxLength":2048,"description":"HTTP path and query. The defa\#
        ult is /"},"method":{"type":["string","null"],"description":"HTTP method. The default is GET"},"headers":{"typ\#
        e":["object","null"],"additionalProperties":{"type":["string","array"],"items":{"type":"string"}},"description\#
        ":"HTTP request headers"},"body":{"type":["string","null"],"description":"HTTP request body"},"expected_status\#
        ":{"type":["integer","string","array","null"],"description":"The HTTP statuses that pass: a status, a range su\#
        ch as \"200-399\", or a list of those. By default 2xx passes and 429 is a warning"},"follow_redirects":{"type"\#
        :["boolean","null"],"description":"Whether to follow redirects to the same host. The default is true"},"servic\#
        e":{"type":["string","null"],"maxLength":512,"description":"The gRPC service to check. The default is the whol\#
        e server"},"tls":{"type":["boolean","null"],"description":"Whether a gRPC probe uses TLS"},"tls_server_name":{\#
        "type":["string","null"],"minLength":1,"maxLength":253,"description":"The name to send and verify in TLS"},"tl\#
        s_skip_verify":{"type":["boolean","null"],"description":"Whether to accept any certificate"},"ttl":{"type":["s\#
        tring","null"],"description":"How long the report of a TTL check is valid, from 1s to 24h. Required for that t\#
        ype"}},"example":{"type":"http","path":"/healthz","interval":"2s"}},"Health":{"type":"object","description":"T\#
        he health of an instance. Lists omit it for an instance that has no checks and is not drained, unless it is re\#
        quested in fields","additionalProperties":false,"required":["state","reason","checks"],"properties":{"state":{\#
        "enum":["passing","warning","critical","maintenance"],"description":"maintenance while drained, otherwise the \#
        worst state of the checks"},"reason":{"type":"string","description":"Why the state is not passing"},"checks":{\#
        "type":"array","items":{"$ref":"#/components/schemas/CheckResult"}},"since":{"type":"string","description":"RF\#
        C 3339 time when the state began"},"node":{"type":"string","description":"The node that runs the checks"},"dra\#
        in":{"type":"object","description":"The drain that applies to the instance","additionalProperties":false,"requ\#
        ired":["reason"],"properties":{"reason":{"type":"string"},"since":{"type":"string","description":"RFC 3339 tim\#
        e"},"host":{"type":"string","description":"Present if the whole host is drained"}}}}},"CheckResult":{"type":"o\#
        bject","description":"The state of a check as of its last transition","additionalProperties":false,"required":\#
        ["id","type","state","output"],"properties":{"id":{"type":"string"},"type":{"type":"string"},"state":{"enum":[\#
        "passing","warning","critical","maintenance"]},"output":{"type":"string","description":"The output of the prob\#
        e or report that caused the transition"},"since":{"type":"string","description":"RFC 3339 time of the transiti\#
        on"},"pending":{"type":"boolean","description":"Present while the check has never passed"}}},"CheckReport":{"t\#
        ype":["object","null"],"description":"The report of a TTL check","properties":{"state":{"type":["string","null\#
        "],"pattern":"^(passing|warning|critical)$","description":"passing (the default), warning or critical"},"outpu\#
        t":{"type":["string","null"],"description":"Text to show with the state. Long output is truncated"}},"example"\#
        :{"state":"warning","output":"disk is 90% full"}},"DrainRequest":{"type":["object","null"],"description":"The \#
        request body that drains an instance or a host","properties":{"reason":{"type":["string","null"],"maxLength":1\#
        024,"description":"Shown as the reason of the maintenance state"}},"example":{"reason":"kernel upgrade"}},"Dra\#
        in":{"type":"object","description":"The drain of an instance or a host","additionalProperties":false,"required\#
        ":["reason"],"properties":{"instance":{"type":"string","description":"The ID of the drained instance"},"host":\#
        {"type":"string","description":"The drained host"},"reason":{"type":"string"},"since":{"type":"string","descri\#
        ption":"RFC 3339 time"}}},"Policy":{"type":"object","description":"A routing policy. The options apply in this\#
         order, and responses omit those that are off. Field names are case-sensitive","additionalProperties":false,"p\#
        roperties":{"service":{"type":["string","null"],"description":"The service name in lower case. In a request it\#
         is optional and must match the path"},"fail_open":{"type":["integer","null"],"minimum":1,"maximum":100,"descr\#
        iption":"Ignore failed checks while fewer than this percentage of the instances are healthy"},"failover":{"typ\#
        e":["boolean","null"],"description":"Return only the best priority that has a healthy instance"},"weighted":{"\#
        type":["boolean","null"],"description":"Order A and AAAA records by weight"},"max_answers":{"type":["integer",\#
        "null"],"minimum":1,"maximum":1000,"description":"The most addresses in a response"}},"example":{"weighted":tr\#
        ue,"max_answers":2}},"Definition":{"type":"object","description":"A service definition. It may contain any add\#
        itional fields","properties":{"content_hash":{"type":["string","null"]},"docker_hash":{"type":["string","null"\#
        ],"description":"Container image reference"},"requirements":{"type":["object","null"],"properties":{"cpu":{"ty\#
        pe":["number","null"]},"memory":{"type":["number","null"]},"network":{"type":["object","null"],"properties":{"\#
        soft":{"type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description":"Round-trip time i\#
        n milliseconds"}}},"hard":{"type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description\#
        ":"Round-trip time in milliseconds"}}}}}}}},"example":{"content_hash":"Qm1","docker_hash":"team/web@sha256:1f"\#
        ,"requirements":{"network":{"soft":{"rtt":20}},"cpu":2}}},"Record":{"type":"object","description":"A DNS recor\#
        d, with its data in zone file format","additionalProperties":false,"required":["name","type","ttl","data"],"pr\#
        operties":{"name":{"type":"string"},"type":{"type":"string"},"ttl":{"type":"integer"},"data":{"type":"string"}\#
        }},"Answer":{"type":"object","description":"A DNS response with an explanation","additionalProperties":false,"\#
        required":["name","type","rcode","authoritative","truncated","source","answers","authority","additional","why"\#
        ],"properties":{"name":{"type":"string","description":"The queried name, with a trailing dot"},"type":{"type":\#
        "string"},"rcode":{"type":"string","description":"NOERROR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritativ\#
        e":{"type":"boolean"},"truncated":{"type":"boolean","description":"Whether some records were omitted"},"source\#
        ":{"enum":["registry","zone","forward","cache","local","none"],"description":"Origin of the response: register\#
        ed instances (registry), a zone file (zone), an upstream server (forward), the forwarding cache (cache), a bui\#
        lt-in name (local), or none if the query was refused or failed"},"answers":{"type":"array","items":{"$ref":"#/\#
        components/schemas/Record"}},"authority":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"addi\#
        tional":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"why":{"type":"array","items":{"$ref":\#
        "#/components/schemas/Reason"}}},"example":{"name":"web.skydns.local.","type":"A","rcode":"NOERROR","authorita\#
        tive":true,"truncated":false,"source":"registry","answers":[{"name":"web.skydns.local.","type":"A","ttl":60,"d\#
        ata":"10.0.0.7"}],"authority":[],"additional":[],"why":[{"what":"domain","text":"web.skydns.local is in the do\#
        main skydns.local, which is served from the registry."},{"what":"instance","text":"web/i1 matches as an instan\#
        ce of the service; its TTL of 60 s is the time left on its lease.","key":"/skydns/local/skydns/web/i1","id":"i\#
        1","service":"web"}]}},"Reason":{"type":"object","description":"One step of the explanation","additionalProper\#
        ties":false,"required":["what","text"],"properties":{"what":{"enum":["domain","name","instance","left_out","he\#
        alth","policy","record","alias","part","ttl","forward","access","nothing"],"description":"The topic: the domai\#
        n or zone (domain), the meaning of the name (name), an included instance (instance), an omitted instance (left\#
        _out), an instance's health, checks or drain (health), the routing policy (policy), zone file records (record)\#
        , a CNAME (alias), a subset of a large result (part), the TTL (ttl), upstream servers (forward), access rules \#
        (access), or why there are no records (nothing)"},"text":{"type":"string","description":"A human-readable expl\#
        anation"},"key":{"type":"string","description":"Key of the instance concerned"},"id":{"type":"string"},"servic\#
        e":{"type":"string"}}},"Uptime":{"type":"object","additionalProperties":false,"required":["UPTIME"],"propertie\#
        s":{"UPTIME":{"type":"object","additionalProperties":false,"required":["healthy","properties"],"properties":{"\#
        healthy":{"type":"boolean"},"properties":{"type":"object","additionalProperties":false,"required":["uptime","l\#
        oad_1m","load_5m","load_15m","build_version","build_revision","build_date","build_goversion"],"properties":{"u\#
        ptime":{"type":"string","description":"A duration such as 1h2m3s"},"load_1m":{"type":"number"},"load_5m":{"typ\#
        e":"number"},"load_15m":{"type":"number"},"build_version":{"type":"string"},"build_revision":{"type":"string"}\#
        ,"build_date":{"type":"string"},"build_goversion":{"type":"string","description":"The Swift compiler version"}\#
        }}}}}},"Readiness":{"type":"object","additionalProperties":false,"required":["ready","reasons"],"properties":{\#
        "ready":{"type":"boolean"},"reasons":{"type":"array","items":{"type":"string"},"description":"Why the server i\#
        s not ready"},"degraded":{"type":"array","items":{"type":"string"},"description":"Problems that do not affect \#
        readiness"}}},"Status":{"type":"object","additionalProperties":false,"required":["node","version","ready","not\#
        _ready","uptime_seconds","revision","facts","counts","figures","degraded","warnings"],"properties":{"node":{"t\#
        ype":"string"},"version":{"type":"string"},"ready":{"type":"boolean"},"not_ready":{"type":"array","items":{"ty\#
        pe":"string"}},"uptime_seconds":{"type":"integer"},"revision":{"type":"integer"},"facts":{"type":"object","add\#
        itionalProperties":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":"integer"},"des\#
        cription":"Numbers of services, instances, leases and other entries"},"figures":{"type":"object","additionalPr\#
        operties":{"type":["number","null"]},"description":"Other metrics, such as queries per second and the number o\#
        f members"},"degraded":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["what\#
        ","why"],"properties":{"what":{"type":"string"},"why":{"type":"string"}}}},"warnings":{"type":"array","items":\#
        {"type":"string"},"description":"Settings that are risky or have no effect"}}},"Source":{"type":"object","desc\#
        ription":"A source that regdns discovers services from","additionalProperties":false,"required":["source","pla\#
        ce","state","writer","things","registrations","entries","complaints","counts"],"properties":{"source":{"type":\#
        "string"},"place":{"type":"string"},"state":{"enum":["connecting","connected","lost"]},"problem":{"type":"stri\#
        ng"},"writer":{"type":"boolean","description":"Whether this node writes the instances of this source to the re\#
        gistry"},"last_list":{"type":"string"},"things":{"type":"integer","description":"Number of objects in the sour\#
        ce, such as files or containers"},"registrations":{"type":"integer"},"entries":{"type":"integer"},"complaints"\#
        :{"type":"array","items":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":"integer"\#
        }}}},"URNs":{"type":"object","description":"The URNs of the SSDP devices to register, in the format of RackHD'\#
        s registry.json","required":["ssdp"],"properties":{"ssdp":{"type":"object","required":["tags"],"properties":{"\#
        tags":{"type":"object","description":"URNs by tag; each URN belongs to one tag","propertyNames":{"pattern":"^[\#
        ^\\x00-\\x20\\x7f]{1,64}$"},"additionalProperties":{"type":"array","items":{"type":"string","pattern":"^[^\\x0\#
        0-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"RackHD":["urn:schemas-upnp-org:service:api:2.0"]}}}},\#
        "Member":{"type":"object","additionalProperties":false,"required":["name","address","state","role","version","\#
        ready","rtt_ms","since","incarnation","self","metadata"],"properties":{"name":{"type":"string"},"address":{"ty\#
        pe":"string"},"state":{"enum":["alive","suspect","dead","left"]},"role":{"type":"string"},"version":{"type":"s\#
        tring"},"ready":{"type":["boolean","null"]},"rtt_ms":{"type":["number","null"]},"since":{"type":"string","desc\#
        ription":"RFC 3339 time of the last state change"},"incarnation":{"type":"integer"},"self":{"type":"boolean"},\#
        "metadata":{"type":"object","additionalProperties":{"type":"string"}},"metadata_hex":{"type":"string"}}},"Sync\#
        ":{"type":"object","additionalProperties":false,"required":["phase","origin","context_hash","entries_hash","or\#
        igins","peers","queues"],"properties":{"phase":{"type":"string"},"origin":{"type":"string"},"context_hash":{"t\#
        ype":"string"},"entries_hash":{"type":"string"},"origins":{"type":"array","items":{"type":"object","additional\#
        Properties":false,"required":["origin","head","floor","gaps","hash"],"properties":{"origin":{"type":"string"},\#
        "head":{"type":"integer"},"floor":{"type":"integer"},"gaps":{"type":"integer"},"hash":{"type":"string"}}}},"pe\#
        ers":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["name","agreed"],"prope\#
        rties":{"name":{"type":"string"},"agreed":{"type":["string","null"]}}}},"queues":{"type":"object","additionalP\#
        roperties":{"type":"integer"}}}},"Verification":{"type":"object","additionalProperties":false,"required":["equ\#
        al","context_hash","entries_hash","members"],"properties":{"equal":{"type":"boolean"},"context_hash":{"type":"\#
        string"},"entries_hash":{"type":"string"},"members":{"type":"array","items":{"type":"object","additionalProper\#
        ties":false,"required":["name","verdict"],"properties":{"name":{"type":"string"},"verdict":{"enum":["equal","b\#
        ehind","diverged","silent"]},"context_hash":{"type":"string"},"entries_hash":{"type":"string"}}}}}},"Keys":{"t\#
        ype":"object","additionalProperties":false,"required":["encrypted","epoch","kept","keys"],"properties":{"encry\#
        pted":{"type":"boolean"},"epoch":{"type":"integer","description":"Index of the current key derived from the pa\#
        ssphrase"},"kept":{"type":"boolean","description":"Whether the keys are persisted across a restart"},"warning"\#
        :{"type":"string"},"keys":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["k\#
        ind","fingerprint","primary"],"properties":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"type":"string\#
        "},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"object","required":["key"],"properties":{"key":{"typ\#
        e":"string","description":"16, 24 or 32 bytes in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A\#
        -Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
