package group

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
	"odradek/core/security/access"
)

// All group coordinators of a node use one share of its memory (design record 140). While the share is full, new groups
// and offsets come from a reserve, of which each client may take only a part. The log does not store who created a
// group, so only the use of the reserve is attributed to clients. Loading a log is never limited.

// recentRejectionMs is how long a rejection counts as a current problem.
const recentRejectionMs = 60_000

// Budget is the memory for the groups and offsets of a node. The zero value has no limit.
type Budget struct {
	Share int64 // in bytes; 0 means no limit

	used     int64             // by all coordinators, including those that are loading
	reserved int64             // the sum of all reservations, which is a part of used
	accounts map[account]int64 // the reserved bytes of each account; no value is 0

	rejected        string // describes the client that was rejected last
	rejectedUntilMs int64  // on the monotonic clock
}

// account identifies a client. With an empty host or pattern, it stands for all clients that match the other fields.
type account struct {
	principal access.Principal
	host      string
	pattern   string // see access.ClientPattern
}

// wider returns the accounts of the client's address and of its application. They catch an application whose client IDs
// have no pattern, and one that runs on many hosts.
func (a account) wider() [2]account {
	return [2]account{{principal: a.principal, host: a.host}, {principal: a.principal, pattern: a.pattern}}
}

// reservation is the part of a group's memory that is charged to a client.
type reservation struct {
	client account
	free   int64 // the size of the group before it first grew into the reserve, which is not charged
	bytes  int64
}

// Used returns the estimated memory of all groups and offsets, in bytes.
func (b *Budget) Used() int64 { return b.used }

// Full reports whether new groups and offsets need the reserve.
func (b *Budget) Full() bool { return b.Share > 0 && b.used >= b.Share }

// Rejects describes a client that was recently rejected and may be rejected again. It returns "" if there is none.
func (b *Budget) Rejects(nowMs int64) string {
	if !b.Full() || nowMs >= b.rejectedUntilMs {
		return ""
	}
	return b.rejected
}

// available returns the unused part of the reserve, which is half of the share. Groups that a failover adds do not use
// the reserve. However, each failover or restart forgets the reservations, so a ceiling must limit the total.
func (b *Budget) available() int64 { return min(b.Share/2-b.reserved, 3*b.Share-b.used) }

// admits reports whether a client may use more of the reserve. Each limit is relative to the unused part, so that some
// of it remains for further clients. One client gets at most a fifth, and one address or application at most half.
func (b *Budget) admits(client account) bool {
	available, wider := b.available(), client.wider()
	return 4*b.accounts[client] < available && max(b.accounts[wider[0]], b.accounts[wider[1]]) < available
}

// charge sets the size of a reservation.
func (b *Budget) charge(r *reservation, bytes int64) {
	if b.accounts == nil {
		b.accounts = map[account]int64{}
	}
	wider := r.client.wider()
	for _, a := range []account{r.client, wider[0], wider[1]} {
		if b.accounts[a] += bytes - r.bytes; b.accounts[a] == 0 {
			delete(b.accounts, a)
		}
	}
	b.reserved += bytes - r.bytes
	r.bytes = bytes
}

// requestWithinBudget handles a request while the share is full.
func (s *Shard) requestWithinBudget(in *coordinator.In, r *coordinator.Request, out *coordinator.Out) {
	id, grows := s.needsMemory(in.Image, r.Body)
	if !grows {
		s.dispatch(in, r, out)
		return
	}
	client := account{r.Principal, r.Host, access.ClientPattern(r.ClientID)}
	if !s.config.Budget.admits(client) {
		s.rejectForMemory(in, r, client, out)
		return
	}
	var before int64
	if g := s.groups[id]; g != nil {
		before = g.bytes
	}
	s.dispatch(in, r, out)
	if g := s.groups[id]; g != nil && g.bytes > before {
		s.reserve(g, client, before)
	}
}

// reserve charges a client for all growth of a group beyond free bytes, including later growth. If another client has
// been charged for the group, this one takes over.
func (s *Shard) reserve(g *group, client account, free int64) {
	if old := s.reservations[g.id]; old != nil {
		s.config.Budget.charge(old, 0)
		free = min(free, old.free)
	}
	if s.reservations == nil {
		s.reservations = map[string]*reservation{}
	}
	r := &reservation{client: client, free: free}
	s.reservations[g.id] = r
	s.config.Budget.charge(r, g.bytes-free)
}

// needsMemory reports whether a request would create a group, or add an offset to a group without being its member. It
// also returns the ID of that group.
func (s *Shard) needsMemory(img *image.Image, body kmsg.Request) (id string, grows bool) {
	switch q := body.(type) {
	case *kmsg.JoinGroupRequest:
		return q.Group, q.MemberID == "" && s.groups[q.Group] == nil
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.Group, q.MemberEpoch == 0 && s.groups[q.Group] == nil
	case *kmsg.ShareGroupHeartbeatRequest:
		return q.GroupID, q.MemberEpoch == 0 && s.groups[q.GroupID] == nil
	case *kmsg.StreamsGroupHeartbeatRequest:
		return q.Group, q.MemberEpoch == 0 && s.groups[q.Group] == nil
	case *kmsg.AlterShareGroupOffsetsRequest:
		return q.GroupID, s.groups[q.GroupID] == nil
	case *kmsg.OffsetCommitRequest:
		return q.Group, s.addsOffset(img, q)
	case *kmsg.TxnOffsetCommitRequest:
		return q.Group, s.addsOffset(img, plainCommit(q))
	}
	return "", false
}

// addsOffset reports whether a commit from outside a group has a partition for which the group has no offset yet.
func (s *Shard) addsOffset(img *image.Image, q *kmsg.OffsetCommitRequest) bool {
	if q.Generation >= 0 {
		return false
	}
	g := s.groups[q.Group]
	for i, t := range knownTopics(img, q, &kmsg.OffsetCommitResponse{
		Topics: make([]kmsg.OffsetCommitResponseTopic, len(q.Topics))}) {
		for _, p := range q.Topics[i].Partitions {
			if t != nil && g.offset(t.Name, p.Partition) == nil {
				return true
			}
		}
	}
	return false
}

// rejectForMemory responds with POLICY_VIOLATION, which clients pass to the application. They would retry the errors of
// an unavailable coordinator silently, and the memory can stay full for days.
func (s *Shard) rejectForMemory(in *coordinator.In, r *coordinator.Request, client account, out *coordinator.Out) {
	b := s.config.Budget
	b.rejected = fmt.Sprintf("client ID %s at %s", client.pattern, client.host)
	b.rejectedUntilMs = in.Mono/millisecond + recentRejectionMs
	out.Limit = limit.Reached{Name: "bytes of memory for groups and committed offsets", Value: int(b.Share),
		Remedy: "the broker rejects new groups of " + b.rejected + ": make that application reuse its group IDs and " +
			"delete its unused groups, or give the node more memory"}
	message := "The coordinator's memory for groups and committed offsets is full, and this client has used its part " +
		"of the reserve. Reuse group IDs, delete unused groups, or give the broker more memory."
	resp := request.CoordinatorError(r.Body, errcode.PolicyViolation)
	request.VisitErrors(resp, func(_ *int16, field **string) {
		if field != nil {
			*field = &message
		}
	})
	reply(out, r.Token, coordinator.NoWait, resp)
}
