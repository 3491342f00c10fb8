// Package groups benchmarks the group coordinator: the cost of many consumer groups that only send heartbeats, the time
// to load them after a crash, and offset commit throughput. Start reading at MeasureRest in run.go.
package groups

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/bench/kafka"
	"odradek/core/errcode"
)

// Size describes the number and shape of the groups.
type Size struct {
	Groups, Members int // Members is per group
	Connections     int // number of connections that the members share
	Beat            time.Duration
}

const (
	topic = "groups"
	// sessionMs is longer than it can take to create all groups.
	sessionMs = 1_800_000
	// rebalanceMs is how long new members wait for an earlier member of the group to rejoin.
	rebalanceMs = 5_000
	callTimeout = 5 * time.Minute

	unknownMember = 25 // UNKNOWN_MEMBER_ID
)

// memberPool holds all group members and the connections that they share.
type memberPool struct {
	size    Size
	address string
	conns   []*memberConn
}

// memberConn is a connection and the members that use it.
type memberConn struct {
	conn    *kafka.Conn
	members []member
}

type member struct {
	group      string
	id         string
	generation int32
}

func groupName(i int) string { return fmt.Sprintf("group-%d", i) }

func newMemberPool(address string, size Size) (*memberPool, error) {
	c := &memberPool{size: size, address: address, conns: make([]*memberConn, size.Connections)}
	for i := range c.conns {
		c.conns[i] = &memberConn{}
	}
	return c, c.connect()
}

func (c *memberPool) connect() error {
	for _, l := range c.conns {
		conn, err := kafka.Dial(c.address, callTimeout)
		if err != nil {
			return err
		}
		l.conn = conn
	}
	return nil
}

func (c *memberPool) close() {
	for _, l := range c.conns {
		if l.conn != nil {
			_ = l.conn.Close()
			l.conn = nil
		}
	}
}

// fill joins all members to their groups. The members of one group join concurrently, each on its own connection,
// because a broker handles a connection's requests in order and JoinGroup blocks until the other members have joined.
func (c *memberPool) fill(ctx context.Context) error {
	workers := len(c.conns) / c.size.Members
	errs := make([]error, workers)
	var all sync.WaitGroup
	for t := range workers {
		all.Go(func() {
			conns := c.conns[t*c.size.Members : (t+1)*c.size.Members]
			for i := t; i < c.size.Groups && errs[t] == nil && ctx.Err() == nil; i += workers {
				errs[t] = formGroup(conns, groupName(i))
			}
		})
	}
	all.Wait()
	return errors.Join(append(errs, ctx.Err())...)
}

// formGroup joins one member per connection to a group, and repeats until all are in the same generation.
func formGroup(conns []*memberConn, group string) error {
	joined := make([]*kmsg.JoinGroupResponse, len(conns))
	for range 20 {
		err := forEachConn(conns, func(i int, l *memberConn) (err error) {
			id := ""
			if joined[i] != nil {
				id = joined[i].MemberID
			}
			joined[i], err = join(l.conn, group, id)
			return err
		})
		if err != nil {
			return err
		}
		if ok, err := assign(conns, group, joined); ok || err != nil {
			return err
		}
	}
	return fmt.Errorf("the members of group %s did not all join the same group generation", group)
}

