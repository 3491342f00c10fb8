package controller

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/core/tier/tiermsg"
)

type aclRecord = image.AccessControlEntryRecord

func topicACL(permission kmsg.ACLPermissionType, principal string) aclRecord {
	return aclRecord{ResourceType: int8(kmsg.ACLResourceTypeTopic), ResourceName: "t", Principal: principal, Host: "*",
		PatternType: int8(kmsg.ACLResourcePatternTypeLiteral), Operation: int8(kmsg.ACLOperationRead),
		PermissionType: int8(permission)}
}

var (
	userAllow  = topicACL(kmsg.ACLPermissionTypeAllow, "User:*")
	groupAllow = topicACL(kmsg.ACLPermissionTypeAllow, "Group:eng")
	groupDeny  = topicACL(kmsg.ACLPermissionTypeDeny, "Group:temps")
	membership = access.MembershipRecord("alice", "temps")
)

func creationOf(acls []aclRecord) *kmsg.CreateACLsRequest {
	req := new(kmsg.CreateACLsRequest)
	for _, a := range acls {
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{Principal: a.Principal, Host: a.Host,
			ResourceType: kmsg.ACLResourceType(a.ResourceType), ResourceName: a.ResourceName,
			ResourcePatternType: kmsg.ACLResourcePatternType(a.PatternType), Operation: kmsg.ACLOperation(a.Operation),
			PermissionType: kmsg.ACLPermissionType(a.PermissionType)})
	}
	return req
}

// newGroupACLCluster returns a cluster with an authorizer, voter 1, and brokers 2 and 3. It stores the given ACLs
// without validating them.
func newGroupACLCluster(t *testing.T, stored ...aclRecord) *world {
	w := newWorld(t, false)
	w.s.Config.Authorizer = true
	w.take([]image.Record{&image.RegisterControllerRecord{ControllerID: 1, Features: access.Features(w.s.Config)}})
	w.up(2)
	w.up(3)
	for i, a := range stored {
		a.ID = record.UUID{9, byte(i >> 8), byte(i)}
		w.take([]image.Record{&a})
	}
	return w
}

// registerWithoutGroups registers a broker as Apache Kafka or an earlier release does.
func (w *world) registerWithoutGroups(id record.NodeID) errcode.Code {
	cfg := *w.s.Config
	cfg.NodeID, cfg.Authorizer = id, false
	w.s.Sessions.forget(id)
	records, resp := w.s.RegisterBroker(w.img,
		BrokerRegistration(&cfg, "c", record.UUID{77, byte(w.s.Next)}, []record.UUID{{8, byte(id)}}, -1))
	w.take(records)
	return errcode.Code(resp.ErrorCode)
}

// aclCreationPaths lists every way to create ACLs. Each function returns the error message, or "" on success.
var aclCreationPaths = map[string]func(w *world, acls []aclRecord) string{
	"controller": func(w *world, acls []aclRecord) string {
		records, resp := w.s.CreateACLs(w.img, creationOf(acls))
		if len(records) > 0 {
			return ""
		}
		return *resp.Results[len(acls)-1].ErrorMessage
	},
	"forwarding broker": func(w *world, acls []aclRecord) string {
		rest, rejected := w.s.Screen(w.img, creationOf(acls))
		if rest != nil {
			return ""
		}
		resp := new(kmsg.CreateACLsResponse)
		rejected.Put(resp)
		return *resp.Results[len(acls)-1].ErrorMessage
	},
	"restore": func(w *world, acls []aclRecord) string {
		var settings []image.Record
		for _, a := range acls {
			settings = append(settings, &a)
		}
		if _, p := w.s.restoreSettings(w.img, settings, new(tiermsg.RestoreBackupResponse)); p != nil {
			return p.Message
		}
		return ""
	},
}

