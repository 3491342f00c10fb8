package wire

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/core/security/access"
)

type aclRecord = image.AccessControlEntryRecord

// aclsForAllResources returns entries for all operations on all topics and transactional IDs.
func aclsForAllResources(permission kmsg.ACLPermissionType, principal string) (acls []aclRecord) {
	for _, on := range []kmsg.ACLResourceType{kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeTransactionalId} {
		acls = append(acls, aclRecord{ResourceType: int8(on), ResourceName: "*", Principal: principal, Host: "*",
			PatternType: int8(kmsg.ACLResourcePatternTypeLiteral), Operation: int8(kmsg.ACLOperationAll),
			PermissionType: int8(permission)})
	}
	return acls
}

// withACLs returns the environment that results from adding the entries to before.
func withACLs(t testing.TB, before *Env, acls ...aclRecord) *Env {
	d, n := before.Image.Draft(), 0
	for range before.Image.ACLs() {
		n++
	}
	for i, a := range acls {
		a.ID = [16]byte{1, byte((n + i) >> 8), byte(n + i)}
		if err := d.Replay(&a); err != nil {
			t.Fatal(err)
		}
	}
	img, err := d.Freeze(image.At{})
	if err != nil {
		t.Fatal(err)
	}
	env := &Env{Image: img, Prepare: plainPrepare}
	env.Authorize(&access.Settings{CredentialGroups: true,
		SuperUsers: []access.Principal{{Type: "User", Name: "node"}}}, before, true)
	return env
}

// allowEngDenyTemps returns an environment that allows everything to the group eng, and denies everything to the group
// temps.
func allowEngDenyTemps(t testing.TB) *Env {
	return withACLs(t, &Env{Image: image.Empty()}, append(aclsForAllResources(kmsg.ACLPermissionTypeAllow, "Group:eng"),
		aclsForAllResources(kmsg.ACLPermissionTypeDeny, "Group:temps")...)...)
}

// groupsToken is an OAuth token for alice. Its text is the value of the groups claim.
type groupsToken string

func (g groupsToken) Token() (security.Secret, error) { return security.Secret(g), nil }

// authenticateWith authenticates or reauthenticates the connection with a token that lists the given groups.
func (l *saslConn) authenticateWith(groups string) {
	l.t.Helper()
	l.now += 2 * minReauthInterval
	l.client = Logins{By: &security.Credentials{Mechanism: security.OAuthBearer, Tokens: groupsToken(groups)}}
	if err := l.authenticate(); err != nil {
		l.t.Fatal(err)
	}
}

func newTokenConn(t *testing.T) *saslConn {
	reader, err := security.NewGroupReader(&config.Node{Authorizer: true,
		GroupSources: config.GroupSources{Claim: "groups", Delimiter: "comma"}})
	if err != nil {
		t.Fatal(err)
	}
	logins := &security.Logins{Mechanisms: []string{security.OAuthBearer}, Groups: reader,
		VerifyClaims: func(token security.Secret) (string, int64, map[string]any, error) {
			return "alice", 3_600_000, map[string]any{"groups": string(token)}, nil
		}}
	l := &saslConn{t: t, env: allowEngDenyTemps(t)}
	l.conn = NewConn(Info{Logins: logins, Random: prng.FromNumber(2, 2), Now: func() int64 { return l.now },
		Subject: access.Subject{Principal: access.Anonymous(), Groups: "temps"}}) // as if from a certificate
	return l
}

// reachesCore sends a request, and reports whether all of it reaches the core.
func (l *saslConn) reachesCore(req kmsg.Request) bool {
	l.t.Helper()
	v, err := l.conn.Frame(l.env, frameOf(1, req))
	if err != nil {
		l.t.Fatal(err)
	}
	passed := v.Submit && len(v.slot.refused) == 0
	if r := v.Request; v.Submit {
		reply := &contract.Reply{Correlation: r.Correlation, Key: r.Key}
		if r.Produce != nil {
			reply.Produce, passed = new(api.ProduceResponse), r.Produce.Partitions[0].Err == errcode.None
		} else {
			reply.Fetch = &api.FetchResponse{SessionID: 7}
		}
		if err := l.conn.Reply(reply); err != nil {
			l.t.Fatal(err)
		}
	}
	l.conn.Next()
	return passed
}

