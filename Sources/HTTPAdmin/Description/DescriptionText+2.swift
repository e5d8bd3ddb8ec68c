// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        mponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/r\#
        esponses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/He\#
        adTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources":{"get":{"operationId":"So\#
        urces","tags":["sources"],"summary":"List discovery sources","security":[{},{"operators":[]}],"responses":{"20\#
        0":{"description":"The state of each source","content":{"application/json":{"schema":{"type":"object","additio\#
        nalProperties":false,"required":["sources"],"properties":{"sources":{"type":"array","items":{"$ref":"#/compone\#
        nts/schemas/Source"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respo\#
        nses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Op\#
        eratorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},\#
        "415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{\#
        "$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/\#
        components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns":{"description":"Available only with --catalo\#
        g-ssdp.","get":{"operationId":"SSDPURNs","tags":["sources"],"summary":"List the URNs of the SSDP devices to re\#
        gister","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag","content":{"appli\#
        cation/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly\#
        "},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403\#
        ":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$re\#
        f":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/componen\#
        ts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/resp\#
        onses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}},"put":{"operationId":"SetSSDPURNs","tags":["sources"],"summary":"Replace the URN list","security":\#
        [{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/compon\#
        ents/schemas/URNs"}}}},"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"sch\#
        ema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"\#
        #/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/compo\#
        nents/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/r\#
        esponses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooL\#
        ong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"\#
        429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$re\#
        f":"#/components/responses/Unavailable"}}},"post":{"operationId":"AddSSDPURNs","tags":["sources"],"summary":"A\#
        dd URNs to the list","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/j\#
        son":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"description":"The URNs by tag","co\#
        ntent":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/respo\#
        nses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unaut\#
        horized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound\#
        "},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$r\#
        ef":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/com\#
        ponents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/res\#
        ponses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"delete":{"operationId":"ForgetSSDP\#
        URNs","tags":["sources"],"summary":"Reset the URN list to the contents of the node's file","security":[{},{"op\#
        erators":[]}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$r\#
        ef":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compone\#
        nts/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/res\#
        ponses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/\#
        TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"41\#
        5":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$r\#
        ef":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/com\#
        ponents/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns/{urn}":{"description":"Available only with --cat\#
        alog-ssdp.","delete":{"operationId":"RemoveSSDPURN","tags":["sources"],"summary":"Remove one URN","security":[\#
        {},{"operators":[]}],"parameters":[{"name":"urn","in":"path","required":true,"description":"The URN","schema":\#
        {"type":"string","minLength":1},"example":"urn:schemas-upnp-org:service:api:2.0"}],"responses":{"200":{"descri\#
        ption":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301"\#
        :{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"\#
        #/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/c\#
        omponents/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/res\#
        ponses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/Conten\#
        tType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"43\#
        1":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/\#
        v1/cluster/members":{"get":{"operationId":"ClusterMembers","tags":["cluster"],"summary":"List cluster members"\#
        ,"security":[{},{"operators":[]}],"responses":{"200":{"description":"All members that this node knows","conten\#
        t":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["members"],"propert\#
        ies":{"members":{"type":"array","items":{"$ref":"#/components/schemas/Member"}}}}}}},"301":{"$ref":"#/componen\#
        ts/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/respons\#
        es/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/\#
        TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"4\#
        15":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$\#
        ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/co\#
        mponents/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"get":{"operationId":"ClusterSync","tags":["cluste\#
        r"],"summary":"Get this node's replication state","security":[{},{"operators":[]}],"responses":{"200":{"descri\#
        ption":"Replication progress by origin and by peer","content":{"application/json":{"schema":{"$ref":"#/compone\#
        nts/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/\#
        Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operato\#
        rsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"41\#
        3":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref"\#
        :"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compone\#
        nts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/verify":{"\#
        post":{"operationId":"ClusterVerify","tags":["cluster"],"summary":"Compare this node's data with every other m\#
        ember's","security":[{},{"operators":[]}],"responses":{"200":{"description":"The result for each member","cont\#
        ent":{"application/json":{"schema":{"$ref":"#/components/schemas/Verification"}}}},"301":{"$ref":"#/components\#
        /responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses\#
        /Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/To\#
        oSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415\#
        ":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$re\#
        f":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/comp\#
        onents/responses/Unavailable"}}}},"/api/v1/cluster/events":{"get":{"operationId":"ClusterEvents","tags":["clus\#
        ter"],"summary":"Watch membership events","security":[{},{"operators":[]}],"responses":{"200":{"$ref":"#/compo\#
        nents/responses/Stream"},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respons\#
        es/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Oper\#
        atorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},\#
        "413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$r\#
        ef":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/comp\#
        onents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/join":{\#
        "post":{"operationId":"ClusterJoin","tags":["cluster"],"summary":"Join a cluster","security":[{},{"operators":\#
        []}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["addr\#
        esses"],"properties":{"addresses":{"type":"array","minItems":1,"maxItems":64,"items":{"type":"string"},"descri\#
        ption":"Gossip addresses of existing members, as HOST:PORT"}}},"example":{"addresses":["10.0.0.2:7946"]}}}},"r\#
        esponses":{"200":{"description":"The number of addresses tried, and those that responded","content":{"applicat\#
        ion/json":{"schema":{"type":"object","additionalProperties":false,"required":["dialled","joined"],"properties"\#
        :{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":"string"}},"Error":{"type":"string"},"\#
        detail":{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/r\#
        esponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/response\#
        s/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoClus\#
        ter"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417\#
        ":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"\#
        #/components/responses/HeadTooLong"},"502":{"description":"No address responded","content":{"application/json"\#
        :{"schema":{"type":"object","additionalProperties":false,"required":["dialled","joined"],"properties":{"dialle\#
        d":{"type":"integer"},"joined":{"type":"array","items":{"type":"string"}},"Error":{"type":"string"},"detail":{\#
        "type":"string"}}}}}},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/leave":{"post":{\#
        "operationId":"ClusterLeave","tags":["cluster"],"summary":"Leave the cluster","description":"The node continue\#
        s to serve as a standalone server.","security":[{},{"operators":[]}],"responses":{"200":{"description":"Succes\#
        s","content":{"application/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/\#
        components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components\#
        /responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/re\#
        sponses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooL\#
        ong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"\#
        429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$re\#
        f":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/force-leave/{node}":{"post":{"operationId":"Clust\#
        erForceLeave","tags":["cluster"],"summary":"Remove a failed member","security":[{},{"operators":[]}],"paramete\#
        rs":[{"name":"node","in":"path","required":true,"description":"Member name","schema":{"type":"string","minLeng\#
        th":1}}],"responses":{"200":{"description":"Success","content":{"application/json":{"schema":{"type":"object",\#
        "additionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components\#
        /responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respon\#
        ses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/Too\#
        Slow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415"\#
        :{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref\#
        ":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/compo\#
        nents/responses/Unavailable"}}}},"/api/v1/cluster/keys":{"get":{"operationId":"ClusterKeys","tags":["cluster"]\#
        ,"summary":"List gossip key fingerprints","security":[{},{"operators":[]}],"responses":{"200":{"description":"\#
        The key fingerprints; the keys themselves are never returned","content":{"application/json":{"schema":{"$ref":\#
        "#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/\#
        responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respons\#
        es/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoClu\#
        ster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"41\#
        7":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":\#
        "#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/\#
        keys/install":{"post":{"operationId":"ClusterKeysInstall","tags":["cluster"],"summary":"Install a gossip key o\#
        n all members (rotation step 1)","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":{"description":"The\#
         key fingerprints; the keys themselves are never returned","content":{"application/json":{"schema":{"$ref":"#/\#
        components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/res\#
        ponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/\#
        OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluste\#
        r"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":\#
        {"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/\#
        components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/key\#
        s/use":{"post":{"operationId":"ClusterKeysUse","tags":["cluster"],"summary":"Make a key the primary key on all\#
         members (rotation step 2)","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"applic\#
        ation/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":{"description":"The key \#
        fingerprints; the keys themselves are never returned","content":{"application/json":{"schema":{"$ref":"#/compo\#
        nents/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/response\#
        s/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Opera\#
        torsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"\#
        413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$re\#
        f":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compo\#
        nents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/rem\#
        ove":{"post":{"operationId":"ClusterKeysRemove","tags":["cluster"],"summary":"Remove a gossip key from all mem\#
        bers (rotation step 3)","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"applicatio\#
        n/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":{"200":{"description":"The key fing\#
        erprints; the keys themselves are never returned","content":{"application/json":{"schema":{"$ref":"#/component\#
        s/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Ma\#
        lformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operators\#
        Only"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413"\#
        :{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys/rotate"\#
        :{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],"summary":"Rotate to the next key derived from \#
        the passphrase","security":[{},{"operators":[]}],"responses":{"200":{"description":"The new key epoch","conten\#
        t":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["epoch"],"propertie\#
        s":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compone\#
        nts/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/res\#
        ponses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/N\#
        oCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"}\#
        ,"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$r\#
        ef":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/clus\#
        ter/preserve":{"get":{"operationId":"ClusterPreserves","tags":["cluster"],"summary":"Get the self-preservation\#
         setting, which delays expiry when many leases expire together","security":[{},{"operators":[]}],"responses":{\#
        "200":{"description":"Whether self-preservation is enabled","content":{"application/json":{"schema":{"type":"o\#
        bject","additionalProperties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref"\#
        :"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compon\#
        ents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/component\#
        s/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/\#
        TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{\#
        "$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"ClusterPreserve","tags":["cluster"],"summ\#
        ary":"Enable or disable self-preservation","security":[{},{"operators":[]}],"requestBody":{"required":true,"co\#
        ntent":{"application/json":{"schema":{"type":"object","required":["on"],"properties":{"on":{"type":"boolean"}}\#
        },"example":{"on":true}}}},"responses":{"200":{"description":"Whether self-preservation is enabled","content":\#
        {"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["on"],"properties":{"o\#
        n":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respo\#
        nses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Op\#
        eratorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"\#
        },"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"\#
        $ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/co\#
        mponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}}},"components":{"securi\#
        tySchemes":{"token":{"type":"http","scheme":"bearer","description":"A token for one namespace. Required unless\#
         --auth is none"},"operators":{"type":"http","scheme":"bearer","description":"The operator token (--operator-t\#
        oken-file). It acts for the namespace in the X-Regdns-Namespace header, or for the default namespace"}},"param\#
        eters":{"id":{"name":"id","in":"path","required":true,"description":"Instance ID","schema":{"type":"string","m\#
        inLength":1},"example":"i1"},"fields":{"name":"fields","in":"query","description":"Comma-separated fields to r\#
        eturn in addition to id and endpoint","schema":{"type":"string","pattern":"^((id|endpoint|service_name|ttl|sta\#
        tus|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer|che\#
        cks|health|owner_status)(,(id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reas\#
        on|dns_names|key|source|priority|weight|text|ttl_answer|checks|health|owner_status))*)?$"},"example":"service_\#
        name,status,dns_names"}},"responses":{"Done":{"description":"Success; the body is empty"},"Defined":{"descript\#
        ion":"The definition is stored; the status is 201 if it is new","content":{"application/json":{"schema":{"type\#
        ":"object","additionalProperties":false,"required":["service_name"],"properties":{"service_name":{"type":"stri\#
        ng"}}}}}},"Drained":{"description":"The drain is stored","content":{"application/json":{"schema":{"$ref":"#/co\#
        mponents/schemas/Drain"}}}},"Undrained":{"description":"The drain no longer exists","content":{"application/js\#
        on":{"schema":{"type":"object","additionalProperties":false,"required":["was_drained"],"properties":{"was_drai\#
        ned":{"type":"boolean","description":"Whether the drain existed"}}}}}},"Stream":{"description":"A stream of se\#
        rver-sent events","content":{"text/event-stream":{}}},"HTTPSOnly":{"description":"The server requires HTTPS (-\#
        -require-https)","headers":{"Location":{"required":true,"description":"The same URL with the https scheme","sc\#
        hema":{"type":"string"}}}},"Malformed":{"description":"The request is invalid; detail names the field and the \#
        expected value","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooSlow":{"d\#
        escription":"The request body timed out","content":{"application/json":{"schema":{"$ref":"#/components/schemas\#
        /Error"}}}},"TooLong":{"description":"The request body is too large","content":{"application/json":{"schema":{\#
        "$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description":"The Expect header has a value other than \#
        100-continue","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"HeadTooLong":{\#
        "description":"The request headers are too large","content":{"application/json":{"schema":{"$ref":"#/component\#
        s/schemas/Error"}}}},"ContentType":{"description":"The body is not application/json in UTF-8","content":{"appl\#
        ication/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unauthorized":{"description":"The token is m\#
        issing or invalid","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Rejected"\#
        :{"description":"The Origin (--cors), Host (--allowed-hosts) or X-Regdns-Namespace header is not allowed","con\#
        tent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"OperatorsOnly":{"description":"T\#
        he route requires the operator token, or the Origin or Host header is not allowed","content":{"application/jso\#
        n":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"description":"The namespace is full (--namespac\#
        e-capacity), or the Origin, Host or X-Regdns-Namespace header is not allowed","content":{"application/json":{"\#
        schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"description":"The resource does not exist","cont\#
        ent":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Conflict":{"description":"The ent\#
        ry is managed by another API or by a source, or was modified concurrently","content":{"application/json":{"sch\#
        ema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"description":"The node is not in a cluster, or the\#
         cluster rejected the request","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}\#
        },"Gone":{"description":"The instance has expired, was deregistered, or never existed","content":{"application\#
        /json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany":{"description":"The namespace has exceeded\#
         its rate limit (--namespace-rate)","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Erro\#
        r"}}},"headers":{"Retry-After":{"required":true,"description":"Seconds to wait before retrying","schema":{"typ\#
        e":"integer"}}}},"Unavailable":{"description":"The server is loading its initial state, stalled or overloaded,\#
         or its store is rejecting writes","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error\#
        "}}}}},"schemas":{"Error":{"type":"object","description":"An error response","required":["Error","detail"],"pr\#
        operties":{"Error":{"type":"string","description":"A summary; the same text as Amalgam8 where Amalgam8 has thi\#
        s error"},"detail":{"type":"string","description":"The specific cause"}}},"Names":{"type":"array","items":{"ty\#
        pe":"string"}},"Update":{"type":"object","description":"The request body that replaces an instance","required"\#
        :["service_name","endpoint"],"properties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"descr\#
        iption":"Service name"},"endpoint":{"type":"object","description":"The address of the instance","required":["t\#
        ype","value"],"properties":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minL\#
        ength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any other text is stored but does not resolve"}}},\#
        "ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"description":"The lease in seconds (not the\#
         DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selects --lease-default, or no lease if the ins\#
        tance has an active check"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][\#
        Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OU\#
        T_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["stri\#
        ng","null"]},"description":"Tags, which can be used in DNS names and as filters"},"metadata":{"description":"A\#
        ny JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":429496\#
        7295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object","arra\#
        y","boolean"]}],"description":"The lease as seconds or a duration, unless ttl is set. never registers a perman\#
        ent instance and overrides ttl. Other JSON types are ignored, as in Amalgam8"},"priority":{"type":["integer","\#
        null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 selects the server default"},"weight":{"type\#
        ":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"typ\#
        e":["string","null"],"maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":{"type":["intege\#
        r","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the server default"},\#
        "checks":{"type":["array","null"],"maxItems":16,"items":{"$ref":"#/components/schemas/Check"},"description":"H\#
        ealth checks. The instance resolves only after each has passed"}},"example":{"service_name":"web","endpoint":{\#
        "type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type":"object","description":"The request b\#
        ody that registers an instance","required":["service_name","endpoint"],"properties":{"service_name":{"type":"s\#
        tring","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","description":"T\#
        he address of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","http\#
        s","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any othe\#
        r text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"d\#
        escription":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selec\#
        ts --lease-default, or no lease if the instance has an active check"},"status":{"type":["string","null"],"patt\#
        ern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","desc\#
        ription":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","n\#
        ull"],"maxItems":64,"items":{"type":["string","null"]},"description":"Tags, which can be used in DNS names and\#
         as filters"},"metadata":{"description":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["int\#
        eger","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{1\#
        ,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"description":"The lease as seconds or a duration, u\#
        nless ttl is set. never registers a permanent instance and overrides ttl. Other JSON types are ignored, as in \#
        Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 se\#
        lects the server default"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV \#
        weight; 0 is treated as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Content of the \#
        TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL i\#
        n seconds; 0 selects the server default"},"checks":{"type":["array","null"],"maxItems":16,"items":{"$ref":"#/c\#
        omponents/schemas/Check"},"description":"Health checks. The instance resolves only after each has passed"},"in\#
        stance_id":{"type":["string","null"],"maxLength":255,"description":"Instance ID; derived from the service name\#
         and endpoint if absent"}},"example":{"service_name":"web","instance_id":"i1","endpoint":{"type":"http","value\#
        ":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type":"object","description":"The result of a regis\#
        tration","additionalProperties":false,"required":["id","links"],"properties":{"id":{"type":"string"},"ttl":{"t\#
        ype":"integer","description":"The lease in seconds; absent for a permanent instance"},"links":{"type":"object"\#
        ,"additionalProperties":false,"required":["self","heartbeat"],"properties":{"self":{"type":"string"},"heartbea\#
        t":{"type":"string"}}},"dns":{"type":"boolean","description":"Whether the instance resolves; present only if i\#
        t does not resolve under its service name"},"dns_reason":{"type":"string","description":"Why the instance does\#
         not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"},"health":{"$ref":"#/components/schemas/Health\#
        "}}},"Instance":{"type":"object","description":"A registered instance","additionalProperties":false,"required"\#
        :["id","endpoint"],"properties":{"id":{"type":"string"},"service_name":{"type":"string"},"endpoint":{"type":"o\#
        bject","additionalProperties":false,"required":["type","value"],"properties":{"type":{"type":"string"},"value"\#
        :{"type":"string"}}},"ttl":{"type":"integer","description":"The lease in seconds; absent for a permanent insta\#
        nce"},"status":{"type":"string","description":"The effective status: the owner's, or DOWN if a check is critic\#
        al, or OUT_OF_SERVICE if the instance is drained"},"owner_status":{"type":"string","description":"The status t\#
        hat the owner set; by default present only while health overrides it"},"metadata":{},"last_heartbeat":{"type":\#
        "string","description":"RFC 3339 time; 0001-01-01T00:00:00Z for an instance without heartbeats"},"tags":{"type\#
        ":"array","items":{"type":"string"}},"priority":{"type":"integer"},"weight":{"type":"integer"},"text":{"type":\#
        "string"},"ttl_answer":{"type":"integer"},"key":{"type":"string","description":"The key of the instance in the\#
         etcd API"},"source":{"type":"string","description":"The API or source that registered the instance; returned \#
        only if requested in fields"},"dns":{"type":"boolean","description":"Whether the instance resolves"},"dns_reas\#
        on":{"type":"string","description":"Why the instance does not resolve"},"dns_names":{"$ref":"#/components/sche\#
        mas/Names"},"checks":{"type":"array","items":{"$ref":"#/components/schemas/Check"},"description":"The check de\#
        finitions. Header values of checks from a source are redacted"},"health":{"$ref":"#/components/schemas/Health"\#
        }}},"Check":{"type":"object","description":"A health check. Field names are case-sensitive, and a field that d\#
        oes not apply to the type is rejected","additionalProperties":false,"required":["type"],"properties":{"type":{\#
        "enum":["http","https","tcp","grpc","ttl"]},"id":{"type":["string","null"],"minLength":1,"maxLength":128,"desc\#
        ription":"Unique within the instance. The default is the type: http, then http-2"},"host":{"type":["string","n\#
        ull"],"minLength":1,"maxLength":253,"description":"The host to probe. The default is the instance's; others ne\#
        ed --check-targets"},"port":{"type":["integer","null"],"minimum":1,"maximum":65535,"description":"The port to \#
        probe. The default is the instance's"},"interval":{"type":["string","null"],"description":"Time between probes\#
        , from 100ms to 24h. The default is 10s"},"timeout":{"type":["string","null"],"description":"Up to 30s. The de\#
        fault is half the interval, from 500ms to 5s, and at most the interval"},"rise":{"type":["integer","null"],"mi\#
        nimum":1,"maximum":1000,"description":"Consecutive successes that end the critical state. The default is 1"},"\#
        fall":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"Consecutive failures that begin the\#
         critical state. The default is 2"},"path":{"type":["string","null"],"pattern":"^/","maxLength":2048,"descript\#
        ion":"HTTP path and query. The default is /"},"method":{"type":["string","null"],"description":"HTTP method. T\#
        he default is GET"},"headers":{"type":["object","null"],"additionalProperties":{"type":["string","array"],"ite\#
        ms":{"type":"string"}},"description":"HTTP request headers"},"body":{"type":["string","null"],"description":"H\#
        TTP request body"},"expected_status":{"type":["integer","string","array","null"],"description":"The HTTP statu\#
        ses that pass: a status, a range such as \"200-399\", or a list of those. By default 2xx passes and 429 is a w\#
        arning"},"follow_redirects":{"type":["boolean","null"],"description":"Whether to follow redirects to the same \#
        host. The default is true"},"service":{"type":["string","null"],"maxLength":512,"description":"The gRPC servic\#
        e to check. The default is the whole server"},"tls":{"type":["boolean","null"],"description":"Whether a gRPC p\#
        robe uses TLS"},"tls_server_name":{"type":["string","null"],"minLength":1,"maxLength":253,"description":"The n\#
        ame to send and verify in TLS"},"tls_skip_verify":{"type":["boolean","null"],"description":"Whether to accept \#
        any certificate"},"ttl":{"type":["string","null"],"description":"How long the report of a TTL check is valid, \#
        from 1s to 24h. Required for that type"}},"example":{"type":"http","path":"/healthz","interval":"2s"}},"Health\#
        ":{"type":"object","description":"The health of an instance. Lists omit it for an instance that has no checks \#
        and is not drained, unless it is requested in fields","additionalProperties":false,"required":["state","reason\#
        ","checks"],"properties":{"state":{"enum":["passing","warning","critical","maintenance"],"description":"mainte\#
        nance while drained, otherwise the worst state of the checks"},"reason":{"type":"string","description":"Why th\#
        e state is not passing"},"checks":{"type":"array","items":{"$ref":"#/components/schemas/CheckResult"}},"since"\#
        :{"type":"string","description":"RFC 3339 time when the state began"},"node":{"type":"string","description":"T\#
        he node that runs the checks"},"drain":{"type":"object","description":"The drain that applies to the instance"\#
        ,"additionalProperties":false,"required":["reason"],"properties":{"reason":{"type":"string"},"since":{"type":"\#
        string","description":"RFC 3339 time"},"host":{"type":"string","description":"Present if the whole host is dra\#
        ined"}}}}},"CheckResult":{"type":"object","description":"The state of a check as of its last transition","addi\#
        tionalProperties":false,"required":["id","type","state","output"],"properties":{"id":{"type":"string"},"type":\#
        {"type":"string"},"state":{"enum":["passing","warning","critical","maintenance"]},"output":{"type":"string","d\#
        escription":"The output of the probe or report that caused the transition"},"since":{"type":"string","descript\#
        ion":"RFC 3339 time of the transition"},"pending":{"type":"boolean","description":"Present while the check has\#
         never passed"}}},"CheckReport":{"type":["object","null"],"description":"The report of a TTL check","propertie\#
        s":{"state":{"type":["string","null"],"pattern":"^(passing|warning|critical)$","description":"passing (the def\#
        ault), warning or critical"},"output":{"type":["string","null"],"description":"Text to show with the state. Lo\#
        ng output is truncated"}},"example":{"state":"warning","output":"disk is 90% full"}},"DrainRequest":{"type":["\#
        object","null"],"description":"The request body that drains an instance or a host","properties":{"reason":{"ty\#
        pe":["string","null"],"maxLength":1024,"description":"Shown as the reason of the maintenance state"}},"example\#
        ":{"reason":"kernel upgrade"}},"Drain":{"type":"object","description":"The drain of an instance or a host","ad\#
        ditionalProperties":false,"required":["reason"],"properties":{"instance":{"type":"string","description":"The I\#
        D of the drained instance"},"host":{"type":"string","description":"The drained host"},"reason":{"type":"string\#
        "},"since":{"type":"string","description":"RFC 3339 time"}}},"Policy":{"type":"object","description":"A routin\#
        g policy. The options apply in this order, and responses omit those that are off. Field names are case-sensiti\#
        ve","additionalProperties":false,"properties":{"service":{"type":["string","null"],"description":"The service \#
        name in lower case. In a request it is optional and must match the path"},"fail_open":{"type":["integer","null\#
        "],"minimum":1,"maximum":100,"description":"Ignore failed checks while fewer than this percentage of the insta\#
        nces are healthy"},"failover":{"type":["boolean","null"],"description":"Return only the best priority that has\#
         a healthy instance"},"weighted":{"type":["boolean","null"],"description":"Order A and AAAA records by weight"\#
        },"max_answers":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"The most addresses in a r\#
        esponse"}},"example":{"weighted":true,"max_answers":2}},"DynamicRecord":{"type":"object","description":"A DNS \#
        record from a dynamic update","additionalProperties":false,"required":["name","type","ttl","data","key_name","\#
        updated_at"],"properties":{"name":{"type":"string","description":"The owner name in lower case, with a final d\#
        ot"},"type":{"enum":["A","AAAA","CNAME","SRV","TXT","PTR","DHCID"]},"ttl":{"type":"integer","minimum":0,"maxim\#
        um":2147483647,"description":"The TTL in seconds"},"data":{"type":"string","description":"The record data as i\#
        n a zone file"},"key_name":{"type":"string","description":"The TSIG key that signed the update"},"updated_at":\#
        {"type":"string","format":"date-time","description":"The time of the update"}},"example":{"name":"laptop.skydn\#
        s.local.","type":"A","ttl":300,"data":"10.0.0.7","key_name":"dhcp","updated_at":"2026-01-02T03:04:05Z"}},"Defi\#
        nition":{"type":"object","description":"A service definition. It may contain any additional fields","propertie\#
        s":{"content_hash":{"type":["string","null"]},"docker_hash":{"type":["string","null"],"description":"Container\#
         image reference"},"requirements":{"type":["object","null"],"properties":{"cpu":{"type":["number","null"]},"me\#
        mory":{"type":["number","null"]},"network":{"type":["object","null"],"properties":{"soft":{"type":["object","n\#
        ull"],"properties":{"rtt":{"type":["number","null"],"description":"Round-trip time in milliseconds"}}},"hard":\#
        {"type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description":"Round-trip time in mill\#
        iseconds"}}}}}}}},"example":{"content_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"network"\#
        :{"soft":{"rtt":20}},"cpu":2}}},"Record":{"type":"object","description":"A DNS record, with its data in zone f\#
        ile format","additionalProperties":false,"required":["name","type","ttl","data"],"properties":{"name":{"type":\#
        "string"},"type":{"type":"string"},"ttl":{"type":"integer"},"data":{"type":"string"}}},"Answer":{"type":"objec\#
        t","description":"A DNS response with an explanation","additionalProperties":false,"required":["name","type","\#
        rcode","authoritative","truncated","source","answers","authority","additional","why"],"properties":{"name":{"t\#
        ype":"string","description":"The queried name, with a trailing dot"},"type":{"type":"string"},"rcode":{"type":\#
        "string","description":"NOERROR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"tru\#
        ncated":{"type":"boolean","description":"Whether some records were omitted"},"source":{"enum":["registry","zon\#
        e","hosts","kubernetes","forward","cache","local","none"],"description":"Origin of the response: registered in\#
        stances (registry), a zone file (zone), a hosts file (hosts), Kubernetes cluster DNS (kubernetes), an upstream\#
         server (forward), the forwarding cache (cache), a built-in name (local), or none if the query was refused or \#
        failed"},"answers":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"authority":{"type":"array"\#
        ,"items":{"$ref":"#/components/schemas/Record"}},"additional":{"type":"array","items":{"$ref":"#/components/sc\#
        hemas/Record"}},"why":{"type":"array","items":{"$ref":"#/components/schemas/Reason"}}},"example":{"name":"web.\#
        skydns.local.","type":"A","rcode":"NOERROR","authoritative":true,"truncated":false,"source":"registry","answer\#
        s":[{"name":"web.skydns.local.","type":"A","ttl":60,"data":"10.0.0.7"}],"authority":[],"additional":[],"why":[\#
        {"what":"domain","text":"web.skydns.local is in the domain skydns.local, which is served from the registry."},\#
        {"what":"instance","text":"web/i1 matches as an instance of the service; its TTL of 60 s is the time left on i\#
        ts lease.","key":"/skydns/local/skydns/web/i1","id":"i1","service":"web"}]}},"Reason":{"type":"object","descri\#
        ption":"One step of the explanation","additionalProperties":false,"required":["what","text"],"properties":{"wh\#
        at":{"enum":["domain","name","instance","left_out","health","policy","record","alias","part","ttl","forward","\#
        access","nothing"],"description":"The topic: the domain or zone (domain), the meaning of the name (name), an i\#
        ncluded instance (instance), an omitted instance (left_out), an instance's health, checks or drain (health), t\#
        he routing policy (policy), zone file or dynamic records (record), a CNAME (alias), a subset of a large result\#
         (part), the TTL (ttl), upstream servers (forward), access rules (access), or why there are no records (nothin\#
        g)"},"text":{"type":"string","description":"A human-readable explanation"},"key":{"type":"string","description\#
        ":"Key of the instance concerned"},"id":{"type":"string"},"service":{"type":"string"}}},"Uptime":{"type":"obje\#
        ct","additionalProperties":false,"required":["UPTIME"],"properties":{"UPTIME":{"type":"object","additionalProp\#
        erties":false,"required":["healthy","properties"],"properties":{"healthy":{"type":"boolean"},"properties":{"ty\#
        pe":"object","additionalProperties":false,"required":["uptime","load_1m","load_5m","load_15m","build_version",\#
        "build_revision","build_date","build_goversion"],"properties":{"uptime":{"type":"string","description":"A dura\#
        tion such as 1h2m3s"},"load_1m":{"type":"number"},"load_5m":{"type":"number"},"load_15m":{"type":"number"},"bu\#
        ild_version":{"type":"string"},"build_revision":{"type":"string"},"build_date":{"type":"string"},"build_govers\#
        ion":{"type":"string","description":"The Swift compiler version"}}}}}}},"Readiness":{"type":"object","addition\#
        alProperties":false,"required":["ready","reasons"],"properties":{"ready":{"type":"boolean"},"reasons":{"type":\#
        "array","items":{"type":"string"},"description":"Why the server is not ready"},"degraded":{"type":"array","ite\#
        ms":{"type":"string"},"description":"Problems that do not affect readiness"}}},"Status":{"type":"object","addi\#
        tionalProperties":false,"required":["node","version","ready","not_ready","uptime_seconds","revision","facts","\#
        counts","figures","degraded","warnings","upstreams"],"properties":{"node":{"type":"string"},"version":{"type":\#
        "string"},"ready":{"type":"boolean"},"not_ready":{"type":"array","items":{"type":"string"}},"uptime_seconds":{\#
        "type":"integer"},"revision":{"type":"integer"},"facts":{"type":"object","additionalProperties":{"type":"strin\#
        g"}},"counts":{"type":"object","additionalProperties":{"type":"integer"},"description":"Numbers of services, i\#
        nstances, leases and other entries"},"figures":{"type":"object","additionalProperties":{"type":["number","null\#
        "]},"description":"Other metrics, such as queries per second and the number of members"},"degraded":{"type":"a\#
        rray","items":{"type":"object","additionalProperties":false,"required":["what","why"],"properties":{"what":{"t\#
        ype":"string"},"why":{"type":"string"}}}},"warnings":{"type":"array","items":{"type":"string"},"description":"\#
        Settings that are risky or have no effect"},"upstreams":{"type":"array","items":{"$ref":"#/components/schemas/\#
        Upstream"}}}},"Upstream":{"type":"object","description":"A DNS server that this node forwards queries to","add\#
        itionalProperties":false,"required":["address","zones","state","queries","errors"],"properties":{"address":{"t\#
        ype":"string"},"zones":{"type":"array","items":{"type":"string"},"description":"The domains that are forwarded\#
         to it; . stands for all other external names"},"state":{"enum":["healthy","unresponsive","refusing","looping"\#
        ],"description":"looping if it forwards queries back to this node"},"latency_ms":{"type":"number","description\#
        ":"Smoothed response time; absent before the first response"},"queries":{"type":"integer"},"errors":{"type":"o\#
        bject","additionalProperties":{"type":"integer"},"description":"Failed queries by kind"},"last_error":{"type":\#
        "string"}}},"Source":{"type":"object","description":"A source that regdns discovers services from","additional\#
        Properties":false,"required":["source","place","state","writer","things","registrations","entries","complaints\#
        ","counts"],"properties":{"source":{"type":"string"},"place":{"type":"string"},"state":{"enum":["connecting","\#
        connected","lost"]},"problem":{"type":"string"},"writer":{"type":"boolean","description":"Whether this node wr\#
        ites the instances of this source to the registry"},"last_list":{"type":"string"},"things":{"type":"integer","\#
        description":"Number of objects in the source, such as files or containers"},"registrations":{"type":"integer"\#
        },"entries":{"type":"integer"},"complaints":{"type":"array","items":{"type":"string"}},"counts":{"type":"objec\#
        t","additionalProperties":{"type":"integer"}}}},"URNs":{"type":"object","description":"The URNs of the SSDP de\#
        vices to register, in the format of RackHD's registry.json","required":["ssdp"],"properties":{"ssdp":{"type":"\#
        object","required":["tags"],"properties":{"tags":{"type":"object","description":"URNs by tag; each URN belongs\#
         to one tag","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalProperties":{"type":"array",\#
        "items":{"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"RackHD":["\#
        urn:schemas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"object","additionalProperties":false,"required":[\#
        "name","address","state","role","version","ready","rtt_ms","since","incarnation","self","metadata"],"propertie\#
        s":{"name":{"type":"string"},"address":{"type":"string"},"state":{"enum":["alive","suspect","dead","left"]},"r\#
        ole":{"type":"string"},"version":{"type":"string"},"ready":{"type":["boolean","null"]},"rtt_ms":{"type":["numb\#
        er","null"]},"since":{"type":"string","description":"RFC 3339 time of the last state change"},"incarnation":{"\#
        type":"integer"},"self":{"type":"boolean"},"metadata":{"type":"object","additionalProperties":{"type":"string"\#
        }},"metadata_hex":{"type":"string"}}},"Sync":{"type":"object","additionalProperties":false,"required":["phase"
        """#
}