func forEachConn(conns []*memberConn, do func(int, *memberConn) error) error {
	errs := make([]error, len(conns))
	var all sync.WaitGroup
	for i, l := range conns {
		all.Go(func() { errs[i] = do(i, l) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func join(conn *kafka.Conn, group, id string) (*kmsg.JoinGroupResponse, error) {
	meta := kmsg.NewConsumerMemberMetadata()
	meta.Version, meta.Topics = 1, []string{topic}
	req := kmsg.NewPtrJoinGroupRequest()
	req.SetVersion(3) // Later versions need an extra request to obtain a member ID.
	req.Group, req.MemberID, req.ProtocolType = group, id, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = sessionMs, rebalanceMs
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: meta.AppendTo(nil)}}
	resp, err := conn.Call(req, callTimeout)
	if err != nil {
		return nil, fmt.Errorf("%s: JoinGroup: %w", group, err)
	}
	joined := resp.(*kmsg.JoinGroupResponse)
	if joined.ErrorCode == unknownMember { // The group rebalanced without this member.
		return join(conn, group, "")
	}
	if joined.ErrorCode != 0 {
		return nil, fmt.Errorf("%s: JoinGroup: %s", group, errcode.Code(joined.ErrorCode))
	}
	return joined, nil
}

// assign sends SyncGroup for all members. It reports whether they are all in the same, still current, generation.
func assign(conns []*memberConn, group string, joined []*kmsg.JoinGroupResponse) (bool, error) {
	complete := true
	plan := make([]kmsg.SyncGroupRequestGroupAssignment, len(conns))
	for i, j := range joined {
		if j.Generation != joined[0].Generation {
			complete = false
		}
		a := kmsg.NewConsumerMemberAssignment()
		a.Topics = []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic, Partitions: []int32{int32(i)}}}
		plan[i] = kmsg.SyncGroupRequestGroupAssignment{MemberID: j.MemberID, MemberAssignment: a.AppendTo(nil)}
	}
	if !complete {
		return false, nil
	}
	codes := make([]int16, len(conns))
	err := forEachConn(conns, func(i int, l *memberConn) error {
		req := kmsg.NewPtrSyncGroupRequest()
		req.SetVersion(2)
		req.Group, req.MemberID, req.Generation = group, joined[i].MemberID, joined[i].Generation
		if joined[i].MemberID == joined[i].LeaderID {
			req.GroupAssignment = plan
		}
		resp, err := l.conn.Call(req, callTimeout)
		if err != nil {
			return fmt.Errorf("%s: SyncGroup: %w", group, err)
		}
		codes[i] = resp.(*kmsg.SyncGroupResponse).ErrorCode
		return nil
	})
	for _, code := range codes {
		complete = complete && code == 0
	}
	if !complete || err != nil {
		return false, err
	}
	for i, l := range conns {
		l.members = append(l.members, member{group, joined[i].MemberID, joined[i].Generation})
	}
	return true, nil
}

// sendHeartbeats sends evenly spaced heartbeats for all members for the given time. It returns the number of responses
// and how many of them had an error.
func (c *memberPool) sendHeartbeats(ctx context.Context, length time.Duration) (sent, rejected int, err error) {
	type tally struct{ sent, refused int }
	tallies, errs := make([]tally, len(c.conns)), make([]error, len(c.conns))
	begin := time.Now()
	var all sync.WaitGroup
	for i, l := range c.conns {
		all.Go(func() {
			if len(l.members) == 0 {
				return
			}
			each := c.size.Beat / time.Duration(len(l.members))
			for n := 0; ctx.Err() == nil; n++ {
				due := begin.Add(time.Duration(n)*each + each*time.Duration(i)/time.Duration(len(c.conns)))
				if due.Sub(begin) >= length {
					return
				}
				time.Sleep(time.Until(due))
				code, err := heartbeat(l.conn, &l.members[n%len(l.members)])
				if err != nil {
					errs[i] = err
					return
				}
				if tallies[i].sent++; code != errcode.None {
					tallies[i].refused++
				}
			}
		})
	}
	all.Wait()
	for _, t := range tallies {
		sent, rejected = sent+t.sent, rejected+t.refused
	}
	return sent, rejected, errors.Join(append(errs, ctx.Err())...)
}

func heartbeat(conn *kafka.Conn, m *member) (errcode.Code, error) {
	req := kmsg.NewPtrHeartbeatRequest()
	req.SetVersion(3)
	req.Group, req.MemberID, req.Generation = m.group, m.id, m.generation
	resp, err := conn.Call(req, callTimeout)
	if err != nil {
		return 0, fmt.Errorf("%s: Heartbeat: %w", m.group, err)
	}
	return errcode.Code(resp.(*kmsg.HeartbeatResponse).ErrorCode), nil
}

// groupsPerDescribe is the number of groups in one DescribeGroups request.
const groupsPerDescribe = 200

// countStableGroups returns the number of groups that are stable and have all their members.
func countStableGroups(conn *kafka.Conn, size Size) (complete int, err error) {
	for from := 0; from < size.Groups; from += groupsPerDescribe {
		req := kmsg.NewPtrDescribeGroupsRequest()
		req.SetVersion(4)
		for i := from; i < min(from+groupsPerDescribe, size.Groups); i++ {
			req.Groups = append(req.Groups, groupName(i))
		}
		resp, err := conn.Call(req, callTimeout)
		if err != nil {
			return complete, err
		}
		for _, g := range resp.(*kmsg.DescribeGroupsResponse).Groups {
			if g.ErrorCode == 0 && g.State == "Stable" && len(g.Members) == size.Members {
				complete++
			}
		}
	}
	return complete, nil
}
