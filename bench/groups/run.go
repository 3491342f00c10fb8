package groups

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/bench/target"
	"odradek/core/errcode"
)

// Broker is a broker that this package starts, kills and restarts.
type Broker interface {
	target.Target
	Kill() error
}

// Plan holds the parameters of the benchmark.
type Plan struct {
	Size    Size
	Rest    time.Duration // how long the members only send heartbeats
	Clients int           // number of clients that commit offsets
	Length  time.Duration // how long those clients commit
}

// AtRest holds the cost of idle groups.
type AtRest struct {
	Filled      time.Duration // time until all members had joined
	Empty, Full int64         // resident bytes before the first join, and at the end
	CPU         float64       // CPU seconds per second
	Beats       float64       // heartbeats per second
	Refused     int           // heartbeats that returned an error
	Started     time.Duration // time from the kill until the new process responds
	Served      time.Duration // time from the kill until all groups and members are loaded
}

// MeasureRest measures the groups at rest. It creates the groups, measures them while they are idle, kills the broker,
// and waits until it serves all groups again.
func MeasureRest(ctx context.Context, b Broker, p *Plan, out io.Writer) (r AtRest, err error) {
	address, err := start(ctx, b)
	if err != nil {
		return r, err
	}
	time.Sleep(settleTime)
	r.Empty, _ = measure.Memory(b.Process())
	c, err := newMemberPool(address, p.Size)
	if err != nil {
		return r, err
	}
	defer c.close()
	from := time.Now()
	if err := c.fill(ctx); err != nil {
		return r, err
	}
	r.Filled = time.Since(from)
	fmt.Fprintf(out, "%s: %d members joined their consumer groups in %v\n", b.Name(), p.Size.Groups*p.Size.Members,
		r.Filled.Round(time.Second))
	// Discard the first heartbeat interval, in which the broker collects garbage from the joins.
	if _, _, err := c.sendHeartbeats(ctx, p.Size.Beat); err != nil {
		return r, err
	}
	before, err := b.Usage()
	if err != nil {
		return r, err
	}
	from = time.Now()
	sent, rejected, err := c.sendHeartbeats(ctx, p.Rest)
	if err != nil {
		return r, err
	}
	after, err := b.Usage()
	if err != nil {
		return r, err
	}
	took := time.Since(from).Seconds()
	r.CPU, r.Beats, r.Refused = after.Sub(before).CPU.Seconds()/took, float64(sent)/took, rejected
	r.Full, _ = measure.Memory(b.Process())
	fmt.Fprintf(out, "%s: measured memory and CPU usage for %.0f s with all groups stable\n", b.Name(), took)
	c.close()
	return r, measureRecovery(ctx, b, p.Size, &r)
}

// settleTime lets a broker finish the background work that follows its startup.
const settleTime = 5 * time.Second

func start(ctx context.Context, b Broker) (address string, err error) {
	addresses, err := b.Bootstrap(ctx)
	if err != nil {
		return "", err
	}
	conn, err := kafka.Dial(addresses[0], callTimeout)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if err := conn.CreateTopic(topic, 10, 1, nil); err != nil {
		return "", err
	}
	for ctx.Err() == nil {
		if err = conn.Coordinates(groupName(0)); err == nil {
			err = checkCoordinators(conn)
		}
		if err == nil {
			return addresses[0], nil
		}
		time.Sleep(pollInterval)
	}
	return "", fmt.Errorf("%w: %v", ctx.Err(), err)
}

// checkCoordinators returns an error until every partition of __consumer_offsets is being served. The first request
// creates them one at a time. A thousand group names cover all 50 partitions.
func checkCoordinators(conn *kafka.Conn) error {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.SetVersion(4)
	for i := range 1000 {
		req.Groups = append(req.Groups, groupName(i))
	}
	resp, err := conn.Call(req, callTimeout)
	if err != nil {
		return err
	}
	for _, g := range resp.(*kmsg.DescribeGroupsResponse).Groups {
		if g.ErrorCode != 0 {
			return fmt.Errorf("%s: DescribeGroups: %s", g.Group, errcode.Code(g.ErrorCode))
		}
	}
	return nil
}

// pollInterval is the delay between two readiness checks.
const pollInterval = 20 * time.Millisecond

// measureRecovery kills the broker and measures the time until it serves all groups again.
func measureRecovery(ctx context.Context, b Broker, size Size, r *AtRest) error {
	if err := b.Kill(); err != nil {
		return err
	}
	from := time.Now()
	addresses, err := b.Bootstrap(ctx)
	if err != nil {
		return err
	}
	r.Started = time.Since(from)
	conn, err := kafka.Dial(addresses[0], callTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	for ctx.Err() == nil {
		whole, err := countStableGroups(conn, size)
		if err != nil {
			return err
		}
		if whole == size.Groups {
			r.Served = time.Since(from)
			return nil
		}
		time.Sleep(pollInterval)
	}
	return ctx.Err()
}

// MeasureCommits measures offset commits on an otherwise idle broker.
func MeasureCommits(ctx context.Context, b Broker, p *Plan) (Commits, error) {
	address, err := start(ctx, b)
	if err != nil {
		return Commits{}, err
	}
	// Warm up until code is JIT-compiled and files are open.
	if _, err := commit(ctx, address, p.Clients, p.Length/4); err != nil {
		return Commits{}, err
	}
	return commit(ctx, address, p.Clients, p.Length)
}
