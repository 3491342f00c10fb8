package drill

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

const (
	// latencyBound is the longest time that a request may take on a stable cluster, where a network hop or a disk
	// operation takes at most a millisecond. It is shorter than every timer of the broker, so a request that waits for
	// a timer exceeds it.
	latencyBound = 80 * millisecond
	// responseBound is how long any request may stay without a response once the cluster is stable.
	responseBound = second
	// timeoutMs is the timeout in requests. It is so long that a timeout never ends a request that hangs.
	timeoutMs = 120_000

	retryPause = 40 * millisecond
)

// transientErrors are the errors with which a cluster reports that it is temporarily unavailable.
var transientErrors = []errcode.Code{errcode.UnknownTopicOrPartition, errcode.LeaderNotAvailable,
	errcode.NotLeaderOrFollower, errcode.RequestTimedOut, errcode.CoordinatorLoadInProgress,
	errcode.CoordinatorNotAvailable, errcode.NotCoordinator, errcode.NotEnoughReplicas,
	errcode.NotEnoughReplicasAppend, errcode.NotController, errcode.ConcurrentTransactions,
	errcode.OffsetNotAvailable, errcode.UnknownLeaderEpoch, errcode.UnstableOffsetCommit, errcode.NetworkException}

// versions are the lowest and highest version in which the drill sends each request. Other requests use version 0.
var versions = map[kmsg.Key][2]int{
	kmsg.Produce: {3, 11}, kmsg.Fetch: {4, 12}, kmsg.ListOffsets: {2, 8}, kmsg.Metadata: {1, 12},
	kmsg.OffsetCommit: {5, 9}, kmsg.OffsetFetch: {2, 7}, kmsg.FindCoordinator: {1, 3}, kmsg.JoinGroup: {4, 9},
	kmsg.DescribeGroups: {0, 5}, kmsg.ListGroups: {0, 5}, kmsg.CreateTopics: {2, 7}, kmsg.DeleteTopics: {1, 5},
	kmsg.DeleteRecords: {0, 2}, kmsg.InitProducerID: {0, 4}, kmsg.OffsetForLeaderEpoch: {2, 4},
	kmsg.AddPartitionsToTxn: {2, 3}, kmsg.AddOffsetsToTxn: {2, 3}, kmsg.EndTxn: {2, 3}, kmsg.TxnOffsetCommit: {0, 2},
	kmsg.DescribeConfigs: {1, 4}, kmsg.DescribeLogDirs: {1, 4}, kmsg.ElectLeaders: {1, 2},
	kmsg.IncrementalAlterConfigs: {0, 1}, kmsg.AlterClientQuotas: {0, 1}, kmsg.DescribeCluster: {0, 1},
}

// route returns the broker that a request must go to, or nil if there is none at the moment.
type route func() *cluster.Node

func fixed(n *cluster.Node) route { return func() *cluster.Node { return n } }

// step is a request and what the drill expects of it.
type step struct {
	to   route
	req  kmsg.Request // its version must be the lowest one that has all the fields in use
	want errcode.Code
	why  string // describes the condition for which the error in want is documented
	// allowedWait is how long the broker may hold the request on purpose.
	allowedWait Time
	// keepVersion keeps the request's version, for results that depend on it.
	keepVersion bool
}

// call sends a valid request, and returns the successful response.
func call[R kmsg.Response](d *Drill, to route, req kmsg.Request) R {
	return d.do(step{to: to, req: req}).(R)
}

// expectError sends an invalid request, and verifies that the broker returns the documented error.
func (d *Drill) expectError(why string, want errcode.Code, to route, req kmsg.Request) {
	d.do(step{to: to, req: req, want: want, why: why})
}

// changeMetadata sends a valid request that changes the metadata, and waits until all nodes have the change.
func (d *Drill) changeMetadata(req kmsg.Request) {
	d.do(step{to: d.anyBroker, req: req})
	d.awaitMetadata()
}

// slack is the extra time that any work may take if small limits divide it into many steps.
func (d *Drill) slack() Time {
	if d.w.Opt.Limits > 0 {
		return responseBound / 2
	}
	return 0
}

