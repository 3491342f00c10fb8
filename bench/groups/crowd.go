// Package groups measures a broker as coordinator: many consumer groups whose members only beat, how soon all are served
// again after a crash, and how many commits a second it takes.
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

// Size is how many groups there are.
type Size struct {
	Groups, Members int // members of each group
	Connections     int // over all of which the members are spread
	Beat            time.Duration
}

const (
	topic = "groups"
	// sessionMs is longer than the longest filling.
	sessionMs = 1_800_000
	// rebalanceMs is how long members wait for one that was alone in the group before they came.
	rebalanceMs = 5_000
	callMax     = 5 * time.Minute

	unknownMember = 25 // UNKNOWN_MEMBER_ID
)

// crowd is all members, and the connections that they share.
type crowd struct {
	size    Size
	address string
	lines   []*line
}

// line is a connection and the members that speak on it.
type line struct {
	conn    *kafka.Conn
	members []member
}

type member struct {
	group      string
	id         string
	generation int32
}

func groupName(i int) string { return fmt.Sprintf("group-%d", i) }

func newCrowd(address string, size Size) (*crowd, error) {
	c := &crowd{size: size, address: address, lines: make([]*line, size.Connections)}
	for i := range c.lines {
		c.lines[i] = &line{}
	}
	return c, c.connect()
}

func (c *crowd) connect() error {
	for _, l := range c.lines {
		conn, err := kafka.Dial(c.address, callMax)
		if err != nil {
			return err
		}
		l.conn = conn
	}
	return nil
}

func (c *crowd) close() {
	for _, l := range c.lines {
		if l.conn != nil {
			_ = l.conn.Close()
			l.conn = nil
		}
	}
}

// fill has all members join. Those of one group join at the same time, each on a connection of its own: a broker answers
// one request of a connection after another, and a Join waits for the others.
func (c *crowd) fill(ctx context.Context) error {
	teams := len(c.lines) / c.size.Members
	errs := make([]error, teams)
	var all sync.WaitGroup
	for t := range teams {
		all.Go(func() {
			lines := c.lines[t*c.size.Members : (t+1)*c.size.Members]
			for i := t; i < c.size.Groups && errs[t] == nil && ctx.Err() == nil; i += teams {
				errs[t] = gather(lines, groupName(i))
			}
		})
	}
	all.Wait()
	return errors.Join(append(errs, ctx.Err())...)
}

// gather has one member on each line join a group, until all are in one generation.
func gather(lines []*line, group string) error {
	joined := make([]*kmsg.JoinGroupResponse, len(lines))
	for range 20 {
		err := together(lines, func(i int, l *line) (err error) {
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
		if ok, err := assign(lines, group, joined); ok || err != nil {
			return err
		}
	}
	return fmt.Errorf("the members of group %s did not all join the same group generation", group)
}

func together(lines []*line, do func(int, *line) error) error {
	errs := make([]error, len(lines))
	var all sync.WaitGroup
	for i, l := range lines {
		all.Go(func() { errs[i] = do(i, l) })
	}
	all.Wait()
	return errors.Join(errs...)
}

func join(conn *kafka.Conn, group, id string) (*kmsg.JoinGroupResponse, error) {
	meta := kmsg.NewConsumerMemberMetadata()
	meta.Version, meta.Topics = 1, []string{topic}
	req := kmsg.NewPtrJoinGroupRequest()
	req.SetVersion(3) // later ones ask for a member id first
	req.Group, req.MemberID, req.ProtocolType = group, id, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = sessionMs, rebalanceMs
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: meta.AppendTo(nil)}}
	resp, err := conn.Call(req, callMax)
	if err != nil {
		return nil, fmt.Errorf("%s: JoinGroup: %w", group, err)
	}
	joined := resp.(*kmsg.JoinGroupResponse)
	if joined.ErrorCode == unknownMember { // the others have not waited for it
		return join(conn, group, "")
	}
	if joined.ErrorCode != 0 {
		return nil, fmt.Errorf("%s: JoinGroup: %s", group, errcode.Code(joined.ErrorCode))
	}
	return joined, nil
}

