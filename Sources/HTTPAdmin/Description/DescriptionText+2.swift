// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        ":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/compo\#
        nents/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/componen\#
        ts/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"413":{"$ref":"#/components/responses/\#
        TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected\#
        "},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{\#
        "$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"SetSSDPURNs","tags":["sources"],"summary"\#
        :"Replace the URN list","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"applicatio\#
        n/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{"description":"The URNs by tag",\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/re\#
        sponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Un\#
        authorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFo\#
        und"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{\#
        "$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/\#
        components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/\#
        responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"post":{"operationId":"AddSSDPUR\#
        Ns","tags":["sources"],"summary":"Add URNs to the list","security":[{},{"operators":[]}],"requestBody":{"requi\#
        red":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":{"200":{\#
        "description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}\#
        },"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"\#
        $ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$re\#
        f":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/compone\#
        nts/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses\#
        /ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMan\#
        y"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},\#
        "delete":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Reset the URN list to the contents of t\#
        he node's file","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag","content"\#
        :{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/H\#
        TTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorize\#
        d"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"40\#
        8":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#\#
        /components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/component\#
        s/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses\#
        /HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns/{urn}":{"desc\#
        ription":"Available only with --catalog-ssdp.","delete":{"operationId":"RemoveSSDPURN","tags":["sources"],"sum\#
        mary":"Remove one URN","security":[{},{"operators":[]}],"parameters":[{"name":"urn","in":"path","required":tru\#
        e,"description":"The URN","schema":{"type":"string","minLength":1},"example":"urn:schemas-upnp-org:service:api\#
        :2.0"}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#\#
        /components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlo\#
        w"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$\#
        ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#\#
        /components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/component\#
        s/responses/Unavailable"}}}},"/api/v1/cluster/members":{"get":{"operationId":"ClusterMembers","tags":["cluster\#
        "],"summary":"List cluster members","security":[{},{"operators":[]}],"responses":{"200":{"description":"All me\#
        mbers that this node knows","content":{"application/json":{"schema":{"type":"object","additionalProperties":fa\#
        lse,"required":["members"],"properties":{"members":{"type":"array","items":{"$ref":"#/components/schemas/Membe\#
        r"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},\#
        "401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"40\#
        8":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"\#
        #/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/componen\#
        ts/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/response\#
        s/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"get":{"operati\#
        onId":"ClusterSync","tags":["cluster"],"summary":"Get this node's replication state","security":[{},{"operator\#
        s":[]}],"responses":{"200":{"description":"Replication progress by origin and by peer","content":{"application\#
        /json":{"schema":{"$ref":"#/components/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"40\#
        0":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$r\#
        ef":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/c\#
        omponents/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/re\#
        sponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses\#
        /TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailab\#
        le"}}}},"/api/v1/cluster/verify":{"post":{"operationId":"ClusterVerify","tags":["cluster"],"summary":"Compare \#
        this node's data with every other member's","security":[{},{"operators":[]}],"responses":{"200":{"description"\#
        :"The result for each member","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Verificati\#
        on"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"4\#
        01":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408"\#
        :{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/\#
        components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components\#
        /responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/\#
        HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/events":{"get":{"operati\#
        onId":"ClusterEvents","tags":["cluster"],"summary":"Watch membership events","security":[{},{"operators":[]}],\#
        "responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/responses/HTTPSOnly"},\#
        "400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{\#
        "$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"\#
        #/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components\#
        /responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respon\#
        ses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavai\#
        lable"}}}},"/api/v1/cluster/join":{"post":{"operationId":"ClusterJoin","tags":["cluster"],"summary":"Join a cl\#
        uster","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema"\#
        :{"type":"object","required":["addresses"],"properties":{"addresses":{"type":"array","minItems":1,"maxItems":6\#
        4,"items":{"type":"string"},"description":"Gossip addresses of existing members, as HOST:PORT"}}},"example":{"\#
        addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"description":"The number of addresses tried, and those t\#
        hat responded","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required\#
        ":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":"st\#
        ring"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"301":{"$ref":"#/components/responses/HTTPSO\#
        nly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"\#
        403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$\#
        ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/comp\#
        onents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/\#
        responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"502":{"description":"No address respo\#
        nded","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["diall\#
        ed","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":"string"}},"\#
        Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$ref":"#/components/responses/Unavailable"}}}\#
        },"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","tags":["cluster"],"summary":"Leave the cluste\#
        r","description":"The node continues to serve as a standalone server.","security":[{},{"operators":[]}],"respo\#
        nses":{"200":{"description":"Success","content":{"application/json":{"schema":{"type":"object","additionalProp\#
        erties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malf\#
        ormed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOn\#
        ly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{\#
        "$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/\#
        components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/\#
        responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/force-leave/{n\#
        ode}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"summary":"Remove a failed member","securi\#
        ty":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","required":true,"description":"Member name"\#
        ,"schema":{"type":"string","minLength":1}}],"responses":{"200":{"description":"Success","content":{"applicatio\#
        n/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTP\#
        SOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"}\#
        ,"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":\#
        {"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/c\#
        omponents/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/\#
        responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/H\#
        eadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys":{"get":{"operationI\#
        d":"ClusterKeys","tags":["cluster"],"summary":"List gossip key fingerprints","security":[{},{"operators":[]}],\#
        "responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPS\#
        Only"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},\#
        "403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"\#
        $ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/com\#
        ponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components\#
        /responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses\#
        /Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKeysInstall","tags":["cluster"\#
        ],"summary":"Install a gossip key on all members (rotation step 1)","security":[{},{"operators":[]}],"requestB\#
        ody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"re\#
        sponses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"appl\#
        ication/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnl\#
        y"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"40\#
        3":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$re\#
        f":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compon\#
        ents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/re\#
        sponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Un\#
        available"}}}},"/api/v1/cluster/keys/use":{"post":{"operationId":"ClusterKeysUse","tags":["cluster"],"summary"\#
        :"Make a key the primary key on all members (rotation step 2)","security":[{},{"operators":[]}],"requestBody":\#
        {"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"respons\#
        es":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"applicati\#
        on/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"\#
        400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"\#
        $ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#\#
        /components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/\#
        responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/respons\#
        es/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavail\#
        able"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemove","tags":["cluster"],"summary\#
        ":"Remove a gossip key from all members (rotation step 3)","security":[{},{"operators":[]}],"requestBody":{"re\#
        quired":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"responses":\#
        {"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"application/j\#
        son":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400"\#
        :{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref\#
        ":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/com\#
        ponents/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/resp\#
        onses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/T\#
        ooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable\#
        "}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],"summary":"R\#
        otate to the next key derived from the passphrase","security":[{},{"operators":[]}],"responses":{"200":{"descr\#
        iption":"The new key epoch","content":{"application/json":{"schema":{"type":"object","additionalProperties":fa\#
        lse,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components/responses/H\#
        TTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorize\#
        d"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409\#
        ":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#\#
        /components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compon\#
        ents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respo\#
        nses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves","tags":["cluster"],"\#
        summary":"Get the self-preservation setting, which delays expiry when many leases expire together","security":\#
        [{},{"operators":[]}],"responses":{"200":{"description":"Whether self-preservation is enabled","content":{"app\#
        lication/json":{"schema":{"type":"object","additionalProperties":false,"required":["on"],"properties":{"on":{"\#
        type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/\#
        Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Operato\#
        rsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"41\#
        3":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref"\#
        :"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/compone\#
        nts/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId":"Cluste\#
        rPreserve","tags":["cluster"],"summary":"Enable or disable self-preservation","security":[{},{"operators":[]}]\#
        ,"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["on"],"pr\#
        operties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"description":"Whether self-\#
        preservation is enabled","content":{"application/json":{"schema":{"type":"object","additionalProperties":false\#
        ,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"\#
        },"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403"\#
        :{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref"\#
        :"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/componen\#
        ts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/resp\#
        onses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unav\#
        ailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bearer","description":"A token\#
         for one namespace. Required unless --auth is none"},"operators":{"type":"http","scheme":"bearer","description\#
        ":"The operator token (--operator-token-file). It acts for the namespace in the X-Regdns-Namespace header, or \#
        for the default namespace"}},"parameters":{"id":{"name":"id","in":"path","required":true,"description":"Instan\#
        ce ID","schema":{"type":"string","minLength":1},"example":"i1"},"fields":{"name":"fields","in":"query","descri\#
        ption":"Comma-separated fields to return in addition to id and endpoint","schema":{"type":"string","pattern":"\#
        ^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|\#
        priority|weight|text|ttl_answer|checks|health|owner_status)(,(id|endpoint|service_name|ttl|status|metadata|las\#
        t_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer|checks|health|owner\#
        _status))*)?$"},"example":"service_name,status,dns_names"}},"responses":{"Done":{"description":"Success; the b\#
        ody is empty"},"Defined":{"description":"The definition is stored; the status is 201 if it is new","content":{\#
        "application/json":{"schema":{"type":"object","additionalProperties":false,"required":["service_name"],"proper\#
        ties":{"service_name":{"type":"string"}}}}}},"Drained":{"description":"The drain is stored","content":{"applic\#
        ation/json":{"schema":{"$ref":"#/components/schemas/Drain"}}}},"Undrained":{"description":"The drain no longer\#
         exists","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["wa\#
        s_drained"],"properties":{"was_drained":{"type":"boolean","description":"Whether the drain existed"}}}}}},"Str\#
        eam":{"description":"A stream of server-sent events","content":{"text/event-stream":{}}},"HTTPSOnly":{"descrip\#
        tion":"The server requires HTTPS (--require-https)","headers":{"Location":{"required":true,"description":"The \#
        same URL with the https scheme","schema":{"type":"string"}}}},"Malformed":{"description":"The request is inval\#
        id; detail names the field and the expected value","content":{"application/json":{"schema":{"$ref":"#/componen\#
        ts/schemas/Error"}}}},"TooSlow":{"description":"The request body timed out","content":{"application/json":{"sc\#
        hema":{"$ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The request body is too large","conte\#
        nt":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description":"The Ex\#
        pect header has a value other than 100-continue","content":{"application/json":{"schema":{"$ref":"#/components\#
        /schemas/Error"}}}},"HeadTooLong":{"description":"The request headers are too large","content":{"application/j\#
        son":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is not applicat\#
        ion/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unauthori\#
        zed":{"description":"The token is missing or invalid","content":{"application/json":{"schema":{"$ref":"#/compo\#
        nents/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cors), Host (--allowed-hosts) or X-Regdns-Na\#
        mespace header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}\#
        },"OperatorsOnly":{"description":"The route requires the operator token, or the Origin or Host header is not a\#
        llowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"description"\#
        :"The namespace is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespace header is not allowe\#
        d","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"description":\#
        "The resource does not exist","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}}\#
        ,"Conflict":{"description":"The entry is managed by another API or by a source, or was modified concurrently",\#
        "content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"description":"T\#
        he node is not in a cluster, or the cluster rejected the request","content":{"application/json":{"schema":{"$r\#
        ef":"#/components/schemas/Error"}}}},"Gone":{"description":"The instance has expired, was deregistered, or nev\#
        er existed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany":{"descr\#
        iption":"The namespace has exceeded its rate limit (--namespace-rate)","content":{"application/json":{"schema"\#
        :{"$ref":"#/components/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"Seconds to w\#
        ait before retrying","schema":{"type":"integer"}}}},"Unavailable":{"description":"The server is loading its in\#
        itial state, stalled or overloaded, or its store is rejecting writes","content":{"application/json":{"schema":\#
        {"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"object","description":"An error response\#
        ","required":["Error","detail"],"properties":{"Error":{"type":"string","description":"A summary; the same text\#
         as Amalgam8 where Amalgam8 has this error"},"detail":{"type":"string","description":"The specific cause"}}},"\#
        Names":{"type":"array","items":{"type":"string"}},"Update":{"type":"object","description":"The request body th\#
        at replaces an instance","required":["service_name","endpoint"],"properties":{"service_name":{"type":"string",\#
        "minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","description":"The addr\#
        ess of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","https","use\#
        r"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any other text \#
        is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"descript\#
        ion":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent selects --le\#
        ase-default, or no lease if the instance has an active check"},"status":{"type":["string","null"],"pattern":"^\#
        ([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description\#
        ":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","null"],"\#
        maxItems":64,"items":{"type":["string","null"]},"description":"Tags, which can be used in DNS names and as fil\#
        ters"},"metadata":{"description":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["integer","\#
        null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh\#
        ]){1,3})$"},{"type":["object","array","boolean"]}],"description":"The lease as seconds or a duration, unless t\#
        tl is set. never registers a permanent instance and overrides ttl. Other JSON types are ignored, as in Amalgam\#
        8"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 selects t\#
        he server default"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV weight;\#
         0 is treated as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Content of the TXT rec\#
        ord"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL in secon\#
        ds; 0 selects the server default"},"checks":{"type":["array","null"],"maxItems":16,"items":{"$ref":"#/componen\#
        ts/schemas/Check"},"description":"Health checks. The instance resolves only after each has passed"}},"example"\#
        :{"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"type":"o\#
        bject","description":"The request body that registers an instance","required":["service_name","endpoint"],"pro\#
        perties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"Service name"},"endpoint\#
        ":{"type":"object","description":"The address of the instance","required":["type","value"],"properties":{"type\#
        ":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"descrip\#
        tion":"HOST:PORT or a URL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],\#
        "minimum":0,"maximum":4294967295,"description":"The lease in seconds (not the DNS TTL), clamped to --lease-min\#
         and --lease-max. 0 or absent selects --lease-default, or no lease if the instance has an active check"},"stat\#
        us":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss\#
        ][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances r\#
        esolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Tags,\#
         which can be used in DNS names and as filters"},"metadata":{"description":"Any JSON value of up to 1,024 byte\#
        s"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"typ\#
        e":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"description":"Th\#
        e lease as seconds or a duration, unless ttl is set. never registers a permanent instance and overrides ttl. O\#
        ther JSON types are ignored, as in Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"maximum":6553\#
        5,"description":"SRV priority; 0 selects the server default"},"weight":{"type":["integer","null"],"minimum":0,\#
        "maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],"maxLength":\#
        1024,"description":"Content of the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":\#
        2147483647,"description":"DNS TTL in seconds; 0 selects the server default"},"checks":{"type":["array","null"]\#
        ,"maxItems":16,"items":{"$ref":"#/components/schemas/Check"},"description":"Health checks. The instance resolv\#
        es only after each has passed"},"instance_id":{"type":["string","null"],"maxLength":255,"description":"Instanc\#
        e ID; derived from the service name and endpoint if absent"}},"example":{"service_name":"web","instance_id":"i\#
        1","endpoint":{"type":"http","value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type":"object","\#
        description":"The result of a registration","additionalProperties":false,"required":["id","links"],"properties\#
        ":{"id":{"type":"string"},"ttl":{"type":"integer","description":"The lease in seconds; absent for a permanent \#
        instance"},"links":{"type":"object","additionalProperties":false,"required":["self","heartbeat"],"properties":\#
        {"self":{"type":"string"},"heartbeat":{"type":"string"}}},"dns":{"type":"boolean","description":"Whether the i\#
        nstance resolves; present only if it does not resolve under its service name"},"dns_reason":{"type":"string","\#
        description":"Why the instance does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"},"health":{\#
        "$ref":"#/components/schemas/Health"}}},"Instance":{"type":"object","description":"A registered instance","add\#
        itionalProperties":false,"required":["id","endpoint"],"properties":{"id":{"type":"string"},"service_name":{"ty\#
        pe":"string"},"endpoint":{"type":"object","additionalProperties":false,"required":["type","value"],"properties\#
        ":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":"integer","description":"The lease in se\#
        conds; absent for a permanent instance"},"status":{"type":"string","description":"The effective status: the ow\#
        ner's, or DOWN if a check is critical, or OUT_OF_SERVICE if the instance is drained"},"owner_status":{"type":"\#
        string","description":"The status that the owner set; by default present only while health overrides it"},"met\#
        adata":{},"last_heartbeat":{"type":"string","description":"RFC 3339 time; 0001-01-01T00:00:00Z for an instance\#
         without heartbeats"},"tags":{"type":"array","items":{"type":"string"}},"priority":{"type":"integer"},"weight"\#
        :{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"type":"string","descripti\#
        on":"The key of the instance in the etcd API"},"source":{"type":"string","description":"The API or source that\#
         registered the instance; returned only if requested in fields"},"dns":{"type":"boolean","description":"Whethe\#
        r the instance resolves"},"dns_reason":{"type":"string","description":"Why the instance does not resolve"},"dn\#
        s_names":{"$ref":"#/components/schemas/Names"},"checks":{"type":"array","items":{"$ref":"#/components/schemas/\#
        Check"},"description":"The check definitions. Header values of checks from a source are redacted"},"health":{"\#
        $ref":"#/components/schemas/Health"}}},"Check":{"type":"object","description":"A health check. Field names are\#
         case-sensitive, and a field that does not apply to the type is rejected","additionalProperties":false,"requir\#
        ed":["type"],"properties":{"type":{"enum":["http","https","tcp","grpc","ttl"]},"id":{"type":["string","null"],\#
        "minLength":1,"maxLength":128,"description":"Unique within the instance. The default is the type: http, then h\#
        ttp-2"},"host":{"type":["string","null"],"minLength":1,"maxLength":253,"description":"The host to probe. The d\#
        efault is the instance's; others need --check-targets"},"port":{"type":["integer","null"],"minimum":1,"maximum\#
        ":65535,"description":"The port to probe. The default is the instance's"},"interval":{"type":["string","null"]\#
        ,"description":"Time between probes, from 100ms to 24h. The default is 10s"},"timeout":{"type":["string","null\#
        "],"description":"Up to 30s. The default is half the interval, from 500ms to 5s, and at most the interval"},"r\#
        ise":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"Consecutive successes that end the c\#
        ritical state. The default is 1"},"fall":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"\#
        Consecutive failures that begin the critical state. The default is 2"},"path":{"type":["string","null"],"patte\#
        rn":"^/","maxLength":2048,"description":"HTTP path and query. The default is /"},"method":{"type":["string","n\#
        ull"],"description":"HTTP method. The default is GET"},"headers":{"type":["object","null"],"additionalProperti\#
        es":{"type":["string","array"],"items":{"type":"string"}},"description":"HTTP request headers"},"body":{"type"\#
        :["string","null"],"description":"HTTP request body"},"expected_status":{"type":["integer","string","array","n\#
        ull"],"description":"The HTTP statuses that pass: a status, a range such as \"200-399\", or a list of those. B\#
        y default 2xx passes and 429 is a warning"},"follow_redirects":{"type":["boolean","null"],"description":"Wheth\#
        er to follow redirects to the same host. The default is true"},"service":{"type":["string","null"],"maxLength"\#
        :512,"description":"The gRPC service to check. The default is the whole server"},"tls":{"type":["boolean","nul\#
        l"],"description":"Whether a gRPC probe uses TLS"},"tls_server_name":{"type":["string","null"],"minLength":1,"\#
        maxLength":253,"description":"The name to send and verify in TLS"},"tls_skip_verify":{"type":["boolean","null"\#
        ],"description":"Whether to accept any certificate"},"ttl":{"type":["string","null"],"description":"How long t\#
        he report of a TTL check is valid, from 1s to 24h. Required for that type"}},"example":{"type":"http","path":"\#
        /healthz","interval":"2s"}},"Health":{"type":"object","description":"The health of an instance. Lists omit it \#
        for an instance that has no checks and is not drained, unless it is requested in fields","additionalProperties\#
        ":false,"required":["state","reason","checks"],"properties":{"state":{"enum":["passing","warning","critical","\#
        maintenance"],"description":"maintenance while drained, otherwise the worst state of the checks"},"reason":{"t\#
        ype":"string","description":"Why the state is not passing"},"checks":{"type":"array","items":{"$ref":"#/compon\#
        ents/schemas/CheckResult"}},"since":{"type":"string","description":"RFC 3339 time when the state began"},"node\#
        ":{"type":"string","description":"The node that runs the checks"},"drain":{"type":"object","description":"The \#
        drain that applies to the instance","additionalProperties":false,"required":["reason"],"properties":{"reason":\#
        {"type":"string"},"since":{"type":"string","description":"RFC 3339 time"},"host":{"type":"string","description\#
        ":"Present if the whole host is drained"}}}}},"CheckResult":{"type":"object","description":"The state of a che\#
        ck as of its last transition","additionalProperties":false,"required":["id","type","state","output"],"properti\#
        es":{"id":{"type":"string"},"type":{"type":"string"},"state":{"enum":["passing","warning","critical","maintena\#
        nce"]},"output":{"type":"string","description":"The output of the probe or report that caused the transition"}\#
        ,"since":{"type":"string","description":"RFC 3339 time of the transition"},"pending":{"type":"boolean","descri\#
        ption":"Present while the check has never passed"}}},"CheckReport":{"type":["object","null"],"description":"Th\#
        e report of a TTL check","properties":{"state":{"type":["string","null"],"pattern":"^(passing|warning|critical\#
        )$","description":"passing (the default), warning or critical"},"output":{"type":["string","null"],"descriptio\#
        n":"Text to show with the state. Long output is truncated"}},"example":{"state":"warning","output":"disk is 90\#
        % full"}},"DrainRequest":{"type":["object","null"],"description":"The request body that drains an instance or \#
        a host","properties":{"reason":{"type":["string","null"],"maxLength":1024,"description":"Shown as the reason o\#
        f the maintenance state"}},"example":{"reason":"kernel upgrade"}},"Drain":{"type":"object","description":"The \#
        drain of an instance or a host","additionalProperties":false,"required":["reason"],"properties":{"instance":{"\#
        type":"string","description":"The ID of the drained instance"},"host":{"type":"string","description":"The drai\#
        ned host"},"reason":{"type":"string"},"since":{"type":"string","description":"RFC 3339 time"}}},"Policy":{"typ\#
        e":"object","description":"A routing policy. The options apply in this order, and responses omit those that ar\#
        e off. Field names are case-sensitive","additionalProperties":false,"properties":{"service":{"type":["string",\#
        "null"],"description":"The service name in lower case. In a request it is optional and must match the path"},"\#
        fail_open":{"type":["integer","null"],"minimum":1,"maximum":100,"description":"Ignore failed checks while fewe\#
        r than this percentage of the instances are healthy"},"failover":{"type":["boolean","null"],"description":"Ret\#
        urn only the best priority that has a healthy instance"},"weighted":{"type":["boolean","null"],"description":"\#
        Order A and AAAA records by weight"},"max_answers":{"type":["integer","null"],"minimum":1,"maximum":1000,"desc\#
        ription":"The most addresses in a response"}},"example":{"weighted":true,"max_answers":2}},"Definition":{"type\#
        ":"object","description":"A service definition. It may contain any additional fields","properties":{"content_h\#
        ash":{"type":["string","null"]},"docker_hash":{"type":["string","null"],"description":"Container image referen\#
        ce"},"requirements":{"type":["object","null"],"properties":{"cpu":{"type":["number","null"]},"memory":{"type":\#
        ["number","null"]},"network":{"type":["object","null"],"properties":{"soft":{"type":["object","null"],"propert\#
        ies":{"rtt":{"type":["number","null"],"description":"Round-trip time in milliseconds"}}},"hard":{"type":["obje\#
        ct","null"],"properties":{"rtt":{"type":["number","null"],"description":"Round-trip time in milliseconds"}}}}}\#
        }}},"example":{"content_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"network":{"soft":{"rtt\#
        ":20}},"cpu":2}}},"Record":{"type":"object","description":"A DNS record, with its data in zone file format","a\#
        dditionalProperties":false,"required":["name","type","ttl","data"],"properties":{"name":{"type":"string"},"typ\#
        e":{"type":"string"},"ttl":{"type":"integer"},"data":{"type":"string"}}},"Answer":{"type":"object","descriptio\#
        n":"A DNS response with an explanation","additionalProperties":false,"required":["name","type","rcode","author\#
        itative","truncated","source","answers","authority","additional","why"],"properties":{"name":{"type":"string",\#
        "description":"The queried name, with a trailing dot"},"type":{"type":"string"},"rcode":{"type":"string","desc\#
        ription":"NOERROR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"truncated":{"type\#
        ":"boolean","description":"Whether some records were omitted"},"source":{"enum":["registry","zone","forward","\#
        cache","local","none"],"description":"Origin of the response: registered instances (registry), a zone file (zo\#
        ne), an upstream server (forward), the forwarding cache (cache), a built-in name (local), or none if the query\#
         was refused or failed"},"answers":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"authority"\#
        :{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"additional":{"type":"array","items":{"$ref":\#
        "#/components/schemas/Record"}},"why":{"type":"array","items":{"$ref":"#/components/schemas/Reason"}}},"exampl\#
        e":{"name":"web.skydns.local.","type":"A","rcode":"NOERROR","authoritative":true,"truncated":false,"source":"r\#
        egistry","answers":[{"name":"web.skydns.local.","type":"A","ttl":60,"data":"10.0.0.7"}],"authority":[],"additi\#
        onal":[],"why":[{"what":"domain","text":"web.skydns.local is in the domain skydns.local, which is served from \#
        the registry."},{"what":"instance","text":"web/i1 matches as an instance of the service; its TTL of 60 s is th\#
        e time left on its lease.","key":"/skydns/local/skydns/web/i1","id":"i1","service":"web"}]}},"Reason":{"type":\#
        "object","description":"One step of the explanation","additionalProperties":false,"required":["what","text"],"\#
        properties":{"what":{"enum":["domain","name","instance","left_out","health","policy","record","alias","part","\#
        ttl","forward","access","nothing"],"description":"The topic: the domain or zone (domain), the meaning of the n\#
        ame (name), an included instance (instance), an omitted instance (left_out), an instance's health, checks or d\#
        rain (health), the routing policy (policy), zone file records (record), a CNAME (alias), a subset of a large r\#
        esult (part), the TTL (ttl), upstream servers (forward), access rules (access), or why there are no records (n\#
        othing)"},"text":{"type":"string","description":"A human-readable explanation"},"key":{"type":"string","descri\#
        ption":"Key of the instance concerned"},"id":{"type":"string"},"service":{"type":"string"}}},"Uptime":{"type":\#
        "object","additionalProperties":false,"required":["UPTIME"],"properties":{"UPTIME":{"type":"object","additiona\#
        lProperties":false,"required":["healthy","properties"],"properties":{"healthy":{"type":"boolean"},"properties"\#
        :{"type":"object","additionalProperties":false,"required":["uptime","load_1m","load_5m","load_15m","build_vers\#
        ion","build_revision","build_date","build_goversion"],"properties":{"uptime":{"type":"string","description":"A\#
         duration such as 1h2m3s"},"load_1m":{"type":"number"},"load_5m":{"type":"number"},"load_15m":{"type":"number"\#
        },"build_version":{"type":"string"},"build_revision":{"type":"string"},"build_date":{"type":"string"},"build_g\#
        oversion":{"type":"string","description":"The Swift compiler version"}}}}}}},"Readiness":{"type":"object","add\#
        itionalProperties":false,"required":["ready","reasons"],"properties":{"ready":{"type":"boolean"},"reasons":{"t\#
        ype":"array","items":{"type":"string"},"description":"Why the server is not ready"},"degraded":{"type":"array"\#
        ,"items":{"type":"string"},"description":"Problems that do not affect readiness"}}},"Status":{"type":"object",\#
        "additionalProperties":false,"required":["node","version","ready","not_ready","uptime_seconds","revision","fac\#
        ts","counts","figures","degraded","warnings","upstreams"],"properties":{"node":{"type":"string"},"version":{"t\#
        ype":"string"},"ready":{"type":"boolean"},"not_ready":{"type":"array","items":{"type":"string"}},"uptime_secon\#
        ds":{"type":"integer"},"revision":{"type":"integer"},"facts":{"type":"object","additionalProperties":{"type":"\#
        string"}},"counts":{"type":"object","additionalProperties":{"type":"integer"},"description":"Numbers of servic\#
        es, instances, leases and other entries"},"figures":{"type":"object","additionalProperties":{"type":["number",\#
        "null"]},"description":"Other metrics, such as queries per second and the number of members"},"degraded":{"typ\#
        e":"array","items":{"type":"object","additionalProperties":false,"required":["what","why"],"properties":{"what\#
        ":{"type":"string"},"why":{"type":"string"}}}},"warnings":{"type":"array","items":{"type":"string"},"descripti\#
        on":"Settings that are risky or have no effect"},"upstreams":{"type":"array","items":{"$ref":"#/components/sch\#
        emas/Upstream"}}}},"Upstream":{"type":"object","description":"A DNS server that this node forwards queries to"\#
        ,"additionalProperties":false,"required":["address","zones","state","queries","errors"],"properties":{"address\#
        ":{"type":"string"},"zones":{"type":"array","items":{"type":"string"},"description":"The domains that are forw\#
        arded to it; . stands for all other external names"},"state":{"enum":["healthy","unresponsive","refusing","loo\#
        ping"],"description":"looping if it forwards queries back to this node"},"latency_ms":{"type":"number","descri\#
        ption":"Smoothed response time; absent before the first response"},"queries":{"type":"integer"},"errors":{"typ\#
        e":"object","additionalProperties":{"type":"integer"},"description":"Failed queries by kind"},"last_error":{"t\#
        ype":"string"}}},"Source":{"type":"object","description":"A source that regdns discovers services from","addit\#
        ionalProperties":false,"required":["source","place","state","writer","things","registrations","entries","compl\#
        aints","counts"],"properties":{"source":{"type":"string"},"place":{"type":"string"},"state":{"enum":["connecti\#
        ng","connected","lost"]},"problem":{"type":"string"},"writer":{"type":"boolean","description":"Whether this no\#
        de writes the instances of this source to the registry"},"last_list":{"type":"string"},"things":{"type":"integ\#
        er","description":"Number of objects in the source, such as files or containers"},"registrations":{"type":"int\#
        eger"},"entries":{"type":"integer"},"complaints":{"type":"array","items":{"type":"string"}},"counts":{"type":"\#
        object","additionalProperties":{"type":"integer"}}}},"URNs":{"type":"object","description":"The URNs of the SS\#
        DP devices to register, in the format of RackHD's registry.json","required":["ssdp"],"properties":{"ssdp":{"ty\#
        pe":"object","required":["tags"],"properties":{"tags":{"type":"object","description":"URNs by tag; each URN be\#
        longs to one tag","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalProperties":{"type":"ar\#
        ray","items":{"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{"ssdp":{"tags":{"RackH\#
        D":["urn:schemas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"object","additionalProperties":false,"requir\#
        ed":["name","address","state","role","version","ready","rtt_ms","since","incarnation","self","metadata"],"prop\#
        erties":{"name":{"type":"string"},"address":{"type":"string"},"state":{"enum":["alive","suspect","dead","left"\#
        ]},"role":{"type":"string"},"version":{"type":"string"},"ready":{"type":["boolean","null"]},"rtt_ms":{"type":[\#
        "number","null"]},"since":{"type":"string","description":"RFC 3339 time of the last state change"},"incarnatio\#
        n":{"type":"integer"},"self":{"type":"boolean"},"metadata":{"type":"object","additionalProperties":{"type":"st\#
        ring"}},"metadata_hex":{"type":"string"}}},"Sync":{"type":"object","additionalProperties":false,"required":["p\#
        hase","origin","context_hash","entries_hash","origins","peers","queues"],"properties":{"phase":{"type":"string\#
        "},"origin":{"type":"string"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"origins":{"ty\#
        pe":"array","items":{"type":"object","additionalProperties":false,"required":["origin","head","floor","gaps","\#
        hash"],"properties":{"origin":{"type":"string"},"head":{"type":"integer"},"floor":{"type":"integer"},"gaps":{"\#
        type":"integer"},"hash":{"type":"string"}}}},"peers":{"type":"array","items":{"type":"object","additionalPrope\#
        rties":false,"required":["name","agreed"],"properties":{"name":{"type":"string"},"agreed":{"type":["string","n\#
        ull"]}}}},"queues":{"type":"object","additionalProperties":{"type":"integer"}}}},"Verification":{"type":"objec\#
        t","additionalProperties":false,"required":["equal","context_hash","entries_hash","members"],"properties":{"eq\#
        ual":{"type":"boolean"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"},"members":{"type":"a\#
        rray","items":{"type":"object","additionalProperties":false,"required":["name","verdict"],"properties":{"name"\#
        :{"type":"string"},"verdict":{"enum":["equal","behind","diverged","silent"]},"context_hash":{"type":"string"},\#
        "entries_hash":{"type":"string"}}}}}},"Keys":{"type":"object","additionalProperties":false,"required":["encryp\#
        ted","epoch","kept","keys"],"properties":{"encrypted":{"type":"boolean"},"epoch":{"type":"integer","descriptio\#
        n":"Index of the current key derived from the passphrase"},"kept":{"type":"boolean","description":"Whether the\#
         keys are persisted across a restart"},"warning":{"type":"string"},"keys":{"type":"array","items":{"type":"obj\#
        ect","additionalProperties":false,"required":["kind","fingerprint","primary"],"properties":{"kind":{"enum":["k\#
        ey","passphrase"]},"fingerprint":{"type":"string"},"primary":{"type":"boolean"}}}}}},"GossipKey":{"type":"obje\#
        ct","required":["key"],"properties":{"key":{"type":"string","description":"16, 24 or 32 bytes in base64","patt\#
        ern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"MDEyMzQ1Njc4OWFiY2RlZg\#
        =="}}}}}
        """#
}
