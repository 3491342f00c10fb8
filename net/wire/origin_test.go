package wire

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/repair"
	"odradek/core/request"
	"odradek/core/security/access"
	"odradek/core/stream"
)

const registeredBroker = 2

// originPrincipals maps each test principal to whether it may act as a node.
var originPrincipals = map[string]bool{"no authorizer": true, "broker": true, "client": false}

// originConn returns a connection to a cluster with one registered broker. "broker" has only
// CLUSTER_ACTION, and "client" has every other permission on the cluster and on topics.
func originConn(t *testing.T, principal string) (*Conn, *Env) {
	t.Helper()
	_, env := limited(t)
	records := []image.Record{&image.RegisterBrokerRecord{BrokerID: registeredBroker}}
	allow := func(user string, on kmsg.ACLResourceType, name string, operation kmsg.ACLOperation) {
		records = append(records, &image.AccessControlEntryRecord{ID: record.UUID{byte(len(records))},
			ResourceType: int8(on), ResourceName: name, PatternType: int8(kmsg.ACLResourcePatternTypeLiteral),
			Principal: "User:" + user, Host: "*", Operation: int8(operation),
			PermissionType: int8(kmsg.ACLPermissionTypeAllow)})
	}
	allow("broker", kmsg.ACLResourceTypeCluster, access.ClusterName, kmsg.ACLOperationClusterAction)
	allow("client", kmsg.ACLResourceTypeCluster, access.ClusterName, kmsg.ACLOperationAlter)
	allow("client", kmsg.ACLResourceTypeTopic, "*", kmsg.ACLOperationAll)
	var err error
	if env.Image, err = env.Image.Replay(records, image.At{Offset: 10, Epoch: 1}); err != nil {
		t.Fatal(err)
	}
	if principal != "no authorizer" {
		env.Authorize(&access.Settings{}, nil, true)
	}
	user := access.Principal{Type: "User", Name: principal}
	return NewConn(Info{Peer: "p", Subject: access.Subject{Principal: user}}), env
}

// checkMetered sends a request as each principal. Quotas must apply unless it is a valid broker request.
func checkMetered(t *testing.T, form string, req kmsg.Request, brokerForm bool) {
	t.Helper()
	for principal, mayBeNode := range originPrincipals {
		c, env := originConn(t, principal)
		v, err := c.Frame(env, frameOf(1, req))
		if err != nil {
			t.Errorf("%s v%d, %s, %s: %v", kmsg.NameForKey(req.Key()), req.GetVersion(), form, principal, err)
		} else if metered := v.slot.bill.table != nil; metered == (brokerForm && mayBeNode) {
			t.Errorf("%s v%d, %s, %s: metered is %v", kmsg.NameForKey(req.Key()), req.GetVersion(), form, principal,
				metered)
		}
	}
}

var replicaIDs = []int32{math.MinInt32, -3, -2, -1, 0, registeredBroker, 99}

func TestOriginOfEveryFetch(t *testing.T) {
	row, _ := api.Lookup(api.Fetch)
	for version := row.Min; version <= row.Max; version++ {
		for _, id := range replicaIDs {
			req := kmsg.NewPtrFetchRequest()
			req.Version, req.ReplicaID, req.ReplicaState.ID = version, id, id
			checkMetered(t, fmt.Sprint("replica ", id), req, id == registeredBroker)
		}
	}
	for _, id := range replicaIDs {
		req := repair.Request(record.NodeID(id), stream.ID{}, 0, 0)
		checkMetered(t, fmt.Sprint("repair by ", id), req, id == registeredBroker)
	}
}

// A broker needs no READ permission on a topic to repair it.
func TestRepairNeedsOnlyClusterAction(t *testing.T) {
	for sender, want := range map[record.NodeID]int{registeredBroker: 1, 99: 0} {
		c, env := originConn(t, "broker")
		req := repair.Request(sender, stream.ID{}, 0, 0)
		req.Version, req.Topics[0].Topic = 12, "t"
		if v, err := c.Frame(env, frameOf(1, req)); err != nil || len(v.Request.Fetch.Partitions) != want {
			t.Errorf("repair by %d: %v, want %d authorized partitions", sender, err, want)
		} else if !v.Request.Fetch.Repairs {
			t.Errorf("the core cannot tell the repair by %d from a consumer", sender)
		}
	}
}

// TestOriginOfEveryRequest derives the broker forms from the protocol: a request with a ReplicaID
// field, or one that CLUSTER_ACTION permits, must be classified.
func TestOriginOfEveryRequest(t *testing.T) {
	handledElsewhere := []api.Key{api.Produce, api.Fetch, api.ApiVersions, api.SASLHandshake, api.SASLAuthenticate}
	for _, row := range api.Served {
		if slices.Contains(handledElsewhere, row.Key) {
			continue
		}
		for version := max(row.Min, row.Refused); version <= row.Max; version++ {
			req := kmsg.RequestForKey(int16(row.Key))
			req.SetVersion(version)
			replica := reflect.ValueOf(req).Elem().FieldByName("ReplicaID")
			if !replica.IsValid() {
				checkMetered(t, "empty", req, forBrokers(row.Key, version))
				continue
			}
			sent := row.Key != api.OffsetForLeaderEpoch || version >= 3 // earlier versions lack the field
			for _, id := range replicaIDs {
				replica.SetInt(int64(id))
				checkMetered(t, fmt.Sprint("replica ", id), req, sent && id == registeredBroker)
			}
		}
	}
}

func forBrokers(key api.Key, version int16) bool {
	switch key {
	case api.AddPartitionsToTxn:
		return version >= 4
	case api.FindCoordinator: // brokers use it only for share group coordinators
		return false
	}
	return slices.ContainsFunc(request.Lookup(key).Needs, func(n request.Need) bool {
		return slices.ContainsFunc(n.Any, func(r request.Right) bool {
			return r.Operation == kmsg.ACLOperationClusterAction
		})
	})
}

func TestServiceNeedsTheRightsOfANode(t *testing.T) {
	for principal, mayBeNode := range originPrincipals { // any order
		c, env := originConn(t, principal)
		for _, id := range []string{"odradek-lag", "odradek-http-proxy", "app-dead-letters"} {
			f := Frame{Data: AppendRequest(nil, 1, id, kmsg.NewPtrMetadataRequest())[4:]}
			if got := c.IsService(env, f); got != (mayBeNode && id == "odradek-lag") {
				t.Errorf("%s with the client ID %s: got %v", principal, id, got)
			}
		}
	}
}
