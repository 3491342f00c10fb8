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

// Broker is one that this package starts, kills and starts again.
type Broker interface {
	target.Target
	Kill() error
}

// Plan is what is measured.
type Plan struct {
	Size    Size
	Rest    time.Duration // for which members only beat
	Clients int           // that commit
	Length  time.Duration // for which they do
}

// AtRest is what groups cost that nothing happens in.
type AtRest struct {
	Filled      time.Duration // until all members had joined
	Empty, Full int64         // resident bytes before the first member came, and at the end
	CPU         float64       // seconds of a processor for each second
	Beats       float64       // a second
	Refused     int           // heartbeats that were answered with an error
	Started     time.Duration // from the end of the old process until the new one answers
	Served      time.Duration // and until it knows every group with all its members
}

// MeasureRest fills a broker with groups, lets them rest, kills the broker, and waits until it serves them all again.
func MeasureRest(ctx context.Context, b Broker, p *Plan, say io.Writer) (r AtRest, err error) {
	address, err := start(ctx, b)
	if err != nil {
		return r, err
	}
	time.Sleep(settleTime)
	r.Empty, _ = measure.Memory(b.Process())
	c, err := newCrowd(address, p.Size)
	if err != nil {
		return r, err
	}
	defer c.close()
	from := time.Now()
	if err := c.fill(ctx); err != nil {
		return r, err
	}
	r.Filled = time.Since(from)
	fmt.Fprintf(say, "%s: %d members joined their consumer groups in %v\n", b.Name(), p.Size.Groups*p.Size.Members,
		r.Filled.Round(time.Second))
	if _, _, err := c.beat(ctx, p.Size.Beat); err != nil { // the first round is not measured: garbage of the joins is collected in it
		return r, err
	}
	before, err := b.Usage()
	if err != nil {
		return r, err
	}
	from = time.Now()
	sent, refused, err := c.beat(ctx, p.Rest)
	if err != nil {
		return r, err
	}
	after, err := b.Usage()
	if err != nil {
		return r, err
	}
	took := time.Since(from).Seconds()
	r.CPU, r.Beats, r.Refused = after.Sub(before).CPU.Seconds()/took, float64(sent)/took, refused
	r.Full, _ = measure.Memory(b.Process())
	fmt.Fprintf(say, "%s: measured memory and CPU usage for %.0f s with all groups stable\n", b.Name(), took)
	c.close()
	return r, again(ctx, b, p.Size, &r)
}

// settleTime is for what a broker does after it is ready.
const settleTime = 5 * time.Second

func start(ctx context.Context, b Broker) (address string, err error) {
	addresses, err := b.Bootstrap(ctx)
	if err != nil {
		return "", err
	}
	conn, err := kafka.Dial(addresses[0], callMax)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if err := conn.CreateTopic(topic, 10, 1, nil); err != nil {
		return "", err
	}
	for ctx.Err() == nil {
		if err = conn.Coordinates(groupName(0)); err == nil {
			err = allCoordinate(conn)
		}
		if err == nil {
			return addresses[0], nil
		}
		time.Sleep(pause)
	}
	return "", fmt.Errorf("%w: %v", ctx.Err(), err)
}

// allCoordinate says what is missing until every partition of __consumer_offsets is served: the first request makes them
// all, one after the other. A thousand names are in all of fifty.
func allCoordinate(conn *kafka.Conn) error {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.SetVersion(4)
	for i := range 1000 {
		req.Groups = append(req.Groups, groupName(i))
	}
	resp, err := conn.Call(req, callMax)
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

// pause is between two questions whether a broker is ready.
const pause = 20 * time.Millisecond

// again kills the broker and sees how long it takes until it serves all groups.
func again(ctx context.Context, b Broker, size Size, r *AtRest) error {
	if err := b.Kill(); err != nil {
		return err
	}
	from := time.Now()
	addresses, err := b.Bootstrap(ctx)
	if err != nil {
		return err
	}
	r.Started = time.Since(from)
	conn, err := kafka.Dial(addresses[0], callMax)
	if err != nil {
		return err
	}
	defer conn.Close()
	for ctx.Err() == nil {
		whole, err := served(conn, size)
		if err != nil {
			return err
		}
		if whole == size.Groups {
			r.Served = time.Since(from)
			return nil
		}
		time.Sleep(pause)
	}
	return ctx.Err()
}

// MeasureCommits has clients commit to a broker that does nothing else.
func MeasureCommits(ctx context.Context, b Broker, p *Plan) (Commits, error) {
	address, err := start(ctx, b)
	if err != nil {
		return Commits{}, err
	}
	if _, err := commit(ctx, address, p.Clients, p.Length/4); err != nil { // until code is compiled and files are open
		return Commits{}, err
	}
	return commit(ctx, address, p.Clients, p.Length)
}