// assign has all ask for their assignment. It reports whether they are of one generation, which lasts.
func assign(lines []*line, group string, joined []*kmsg.JoinGroupResponse) (bool, error) {
	whole := true
	plan := make([]kmsg.SyncGroupRequestGroupAssignment, len(lines))
	for i, j := range joined {
		if j.Generation != joined[0].Generation {
			whole = false
		}
		a := kmsg.NewConsumerMemberAssignment()
		a.Topics = []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic, Partitions: []int32{int32(i)}}}
		plan[i] = kmsg.SyncGroupRequestGroupAssignment{MemberID: j.MemberID, MemberAssignment: a.AppendTo(nil)}
	}
	if !whole {
		return false, nil
	}
	codes := make([]int16, len(lines))
	err := together(lines, func(i int, l *line) error {
		req := kmsg.NewPtrSyncGroupRequest()
		req.SetVersion(2)
		req.Group, req.MemberID, req.Generation = group, joined[i].MemberID, joined[i].Generation
		if joined[i].MemberID == joined[i].LeaderID {
			req.GroupAssignment = plan
		}
		resp, err := l.conn.Call(req, callMax)
		if err != nil {
			return fmt.Errorf("%s: SyncGroup: %w", group, err)
		}
		codes[i] = resp.(*kmsg.SyncGroupResponse).ErrorCode
		return nil
	})
	for _, code := range codes {
		whole = whole && code == 0
	}
	if !whole || err != nil {
		return false, err
	}
	for i, l := range lines {
		l.members = append(l.members, member{group, joined[i].MemberID, joined[i].Generation})
	}
	return true, nil
}

// beat has every member send its heartbeats for a while, evenly spread. It returns how many were answered, and how many
// with an error.
func (c *crowd) beat(ctx context.Context, length time.Duration) (sent, refused int, err error) {
	type tally struct{ sent, refused int }
	tallies, errs := make([]tally, len(c.lines)), make([]error, len(c.lines))
	begin := time.Now()
	var all sync.WaitGroup
	for i, l := range c.lines {
		all.Go(func() {
			if len(l.members) == 0 {
				return
			}
			each := c.size.Beat / time.Duration(len(l.members))
			for n := 0; ctx.Err() == nil; n++ {
				due := begin.Add(time.Duration(n)*each + each*time.Duration(i)/time.Duration(len(c.lines)))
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
		sent, refused = sent+t.sent, refused+t.refused
	}
	return sent, refused, errors.Join(append(errs, ctx.Err())...)
}

func heartbeat(conn *kafka.Conn, m *member) (errcode.Code, error) {
	req := kmsg.NewPtrHeartbeatRequest()
	req.SetVersion(3)
	req.Group, req.MemberID, req.Generation = m.group, m.id, m.generation
	resp, err := conn.Call(req, callMax)
	if err != nil {
		return 0, fmt.Errorf("%s: Heartbeat: %w", m.group, err)
	}
	return errcode.Code(resp.(*kmsg.HeartbeatResponse).ErrorCode), nil
}

// described is how many groups one request asks for.
const described = 200

// served reports how many groups the broker knows with all their members.
func served(conn *kafka.Conn, size Size) (whole int, err error) {
	for from := 0; from < size.Groups; from += described {
		req := kmsg.NewPtrDescribeGroupsRequest()
		req.SetVersion(4)
		for i := from; i < min(from+described, size.Groups); i++ {
			req.Groups = append(req.Groups, groupName(i))
		}
		resp, err := conn.Call(req, callMax)
		if err != nil {
			return whole, err
		}
		for _, g := range resp.(*kmsg.DescribeGroupsResponse).Groups {
			if g.ErrorCode == 0 && g.State == "Stable" && len(g.Members) == size.Members {
				whole++
			}
		}
	}
	return whole, nil
}
