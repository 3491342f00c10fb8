package differ

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// With -rights both brokers have ACLs, the same random ones, and the sequence is that of a user whom they concern. The program's own needs are an administrator's.
const (
	asked       = "alice"
	administers = "admin"
)

// rightsSettings are what both are configured with besides.
var rightsSettings = map[string]string{
	"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
	"listener.name.plaintext.plain.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a" user_admin="a" user_alice="a";`,
	"authorizer.class.name":                          "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:admin;User:ANONYMOUS",
}

// logIn logs in on a new connection, where the link has a user.
func (l *link) logIn() error {
	if l.user == "" {
		return nil
	}
	begin, prove := kmsg.NewPtrSASLHandshakeRequest(), kmsg.NewPtrSASLAuthenticateRequest()
	begin.Version, begin.Mechanism = 1, "PLAIN"
	prove.Version, prove.SASLAuthBytes = 1, []byte("\x00"+l.user+"\x00a")
	for _, req := range []kmsg.Request{begin, prove} {
		if _, err := l.conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, req, 1)); err != nil {
			return err
		}
		reply, err := l.read()
		if err != nil {
			return err
		}
		if code := binary.BigEndian.Uint16(reply[4:]); code != 0 {
			return fmt.Errorf("%s cannot log in: error %d", l.user, code)
		}
	}
	return nil
}

// drawACLs draws what the user may do: mostly something, here and there nothing.
func drawACLs(seed uint64) *kmsg.CreateACLsRequest {
	g := rand.New(rand.NewPCG(seed, 0xac1))
	req := kmsg.NewPtrCreateACLsRequest()
	req.Version = 3
	add := func(kind kmsg.ACLResourceType, name string, pattern kmsg.ACLResourcePatternType, operation kmsg.ACLOperation, deny bool) {
		c := kmsg.NewCreateACLsRequestCreation()
		c.ResourceType, c.ResourceName, c.ResourcePatternType, c.Operation, c.Host, c.PermissionType = kind, name, pattern, operation, "*", kmsg.ACLPermissionTypeAllow
		if c.Principal = "User:" + asked; g.IntN(5) == 0 {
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

// giveRights makes the ACLs on a side.
func (s *side) giveRights(seed uint64) error {
	resp, err := s.call(drawACLs(seed))
	if err != nil {
		return err
	}
	for _, r := range resp.(*kmsg.CreateACLsResponse).Results {
		if r.ErrorCode != 0 {
			return fmt.Errorf("%s refuses an ACL: error %d", s.name, r.ErrorCode)
		}
	}
	return nil
}

// withRights is common with what rights take.
func withRights(rights bool) map[string]string {
	all := maps.Clone(common)
	if rights {
		maps.Copy(all, rightsSettings)
	}
	return all
}

// rightsRules explain what differs where there are ACLs: a fetch session counts on the connection on which it was judged, and a fetch of which something is refused gets none.
var rightsRules = []rule{
	{name: "session-connection", rare: true, holds: func(o *op, d *difference, _ kmsg.Response) bool {
		req, ok := o.req.(*kmsg.FetchRequest)
		return ok && (req.SessionEpoch > 0 || d.plain == "SessionID")
	}},
}