func TestGroupDenyRequiresSupportOnEveryNode(t *testing.T) {
	clusters := map[string]func(w *world){
		"": func(*world) {},
		"broker 3 ignores": func(w *world) {
			w.take([]image.Record{&image.RegisterBrokerRecord{BrokerID: 3, BrokerEpoch: 99}})
		},
		"controller 1 ignores": func(w *world) {
			w.take([]image.Record{&image.RegisterControllerRecord{ControllerID: 1}})
		},
		"controller 1 has not": func(w *world) {
			w.take([]image.Record{&image.UnregisterControllerRecord{ControllerID: 1}})
		},
	}
	for _, c := range []struct {
		stored, added []aclRecord
		unsafe        bool
	}{
		{nil, []aclRecord{groupAllow, membership}, false},
		{[]aclRecord{groupDeny}, []aclRecord{userAllow}, false},
		{nil, []aclRecord{groupDeny}, true},
		{nil, []aclRecord{userAllow, groupDeny, groupAllow}, true},
		{[]aclRecord{groupDeny}, []aclRecord{membership}, true},
	} {
		for why, change := range clusters {
			for name, enter := range aclCreationPaths {
				w := newGroupACLCluster(t, c.stored...)
				change(w)
				got := enter(w, c.added)
				if (got != "") != (c.unsafe && why != "") || got != "" && !strings.Contains(got, why) {
					t.Errorf("%s, %q, adding %v to %v: got %q", name, why, c.added, c.stored, got)
				}
			}
		}
	}
}

func TestGroupDenyRejectsBrokersWithoutSupport(t *testing.T) {
	for _, c := range []struct {
		stored []aclRecord
		claim  string
		want   errcode.Code
	}{
		{[]aclRecord{groupDeny}, "", errcode.None}, // no client belongs to a group
		{[]aclRecord{groupAllow, membership}, "groups", errcode.None},
		{[]aclRecord{groupDeny, membership}, "", errcode.UnsupportedVersion},
		{[]aclRecord{groupDeny}, "groups", errcode.UnsupportedVersion},
	} {
		for _, id := range []record.NodeID{3, 4} { // a rolled-back broker and a new broker
			w := newGroupACLCluster(t, c.stored...)
			w.s.Config.GroupSources.Claim = c.claim
			w.restartWith(w.s.Config.Tier, 2)
			if got := w.registerWithoutGroups(id); got != c.want {
				t.Errorf("broker %d with %v and claim %q: got %v, want %v", id, c.stored, c.claim, got, c.want)
			}
		}
	}
	w := newGroupACLCluster(t, groupDeny)
	w.registerWithoutGroups(3)
	w.s.Config.GroupSources.Claim = "groups"
	w.restartWith(w.s.Config.Tier, 2)
	if got := w.registerWithoutGroups(3); got != errcode.UnsupportedVersion {
		t.Errorf("a broker that joined before the DENY took effect restarts with %v", got)
	}
	if b, _ := w.img.Broker(3); w.s.wouldBypassGroupDeny(w.img, 3, b.Incarnation, nil) {
		t.Error("the running process cannot repeat its registration")
	}
}

func TestOnlyAFilterThatNamesAMembershipDeletesIt(t *testing.T) {
	w := newGroupACLCluster(t, userAllow, groupDeny, membership)
	for _, c := range []struct {
		principal, name *string
		want            string
	}{
		{nil, nil, userAllow.Principal},
		{&membership.Principal, nil, membership.Principal},
		{nil, &membership.ResourceName, membership.Principal},
	} {
		records, resp := w.s.DeleteACLs(w.img, &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAllow,
			Principal: c.principal, ResourceName: c.name}}})
		if got := resp.Results[0].MatchingACLs; len(records) != 1 || len(got) != 1 || got[0].Principal != c.want {
			t.Errorf("%d records delete %v, want only the entry of %s", len(records), got, c.want)
		}
	}
}

func TestInvalidMemberships(t *testing.T) {
	var full []aclRecord
	for i := range access.MaxGroups {
		full = append(full, access.MembershipRecord("alice", fmt.Sprint(i)))
	}
	fromHost := access.MembershipRecord("bob", "g")
	fromHost.Host = "10.0.0.1"
	w := newGroupACLCluster(t, full...)
	for name, enter := range aclCreationPaths {
		for want, a := range map[string]aclRecord{"limit is 1000": membership, "LITERAL entry": fromHost,
			"wildcard": access.MembershipRecord("*", "g"), "space": access.MembershipRecord("bob", "g "),
			"limit is 512": access.MembershipRecord("bob", strings.Repeat("x", 513))} {
			if got := enter(w, []aclRecord{userAllow, a}); !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
		if got := enter(w, slices.Concat(full[:1], []aclRecord{access.MembershipRecord("bob", "g")})); got != "" {
			t.Errorf("%s: an existing membership counts twice: %s", name, got)
		}
	}
}
