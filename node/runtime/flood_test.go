package runtime

import (
	"flag"
	"net"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/internal/base/freeport"
	"odradek/internal/testkit/need"
	"odradek/net/loglimit"
	"odradek/net/tcp"
)

var floodRequests = flag.Int("flood", need.Count(200, 2000), "failing requests of each key")

// maxLinesPerAPI is the maximum number of lines that requests of one API may log in a rate limit window: three kinds of
// events, each with its summary line.
const maxLinesPerAPI = 3 * (loglimit.ClientLines + 1)

const (
	authorizerOn  = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	allowEveryone = "allow.everyone.if.no.acl.found=true"
)

// TestNoRequestFloodsTheLog repeats a failing request of every API that a listener serves.
func TestNoRequestFloodsTheLog(t *testing.T) {
	free, err := freeport.Addresses(1)
	if err != nil {
		t.Fatal(err)
	}
	for name, set := range map[string][]string{
		"denied": {authorizerOn},
		"invalid": {"offsets.topic.replication.factor=3", "transaction.state.log.replication.factor=3",
			"listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://" + free[0], "controller.listener.names=CONTROLLER",
			"controller.quorum.voters=1@" + free[0], authorizerOn, allowEveryone},
	} {
		log := new(logLines)
		n, _ := running(t, setup{log: log, set: set})
		for _, e := range n.Endpoints() {
			for _, row := range api.Table(e.Listener == "CONTROLLER") {
				before, start := len(log.with("")), time.Now()
				flood(t, e, row)
				loglimit.Flush(n.log)
				lines := log.with("")[before:]
				if most := maxLinesPerAPI * int(1+time.Since(start)/loglimit.ClientWindow); len(lines) > most {
					t.Errorf("%s %s on %s: %d lines for %d requests, such as %s", name, row.Name, e.Listener,
						len(lines), *floodRequests, lines[len(lines)/2])
				}
			}
		}
	}
}

// flood sends the requests in batches, and reconnects if the node closes the connection.
func flood(t *testing.T, e tcp.Endpoint, row api.Range) {
	for sent := 0; sent < *floodRequests; {
		nc, err := net.Dial("tcp", e.Addr.String())
		if err != nil {
			t.Fatal(err)
		}
		_ = nc.SetDeadline(time.Now().Add(2 * time.Minute))
		c := &client{nc: nc}
		for size := 1; err == nil && sent < *floodRequests; size = min(2*size, 100, *floodRequests-sent) {
			for i := range size {
				_ = c.send(failingRequest(row, sent+i)) // receive reports a closed connection
			}
			for ; err == nil && len(c.sent) > 0; sent++ {
				_, err = c.receive()
			}
		}
		nc.Close()
		if timeout, ok := err.(net.Error); ok && timeout.Timeout() {
			t.Fatalf("%s: %v", row.Name, err)
		}
	}
}

// failingRequest returns a request for resources that do not exist, with names that differ for each i. Every fifth
// request has empty lists.
func failingRequest(row api.Range, i int) kmsg.Request {
	req := kmsg.RequestForKey(int16(row.Key))
	fillInvalid(reflect.ValueOf(req).Elem(), "", i)
	req.SetVersion(row.Max)
	return req
}

func fillInvalid(v reflect.Value, field string, i int) {
	switch kind := v.Kind(); {
	case field == "UnknownTags":
	case kind == reflect.Struct:
		for f := range v.NumField() {
			fillInvalid(v.Field(f), v.Type().Field(f).Name, i)
		}
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillInvalid(v.Elem(), field, i)
	case kind == reflect.Slice && i%5 > 0:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillInvalid(v.Index(0), field, i)
	case kind == reflect.String:
		v.SetString("no such name " + strconv.Itoa(i))
	case kind == reflect.Int8: // an enumeration, such as the coordinator type
		v.SetInt(int64(i % 2))
	case field == "Acks":
		v.SetInt(1)
	case strings.Contains(field, "Timeout"):
		v.SetInt(5000)
	case v.CanInt() && !strings.Contains(field, "Wait"):
		v.SetInt(77)
	}
}

func TestChangesAreNeverSuppressed(t *testing.T) {
	log := new(logLines)
	n, _ := running(t, setup{log: log, set: []string{authorizerOn, allowEveryone}})
	c := mustDial(t, n)
	const topics = 3 * loglimit.ClientLines
	for i := range topics {
		if err := c.createTopic("t"+strconv.Itoa(i), 1); err != nil {
			t.Fatal(err)
		}
		if c.createTopic("t0", 1) == nil {
			t.Fatal("the topic was created twice")
		}
	}
	eventually(t, "audit record of each change", func() bool {
		return len(log.with("outcome=done")) == topics && len(log.with("msg=topic-created")) == topics
	})
}

func TestChangeIsAuditedIfTheClientDisconnects(t *testing.T) {
	log := new(logLines)
	n, _ := running(t, setup{log: log, set: []string{authorizerOn, allowEveryone}})
	created, sent := func() int { return len(log.with("msg=topic-created")) }, 0
	eventually(t, "topics", func() bool { // a request can fail on a busy machine, and nobody reads its response
		for range loglimit.ClientLines {
			c, req := mustDial(t, n), kmsg.NewPtrCreateTopicsRequest()
			req.Version, sent = 7, sent+1
			req.Topics = []kmsg.CreateTopicsRequestTopic{
				{Topic: strconv.Itoa(sent), NumPartitions: 1, ReplicationFactor: 1}}
			if err := c.send(req); err != nil {
				t.Fatal(err)
			}
			c.nc.Close()
		}
		time.Sleep(100 * time.Millisecond) // limits the requests while the node is stalled
		return created() >= 3*loglimit.ClientLines
	})
	eventually(t, "audit record of each change", func() bool {
		return len(log.with("request=CreateTopics")) >= created()
	})
}