// do sends a request until it has the expected result. It retries only while a known cause, such as an outage, explains
// the errors.
func (d *Drill) do(s step) kmsg.Response {
	if !s.keepVersion {
		d.pickVersion(s.req)
	}
	// A new leader rejects one attempt of a producer whose state has expired.
	mayRepeat := d.w.Opt.Hardships.Forgets && s.req.Key() == int16(kmsg.Produce)
	// A coordinator rejects one EndTxn without its own epoch from an older connection of the pool.
	mayBeLate := s.req.Key() == int16(kmsg.EndTxn) && s.req.GetVersion() < 5
	for {
		sent, problem := d.w.Now, "no broker is available"
		if n := s.to(); n != nil {
			var resp kmsg.Response
			if resp, problem = d.awaitResponse(d.send(n, s.req), s); problem == "" {
				return resp
			}
		}
		switch {
		case sent < d.stableAt:
		case mayRepeat && strings.HasSuffix(problem, errcode.NotEnoughReplicas.String()):
			mayRepeat = false
		case mayBeLate && strings.HasSuffix(problem, errcode.CoordinatorNotAvailable.String()):
			mayBeLate = false
		default:
			d.fail("no-cause", "%s failed although the nodes that it needs are healthy: %s", describe(s.req), problem)
		}
		d.sleep(retryPause)
	}
}

func (d *Drill) pickVersion(req kmsg.Request) {
	span := versions[kmsg.Key(req.Key())]
	lowest := max(span[0], int(req.GetVersion()))
	req.SetVersion(int16(scenario.Between(&d.rng, lowest, max(lowest, span[1]))))
}

// awaitResponse waits for a response and checks it. It returns either the response or a description of a retriable
// failure.
func (d *Drill) awaitResponse(c *conn, s step) (resp kmsg.Response, problem string) {
	s.allowedWait += d.slack()
	overdue := func() bool {
		return d.stableAt < never && d.w.Now > max(c.sent, d.stableAt)+s.allowedWait+responseBound
	}
	d.await(never, func() bool { return c.resp != nil || c.lost || d.outage.abandons(c.node) || overdue() })
	switch {
	case c.resp != nil:
		d.idle[c.node] = append(d.idle[c.node], c)
	case c.lost || d.outage.abandons(c.node):
		c.close()
		return nil, "the connection to " + c.node.Name + " broke"
	default:
		d.fail("deadline", "%s has no response from %s after %s", describe(s.req), c.node.Name, d.w.Now-c.sent)
	}
	switch code := firstError(reflect.ValueOf(c.resp)); {
	case code == s.want:
	case slices.Contains(transientErrors, code) && (s.want == errcode.None || c.sent < d.stableAt):
		return nil, fmt.Sprintf("%s returned %v", c.node.Name, code)
	case s.want == errcode.None:
		d.fail("no-cause", "%s rejected a valid %s with %v", c.node.Name, describe(s.req), code)
	default:
		d.fail("content", "%s returned %v, expected %v, for a %s with %s", c.node.Name, code, s.want,
			describe(s.req), s.why)
	}
	if took := d.w.Now - c.sent; c.sent >= d.stableAt && took > s.allowedWait+latencyBound {
		d.fail("deadline", "%s took %s for a %s, and the limit is %s", c.node.Name, took, describe(s.req),
			s.allowedWait+latencyBound)
	}
	return c.resp, ""
}

func describe(req kmsg.Request) string {
	return fmt.Sprintf("%s v%d request", kmsg.NameForKey(req.Key()), req.GetVersion())
}

// firstError returns the first error code at any depth of a response.
func firstError(v reflect.Value) errcode.Code {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		if code := v.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
			return errcode.Code(code.Int())
		}
		for i := range v.NumField() {
			if code := firstError(v.Field(i)); code != errcode.None {
				return code
			}
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() == reflect.Struct; i++ {
			if code := firstError(v.Index(i)); code != errcode.None {
				return code
			}
		}
	}
	return errcode.None
}
