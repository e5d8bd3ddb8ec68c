// Written by scripts/describe-api.py from openapi.yaml.

extension DescriptionText {
    static let part2 = #"""
        :{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"responses":\#
        {"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"$ref":"#/components/schemas/\#
        URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},\#
        "401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"40\#
        4":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#\#
        /components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/r\#
        esponses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/response\#
        s/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavaila\#
        ble"}}},"delete":{"operationId":"ForgetSSDPURNs","tags":["sources"],"summary":"Reset the URN list to the conte\#
        nts of the node's file","security":[{},{"operators":[]}],"responses":{"200":{"description":"The URNs by tag","\#
        content":{"application/json":{"schema":{"$ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/res\#
        ponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Una\#
        uthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFou\#
        nd"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"\#
        $ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/c\#
        omponents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/r\#
        esponses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/sources/ssdp/urns/{urn}\#
        ":{"description":"Available only with --catalog-ssdp.","delete":{"operationId":"RemoveSSDPURN","tags":["source\#
        s"],"summary":"Remove one URN","security":[{},{"operators":[]}],"parameters":[{"name":"urn","in":"path","requi\#
        red":true,"description":"The URN","schema":{"type":"string","minLength":1},"example":"urn:schemas-upnp-org:ser\#
        vice:api:2.0"}],"responses":{"200":{"description":"The URNs by tag","content":{"application/json":{"schema":{"\#
        $ref":"#/components/schemas/URNs"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/compo\#
        nents/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/r\#
        esponses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"},"408":{"$ref":"#/components/response\#
        s/TooSlow"},"409":{"$ref":"#/components/responses/Conflict"},"413":{"$ref":"#/components/responses/TooLong"},"\#
        415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"\#
        $ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/c\#
        omponents/responses/Unavailable"}}}},"/api/v1/cluster/members":{"get":{"operationId":"ClusterMembers","tags":[\#
        "cluster"],"summary":"List cluster members","security":[{},{"operators":[]}],"responses":{"200":{"description"\#
        :"All members that this node knows","content":{"application/json":{"schema":{"type":"object","additionalProper\#
        ties":false,"required":["members"],"properties":{"members":{"type":"array","items":{"$ref":"#/components/schem\#
        as/Member"}}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malf\#
        ormed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOn\#
        ly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{\#
        "$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/\#
        components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/\#
        responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/sync":{"get":{\#
        "operationId":"ClusterSync","tags":["cluster"],"summary":"Get this node's replication state","security":[{},{"\#
        operators":[]}],"responses":{"200":{"description":"Replication progress by origin and by peer","content":{"app\#
        lication/json":{"schema":{"$ref":"#/components/schemas/Sync"}}}},"301":{"$ref":"#/components/responses/HTTPSOn\#
        ly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"4\#
        03":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$r\#
        ef":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compo\#
        nents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/r\#
        esponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/U\#
        navailable"}}}},"/api/v1/cluster/verify":{"post":{"operationId":"ClusterVerify","tags":["cluster"],"summary":"\#
        Compare this node's data with every other member's","security":[{},{"operators":[]}],"responses":{"200":{"desc\#
        ription":"The result for each member","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Ve\#
        rification"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malfor\#
        med"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly\#
        "},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$\#
        ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/co\#
        mponents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/re\#
        sponses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/events":{"get":{\#
        "operationId":"ClusterEvents","tags":["cluster"],"summary":"Watch membership events","security":[{},{"operator\#
        s":[]}],"responses":{"200":{"$ref":"#/components/responses/Stream"},"301":{"$ref":"#/components/responses/HTTP\#
        SOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"}\#
        ,"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{\#
        "$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/co\#
        mponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/component\#
        s/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/response\#
        s/Unavailable"}}}},"/api/v1/cluster/join":{"post":{"operationId":"ClusterJoin","tags":["cluster"],"summary":"J\#
        oin a cluster","security":[{},{"operators":[]}],"requestBody":{"required":true,"content":{"application/json":{\#
        "schema":{"type":"object","required":["addresses"],"properties":{"addresses":{"type":"array","minItems":1,"max\#
        Items":64,"items":{"type":"string"},"description":"Gossip addresses of existing members, as HOST:PORT"}}},"exa\#
        mple":{"addresses":["10.0.0.2:7946"]}}}},"responses":{"200":{"description":"The number of addresses tried, and\#
         those that responded","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"\#
        required":["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"t\#
        ype":"string"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"301":{"$ref":"#/components/response\#
        s/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthor\#
        ized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"\#
        409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref"\#
        :"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/com\#
        ponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"502":{"description":"No addre\#
        ss responded","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required"\#
        :["dialled","joined"],"properties":{"dialled":{"type":"integer"},"joined":{"type":"array","items":{"type":"str\#
        ing"}},"Error":{"type":"string"},"detail":{"type":"string"}}}}}},"503":{"$ref":"#/components/responses/Unavail\#
        able"}}}},"/api/v1/cluster/leave":{"post":{"operationId":"ClusterLeave","tags":["cluster"],"summary":"Leave th\#
        e cluster","description":"The node continues to serve as a standalone server.","security":[{},{"operators":[]}\#
        ],"responses":{"200":{"description":"Success","content":{"application/json":{"schema":{"type":"object","additi\#
        onalProperties":false}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/respon\#
        ses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses/Ope\#
        ratorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"}\#
        ,"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$\#
        ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/com\#
        ponents/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/force-\#
        leave/{node}":{"post":{"operationId":"ClusterForceLeave","tags":["cluster"],"summary":"Remove a failed member"\#
        ,"security":[{},{"operators":[]}],"parameters":[{"name":"node","in":"path","required":true,"description":"Memb\#
        er name","schema":{"type":"string","minLength":1}}],"responses":{"200":{"description":"Success","content":{"ap\#
        plication/json":{"schema":{"type":"object","additionalProperties":false}}}},"301":{"$ref":"#/components/respon\#
        ses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauth\#
        orized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"404":{"$ref":"#/components/responses/NotFound"\#
        },"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$r\#
        ef":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417":{"$ref":"#/com\#
        ponents/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#/components/res\#
        ponses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}}},"/api/v1/cluster/keys":{"get":{"op\#
        erationId":"ClusterKeys","tags":["cluster"],"summary":"List gossip key fingerprints","security":[{},{"operator\#
        s":[]}],"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","cont\#
        ent":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/respons\#
        es/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unautho\#
        rized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},\#
        "409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref\#
        ":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/co\#
        mponents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/r\#
        esponses/Unavailable"}}}},"/api/v1/cluster/keys/install":{"post":{"operationId":"ClusterKeysInstall","tags":["\#
        cluster"],"summary":"Install a gossip key on all members (rotation step 1)","security":[{},{"operators":[]}],"\#
        requestBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"\#
        }}}},"responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content\#
        ":{"application/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/\#
        HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthoriz\#
        ed"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"40\#
        9":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"\#
        #/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compo\#
        nents/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/resp\#
        onses/Unavailable"}}}},"/api/v1/cluster/keys/use":{"post":{"operationId":"ClusterKeysUse","tags":["cluster"],"\#
        summary":"Make a key the primary key on all members (rotation step 2)","security":[{},{"operators":[]}],"reque\#
        stBody":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},\#
        "responses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"a\#
        pplication/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPS\#
        Only"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},\#
        "403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"\#
        $ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/com\#
        ponents/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components\#
        /responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses\#
        /Unavailable"}}}},"/api/v1/cluster/keys/remove":{"post":{"operationId":"ClusterKeysRemove","tags":["cluster"],\#
        "summary":"Remove a gossip key from all members (rotation step 3)","security":[{},{"operators":[]}],"requestBo\#
        dy":{"required":true,"content":{"application/json":{"schema":{"$ref":"#/components/schemas/GossipKey"}}}},"res\#
        ponses":{"200":{"description":"The key fingerprints; the keys themselves are never returned","content":{"appli\#
        cation/json":{"schema":{"$ref":"#/components/schemas/Keys"}}}},"301":{"$ref":"#/components/responses/HTTPSOnly\#
        "},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403\#
        ":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref\#
        ":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/compone\#
        nts/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/res\#
        ponses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Una\#
        vailable"}}}},"/api/v1/cluster/keys/rotate":{"post":{"operationId":"ClusterKeysRotate","tags":["cluster"],"sum\#
        mary":"Rotate to the next key derived from the passphrase","security":[{},{"operators":[]}],"responses":{"200"\#
        :{"description":"The new key epoch","content":{"application/json":{"schema":{"type":"object","additionalProper\#
        ties":false,"required":["epoch"],"properties":{"epoch":{"type":"integer"}}}}}},"301":{"$ref":"#/components/res\#
        ponses/HTTPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Una\#
        uthorized"},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlo\#
        w"},"409":{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"\#
        $ref":"#/components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"\#
        #/components/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/componen\#
        ts/responses/Unavailable"}}}},"/api/v1/cluster/preserve":{"get":{"operationId":"ClusterPreserves","tags":["clu\#
        ster"],"summary":"Get the self-preservation setting, which delays expiry when many leases expire together","se\#
        curity":[{},{"operators":[]}],"responses":{"200":{"description":"Whether self-preservation is enabled","conten\#
        t":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["on"],"properties":\#
        {"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HTTPSOnly"},"400":{"$ref":"#/components/re\#
        sponses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized"},"403":{"$ref":"#/components/responses\#
        /OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409":{"$ref":"#/components/responses/NoClust\#
        er"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/components/responses/ContentType"},"417"\#
        :{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/components/responses/TooMany"},"431":{"$ref":"#\#
        /components/responses/HeadTooLong"},"503":{"$ref":"#/components/responses/Unavailable"}}},"put":{"operationId"\#
        :"ClusterPreserve","tags":["cluster"],"summary":"Enable or disable self-preservation","security":[{},{"operato\#
        rs":[]}],"requestBody":{"required":true,"content":{"application/json":{"schema":{"type":"object","required":["\#
        on"],"properties":{"on":{"type":"boolean"}}},"example":{"on":true}}}},"responses":{"200":{"description":"Wheth\#
        er self-preservation is enabled","content":{"application/json":{"schema":{"type":"object","additionalPropertie\#
        s":false,"required":["on"],"properties":{"on":{"type":"boolean"}}}}}},"301":{"$ref":"#/components/responses/HT\#
        TPSOnly"},"400":{"$ref":"#/components/responses/Malformed"},"401":{"$ref":"#/components/responses/Unauthorized\#
        "},"403":{"$ref":"#/components/responses/OperatorsOnly"},"408":{"$ref":"#/components/responses/TooSlow"},"409"\#
        :{"$ref":"#/components/responses/NoCluster"},"413":{"$ref":"#/components/responses/TooLong"},"415":{"$ref":"#/\#
        components/responses/ContentType"},"417":{"$ref":"#/components/responses/Unexpected"},"429":{"$ref":"#/compone\#
        nts/responses/TooMany"},"431":{"$ref":"#/components/responses/HeadTooLong"},"503":{"$ref":"#/components/respon\#
        ses/Unavailable"}}}}},"components":{"securitySchemes":{"token":{"type":"http","scheme":"bearer","description":\#
        "A token for one namespace. Required unless --auth is none"},"operators":{"type":"http","scheme":"bearer","des\#
        cription":"The operator token (--operator-token-file). It acts for the namespace in the X-Regdns-Namespace hea\#
        der, or for the default namespace"}},"parameters":{"id":{"name":"id","in":"path","required":true,"description"\#
        :"Instance ID","schema":{"type":"string","minLength":1},"example":"i1"},"fields":{"name":"fields","in":"query"\#
        ,"description":"Comma-separated fields to return in addition to id and endpoint","schema":{"type":"string","pa\#
        ttern":"^((id|endpoint|service_name|ttl|status|metadata|last_heartbeat|tags|links|dns|dns_reason|dns_names|key\#
        |source|priority|weight|text|ttl_answer|checks|health|owner_status)(,(id|endpoint|service_name|ttl|status|meta\#
        data|last_heartbeat|tags|links|dns|dns_reason|dns_names|key|source|priority|weight|text|ttl_answer|checks|heal\#
        th|owner_status))*)?$"},"example":"service_name,status,dns_names"}},"responses":{"Done":{"description":"Succes\#
        s; the body is empty"},"Defined":{"description":"The definition is stored; the status is 201 if it is new","co\#
        ntent":{"application/json":{"schema":{"type":"object","additionalProperties":false,"required":["service_name"]\#
        ,"properties":{"service_name":{"type":"string"}}}}}},"Drained":{"description":"The drain is stored","content":\#
        {"application/json":{"schema":{"$ref":"#/components/schemas/Drain"}}}},"Undrained":{"description":"The drain n\#
        o longer exists","content":{"application/json":{"schema":{"type":"object","additionalProperties":false,"requir\#
        ed":["was_drained"],"properties":{"was_drained":{"type":"boolean","description":"Whether the drain existed"}}}\#
        }}},"Stream":{"description":"A stream of server-sent events","content":{"text/event-stream":{}}},"HTTPSOnly":{\#
        "description":"The server requires HTTPS (--require-https)","headers":{"Location":{"required":true,"descriptio\#
        n":"The same URL with the https scheme","schema":{"type":"string"}}}},"Malformed":{"description":"The request \#
        is invalid; detail names the field and the expected value","content":{"application/json":{"schema":{"$ref":"#/\#
        components/schemas/Error"}}}},"TooSlow":{"description":"The request body timed out","content":{"application/js\#
        on":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooLong":{"description":"The request body is too large\#
        ","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Unexpected":{"description"\#
        :"The Expect header has a value other than 100-continue","content":{"application/json":{"schema":{"$ref":"#/co\#
        mponents/schemas/Error"}}}},"HeadTooLong":{"description":"The request headers are too large","content":{"appli\#
        cation/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"ContentType":{"description":"The body is not \#
        application/json in UTF-8","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"U\#
        nauthorized":{"description":"The token is missing or invalid","content":{"application/json":{"schema":{"$ref":\#
        "#/components/schemas/Error"}}}},"Rejected":{"description":"The Origin (--cors), Host (--allowed-hosts) or X-R\#
        egdns-Namespace header is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/E\#
        rror"}}}},"OperatorsOnly":{"description":"The route requires the operator token, or the Origin or Host header \#
        is not allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"Full":{"desc\#
        ription":"The namespace is full (--namespace-capacity), or the Origin, Host or X-Regdns-Namespace header is no\#
        t allowed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NotFound":{"descr\#
        iption":"The resource does not exist","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Er\#
        ror"}}}},"Conflict":{"description":"The entry is managed by another API or by a source, or was modified concur\#
        rently","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"NoCluster":{"descrip\#
        tion":"The node is not in a cluster, or the cluster rejected the request","content":{"application/json":{"sche\#
        ma":{"$ref":"#/components/schemas/Error"}}}},"Gone":{"description":"The instance has expired, was deregistered\#
        , or never existed","content":{"application/json":{"schema":{"$ref":"#/components/schemas/Error"}}}},"TooMany"\#
        :{"description":"The namespace has exceeded its rate limit (--namespace-rate)","content":{"application/json":{\#
        "schema":{"$ref":"#/components/schemas/Error"}}},"headers":{"Retry-After":{"required":true,"description":"Seco\#
        nds to wait before retrying","schema":{"type":"integer"}}}},"Unavailable":{"description":"The server is loadin\#
        g its initial state, stalled or overloaded, or its store is rejecting writes","content":{"application/json":{"\#
        schema":{"$ref":"#/components/schemas/Error"}}}}},"schemas":{"Error":{"type":"object","description":"An error \#
        response","required":["Error","detail"],"properties":{"Error":{"type":"string","description":"A summary; the s\#
        ame text as Amalgam8 where Amalgam8 has this error"},"detail":{"type":"string","description":"The specific cau\#
        se"}}},"Names":{"type":"array","items":{"type":"string"}},"Update":{"type":"object","description":"The request\#
         body that replaces an instance","required":["service_name","endpoint"],"properties":{"service_name":{"type":"\#
        string","minLength":1,"maxLength":64,"description":"Service name"},"endpoint":{"type":"object","description":"\#
        The address of the instance","required":["type","value"],"properties":{"type":{"enum":["tcp","udp","http","htt\#
        ps","user"]},"value":{"type":"string","minLength":1,"maxLength":128,"description":"HOST:PORT or a URL. Any oth\#
        er text is stored but does not resolve"}}},"ttl":{"type":["integer","null"],"minimum":0,"maximum":4294967295,"\#
        description":"The lease in seconds (not the DNS TTL), clamped to --lease-min and --lease-max. 0 or absent sele\#
        cts --lease-default, or no lease if the instance has an active check"},"status":{"type":["string","null"],"pat\#
        tern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo][Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","des\#
        cription":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP instances resolve"},"tags":{"type":["array","\#
        null"],"maxItems":64,"items":{"type":["string","null"]},"description":"Tags, which can be used in DNS names an\#
        d as filters"},"metadata":{"description":"Any JSON value of up to 1,024 bytes"},"lease":{"anyOf":[{"type":["in\#
        teger","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""]},{"type":"string","pattern":"^(0|([0-9]{\#
        1,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"description":"The lease as seconds or a duration, \#
        unless ttl is set. never registers a permanent instance and overrides ttl. Other JSON types are ignored, as in\#
         Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV priority; 0 s\#
        elects the server default"},"weight":{"type":["integer","null"],"minimum":0,"maximum":65535,"description":"SRV\#
         weight; 0 is treated as 100"},"text":{"type":["string","null"],"maxLength":1024,"description":"Content of the\#
         TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"maximum":2147483647,"description":"DNS TTL \#
        in seconds; 0 selects the server default"},"checks":{"type":["array","null"],"maxItems":16,"items":{"$ref":"#/\#
        components/schemas/Check"},"description":"Health checks. The instance resolves only after each has passed"}},"\#
        example":{"service_name":"web","endpoint":{"type":"http","value":"10.0.0.7:8001"},"ttl":60}},"Registration":{"\#
        type":"object","description":"The request body that registers an instance","required":["service_name","endpoin\#
        t"],"properties":{"service_name":{"type":"string","minLength":1,"maxLength":64,"description":"Service name"},"\#
        endpoint":{"type":"object","description":"The address of the instance","required":["type","value"],"properties\#
        ":{"type":{"enum":["tcp","udp","http","https","user"]},"value":{"type":"string","minLength":1,"maxLength":128,\#
        "description":"HOST:PORT or a URL. Any other text is stored but does not resolve"}}},"ttl":{"type":["integer",\#
        "null"],"minimum":0,"maximum":4294967295,"description":"The lease in seconds (not the DNS TTL), clamped to --l\#
        ease-min and --lease-max. 0 or absent selects --lease-default, or no lease if the instance has an active check\#
        "},"status":{"type":["string","null"],"pattern":"^([Uu][Pp]|[Ss][Tt][Aa][Rr][Tt][Ii][Nn][Gg]|[Oo][Uu][Tt]_[Oo]\#
        [Ff]_[Ss][Ee][Rr][Vv][Ii][Cc][Ee])?$","description":"UP (the default), STARTING or OUT_OF_SERVICE. Only UP ins\#
        tances resolve"},"tags":{"type":["array","null"],"maxItems":64,"items":{"type":["string","null"]},"description\#
        ":"Tags, which can be used in DNS names and as filters"},"metadata":{"description":"Any JSON value of up to 1,\#
        024 bytes"},"lease":{"anyOf":[{"type":["integer","null"],"minimum":0,"maximum":4294967295},{"enum":["never",""\#
        ]},{"type":"string","pattern":"^(0|([0-9]{1,4}[smh]){1,3})$"},{"type":["object","array","boolean"]}],"descript\#
        ion":"The lease as seconds or a duration, unless ttl is set. never registers a permanent instance and override\#
        s ttl. Other JSON types are ignored, as in Amalgam8"},"priority":{"type":["integer","null"],"minimum":0,"maxim\#
        um":65535,"description":"SRV priority; 0 selects the server default"},"weight":{"type":["integer","null"],"min\#
        imum":0,"maximum":65535,"description":"SRV weight; 0 is treated as 100"},"text":{"type":["string","null"],"max\#
        Length":1024,"description":"Content of the TXT record"},"ttl_answer":{"type":["integer","null"],"minimum":0,"m\#
        aximum":2147483647,"description":"DNS TTL in seconds; 0 selects the server default"},"checks":{"type":["array"\#
        ,"null"],"maxItems":16,"items":{"$ref":"#/components/schemas/Check"},"description":"Health checks. The instanc\#
        e resolves only after each has passed"},"instance_id":{"type":["string","null"],"maxLength":255,"description":\#
        "Instance ID; derived from the service name and endpoint if absent"}},"example":{"service_name":"web","instanc\#
        e_id":"i1","endpoint":{"type":"http","value":"10.0.0.7:8000"},"tags":["v1"],"ttl":60}},"Registered":{"type":"o\#
        bject","description":"The result of a registration","additionalProperties":false,"required":["id","links"],"pr\#
        operties":{"id":{"type":"string"},"ttl":{"type":"integer","description":"The lease in seconds; absent for a pe\#
        rmanent instance"},"links":{"type":"object","additionalProperties":false,"required":["self","heartbeat"],"prop\#
        erties":{"self":{"type":"string"},"heartbeat":{"type":"string"}}},"dns":{"type":"boolean","description":"Wheth\#
        er the instance resolves; present only if it does not resolve under its service name"},"dns_reason":{"type":"s\#
        tring","description":"Why the instance does not resolve"},"dns_names":{"$ref":"#/components/schemas/Names"},"h\#
        ealth":{"$ref":"#/components/schemas/Health"}}},"Instance":{"type":"object","description":"A registered instan\#
        ce","additionalProperties":false,"required":["id","endpoint"],"properties":{"id":{"type":"string"},"service_na\#
        me":{"type":"string"},"endpoint":{"type":"object","additionalProperties":false,"required":["type","value"],"pr\#
        operties":{"type":{"type":"string"},"value":{"type":"string"}}},"ttl":{"type":"integer","description":"The lea\#
        se in seconds; absent for a permanent instance"},"status":{"type":"string","description":"The effective status\#
        : the owner's, or DOWN if a check is critical, or OUT_OF_SERVICE if the instance is drained"},"owner_status":{\#
        "type":"string","description":"The status that the owner set; by default present only while health overrides i\#
        t"},"metadata":{},"last_heartbeat":{"type":"string","description":"RFC 3339 time; 0001-01-01T00:00:00Z for an \#
        instance without heartbeats"},"tags":{"type":"array","items":{"type":"string"}},"priority":{"type":"integer"},\#
        "weight":{"type":"integer"},"text":{"type":"string"},"ttl_answer":{"type":"integer"},"key":{"type":"string","d\#
        escription":"The key of the instance in the etcd API"},"source":{"type":"string","description":"The API or sou\#
        rce that registered the instance; returned only if requested in fields"},"dns":{"type":"boolean","description"\#
        :"Whether the instance resolves"},"dns_reason":{"type":"string","description":"Why the instance does not resol\#
        ve"},"dns_names":{"$ref":"#/components/schemas/Names"},"checks":{"type":"array","items":{"$ref":"#/components/\#
        schemas/Check"},"description":"The check definitions. Header values of checks from a source are redacted"},"he\#
        alth":{"$ref":"#/components/schemas/Health"}}},"Check":{"type":"object","description":"A health check. Field n\#
        ames are case-sensitive, and a field that does not apply to the type is rejected","additionalProperties":false\#
        ,"required":["type"],"properties":{"type":{"enum":["http","https","tcp","grpc","ttl"]},"id":{"type":["string",\#
        "null"],"minLength":1,"maxLength":128,"description":"Unique within the instance. The default is the type: http\#
        , then http-2"},"host":{"type":["string","null"],"minLength":1,"maxLength":253,"description":"The host to prob\#
        e. The default is the instance's; others need --check-targets"},"port":{"type":["integer","null"],"minimum":1,\#
        "maximum":65535,"description":"The port to probe. The default is the instance's"},"interval":{"type":["string"\#
        ,"null"],"description":"Time between probes, from 100ms to 24h. The default is 10s"},"timeout":{"type":["strin\#
        g","null"],"description":"Up to 30s. The default is 5s, or the interval if that is shorter"},"rise":{"type":["\#
        integer","null"],"minimum":1,"maximum":1000,"description":"Consecutive successes that end the critical state. \#
        The default is 1"},"fall":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"Consecutive fai\#
        lures that begin the critical state. The default is 2"},"path":{"type":["string","null"],"pattern":"^/","maxLe\#
        ngth":2048,"description":"HTTP path and query. The default is /"},"method":{"type":["string","null"],"descript\#
        ion":"HTTP method. The default is GET"},"headers":{"type":["object","null"],"additionalProperties":{"type":["s\#
        tring","array"],"items":{"type":"string"}},"description":"HTTP request headers"},"body":{"type":["string","nul\#
        l"],"description":"HTTP request body"},"expected_status":{"type":["integer","string","array","null"],"descript\#
        ion":"The HTTP statuses that pass: a status, a range such as \"200-399\", or a list of those. By default 2xx p\#
        asses and 429 is a warning"},"follow_redirects":{"type":["boolean","null"],"description":"Whether to follow re\#
        directs to the same host. The default is true"},"service":{"type":["string","null"],"maxLength":512,"descripti\#
        on":"The gRPC service to check. The default is the whole server"},"tls":{"type":["boolean","null"],"descriptio\#
        n":"Whether a gRPC probe uses TLS"},"tls_server_name":{"type":["string","null"],"minLength":1,"maxLength":253,\#
        "description":"The name to send and verify in TLS"},"tls_skip_verify":{"type":["boolean","null"],"description"\#
        :"Whether to accept any certificate"},"ttl":{"type":["string","null"],"description":"How long the report of a \#
        TTL check is valid, from 1s to 24h. Required for that type"}},"example":{"type":"http","path":"/healthz","inte\#
        rval":"2s"}},"Health":{"type":"object","description":"The health of an instance. Lists omit it for an instance\#
         that has no checks and is not drained, unless it is requested in fields","additionalProperties":false,"requir\#
        ed":["state","reason","checks"],"properties":{"state":{"enum":["passing","warning","critical","maintenance"],"\#
        description":"maintenance while drained, otherwise the worst state of the checks"},"reason":{"type":"string","\#
        description":"Why the state is not passing"},"checks":{"type":"array","items":{"$ref":"#/components/schemas/Ch\#
        eckResult"}},"since":{"type":"string","description":"RFC 3339 time when the state began"},"node":{"type":"stri\#
        ng","description":"The node that runs the checks"},"drain":{"type":"object","description":"The drain that appl\#
        ies to the instance","additionalProperties":false,"required":["reason"],"properties":{"reason":{"type":"string\#
        "},"since":{"type":"string","description":"RFC 3339 time"},"host":{"type":"string","description":"Present if t\#
        he whole host is drained"}}}}},"CheckResult":{"type":"object","description":"The state of a check as of its la\#
        st transition","additionalProperties":false,"required":["id","type","state","output"],"properties":{"id":{"typ\#
        e":"string"},"type":{"type":"string"},"state":{"enum":["passing","warning","critical","maintenance"]},"output"\#
        :{"type":"string","description":"The output of the probe or report that caused the transition"},"since":{"type\#
        ":"string","description":"RFC 3339 time of the transition"},"pending":{"type":"boolean","description":"Present\#
         while the check has never passed"}}},"CheckReport":{"type":["object","null"],"description":"The report of a T\#
        TL check","properties":{"state":{"type":["string","null"],"pattern":"^(passing|warning|critical)$","descriptio\#
        n":"passing (the default), warning or critical"},"output":{"type":["string","null"],"description":"Text to sho\#
        w with the state. Long output is truncated"}},"example":{"state":"warning","output":"disk is 90% full"}},"Drai\#
        nRequest":{"type":["object","null"],"description":"The request body that drains an instance or a host","proper\#
        ties":{"reason":{"type":["string","null"],"maxLength":1024,"description":"Shown as the reason of the maintenan\#
        ce state"}},"example":{"reason":"kernel upgrade"}},"Drain":{"type":"object","description":"The drain of an ins\#
        tance or a host","additionalProperties":false,"required":["reason"],"properties":{"instance":{"type":"string",\#
        "description":"The ID of the drained instance"},"host":{"type":"string","description":"The drained host"},"rea\#
        son":{"type":"string"},"since":{"type":"string","description":"RFC 3339 time"}}},"Policy":{"type":"object","de\#
        scription":"A routing policy. The options apply in this order, and responses omit those that are off. Field na\#
        mes are case-sensitive","additionalProperties":false,"properties":{"service":{"type":["string","null"],"descri\#
        ption":"The service name in lower case. In a request it is optional and must match the path"},"fail_open":{"ty\#
        pe":["integer","null"],"minimum":1,"maximum":100,"description":"Ignore failed checks while fewer than this per\#
        centage of the instances are healthy"},"failover":{"type":["boolean","null"],"description":"Return only the be\#
        st priority that has a healthy instance"},"weighted":{"type":["boolean","null"],"description":"Order A and AAA\#
        A records by weight"},"max_answers":{"type":["integer","null"],"minimum":1,"maximum":1000,"description":"The m\#
        ost addresses in a response"}},"example":{"weighted":true,"max_answers":2}},"Definition":{"type":"object","des\#
        cription":"A service definition. It may contain any additional fields","properties":{"content_hash":{"type":["\#
        string","null"]},"docker_hash":{"type":["string","null"],"description":"Container image reference"},"requireme\#
        nts":{"type":["object","null"],"properties":{"cpu":{"type":["number","null"]},"memory":{"type":["number","null\#
        "]},"network":{"type":["object","null"],"properties":{"soft":{"type":["object","null"],"properties":{"rtt":{"t\#
        ype":["number","null"],"description":"Round-trip time in milliseconds"}}},"hard":{"type":["object","null"],"pr\#
        operties":{"rtt":{"type":["number","null"],"description":"Round-trip time in milliseconds"}}}}}}}},"example":{\#
        "content_hash":"Qm1","docker_hash":"team/web@sha256:1f","requirements":{"network":{"soft":{"rtt":20}},"cpu":2}\#
        }},"Record":{"type":"object","description":"A DNS record, with its data in zone file format","additionalProper\#
        ties":false,"required":["name","type","ttl","data"],"properties":{"name":{"type":"string"},"type":{"type":"str\#
        ing"},"ttl":{"type":"integer"},"data":{"type":"string"}}},"Answer":{"type":"object","description":"A DNS respo\#
        nse with an explanation","additionalProperties":false,"required":["name","type","rcode","authoritative","trunc\#
        ated","source","answers","authority","additional","why"],"properties":{"name":{"type":"string","description":"\#
        The queried name, with a trailing dot"},"type":{"type":"string"},"rcode":{"type":"string","description":"NOERR\#
        OR, NXDOMAIN, REFUSED, SERVFAIL, \u2026"},"authoritative":{"type":"boolean"},"truncated":{"type":"boolean","de\#
        scription":"Whether some records were omitted"},"source":{"enum":["registry","zone","forward","cache","local",\#
        "none"],"description":"Origin of the response: registered instances (registry), a zone file (zone), an upstrea\#
        m server (forward), the forwarding cache (cache), a built-in name (local), or none if the query was refused or\#
         failed"},"answers":{"type":"array","items":{"$ref":"#/components/schemas/Record"}},"authority":{"type":"array\#
        ","items":{"$ref":"#/components/schemas/Record"}},"additional":{"type":"array","items":{"$ref":"#/components/s\#
        chemas/Record"}},"why":{"type":"array","items":{"$ref":"#/components/schemas/Reason"}}},"example":{"name":"web\#
        .skydns.local.","type":"A","rcode":"NOERROR","authoritative":true,"truncated":false,"source":"registry","answe\#
        rs":[{"name":"web.skydns.local.","type":"A","ttl":60,"data":"10.0.0.7"}],"authority":[],"additional":[],"why":\#
        [{"what":"domain","text":"web.skydns.local is in the domain skydns.local, which is served from the registry."}\#
        ,{"what":"instance","text":"web/i1 matches as an instance of the service; its TTL of 60 s is the time left on \#
        its lease.","key":"/skydns/local/skydns/web/i1","id":"i1","service":"web"}]}},"Reason":{"type":"object","descr\#
        iption":"One step of the explanation","additionalProperties":false,"required":["what","text"],"properties":{"w\#
        hat":{"enum":["domain","name","instance","left_out","record","alias","part","ttl","forward","access","nothing"\#
        ],"description":"The topic: the domain or zone (domain), the meaning of the name (name), an included instance \#
        (instance), an omitted instance (left_out), zone file records (record), a CNAME (alias), a subset of a large r\#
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
        ts","counts","figures","degraded","warnings"],"properties":{"node":{"type":"string"},"version":{"type":"string\#
        "},"ready":{"type":"boolean"},"not_ready":{"type":"array","items":{"type":"string"}},"uptime_seconds":{"type":\#
        "integer"},"revision":{"type":"integer"},"facts":{"type":"object","additionalProperties":{"type":"string"}},"c\#
        ounts":{"type":"object","additionalProperties":{"type":"integer"},"description":"Numbers of services, instance\#
        s, leases and other entries"},"figures":{"type":"object","additionalProperties":{"type":["number","null"]},"de\#
        scription":"Other metrics, such as queries per second and the number of members"},"degraded":{"type":"array","\#
        items":{"type":"object","additionalProperties":false,"required":["what","why"],"properties":{"what":{"type":"s\#
        tring"},"why":{"type":"string"}}}},"warnings":{"type":"array","items":{"type":"string"},"description":"Setting\#
        s that are risky or have no effect"}}},"Source":{"type":"object","description":"A source that regdns discovers\#
         services from","additionalProperties":false,"required":["source","place","state","writer","things","registrat\#
        ions","entries","complaints","counts"],"properties":{"source":{"type":"string"},"place":{"type":"string"},"sta\#
        te":{"enum":["connecting","connected","lost"]},"problem":{"type":"string"},"writer":{"type":"boolean","descrip\#
        tion":"Whether this node writes the instances of this source to the registry"},"last_list":{"type":"string"},"\#
        things":{"type":"integer","description":"Number of objects in the source, such as files or containers"},"regis\#
        trations":{"type":"integer"},"entries":{"type":"integer"},"complaints":{"type":"array","items":{"type":"string\#
        "}},"counts":{"type":"object","additionalProperties":{"type":"integer"}}}},"URNs":{"type":"object","descriptio\#
        n":"The URNs of the SSDP devices to register, in the format of RackHD's registry.json","required":["ssdp"],"pr\#
        operties":{"ssdp":{"type":"object","required":["tags"],"properties":{"tags":{"type":"object","description":"UR\#
        Ns by tag; each URN belongs to one tag","propertyNames":{"pattern":"^[^\\x00-\\x20\\x7f]{1,64}$"},"additionalP\#
        roperties":{"type":"array","items":{"type":"string","pattern":"^[^\\x00-\\x20\\x7f]{1,255}$"}}}}}},"example":{\#
        "ssdp":{"tags":{"RackHD":["urn:schemas-upnp-org:service:api:2.0"]}}}},"Member":{"type":"object","additionalPro\#
        perties":false,"required":["name","address","state","role","version","ready","rtt_ms","since","incarnation","s\#
        elf","metadata"],"properties":{"name":{"type":"string"},"address":{"type":"string"},"state":{"enum":["alive","\#
        suspect","dead","left"]},"role":{"type":"string"},"version":{"type":"string"},"ready":{"type":["boolean","null\#
        "]},"rtt_ms":{"type":["number","null"]},"since":{"type":"string","description":"RFC 3339 time of the last stat\#
        e change"},"incarnation":{"type":"integer"},"self":{"type":"boolean"},"metadata":{"type":"object","additionalP\#
        roperties":{"type":"string"}},"metadata_hex":{"type":"string"}}},"Sync":{"type":"object","additionalProperties\#
        ":false,"required":["phase","origin","context_hash","entries_hash","origins","peers","queues"],"properties":{"\#
        phase":{"type":"string"},"origin":{"type":"string"},"context_hash":{"type":"string"},"entries_hash":{"type":"s\#
        tring"},"origins":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["origin","\#
        head","floor","gaps","hash"],"properties":{"origin":{"type":"string"},"head":{"type":"integer"},"floor":{"type\#
        ":"integer"},"gaps":{"type":"integer"},"hash":{"type":"string"}}}},"peers":{"type":"array","items":{"type":"ob\#
        ject","additionalProperties":false,"required":["name","agreed"],"properties":{"name":{"type":"string"},"agreed\#
        ":{"type":["string","null"]}}}},"queues":{"type":"object","additionalProperties":{"type":"integer"}}}},"Verifi\#
        cation":{"type":"object","additionalProperties":false,"required":["equal","context_hash","entries_hash","membe\#
        rs"],"properties":{"equal":{"type":"boolean"},"context_hash":{"type":"string"},"entries_hash":{"type":"string"\#
        },"members":{"type":"array","items":{"type":"object","additionalProperties":false,"required":["name","verdict"\#
        ],"properties":{"name":{"type":"string"},"verdict":{"enum":["equal","behind","diverged","silent"]},"context_ha\#
        sh":{"type":"string"},"entries_hash":{"type":"string"}}}}}},"Keys":{"type":"object","additionalProperties":fal\#
        se,"required":["encrypted","epoch","kept","keys"],"properties":{"encrypted":{"type":"boolean"},"epoch":{"type"\#
        :"integer","description":"Index of the current key derived from the passphrase"},"kept":{"type":"boolean","des\#
        cription":"Whether the keys are persisted across a restart"},"warning":{"type":"string"},"keys":{"type":"array\#
        ","items":{"type":"object","additionalProperties":false,"required":["kind","fingerprint","primary"],"propertie\#
        s":{"kind":{"enum":["key","passphrase"]},"fingerprint":{"type":"string"},"primary":{"type":"boolean"}}}}}},"Go\#
        ssipKey":{"type":"object","required":["key"],"properties":{"key":{"type":"string","description":"16, 24 or 32 \#
        bytes in base64","pattern":"^([A-Za-z0-9+/]{22}==|[A-Za-z0-9+/]{32}|[A-Za-z0-9+/]{43}=)$"}},"example":{"key":"\#
        MDEyMzQ1Njc4OWFiY2RlZg=="}}}}}
        """#
}
