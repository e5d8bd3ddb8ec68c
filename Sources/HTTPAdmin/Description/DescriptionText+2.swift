// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        "301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$r\#
        ef":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref"\#
        :"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/component\#
        s/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/response\#
        s/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLo\#
        ng"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"SetSSDPURNs","tags":["sources\#
        "],"summary":"Replace the URN list","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":\#
        {"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"description":"The U\#
        RNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/c\#
        omponents/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/\#
        responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/res\#
        ponses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Confli\#
        ct"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417"\#
        :{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#\#
        /components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"operationId\#
        ":"AddSSDPURNs","tags":["sources"],"summary":"Add URNs to the list","security":[{},{"operators":[]}],"requestB\#
        ody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"respons\#
        es":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/sche\#
        mas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malforme\#
        d"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"}\#
        ,"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref\#
        ":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/componen\#
        ts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/resp\#
        onses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}},"delete":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Reset the URN list to the c\#
        ontents of the node's file","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by ta\#
        g","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components\#
        /responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses\#
        /Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/No\#
        tFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413\#
        ":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":\#
        "#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/componen\#
        ts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns/{\#
        urn}":{"description":"Available only with --catalog-ssdp.","delete":{"operationId":"RemoveSSDPURN","tags":["so\#
        urces"],"summary":"Remove one URN","security":[{},{"operators":[]}],"parameters":[{"name":"urn","in":"path","r\#
        equired":true,"description":"The URN","schema":{"type":"string","minLength":1},"example":"urn:schemas-upnp-org\#
        :service:api:2.0"}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema\#
        ":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/c\#
        omponents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/componen\#
        ts/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/resp\#
        onses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong\#
        "},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429\#
        ":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":\#
        "#/components/responses/Unavailable"}}}},"/api/v1/cluster/members":{"get":{"operationId":"ClusterMembers","tag\#
        s":["cluster"],"summary":"List cluster members","security":[{},{"operators":[]}],"responses":{"200":{"descript\#
        ion":"All members that this node knows","content":{"application/json":{"schema":{"type":"object","additionalPr\#
        operties":false,"required":["members"],"properties":{"members":{"type":"array","items":{"$ref":"#/components/s\#
        chemas/Member"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/\#
        Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operato\#
        rsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"41\#
        3":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref"\#
        :"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compone\#
        nts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"ge\#
        t":{"operationId":"ClusterSync","tags":["cluster"],"summary":"Get this node's replication state","security":[{\#
        },{"operators":[]}],"responses":{"200":{"description":"Replication progress by origin and by peer","content":{\#
        "application/json":{"schema":{"$ref":"#/components/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTT\#
        PSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"\#
        },"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":\#
        {"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/c\#
        omponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/componen\#
        ts/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respons\#
        es/Unavailable"}}}},"/api/v1/cluster/verify":{"post":{"operationId":"ClusterVerify","tags":["cluster"],"summar\#
        y":"Compare this node's data with every other member's","security":[{},{"operators":[]}],"responses":{"200":{"\#
        description":"The result for each member","content":{"application/json":{"schema":{"$ref":"#/components/schema\#
        s/Verification"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Ma\#
        lformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operators\#
        Only"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413"\#
        :{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"\#
        #/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/component\#
        s/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/events":{"ge\#
        t":{"operationId":"ClusterEvents","tags":["cluster"],"summary":"Watch membership events","security":[{},{"oper\#
        ators":[]}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/responses/\#
        HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthoriz\#
        ed"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"40\#
        9":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"\#
        #/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compo\#
        nents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/resp\#
        onses/Unavailable"}}}},"/api/v1/cluster/join":{"post":{"operationId":"ClusterJoin","tags":["cluster"],"summary\#
        ":"Join a cluster","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/jso\#
        n":{"schema":{"type":"object","required":["addresses"],"properties":{"addresses":{"type":"array","minItems":1,\#
        "maxItems":64,"items":{"type":"string"},"description":"Gossip addresses of existing members, as HOST:PORT"}}},\#
        "example":{"addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"description":"The number of addresses tried,\#
         and those that responded","content":{"application/json":{"schema":{"type":"object","additionalProperties":fal\#
        se,"required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items"\#
        :{"type":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"301":{"$ref":"#/components/resp\#
        onses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unau\#
        thorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow\#
        "},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$\#
        ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#\#
        /components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"502":{"description":"No a\#
        ddress responded","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"requi\#
        red":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":\#
        "string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$ref":"#/components/responses/Una\#
        vailable"}}}},"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","tags":["cluster"],"summary":"Leav\#
        e the cluster","description":"The node continues to serve as a standalone server.","security":[{},{"operators"\#
        :[]}],"responses":{"200":{"description":"Success","content":{"application/json":{"schema":{"type":"object","ad\#
        ditionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoClust\#
        er"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417"\#
        :{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#\#
        /components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/fo\#
        rce-leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"summary":"Remove a failed mem\#
        ber","security":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","required":true,"description":"\#
        Member name","schema":{"type":"string","minLength":1}}],"responses":{"200":{"description":"Success","content":\#
        {"application/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/components/re\#
        sponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Un\#
        authorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFo\#
        und"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":\#
        {"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#\#
        /components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components\#
        /responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys":{"get":\#
        {"operationId":"ClusterKeys","tags":["cluster"],"summary":"List gossip key fingerprints","security":[{},{"oper\#
        ators":[]}],"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","\#
        content":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/res\#
        ponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Una\#
        uthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlo\#
        w"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"\#
        $ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"\#
        #/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/componen\#
        ts/responses/Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKeysInstall","tags\#
        ":["cluster"],"summary":"Install a gossip key on all members (rotation step 1)","security":[{},{"operators":[]\#
        }],"requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/Gossip\#
        Key"}}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","con\#
        tent":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/respon\#
        ses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauth\#
        orized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"}\#
        ,"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$re\#
        f":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/c\#
        omponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/\#
        responses/Unavailable"}}}},"/api/v1/cluster/keys/use":{"post":{"operationId":"ClusterKeysUse","tags":["cluster\#
        "],"summary":"Make a key the primary key on all members (rotation step 2)","security":[{},{"operators":[]}],"r\#
        equestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}\#
        }}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content"\#
        :{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/H\#
        TTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorize\#
        d"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409\#
        ":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#\#
        /components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compon\#
        ents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respo\#
        nses/Unavailable"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemove","tags":["cluste\#
        r"],"summary":"Remove a gossip key from all members (rotation step 3)","security":[{},{"operators":[]}],"reque\#
        stBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},\#
        "responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPS\#
        Only"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},\#
        "403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"\#
        $ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/com\#
        ponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components\#
        /responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses\#
        /Unavailable"}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],\#
        "summary":"Rotate to the next key derived from the passphrase","security":[{},{"operators":[]}],"responses":{"\#
        200":{"description":"The new key epoch","content":{"application/json":{"schema":{"type":"object","additionalPr\#
        operties":false,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components\#
        /responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses\#
        /Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/To\#
        oSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415\#
        ":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$re\#
        f":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/comp\#
        onents/responses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves","tags":[\#
        "cluster"],"summary":"Get the self-preservation setting, which delays expiry when many leases expire together"\#
        ,"security":[{},{"operators":[]}],"responses":{"200":{"description":"Whether self-preservation is enabled","co\#
        ntent":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["on"],"properti\#
        es":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/component\#
        s/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/respo\#
        nses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoC\#
        luster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"\#
        417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref\#
        ":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operatio\#
        nId":"ClusterPreserve","tags":["cluster"],"summary":"Enable or disable self-preservation","security":[{},{"ope\#
        rators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required\#
        ":["on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"description":"W\#
        hether self-preservation is enabled","content":{"application/json":{"schema":{"type":"object","additionalPrope\#
        rties":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/response\#
        s/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthor\#
        ized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"\#
        409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref"\#
        :"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/com\#
        ponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/re\#
        sponses/Unavailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bearer","descripti\#
        on":"A token for one namespace. Required unless --auth is none"},"operators":{"type":"http","scheme":"bearer",\#
        "description":"The operator token (--operator-token-file). It acts for the namespace in the X-Regdns-Namespace\#
         header, or for the default namespace"}},"parameters":{"id":{"name":"id","in":"path","required":true,"descript\#
        ion":"Instance ID","schema":{"type":"string","minLength":1},"example":"i1"},"fields":{"name":"fields","in":"qu\#
        ery","description":"Comma-separated fields to return in addition to id and endpoint","schema":{"type":"string"\#
        ,"pattern":"^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names\#
        |key|source|priority|weight|text|ttl_answer|checks|health|owner_status)(,(id|endpoint|service_name|ttl|status|\#
        metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer|checks|\#
        health|owner_status))*)?$"},"example":"service_name,status,dns_names"}},"responses":{"Done":{"description":"Su\#
        ccess; the body is empty"},"Defined":{"description":"The definition is stored; the status is 201 if it is new"\#
        ,"content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["service_na\#
        me"],"properties":{"service_name":{"type":"string"}}}}}},"Drained":{"description":"The drain is stored","conte\#
        nt":{"application/json":{"schema":{"$ref":"#/components/schemas/Drain"}}}},"Undrained":{"description":"The dra\#
        in no longer exists","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"re\#
        quired":["was_drained"],"properties":{"was_drained":{"type":"boolean","description":"Whether the drain existed\#
        "}}}}}},"Stream":{"description":"A stream of server-sent events","content":{"text/event-stream":{}}},"HTTPSOnl\#
        y":{"description":"The server requires HTTPS (--require-https)","headers":{"Location":{"required":true,"descri\#
        ption":"The same URL with the https scheme","schema":{"type":"string"}}}},"Malformed":{"description":"The requ\#
        est is invalid; detail names the field and the expected value","content":{"application/json":{"schema":{"$ref"\#
        :"#/components/schemas/Error"}}}},"TooSlow":{"description":"The request body timed out","content":{"applicatio\#
        n/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The request body is too l\#
        arge","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"descript\#
        ion":"The Expect header has a value other than 100-continue","content":{"application/json":{"schema":{"$ref":"\#
        #/components/schemas/Error"}}}},"HeadTooLong":{"description":"The request headers are too large","content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is \#
        not application/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}\#
        },"Unauthorized":{"description":"The token is missing or invalid","content":{"application/json":{"schema":{"$r\#
        ef":"#/components/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cors), Host (--allowed-hosts) or\#
         X-Regdns-Namespace header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schem\#
        as/Error"}}}},"OperatorsOnly":{"description":"The route requires the operator token, or the Origin or Host hea\#
        der is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"\#
        description":"The namespace is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespace header i\#
        s not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"d\#
        escription":"The resource does not exist","content":{"application/json":{"schema":{"$ref":"#/components/schema\#
        s/Error"}}}},"Conflict":{"description":"The entry is managed by another API or by a source, or was modified co\#
        ncurrently","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"des\#
        cription":"The node is not in a cluster, or the cluster rejected the request","content":{"application/json":{"\#
        schema":{"$ref":"#/components/schemas/Error"}}}},"Gone":{"description":"The instance has expired, was deregist\#
        ered, or never existed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooM\#
        any":{"description":"The namespace has exceeded its rate limit (--namespace-rate)","content":{"application/jso\#
        n":{"schema":{"$ref":"#/components/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"\#
        Seconds to wait before retrying","schema":{"type":"integer"}}}},"Unavailable":{"description":"The server is lo\#
        ading its initial state, stalled or overloaded, or its store is rejecting writes","content":{"application/json\#
        ":{"schema":{"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"object","description":"An er\#
        ror response","required":["Error","detail"],"properties":{"Error":{"type":"string","description":"A summary; t\#
        he same text as Amalgam8 where Amalgam8 has this error"},"detail":{"type":"string","description":"The specific\#
         cause"}}},"Names":{"type":"array","items":{"type":"string"}},"Update":{"type":"object","description":"The req\#
        uest body that replaces an instance","required":["service_name","endpoint"],"properties":{"service_name":{"typ\#
        e":"string","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","descriptio\#
        n":"The address of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http",\#
        "https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any\#
         other text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":42949672\#
        95,"description":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent \#
        selects --lease-default, or no lease if the instance has an active check"},"status":{"type":["string","null"],\#
        "pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$",\#
        "description":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["arra\#
        y","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Tags, which can be used in DNS name\#
        s and as filters"},"metadata":{"description":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":\#
        ["integer","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0\#
        -9]{1,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"description":"The lease as seconds or a durati\#
        on, unless ttl is set. never registers a permanent instance and overrides ttl. Other JSON types are ignored, a\#
        s in Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV priority;\#
         0 selects the server default"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":\#
        "SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Content of\#
         the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS \#
        TTL in seconds; 0 selects the server default"},"checks":{"type":["array","null"],"maxItems":16,"items":{"$ref"\#
        :"#/components/schemas/Check"},"description":"Health checks. The instance resolves only after each has passed"\#
        }},"example":{"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration\#
        ":{"type":"object","description":"The request body that registers an instance","required":["service_name","end\#
        point"],"properties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"Service name\#
        "},"endpoint":{"type":"object","description":"The address of the instance","required":["type","value"],"proper\#
        ties":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":\#
        128,"description":"HOST:PORT or a URL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integ\#
        er","null"],"minimum":0,"maximum":4294967295,"description":"The lease in seconds (not the DNS TTL), clamped to\#
         --lease-min and --lease-max. 0 or absent selects --lease-default, or no lease if the instance has an active c\#
        heck"},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_\#
        [Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP\#
         instances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","null"]},"descrip\#
        tion":"Tags, which can be used in DNS names and as filters"},"metadata":{"description":"Any JSON value of up t\#
        o 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":4294967295},{"enum":["never\#
        ",""]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"desc\#
        ription":"The lease as seconds or a duration, unless ttl is set. never registers a permanent instance and over\#
        rides ttl. Other JSON types are ignored, as in Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"m\#
        aximum":65535,"description":"SRV priority; 0 selects the server default"},"weight":{"type":["integer","null"],\#
        "minimum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],\#
        "maxLength":1024,"description":"Content of the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":\#
        0,"maximum":2147483647,"description":"DNS TTL in seconds; 0 selects the server default"},"checks":{"type":["ar\#
        ray","null"],"maxItems":16,"items":{"$ref":"#/components/schemas/Check"},"description":"Health checks. The ins\#
        tance resolves only after each has passed"},"instance_id":{"type":["string","null"],"maxLength":255,"descripti\#
        on":"Instance ID; derived from the service name and endpoint if absent"}},"example":{"service_name":"web","ins\#
        tance_id":"i1","endpoint":{"type":"http","value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type\#
        ":"object","description":"The result of a registration","additionalProperties":false,"required":["id","links"]\#
        ,"properties":{"id":{"type":"string"},"ttl":{"type":"integer","description":"The lease in seconds; absent for \#
        a permanent instance"},"links":{"type":"object","additionalProperties":false,"required":["self","heartbeat"],"\#
        properties":{"self":{"type":"string"},"heartbeat":{"type":"string"}}},"dns":{"type":"boolean","description":"W\#
        hether the instance resolves; present only if it does not resolve under its service name"},"dns_reason":{"type\#
        ":"string","description":"Why the instance does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"\#
        },"health":{"$ref":"#/components/schemas/Health"}}},"Instance":{"type":"object","description":"A registered in\#
        stance","additionalProperties":false,"required":["id","endpoint"],"properties":{"id":{"type":"string"},"servic\#
        e_name":{"type":"string"},"endpoint":{"type":"object","additionalProperties":false,"required":["type","value"]\#
        ,"properties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":"integer","description":"The\#
         lease in seconds; absent for a permanent instance"},"status":{"type":"string","description":"The effective st\#
        atus: the owner's, or DOWN if a check is critical, or OUT_OF_SERVICE if the instance is drained"},"owner_statu\#
        s":{"type":"string","description":"The status that the owner set; by default present only while health overrid\#
        es it"},"metadata":{},"last_heartbeat":{"type":"string","description":"RFC 3339 time; 0001-01-01T00:00:00Z for\#
         an instance without heartbeats"},"tags":{"type":"array","items":{"type":"string"}},"priority":{"type":"intege\#
        r"},"weight":{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"type":"string\#
        ","description":"The key of the instance in the etcd API"},"source":{"type":"string","description":"The API or\#
         source that registered the instance; returned only if requested in fields"},"dns":{"type":"boolean","descript\#
        ion":"Whether the instance resolves"},"dns_reason":{"type":"string","description":"Why the instance does not r\#
        esolve"},"dns_names":{"$ref":"#/components/schemas/Names"},"checks":{"type":"array","items":{"$ref":"#/compone\#
        nts/schemas/Check"},"description":"The check definitions. Header values of checks from a source are redacted"}\#
        ,"health":{"$ref":"#/components/schemas/Health"}}},"Check":{"type":"object","description":"A health check. Fie\#
        ld names are case-sensitive, and a field that does not apply to the type is rejected","additionalProperties":f\#
        alse,"required":["type"],"properties":{"type":{"enum":["http","https","tcp","grpc","ttl"]},"id":{"type":["stri\#
        ng","null"],"minLength":1,"maxLength":128,"description":"Unique within the instance. The default is the type: \#
        http, then http-2"},"host":{"type":["string","null"],"minLength":1,"maxLength":253,"description":"The host to \#
        probe. The default is the instance's; others need --check-targets"},"port":{"type":["integer","null"],"minimum\#
        ":1,"maximum":65535,"description":"The port to probe. The default is the instance's"},"interval":{"type":["str\#
        ing","null"],"description":"Time between probes, from 100ms to 24h. The default is 10s"},"timeout":{"type":["s\#
        tring","null"],"description":"Up to 30s. The default is half the interval, from 500ms to 5s, and at most the i\#
        nterval"},"rise":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"Consecutive successes th\#
        at end the critical state. The default is 1"},"fall":{"type":["integer","null"],"minimum":1,"maximum":1000,"de\#
        scription":"Consecutive failures that begin the critical state. The default is 2"},"path":{"type":["string","n\#
        ull"],"pattern":"^/","maxLength":2048,"description":"HTTP path and query. The default is /"},"method":{"type":\#
        ["string","null"],"description":"HTTP method. The default is GET"},"headers":{"type":["object","null"],"additi\#
        onalProperties":{"type":["string","array"],"items":{"type":"string"}},"description":"HTTP request headers"},"b\#
        ody":{"type":["string","null"],"description":"HTTP request body"},"expected_status":{"type":["integer","string\#
        ","array","null"],"description":"The HTTP statuses that pass: a status, a range such as \"200-399\", or a list\#
         of those. By default 2xx passes and 429 is a warning"},"follow_redirects":{"type":["boolean","null"],"descrip\#
        tion":"Whether to follow redirects to the same host. The default is true"},"service":{"type":["string","null"]\#
        ,"maxLength":512,"description":"The gRPC service to check. The default is the whole server"},"tls":{"type":["b\#
        oolean","null"],"description":"Whether a gRPC probe uses TLS"},"tls_server_name":{"type":["string","null"],"mi\#
        nLength":1,"maxLength":253,"description":"The name to send and verify in TLS"},"tls_skip_verify":{"type":["boo\#
        lean","null"],"description":"Whether to accept any certificate"},"ttl":{"type":["string","null"],"description"\#
        :"How long the report of a TTL check is valid, from 1s to 24h. Required for that type"}},"example":{"type":"ht\#
        tp","path":"/healthz","interval":"2s"}},"Health":{"type":"object","description":"The health of an instance. Li\#
        sts omit it for an instance that has no checks and is not drained, unless it is requested in fields","addition\#
        alProperties":false,"required":["state","reason","checks"],"properties":{"state":{"enum":["passing","warning",\#
        "critical","maintenance"],"description":"maintenance while drained, otherwise the worst state of the checks"},\#
        "reason":{"type":"string","description":"Why the state is not passing"},"checks":{"type":"array","items":{"$re\#
        f":"#/components/schemas/CheckResult"}},"since":{"type":"string","description":"RFC 3339 time when the state b\#
        egan"},"node":{"type":"string","description":"The node that runs the checks"},"drain":{"type":"object","descri\#
        ption":"The drain that applies to the instance","additionalProperties":false,"required":["reason"],"properties\#
        ":{"reason":{"type":"string"},"since":{"type":"string","description":"RFC 3339 time"},"host":{"type":"string",\#
        "description":"Present if the whole host is drained"}}}}},"CheckResult":{"type":"object","description":"The st\#
        ate of a check as of its last transition","additionalProperties":false,"required":["id","type","state","output\#
        "],"properties":{"id":{"type":"string"},"type":{"type":"string"},"state":{"enum":["passing","warning","critica\#
        l","maintenance"]},"output":{"type":"string","description":"The output of the probe or report that caused the \#
        transition"},"since":{"type":"string","description":"RFC 3339 time of the transition"},"pending":{"type":"bool\#
        ean","description":"Present while the check has never passed"}}},"CheckReport":{"type":["object","null"],"desc\#
        ription":"The report of a TTL check","properties":{"state":{"type":["string","null"],"pattern":"^(passing|warn\#
        ing|critical)$","description":"passing (the default), warning or critical"},"output":{"type":["string","null"]\#
        ,"description":"Text to show with the state. Long output is truncated"}},"example":{"state":"warning","output"\#
        :"disk is 90% full"}},"DrainRequest":{"type":["object","null"],"description":"The request body that drains an \#
        instance or a host","properties":{"reason":{"type":["string","null"],"maxLength":1024,"description":"Shown as \#
        the reason of the maintenance state"}},"example":{"reason":"kernel upgrade"}},"Drain":{"type":"object","descri\#
        ption":"The drain of an instance or a host","additionalProperties":false,"required":["reason"],"properties":{"\#
        instance":{"type":"string","description":"The ID of the drained instance"},"host":{"type":"string","descriptio\#
        n":"The drained host"},"reason":{"type":"string"},"since":{"type":"string","description":"RFC 3339 time"}}},"P\#
        olicy":{"type":"object","description":"A routing policy. The options apply in this order, and responses omit t\#
        hose that are off. Field names are case-sensitive","additionalProperties":false,"properties":{"service":{"type\#
        ":["string","null"],"description":"The service name in lower case. In a request it is optional and must match \#
        the path"},"fail_open":{"type":["integer","null"],"minimum":1,"maximum":100,"description":"Ignore failed check\#
        s while fewer than this percentage of the instances are healthy"},"failover":{"type":["boolean","null"],"descr\#
        iption":"Return only the best priority that has a healthy instance"},"weighted":{"type":["boolean","null"],"de\#
        scription":"Order A and AAAA records by weight"},"max_answers":{"type":["integer","null"],"minimum":1,"maximum\#
        ":1000,"description":"The most addresses in a response"}},"example":{"weighted":true,"max_answers":2}},"Defini\#
        tion":{"type":"object","description":"A service definition. It may contain any additional fields","properties"\#
        :{"content_hash":{"type":["string","null"]},"docker_hash":{"type":["string","null"],"description":"Container i\#
        mage reference"},"requirements":{"type":["object","null"],"properties":{"cpu":{"type":["number","null"]},"memo\#
        ry":{"type":["number","null"]},"network":{"type":["object","null"],"properties":{"soft":{"type":["object","nul\#
        l"],"properties":{"rtt":{"type":["number","null"],"description":"Round-trip time in milliseconds"}}},"hard":{"\#
        type":["object","null"],"properties":{"rtt":{"type":["number","null"],"description":"Round-trip time in millis\#
        econds"}}}}}}}},"example":{"content_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"network":{\#
        "soft":{"rtt":20}},"cpu":2}}},"Record":{"type":"object","description":"A DNS record, with its data in zone fil\#
        e format","additionalProperties":false,"required":["name","type","ttl","data"],"properties":{"name":{"type":"s\#
        tring"},"type":{"type":"string"},"ttl":{"type":"integer"},"data":{"type":"string"}}},"Answer":{"type":"object"\#
        ,"description":"A DNS response with an explanation","additionalProperties":false,"required":["name","type","rc\#
        ode","authoritative","truncated","source","answers","authority","additional","why"],"properties":{"name":{"typ\#
        e":"string","description":"The queried name, with a trailing dot"},"type":{"type":"string"},"rcode":{"type":"s\#
        tring","description":"NOERROR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"trunc\#
        ated":{"type":"boolean","description":"Whether some records were omitted"},"source":{"enum":["registry","zone"\#
        ,"hosts","forward","cache","local","none"],"description":"Origin of the response: registered instances (regist\#
        ry), a zone file (zone), a hosts file (hosts), an upstream server (forward), the forwarding cache (cache), a b\#
        uilt-in name (local), or none if the query was refused or failed"},"answers":{"type":"array","items":{"$ref":"\#
        #/components/schemas/Record"}},"authority":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"ad\#
        ditional":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"why":{"type":"array","items":{"$ref\#
        ":"#/components/schemas/Reason"}}},"example":{"name":"web.skydns.local.","type":"A","rcode":"NOERROR","authori\#
        tative":true,"truncated":false,"source":"registry","answers":[{"name":"web.skydns.local.","type":"A","ttl":60,\#
        "data":"10.0.0.7"}],"authority":[],"additional":[],"why":[{"what":"domain","text":"web.skydns.local is in the \#
        domain skydns.local, which is served from the registry."},{"what":"instance","text":"web/i1 matches as an inst\#
        ance of the service; its TTL of 60 s is the time left on its lease.","key":"/skydns/local/skydns/web/i1","id":\#
        "i1","service":"web"}]}},"Reason":{"type":"object","description":"One step of the explanation","additionalProp\#
        erties":false,"required":["what","text"],"properties":{"what":{"enum":["domain","name","instance","left_out","\#
        health","policy","record","alias","part","ttl","forward","access","nothing"],"description":"The topic: the dom\#
        ain or zone (domain), the meaning of the name (name), an included instance (instance), an omitted instance (le\#
        ft_out), an instance's health, checks or drain (health), the routing policy (policy), zone file records (recor\#
        d), a CNAME (alias), a subset of a large result (part), the TTL (ttl), upstream servers (forward), access rule\#
        s (access), or why there are no records (nothing)"},"text":{"type":"string","description":"A human-readable ex\#
        planation"},"key":{"type":"string","description":"Key of the instance concerned"},"id":{"type":"string"},"serv\#
        ice":{"type":"string"}}},"Uptime":{"type":"object","additionalProperties":false,"required":["UPTIME"],"propert\#
        ies":{"UPTIME":{"type":"object","additionalProperties":false,"required":["healthy","properties"],"properties":\#
        {"healthy":{"type":"boolean"},"properties":{"type":"object","additionalProperties":false,"required":["uptime",\#
        "load_1m","load_5m","load_15m","build_version","build_revision","build_date","build_goversion"],"properties":{\#
        "uptime":{"type":"string","description":"A duration such as 1h2m3s"},"load_1m":{"type":"number"},"load_5m":{"t\#
        ype":"number"},"load_15m":{"type":"number"},"build_version":{"type":"string"},"build_revision":{"type":"string\#
        "},"build_date":{"type":"string"},"build_goversion":{"type":"string","description":"The Swift compiler version\#
        "}}}}}}},"Readiness":{"type":"object","additionalProperties":false,"required":["ready","reasons"],"properties"\#
        :{"ready":{"type":"boolean"},"reasons":{"type":"array","items":{"type":"string"},"description":"Why the server\#
         is not ready"},"degraded":{"type":"array","items":{"type":"string"},"description":"Problems that do not affec\#
        t readiness"}}},"Status":{"type":"object","additionalProperties":false,"required":["node","version","ready","n\#
        ot_ready","uptime_seconds","revision","facts","counts","figures","degraded","warnings","upstreams"],"propertie\#
        s":{"node":{"type":"string"},"version":{"type":"string"},"ready":{"type":"boolean"},"not_ready":{"type":"array\#
        ","items":{"type":"string"}},"uptime_seconds":{"type":"integer"},"revision":{"type":"integer"},"facts":{"type"\#
        :"object","additionalProperties":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":"\#
        integer"},"description":"Numbers of services, instances, leases and other entries"},"figures":{"type":"object"\#
        ,"additionalProperties":{"type":["number","null"]},"description":"Other metrics, such as queries per second an\#
        d the number of members"},"degraded":{"type":"array","items":{"type":"object","additionalProperties":false,"re\#
        quired":["what","why"],"properties":{"what":{"type":"string"},"why":{"type":"string"}}}},"warnings":{"type":"a\#
        rray","items":{"type":"string"},"description":"Settings that are risky or have no effect"},"upstreams":{"type"\#
        :"array","items":{"$ref":"#/components/schemas/Upstream"}}}},"Upstream":{"type":"object","description":"A DNS \#
        server that this node forwards queries to","additionalProperties":false,"required":["address","zones","state",\#
        "queries","errors"],"properties":{"address":{"type":"string"},"zones":{"type":"array","items":{"type":"string"\#
        },"description":"The domains that are forwarded to it; . stands for all other external names"},"state":{"enum"\#
        :["healthy","unresponsive","refusing","looping"],"description":"looping if it forwards queries back to this no\#
        de"},"latency_ms":{"type":"number","description":"Smoothed response time; absent before the first response"},"\#
        queries":{"type":"integer"},"errors":{"type":"object","additionalProperties":{"type":"integer"},"description":\#
        "Failed queries by kind"},"last_error":{"type":"string"}}},"Source":{"type":"object","description":"A source t\#
        hat regdns discovers services from","additionalProperties":false,"required":["source","place","state","writer"\#
        ,"things","registrations","entries","complaints","counts"],"properties":{"source":{"type":"string"},"place":{"\#
        type":"string"},"state":{"enum":["connecting","connected","lost"]},"problem":{"type":"string"},"writer":{"type\#
        ":"boolean","description":"Whether this node writes the instances of this source to the registry"},"last_list"\#
        :{"type":"string"},"things":{"type":"integer","description":"Number of objects in the source, such as files or\#
         containers"},"registrations":{"type":"integer"},"entries":{"type":"integer"},"complaints":{"type":"array","it\#
        ems":{"type":"string"}},"counts":{"type":"object","additionalProperties":{"type":"integer"}}}},"URNs":{"type":\#
        "object","description":"The URNs of the SSDP devices to register, in the format of RackHD's registry.json","re\#
        quired":["ssdp"],"properties":{"ssdp":{"type":"object","required":["tags"],"properties":{"tags":{"type":"objec\#
        t","description":"URNs by tag; each URN belongs to one tag","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1\#
        ,64}$"},"additionalProperties":{"type":"array","items":{"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}\#
        $"}}}}}},"example":{"ssdp":{"tags":{"RackHD":["urn:schemas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"ob\#
        ject","additionalProperties":false,"required":["name","address","state","role","version","ready","rtt_ms","sin\#
        ce","incarnation","self","metadata"],"properties":{"name":{"type":"string"},"address":{"type":"string"},"state\#
        ":{"enum":["alive","suspect","dead","left"]},"role":{"type":"string"},"version":{"type":"string"},"ready":{"ty\#
        pe":["boolean","null"]},"rtt_ms":{"type":["number","null"]},"since":{"type":"string","description":"RFC 3339 t\#
        ime of the last state change"},"incarnation":{"type":"integer"},"self":{"type":"boolean"},"metadata":{"type":"\#
        object","additionalProperties":{"type":"string"}},"metadata_hex":{"type":"string"}}},"Sync":{"type":"object","\#
        additionalProperties":false,"required":["phase","origin","context_hash","entries_hash","origins","peers","queu\#
        es"],"properties":{"phase":{"type":"string"},"origin":{"type":"string"},"context_hash":{"type":"string"},"entr\#
        ies_hash":{"type":"string"},"origins":{"type":"array","items":{"type":"object","additionalProperties":false,"r\#
        equired":["origin","head","floor","gaps","hash"],"properties":{"origin":{"type":"string"},"head":{"type":"inte\#
        ger"},"floor":{"type":"integer"},"gaps":{"type":"integer"},"hash":{"type":"string"}}}},"peers":{"type":"array"\#
        ,"items":{"type":"object","additionalProperties":false,"required":["name","agreed"],"properties":{"name":{"typ\#
        e":"string"},"agreed":{"type":["string","null"]}}}},"queues":{"type":"object","additionalProperties":{"type":"\#
        integer"}}}},"Verification":{"type":"object","additionalProperties":false,"required":["equal","context_hash","\#
        entries_hash","members"],"properties":{"equal":{"type":"boolean"},"context_hash":{"type":"string"},"entries_ha\#
        sh":{"type":"string"},"members":{"type":"array","items":{"type":"object","additionalProperties":false,"require\#
        d":["name","verdict"],"properties":{"name":{"type":"string"},"verdict":{"enum":["equal","behind","diverged","s\#
        ilent"]},"context_hash":{"type":"string"},"entries_hash":{"type":"string"}}}}}},"Keys":{"type":"object","addit\#
        ionalProperties":false,"required":["encrypted","epoch","kept","keys"],"properties":{"encrypted":{"type":"boole\#
        an"},"epoch":{"type":"integer","description":"Index of the current key derived from the passphrase"},"kept":{"\#
        type":"boolean","description":"Whether the keys are persisted across a restart"},"warning":{"type":"string"},"\#
        keys":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["kind","fingerprint","\#
        primary"],"properties":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"type":"string"},"primary":{"type"\#
        :"boolean"}}}}}},"GossipKey":{"type":"object","required":["key"],"properties":{"key":{"type":"string","descrip\#
        tion":"16, 24 or 32 bytes in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}\#
        },"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
