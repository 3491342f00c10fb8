package differ

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// With -rights, both brokers get the same random ACLs, and the generated requests run as a user to whom they apply. The
// program's own requests run as an administrator.
const (
	testUser  = "alice"
	adminUser = "admin"
)

// aclSettings are the additional settings of both brokers with -rights.
var aclSettings = map[string]string{
	"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
	"listener.name.plaintext.plain.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a" user_admin="a" user_alice="a";`,
	"authorizer.class.name":                          "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:admin;User:ANONYMOUS",
}

// authenticate performs SASL PLAIN on a new connection, if the link has a user.
func (l *link) authenticate() error {
	if l.user == "" {
		return nil
	}
	begin, auth := kmsg.NewPtrSASLHandshakeRequest(), kmsg.NewPtrSASLAuthenticateRequest()
	begin.Version, begin.Mechanism = 1, "PLAIN"
	auth.Version, auth.SASLAuthBytes = 1, []byte("\x00"+l.user+"\x00a")
	for _, req := range []kmsg.Request{begin, auth} {
		if _, err := l.conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, req, 1)); err != nil {
			return err
		}
		reply, err := l.read()
		if err != nil {
			return err
		}
		if code := binary.BigEndian.Uint16(reply[4:]); code != 0 {
			return fmt.Errorf("%s failed to authenticate: error %d", l.user, code)
		}
	}
	return nil
}

// randomACLs generates the test user's ACLs, which allow most operations and deny some.
func randomACLs(seed uint64) *kmsg.CreateACLsRequest {
	g := rand.New(rand.NewPCG(seed, 0xac1))
	req := kmsg.NewPtrCreateACLsRequest()
	req.Version = 3
	add := func(kind kmsg.ACLResourceType, name string, pattern kmsg.ACLResourcePatternType, operation kmsg.ACLOperation, deny bool) {
		c := kmsg.NewCreateACLsRequestCreation()
		c.ResourceType, c.ResourceName, c.ResourcePatternType, c.Operation, c.Host, c.PermissionType = kind, name, pattern, operation, "*", kmsg.ACLPermissionTypeAllow
		if c.Principal = "User:" + testUser; g.IntN(5) == 0 {
			c.Principal = "User:*"
		}
		if deny {
			c.PermissionType = kmsg.ACLPermissionTypeDeny
		}
		req.Creations = append(req.Creations, c)
	}
	topicOperations := []kmsg.ACLOperation{2, 3, 4, 5, 6, 7, 8, 10, 11}
	for _, operation := range topicOperations[1:] {
		if g.IntN(3) > 0 {
			add(kmsg.ACLResourceTypeTopic, "*", kmsg.ACLResourcePatternTypeLiteral, operation, false)
		}
	}
	for range 12 {
		add(kmsg.ACLResourceTypeTopic, string(rune('a'+g.IntN(26))), kmsg.ACLResourcePatternTypePrefixed, topicOperations[g.IntN(len(topicOperations))], g.IntN(2) == 0)
	}
	for _, operation := range []kmsg.ACLOperation{5, 8, 10, 11, 12} {
		if g.IntN(2) == 0 {
			add(kmsg.ACLResourceTypeCluster, "kafka-cluster", kmsg.ACLResourcePatternTypeLiteral, operation, g.IntN(6) == 0)
		}
	}
	for _, operation := range []kmsg.ACLOperation{3, 8} {
		if g.IntN(2) == 0 {
			add(kmsg.ACLResourceTypeGroup, "g", kmsg.ACLResourcePatternTypePrefixed, operation, false)
		}
	}
	return req
}

// createACLs creates the random ACLs on one broker.
func (s *side) createACLs(seed uint64) error {
	resp, err := s.call(randomACLs(seed))
	if err != nil {
		return err
	}
	for _, r := range resp.(*kmsg.CreateACLsResponse).Results {
		if r.ErrorCode != 0 {
			return fmt.Errorf("%s rejected an ACL: error %d", s.name, r.ErrorCode)
		}
	}
	return nil
}

// brokerSettings returns the common settings, plus aclSettings if acls is set.
func brokerSettings(acls bool) map[string]string {
	all := maps.Clone(common)
	if acls {
		maps.Copy(all, aclSettings)
	}
	return all
}

// aclRules explain the differences that occur with ACLs. In Odradek, a fetch session is valid only on the connection on
// which it was authorized, and a partly denied fetch gets no session.
var aclRules = []rule{
	{name: "session-connection", rare: true, holds: func(o *op, d *difference, _ kmsg.Response) bool {
		req, ok := o.req.(*kmsg.FetchRequest)
		return ok && (req.SessionEpoch > 0 || d.plain == "SessionID")
	}},
}