// A connection caches its authorization decisions. The test checks that each cached decision is invalidated by each way
// in which the connection's groups can change.
func TestCachedDecisionsFollowGroupChanges(t *testing.T) {
	produce := func(transactionalID *string) kmsg.Request {
		return &kmsg.ProduceRequest{Version: 11, Acks: -1, TransactionID: transactionalID,
			Topics: []kmsg.ProduceRequestTopic{{Topic: "t",
				Partitions: []kmsg.ProduceRequestTopicPartition{{Records: make([]byte, 100)}}}}}
	}
	fetch, incremental := kmsg.NewPtrFetchRequest(), kmsg.NewPtrFetchRequest()
	fetch.Version, fetch.SessionEpoch = 12, 0
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: []kmsg.FetchRequestTopicPartition{{}}}}
	incremental.Version, incremental.SessionID, incremental.SessionEpoch = 12, 7, 1
	changes := map[string]func(l *saslConn){
		"a token with a denied group": func(l *saslConn) { l.authenticateWith("eng,temps") },
		"a token without the group":   func(l *saslConn) { l.authenticateWith("sales") },
		"a stored group": func(l *saslConn) {
			l.env = withACLs(t, l.env, access.MembershipRecord("alice", "temps"))
		},
	}
	for name, req := range map[string]kmsg.Request{"produce": produce(nil), "transaction": produce(new("x")),
		"fetch": fetch, "fetch session": incremental} {
		for how, change := range changes {
			l := newTokenConn(t)
			l.authenticateWith("eng")
			l.reachesCore(fetch)
			if l.authenticateWith("eng"); !l.reachesCore(req) {
				t.Fatalf("%s is denied to a member of eng", name)
			}
			if change(l); l.reachesCore(req) || name == "transaction" && l.conn.mayTransact(l.env.Rules, "x") {
				t.Errorf("%s is still allowed after %s", name, how)
			}
		}
	}
}

func TestEnvelopeCarriesGroups(t *testing.T) {
	create := &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "t"}}}
	env := withACLs(t, allowEngDenyTemps(t), aclsForAllResources(kmsg.ACLPermissionTypeAllow, "User:own")...)
	for _, c := range []struct {
		user   string
		groups *string // nil if the broker sends no groups, as Apache Kafka does
		want   bool
	}{
		{"alice", new("eng"), true}, {"alice", new("eng\ntemps"), false}, {"alice", new(""), false},
		{"own", new(""), true}, {"own", new("temps"), false}, {"own", nil, false}, {"own", new("\x00"), false},
	} {
		e := enveloped(c.user, create)
		if c.groups != nil {
			e.RequestPrincipal[len(e.RequestPrincipal)-1] = 1
			e.RequestPrincipal = binary.AppendUvarint(e.RequestPrincipal, access.GroupsTag)
			e.RequestPrincipal = append(append(e.RequestPrincipal, byte(len(*c.groups))), *c.groups...)
		}
		node := access.Subject{Principal: access.Principal{Type: "User", Name: "node"}}
		v, err := NewConn(Info{Control: true, Subject: node}).Frame(env, frameOf(1, e))
		if err != nil {
			t.Fatal(err)
		}
		if got := v.Submit && len(v.Request.Body.(*kmsg.CreateTopicsRequest).Topics) == 1; got != c.want {
			t.Errorf("%s with the principal %q: allowed=%t", c.user, e.RequestPrincipal, got)
		}
	}
}

// clientWithManyGroups returns 10,000 ACLs, and a client with 100 groups from its token and 100 stored groups.
func clientWithManyGroups(t testing.TB) (Info, *Env) {
	var acls []aclRecord
	var claimed []string
	for i := range 5000 {
		acls = append(acls, aclsForAllResources(kmsg.ACLPermissionTypeAllow, fmt.Sprint("Group:team-", i))...)
	}
	for i := range 100 {
		claimed = append(claimed, fmt.Sprint("team-", i))
		acls = append(acls, access.MembershipRecord("alice", fmt.Sprint("team-", 100+i)))
	}
	who := access.Subject{Principal: access.Principal{Type: "User", Name: "alice"}, Host: "::1",
		Groups: access.Groups(strings.Join(claimed, "\n"))}
	return Info{Subject: who}, withACLs(t, &Env{Image: image.Empty()}, acls...)
}

func TestGroupACLsAddNoAllocationToProduce(t *testing.T) {
	info, env := clientWithManyGroups(t)
	if c := NewConn(info); !c.mayWrite(env.Rules, "orders") || !c.mayTransact(env.Rules, "payments") {
		t.Fatal("the measured requests would be denied")
	}
	for _, id := range []*string{nil, new("payments")} {
		without := testing.AllocsPerRun(200, produceRoundAs(Info{}, &Env{}, id))
		if with := testing.AllocsPerRun(200, produceRoundAs(info, env, id)); with > without && !raceDetector {
			t.Errorf("transactional=%t: %v allocations with ACLs for groups, %v without ACLs", id != nil, with, without)
		}
	}
}

func BenchmarkProduceWithGroups(b *testing.B) {
	info, env := clientWithManyGroups(b)
	run := produceRoundAs(info, env, nil)
	b.ReportAllocs()
	for b.Loop() {
		run()
	}
}
