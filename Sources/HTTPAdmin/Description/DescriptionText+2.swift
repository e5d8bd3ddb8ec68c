// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        ed","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["node","\#
        name","flushed"],"properties":{"node":{"type":"string"},"name":{"type":"string","description":"The flushed nam\#
        e, or . for all names"},"flushed":{"type":"integer","description":"Number of cached responses that were remove\#
        d"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"\#
        401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408\#
        ":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/c\#
        omponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/componen\#
        ts/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respons\#
        es/Unavailable"}}}},"/api/v1/sources":{"get":{"operationId":"Sources","tags":["sources"],"summary":"List disco\#
        very sources","security":[{},{"operators":[]}],"responses":{"200":{"description":"The state of each source","c\#
        ontent":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["sources"],"pr\#
        operties":{"sources":{"type":"array","items":{"$ref":"#/components/schemas/Source"}}}}}}},"301":{"$ref":"#/com\#
        ponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/re\#
        sponses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentTy\#
        pe"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":\#
        {"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/\#
        sources/ssdp/urns":{"description":"Available only with --catalog-ssdp.","get":{"operationId":"SSDPURNs","tags"\#
        :["sources"],"summary":"List the URNs of the SSDP devices to register","security":[{},{"operators":[]}],"respo\#
        nses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/sc\#
        hemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malfor\#
        med"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly\#
        "},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$r\#
        ef":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/com\#
        ponents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/res\#
        ponses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"SetSSDPURNs",\#
        "tags":["sources"],"summary":"Replace the URN list","security":[{},{"operators":[]}],"requestBody":{"required"\#
        :true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"des\#
        cription":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"3\#
        01":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref\#
        ":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"\#
        #/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/\#
        responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Con\#
        tentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},\#
        "431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"pos\#
        t":{"operationId":"AddSSDPURNs","tags":["sources"],"summary":"Add URNs to the list","security":[{},{"operators\#
        ":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/UR\#
        Ns"}}}},"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#\#
        /components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlo\#
        w"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$\#
        ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#\#
        /components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/component\#
        s/responses/Unavailable"}}},"delete":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Reset the U\#
        RN list to the contents of the node's file","security":[{},{"operators":[]}],"responses":{"200":{"description"\#
        :"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$re\#
        f":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/comp\#
        onents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/compone\#
        nts/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses\#
        /Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"\#
        },"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$\#
        ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sou\#
        rces/ssdp/urns/{urn}":{"description":"Available only with --catalog-ssdp.","delete":{"operationId":"RemoveSSDP\#
        URN","tags":["sources"],"summary":"Remove one URN","security":[{},{"operators":[]}],"parameters":[{"name":"urn\#
        ","in":"path","required":true,"description":"The URN","schema":{"type":"string","minLength":1},"example":"urn:\#
        schemas-upnp-org:service:api:2.0"}],"responses":{"200":{"description":"The URNs by tag","content":{"applicatio\#
        n/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"4\#
        00":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$\#
        ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#\#
        /components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/r\#
        esponses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/U\#
        nexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"\#
        },"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/members":{"get":{"operationId":"Clus\#
        terMembers","tags":["cluster"],"summary":"List cluster members","security":[{},{"operators":[]}],"responses":{\#
        "200":{"description":"All members that this node knows","content":{"application/json":{"schema":{"type":"objec\#
        t","additionalProperties":false,"required":["members"],"properties":{"members":{"type":"array","items":{"$ref"\#
        :"#/components/schemas/Member"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compo\#
        nents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/r\#
        esponses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses\#
        /NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType\#
        "},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"\#
        $ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cl\#
        uster/sync":{"get":{"operationId":"ClusterSync","tags":["cluster"],"summary":"Get this node's replication stat\#
        e","security":[{},{"operators":[]}],"responses":{"200":{"description":"Replication progress by origin and by p\#
        eer","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Sync"}}}},"301":{"$ref":"#/componen\#
        ts/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/respons\#
        es/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/\#
        TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"4\#
        15":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$\#
        ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/co\#
        mponents/responses/Unavailable"}}}},"/api/v1/cluster/verify":{"post":{"operationId":"ClusterVerify","tags":["c\#
        luster"],"summary":"Compare this node's data with every other member's","security":[{},{"operators":[]}],"resp\#
        onses":{"200":{"description":"The result for each member","content":{"application/json":{"schema":{"$ref":"#/c\#
        omponents/schemas/Verification"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compone\#
        nts/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/res\#
        ponses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/N\#
        oCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"}\#
        ,"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$r\#
        ef":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/clus\#
        ter/events":{"get":{"operationId":"ClusterEvents","tags":["cluster"],"summary":"Watch membership events","secu\#
        rity":[{},{"operators":[]}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/compo\#
        nents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/resp\#
        onses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/respons\#
        es/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"}\#
        ,"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":\#
        {"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#\#
        /components/responses/Unavailable"}}}},"/api/v1/cluster/join":{"post":{"operationId":"ClusterJoin","tags":["cl\#
        uster"],"summary":"Join a cluster","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{\#
        "application/json":{"schema":{"type":"object","required":["addresses"],"properties":{"addresses":{"type":"arra\#
        y","minItems":1,"maxItems":64,"items":{"type":"string"},"description":"Gossip addresses of existing members, a\#
        s HOST:PORT"}}},"example":{"addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"description":"The number of \#
        addresses tried, and those that responded","content":{"application/json":{"schema":{"type":"object","additiona\#
        lProperties":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type"\#
        :"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"301":{"$ref":"#\#
        /components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/component\#
        s/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/r\#
        esponses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/Too\#
        Long"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},\#
        "429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"502":{"de\#
        scription":"No address responded","content":{"application/json":{"schema":{"type":"object","additionalProperti\#
        es":false,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array",\#
        "items":{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$ref":"#/componen\#
        ts/responses/Unavailable"}}}},"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","tags":["cluster"]\#
        ,"summary":"Leave the cluster","description":"The node continues to serve as a standalone server.","security":\#
        [{},{"operators":[]}],"responses":{"200":{"description":"Success","content":{"application/json":{"schema":{"ty\#
        pe":"object","additionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":\#
        "#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/comp\#
        onents/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/r\#
        esponses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Con\#
        tentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},\#
        "431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/a\#
        pi/v1/cluster/force-leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"summary":"Rem\#
        ove a failed member","security":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","required":true\#
        ,"description":"Member name","schema":{"type":"string","minLength":1}}],"responses":{"200":{"description":"Suc\#
        cess","content":{"application/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":\#
        "#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compone\#
        nts/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components\#
        /responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/No\#
        Cluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},\#
        "417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$re\#
        f":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/clust\#
        er/keys":{"get":{"operationId":"ClusterKeys","tags":["cluster"],"summary":"List gossip key fingerprints","secu\#
        rity":[{},{"operators":[]}],"responses":{"200":{"description":"The key fingerprints; the keys themselves are n\#
        ever returned","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"\#
        #/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/componen\#
        ts/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/\#
        responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/To\#
        oLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"}\#
        ,"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$\#
        ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKe\#
        ysInstall","tags":["cluster"],"summary":"Install a gossip key on all members (rotation step 1)","security":[{}\#
        ,{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/component\#
        s/schemas/GossipKey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are neve\#
        r returned","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/c\#
        omponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/\#
        responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/res\#
        ponses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLo\#
        ng"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"4\#
        29":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref\#
        ":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/use":{"post":{"operationId":"ClusterKeysUse",\#
        "tags":["cluster"],"summary":"Make a key the primary key on all members (rotation step 2)","security":[{},{"op\#
        erators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/sch\#
        emas/GossipKey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never ret\#
        urned","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/compon\#
        ents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/respo\#
        nses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/response\#
        s/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},\#
        "415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{\#
        "$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/\#
        components/responses/Unavailable"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemove"\#
        ,"tags":["cluster"],"summary":"Remove a gossip key from all members (rotation step 3)","security":[{},{"operat\#
        ors":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas\#
        /GossipKey"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returne\#
        d","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components\#
        /responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses\#
        /Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/To\#
        oSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415\#
        ":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$re\#
        f":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/comp\#
        onents/responses/Unavailable"}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","ta\#
        gs":["cluster"],"summary":"Rotate to the next key derived from the passphrase","security":[{},{"operators":[]}\#
        ],"responses":{"200":{"description":"The new key epoch","content":{"application/json":{"schema":{"type":"objec\#
        t","additionalProperties":false,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$re\#
        f":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/comp\#
        onents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/compone\#
        nts/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/response\#
        s/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpect\#
        ed"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503"\#
        :{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPre\#
        serves","tags":["cluster"],"summary":"Get the self-preservation setting, which delays expiry when many leases \#
        expire together","security":[{},{"operators":[]}],"responses":{"200":{"description":"Whether self-preservation\#
         is enabled","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":\#
        ["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$r\#
        ef":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/\#
        components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/componen\#
        ts/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses\#
        /ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMan\#
        y"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},\#
        "put":{"operationId":"ClusterPreserve","tags":["cluster"],"summary":"Enable or disable self-preservation","sec\#
        urity":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"o\#
        bject","required":["on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{\#
        "description":"Whether self-preservation is enabled","content":{"application/json":{"schema":{"type":"object",\#
        "additionalProperties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/com\#
        ponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/re\#
        sponses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/respo\#
        nses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"be\#
        arer","description":"A token for one namespace. Required unless --auth is none"},"operators":{"type":"http","s\#
        cheme":"bearer","description":"The operator token (--operator-token-file). It acts for the namespace in the X-\#
        Regdns-Namespace header, or for the default namespace"}},"parameters":{"holder":{"name":"holder","in":"query",\#
        "description":"Act only if this client holds the instance, and otherwise return 410","schema":{"type":"string"\#
        ,"pattern":"^[A-Za-z0-9-]{0,64}$"}},"id":{"name":"id","in":"path","required":true,"description":"Instance ID",\#
        "schema":{"type":"string","minLength":1},"example":"i1"},"fields":{"name":"fields","in":"query","description":\#
        "Comma-separated fields to return in addition to id and endpoint","schema":{"type":"string","pattern":"^((id|e\#
        ndpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priorit\#
        y|weight|text|ttl_answer|checks|health|owner_status)(,(id|endpoint|service_name|ttl|status|metadata|last_heart\#
        beat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer|checks|health|owner_status\#
        ))*)?$"},"example":"service_name,status,dns_names"}},"responses":{"Done":{"description":"Success; the body is \#
        empty"},"Defined":{"description":"The definition is stored; the status is 201 if it is new","content":{"applic\#
        ation/json":{"schema":{"type":"object","additionalProperties":false,"required":["service_name"],"properties":{\#
        "service_name":{"type":"string"}}}}}},"Drained":{"description":"The drain is stored","content":{"application/j\#
        son":{"schema":{"$ref":"#/components/schemas/Drain"}}}},"Undrained":{"description":"The drain no longer exists\#
        ","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["was_drain\#
        ed"],"properties":{"was_drained":{"type":"boolean","description":"Whether the drain existed"}}}}}},"Stream":{"\#
        description":"A stream of server-sent events","content":{"text/event-stream":{}}},"HTTPSOnly":{"description":"\#
        The server requires HTTPS (--require-https)","headers":{"Location":{"required":true,"description":"The same UR\#
        L with the https scheme","schema":{"type":"string"}}}},"Malformed":{"description":"The request is invalid; det\#
        ail names the field and the expected value","content":{"application/json":{"schema":{"$ref":"#/components/sche\#
        mas/Error"}}}},"TooSlow":{"description":"The request body timed out","content":{"application/json":{"schema":{\#
        "$ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The request body is too large","content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description":"The Expect he\#
        ader has a value other than 100-continue","content":{"application/json":{"schema":{"$ref":"#/components/schema\#
        s/Error"}}}},"HeadTooLong":{"description":"The request headers are too large","content":{"application/json":{"\#
        schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is not application/jso\#
        n in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unauthorized":{"\#
        description":"The token is missing or invalid","content":{"application/json":{"schema":{"$ref":"#/components/s\#
        chemas/Error"}}}},"Rejected":{"description":"The Origin (--cors), Host (--allowed-hosts) or X-Regdns-Namespace\#
         header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Oper\#
        atorsOnly":{"description":"The route requires the operator token, or the Origin or Host header is not allowed"\#
        ,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"description":"The n\#
        amespace is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespace header is not allowed","con\#
        tent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"description":"The re\#
        source does not exist","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Confl\#
        ict":{"description":"The entry is managed by another API or by a source, or was modified concurrently","conten\#
        t":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Taken":{"description":"The request \#
        has replace set to false, and another service or endpoint has the ID; detail names it","content":{"application\#
        /json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"description":"The node is not in a clu\#
        ster, or the cluster rejected the request","content":{"application/json":{"schema":{"$ref":"#/components/schem\#
        as/Error"}}}},"Gone":{"description":"The instance has expired, was deregistered, or never existed","content":{\#
        "application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany":{"description":"The namespace \#
        has exceeded its rate limit (--namespace-rate)","content":{"application/json":{"schema":{"$ref":"#/components/\#
        schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"Seconds to wait before retrying","s\#
        chema":{"type":"integer"}}}},"Unavailable":{"description":"The server is loading its initial state, stalled or\#
         overloaded, or its store is rejecting writes","content":{"application/json":{"schema":{"$ref":"#/components/s\#
        chemas/Error"}}}}},"schemas":{"Error":{"type":"object","description":"An error response","required":["Error","\#
        detail"],"properties":{"Error":{"type":"string","description":"A summary; the same text as Amalgam8 where Amal\#
        gam8 has this error"},"detail":{"type":"string","description":"The specific cause"}}},"Names":{"type":"array",\#
        "items":{"type":"string"}},"Update":{"type":"object","description":"The request body that replaces an instance\#
        ","required":["service_name","endpoint"],"properties":{"service_name":{"type":"string","minLength":1,"maxLengt\#
        h":64,"description":"Service name"},"endpoint":{"type":"object","description":"The address of the instance","r\#
        equired":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"s\#
        tring","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any other text is stored but does not \#
        resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"description":"The lease in seco\#
        nds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selects --lease-default, or no leas\#
        e if the instance has an active check"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][\#
        Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), ST\#
        ARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"\#
        type":["string","null"]},"description":"Tags, which can be used in DNS names and as filters"},"metadata":{"des\#
        cription":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"max\#
        imum":4294967295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["o\#
        bject","array","boolean"]}],"description":"The lease as seconds or a duration, unless ttl is set. never regist\#
        ers a permanent instance and overrides ttl. Other JSON types are ignored, as in Amalgam8"},"priority":{"type":\#
        ["integer","null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 selects the server default"},"we\#
        ight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},\#
        "text":{"type":["string","null"],"maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":{"ty\#
        pe":["integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the serve\#
        r default"},"checks":{"type":["array","null"],"maxItems":16,"items":{"$ref":"#/components/schemas/Check"},"des\#
        cription":"Health checks. The instance resolves only after each has passed"}},"example":{"service_name":"web",\#
        "endpoint":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type":"object","description":"T\#
        he request body that registers an instance","required":["service_name","endpoint"],"properties":{"service_name\#
        ":{"type":"string","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","des\#
        cription":"The address of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","udp",\#
        "http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a U\#
        RL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4\#
        294967295,"description":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or \#
        absent selects --lease-default, or no lease if the instance has an active check"},"status":{"type":["string","\#
        null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][E\#
        e])?$","description":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type"\#
        :["array","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Tags, which can be used in D\#
        NS names and as filters"},"metadata":{"description":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{\#
        "type":["integer","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"type":"string","pattern":"\#
        ^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"description":"The lease as seconds or a\#
         duration, unless ttl is set. never registers a permanent instance and overrides ttl. Other JSON types are ign\#
        ored, as in Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV pr\#
        iority; 0 selects the server default"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"descri\#
        ption":"SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Con\#
        tent of the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description\#
        ":"DNS TTL in seconds; 0 selects the server default"},"checks":{"type":["array","null"],"maxItems":16,"items":\#
        {"$ref":"#/components/schemas/Check"},"description":"Health checks. The instance resolves only after each has \#
        passed"},"instance_id":{"type":["string","null"],"maxLength":255,"description":"Instance ID; derived from the \#
        service name and endpoint if absent"},"holder":{"type":["string","null"],"pattern":"^[A-Za-z0-9-]{0,64}$","des\#
        cription":"A unique name of the client, which it repeats in heartbeats and when it deregisters"},"replace":{"t\#
        ype":["boolean","null"],"description":"Whether to replace an instance that has this ID and another service or \#
        endpoint. The default is true"}},"example":{"service_name":"web","instance_id":"i1","endpoint":{"type":"http",\#
        "value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type":"object","description":"The result of a\#
         registration","additionalProperties":false,"required":["id","links"],"properties":{"id":{"type":"string"},"tt\#
        l":{"type":"integer","description":"The lease in seconds; absent for a permanent instance"},"links":{"type":"o\#
        bject","additionalProperties":false,"required":["self","heartbeat"],"properties":{"self":{"type":"string"},"he\#
        artbeat":{"type":"string"}}},"dns":{"type":"boolean","description":"Whether the instance resolves; present onl\#
        y if it does not resolve under its service name"},"dns_reason":{"type":"string","description":"Why the instanc\#
        e does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"},"health":{"$ref":"#/components/schemas/\#
        Health"},"holders":{"type":"array","items":{"type":"string"},"description":"All holders of the instance; prese\#
        nt only if the request names one"},"replaced":{"type":"object","description":"The instance of another service \#
        that had the ID","additionalProperties":false,"required":["service_name","endpoint"],"properties":{"service_na\#
        me":{"type":"string"},"endpoint":{"type":"string"}}}}},"Instance":{"type":"object","description":"A registered\#
         instance","additionalProperties":false,"required":["id","endpoint"],"properties":{"id":{"type":"string"},"ser\#
        vice_name":{"type":"string"},"endpoint":{"type":"object","additionalProperties":false,"required":["type","valu\#
        e"],"properties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":"integer","description":"\#
        The lease in seconds; absent for a permanent instance"},"status":{"type":"string","description":"The effective\#
         status: the owner's, or DOWN if a check is critical, or OUT_OF_SERVICE if the instance is drained"},"owner_st\#
        atus":{"type":"string","description":"The status that the owner set; by default present only while health over\#
        rides it"},"metadata":{},"last_heartbeat":{"type":"string","description":"RFC 3339 time; 0001-01-01T00:00:00Z \#
        for an instance without heartbeats"},"tags":{"type":"array","items":{"type":"string"}},"priority":{"type":"int\#
        eger"},"weight":{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"type":"str\#
        ing","description":"The key of the instance in the etcd API"},"source":{"type":"string","description":"The API\#
         or source that registered the instance; returned only if requested in fields"},"dns":{"type":"boolean","descr\#
        iption":"Whether the instance resolves"},"dns_reason":{"type":"string","description":"Why the instance does no\#
        t resolve"},"dns_names":{"$ref":"#/components/schemas/Names"},"checks":{"type":"array","items":{"$ref":"#/comp\#
        onents/schemas/Check"},"description":"The check definitions. Header values of checks from a source are redacte\#
        d"},"health":{"$ref":"#/components/schemas/Health"}}},"Check":{"type":"object","description":"A health check. \#
        Field names are case-sensitive, and a field that does not apply to the type is rejected","additionalProperties\#
        ":false,"required":["type"],"properties":{"type":{"enum":["http","https","tcp","grpc","ttl"]},"id":{"type":["s\#
        tring","null"],"minLength":1,"maxLength":128,"description":"Unique within the instance. The default is the typ\#
        e: http, then http-2"},"host":{"type":["string","null"],"minLength":1,"maxLength":253,"description":"The host \#
        to probe. The default is the instance's; others need --check-targets"},"port":{"type":["integer","null"],"mini\#
        mum":1,"maximum":65535,"description":"The port to probe. The default is the instance's"},"interval":{"type":["\#
        string","null"],"description":"Time between probes, from 100ms to 24h. The default is 10s"},"timeout":{"type":\#
        ["string","null"],"description":"Up to 30s. The default is half the interval, from 500ms to 5s, and at most th\#
        e interval"},"rise":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"Consecutive successes\#
         that end the critical state. The default is 1"},"fall":{"type":["integer","null"],"minimum":1,"maximum":1000,\#
        "description":"Consecutive failures that begin the critical state. The default is 2"},"path":{"type":["string"\#
        ,"null"],"pattern":"^/","maxLength":2048,"description":"HTTP path and query. The default is /"},"method":{"typ\#
        e":["string","null"],"description":"HTTP method. The default is GET"},"headers":{"type":["object","null"],"add\#
        itionalProperties":{"type":["string","array"],"items":{"type":"string"}},"description":"HTTP request headers"}\#
        ,"body":{"type":["string","null"],"description":"HTTP request body"},"expected_status":{"type":["integer","str\#
        ing","array","null"],"description":"The HTTP statuses that pass: a status, a range such as \"200-399\", or a l\#
        ist of those. By default 2xx passes and 429 is a warning"},"follow_redirects":{"type":["boolean","null"],"desc\#
        ription":"Whether to follow redirects to the same host. The default is true"},"service":{"type":["string","nul\#
        l"],"maxLength":512,"description":"The gRPC service to check. The default is the whole server"},"tls":{"type":\#
        ["boolean","null"],"description":"Whether a gRPC probe uses TLS"},"tls_server_name":{"type":["string","null"],\#
        "minLength":1,"maxLength":253,"description":"The name to send and verify in TLS"},"tls_skip_verify":{"type":["\#
        boolean","null"],"description":"Whether to accept any certificate"},"ttl":{"type":["string","null"],"descripti\#
        on":"How long the report of a TTL check is valid, from 1s to 24h. Required for that type"}},"example":{"type":\#
        "http","path":"/healthz","interval":"2s"}},"Health":{"type":"object","description":"The health of an instance.\#
         Lists omit it for an instance that has no checks and is not drained, unless it is requested in fields","addit\#
        ionalProperties":false,"required":["state","reason","checks"],"properties":{"state":{"enum":["passing","warnin\#
        g","critical","maintenance"],"description":"maintenance while drained, otherwise the worst state of the checks\#
        "},"reason":{"type":"string","description":"Why the state is not passing"},"checks":{"type":"array","items":{"\#
        $ref":"#/components/schemas/CheckResult"}},"since":{"type":"string","description":"RFC 3339 time when the stat\#
        e began"},"node":{"type":"string","description":"The node that runs the checks"},"drain":{"type":"object","des\#
        cription":"The drain that applies to the instance","additionalProperties":false,"required":["reason"],"propert\#
        ies":{"reason":{"type":"string"},"since":{"type":"string","description":"RFC 3339 time"},"host":{"type":"strin\#
        g","description":"Present if the whole host is drained"}}}}},"CheckResult":{"type":"object","description":"The\#
         state of a check as of its last transition","additionalProperties":false,"required":["id","type","state","out\#
        put"],"properties":{"id":{"type":"string"},"type":{"type":"string"},"state":{"enum":["passing","warning","crit\#
        ical","maintenance"]},"output":{"type":"string","description":"The output of the probe or report that caused t\#
        he transition"},"since":{"type":"string","description":"RFC 3339 time of the transition"},"pending":{"type":"b\#
        oolean","description":"Present while the check has never passed"}}},"CheckReport":{"type":["object","null"],"d\#
        escription":"The report of a TTL check","properties":{"state":{"type":["string","null"],"pattern":"^(passing|w\#
        arning|critical)$","description":"passing (the default), warning or critical"},"output":{"type":["string","nul\#
        l"],"description":"Text to show with the state. Long output is truncated"}},"example":{"state":"warning","outp\#
        ut":"disk is 90% full"}},"DrainRequest":{"type":["object","null"],"description":"The request body that drains \#
        an instance or a host","properties":{"reason":{"type":["string","null"],"maxLength":1024,"description":"Shown \#
        as the reason of the maintenance state"}},"example":{"reason":"kernel upgrade"}},"Drain":{"type":"object","des\#
        cription":"The drain of an instance or a host","additionalProperties":false,"required":["reason"],"properties"\#
        :{"instance":{"type":"string","description":"The ID of the drained instance"},"host":{"type":"string","descrip\#
        tion":"The drained host"},"reason":{"type":"string"},"since":{"type":"string","description":"RFC 3339 time"},"\#
        cache_seconds":{"type":"integer","description":"How much longer DNS caches may hold the drained addresses; abs\#
        ent in the list of drains"}}},"Policy":{"type":"object","description":"A routing policy. The options apply in \#
        this order, and responses omit those that are off. Field names are case-sensitive","additionalProperties":fals\#
        e,"properties":{"service":{"type":["string","null"],"description":"The service name in lower case. In a reques\#
        t it is optional and must match the path"},"fail_open":{"type":["integer","null"],"minimum":1,"maximum":100,"d\#
        escription":"Ignore failed checks while fewer than this percentage of the instances are healthy"},"failover":{\#
        "type":["boolean","null"],"description":"Return only the best priority that has a healthy instance"},"weighted\#
        ":{"type":["boolean","null"],"description":"Order A and AAAA records by weight"},"max_answers":{"type":["integ\#
        er","null"],"minimum":1,"maximum":1000,"description":"The most addresses in a response"}},"example":{"weighted\#
        ":true,"max_answers":2}},"DynamicRecord":{"type":"object","description":"A DNS record from a dynamic update","\#
        additionalProperties":false,"required":["name","type","ttl","data","key_name","updated_at"],"properties":{"nam\#
        e":{"type":"string","description":"The owner name in lower case, with a final dot"},"type":{"enum":["A","AAAA"\#
        ,"CNAME","SRV","TXT","PTR","DHCID"]},"ttl":{"type":"integer","minimum":0,"maximum":2147483647,"description":"T\#
        he TTL in seconds"},"data":{"type":"string","description":"The record data as in a zone file"},"key_name":{"ty\#
        pe":"string","description":"The TSIG key that signed the update"},"updated_at":{"type":"string","format":"date\#
        -time","description":"The time of the update"}},"example":{"name":"laptop.skydns.local.","type":"A","ttl":300,\#
        "data":"10.0.0.7","key_name":"dhcp","updated_at":"2026-01-02T03:04:05Z"}},"Definition":{"type":"object","descr\#
        iption":"A service definition. It may contain any additional fields","properties":{"content_hash":{"type":["st\#
        ring","null"]},"docker_hash":{"type":["string","null"],"description":"Container image reference"},"requirement\#
        s":{"type":["object","null"],"properties":{"cpu":{"type":["number","null"]},"memory":{"type":["number","null"]\#
        },"network":{"type":["object","null"],"properties":{"soft":{"type":["object","null"],"properties":{"rtt":{"typ\#
        e":["number","null"],"description":"Round-trip time in milliseconds"}}},"hard":{"type":["object","null"],"prop\#
        erties":{"rtt":{"type":["number","null"],"description":"Round-trip time in milliseconds"}}}}}}}},"example":{"c\#
        ontent_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"network":{"soft":{"rtt":20}},"cpu":2}}}\#
        ,"Record":{"type":"object","description":"A DNS record, with its data in zone file format","additionalProperti\#
        es":false,"required":["name","type","ttl","data"],"properties":{"name":{"type":"string"},"type":{"type":"strin\#
        g"},"ttl":{"type":"integer"},"data":{"type":"string"}}},"Answer":{"type":"object","description":"A DNS respons\#
        e with an explanation","additionalProperties":false,"required":["name","type","rcode","authoritative","truncat\#
        ed","source","answers","authority","additional","why"],"properties":{"name":{"type":"string","description":"Th\#
        e queried name, with a trailing dot"},"type":{"type":"string"},"rcode":{"type":"string","description":"NOERROR\#
        , NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"truncated":{"type":"boolean","desc\#
        ription":"Whether some records were omitted"},"source":{"enum":["registry","zone","hosts","kubernetes","forwar\#
        d","cache","local","none"],"description":"Origin of the response: registered instances (registry), a zone file\#
         (zone), a hosts file (hosts), Kubernetes cluster DNS (kubernetes), an upstream server (forward), the forwardi\#
        ng cache (cache), a built-in name (local), or none if the query was refused or failed"},"answers":{"type":"arr\#
        ay","items":{"$ref":"#/components/schemas/Record"}},"authority":{"type":"array","items":{"$ref":"#/components/\#
        schemas/Record"}},"additional":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"why":{"type":"\#
        array","items":{"$ref":"#/components/schemas/Reason"}}},"example":{"name":"web.skydns.local.","type":"A","rcod\#
        e":"NOERROR","authoritative":true,"truncated":false,"source":"registry","answers":[{"name":"web.skydns.local."\#
        ,"type":"A","ttl":60,"data":"10.0.0.7"}],"authority":[],"additional":[],"why":[{"what":"domain","text":"web.sk\#
        ydns.local is in the domain skydns.local, which is served from the registry."},{"what":"instance","text":"web/\#
        i1 matches as an instance of the service; its TTL of 60 s is the time left on its lease.","key":"/skydns/local\#
        /skydns/web/i1","id":"i1","service":"web"}]}},"Reason":{"type":"object","description":"One step of the explana\#
        tion","additionalProperties":false,"required":["what","text"],"properties":{"what":{"enum":["domain","name","i\#
        nstance","left_out","health","policy","record","alias","part","ttl","forward","access","nothing"],"description\#
        ":"The topic: the domain or zone (domain), the meaning of the name (name), an included instance (instance), an\#
         omitted instance (left_out), an instance's health, checks or drain (health), the routing policy (policy), zon\#
        e file or dynamic records (record), a CNAME (alias), a subset of a large result (part), the TTL (ttl), upstrea\#
        m servers (forward), access rules (access), or why there are no records (nothing)"},"text":{"type":"string","d\#
        escription":"A human-readable explanation"},"key":{"type":"string","description":"Key of the instance concerne\#
        d"},"id":{"type":"string"},"service":{"type":"string"}}},"Uptime":{"type":"object","additionalProperties":fals\#
        e,"required":["UPTIME"],"properties":{"UPTIME":{"type":"object","additionalProperties":false,"required":["heal\#
        thy","properties"],"properties":{"healthy":{"type":"boolean"},"properties":{"type":"object","additionalPropert\#
        ies":false,"required":["uptime","load_1m","load_5m","load_15m","build_version","build_revision","build_date","\#
        build_goversion"],"properties":{"uptime":{"type":"string","description":"A duration such as 1h2m3s"},"load_1m"\#
        :{"type":"number"},"load_5m":{"type":"number"},"load_15m":{"type":"number"},"build_version":{"type":"string"},\#
        "build_revision":{"type":"string"},"build_date":{"type":"string"},"build_goversion":{"type":"string","descript\#
        ion":"The Swift compiler version"}}}}}}},"Readiness":{"type":"object","additionalProperties":false,"required":\#
        ["ready","reasons"],"properties":{"ready":{"type":"boolean"},"reasons":{"type":"array","items":{"type":"string\#
        "},"description":"Why the server is not ready"},"degraded":{"type":"array","items":{"type":"string"},"descript\#
        ion":"Problems that do not affect readiness"}}},"Status":{"type":"object","additionalProperties":false,"requir\#
        ed":["node","version","ready","not_ready","uptime_seconds","revision","facts","counts","figures","degraded","w\#
        arnings","upstreams"],"properties":{"node":{"type":"string"},"version":{"type":"string"},"ready":{"type":"bool\#
        ean"},"not_ready":{"type":"array","items":{"type":"string"}},"uptime_seconds":{"type":"integer"},"revision":{"\#
        type":"integer"},"facts":{"type":"object","additionalProperties":{"type":"string"}},"counts":{"type":"object",\#
        "additionalProperties":{"type":"integer"},"description":"Numbers of services, instances, leases and other entr\#
        ies"},"figures":{"type":"object","additionalProperties":{"type":["number","null"]},"description":"Other metric\#
        s, such as queries per second and the number of members"},"degraded":{"type":"array","items":{"type":"object",\#
        "additionalProperties":false,"required":["what","why"],"properties":{"what":{"type":"string"},"why":{"type":"s\#
        tring"}}}},"warnings":{"type":"array","items":{"type":"string"},"description":"Settings that are risky or have\#
         no effect"},"upstreams":{"type":"array","items":{"$ref":"#/components/schemas/Upstream"}}}},"Upstream":{"type\#
        ":"object","description":"A DNS server that this node forwards queries to","additionalProperties":false,"requi\#
        red":["address","zones","state","queries","errors"],"properties":{"address":{"type":"string"},"zones":{"type":\#
        "array","items":{"type":"string"},"description":"The domains that are forwarded to it; . stands for all other \#
        external names"},"state":{"enum":["healthy","unresponsive","refusing","looping"],"description":"looping if it \#
        forwards queries back to this node"},"latency_ms":{"type":"number","description":"Smoothed response time; abse\#
        nt before the first response"},"queries":{"type":"integer"},"errors":{"type":"object","additionalProperties":{\#
        "type":"integer"},"description":"Failed queries by kind"},"last_error":{"type":"string"}}},"Source":{"type":"o\#
        bject","description":"A source that regdns discovers services from","additionalProperties":false,"required":["\#
        source","place","state","writer","things","registrations","entries","complaints","counts"],"properties":{"sour
        """#
}
