package cli

import (
	"bytes"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// well is a cluster that lacks nothing.
func well(at string) answers {
	known := sick(at)
	metadata := known[3]
	known[3] = func(req kmsg.Request) kmsg.Response {
		resp := metadata(req).(*kmsg.MetadataResponse)
		resp.Topics = nil
		return resp
	}
	known[35] = func(req kmsg.Request) kmsg.Response { return req.ResponseKind() }
	return known
}

// TestHealthWaitsForBrokers: --wait is for who has just started them, too.
func TestHealthWaitsForBrokers(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	at := closed.Addr().String()
	_ = closed.Close()
	var out, say bytes.Buffer
	if code := command(t.Context(), []string{"cluster", "health", "--bootstrap", at}, nil, &out, &say); code != exitUnreachable || !strings.Contains(say.String(), "refused") {
		t.Errorf("without --wait: exit code %d, %s", code, say.String())
	}
	ended := make(chan int, 1)
	go func() {
		ended <- command(t.Context(), []string{"cluster", "health", "--wait", "--timeout", "1m", "--bootstrap", at}, nil, &out, &say)
	}()
	select {
	case code := <-ended:
		t.Fatalf("it does not wait: exit code %d, %s", code, say.String())
	case <-time.After(300 * time.Millisecond):
	}
	brokenAt(t, at, well)
	if code := <-ended; code != 0 {
		t.Errorf("exit code %d: %s", code, say.String())
	}
}

// TestHealthOfTopicsUnseen: who may describe the cluster and not its topics is not told that all is
// well.
func TestHealthOfTopicsUnseen(t *testing.T) {
	at := broken(t, func(at string) answers {
		known := well(at)
		metadata := known[3]
		known[3] = func(req kmsg.Request) kmsg.Response {
			resp := metadata(req).(*kmsg.MetadataResponse)
			for _, asked := range req.(*kmsg.MetadataRequest).Topics {
				topic := kmsg.NewMetadataResponseTopic()
				topic.Topic, topic.ErrorCode = asked.Topic, int16(errcode.TopicAuthorizationFailed)
				if *asked.Topic == "deleted" {
					topic.ErrorCode = int16(errcode.UnknownTopicOrPartition)
				}
				resp.Topics = append(resp.Topics, topic)
			}
			return resp
		}
		known[35] = func(req kmsg.Request) kmsg.Response {
			resp, dir := req.ResponseKind().(*kmsg.DescribeLogDirsResponse), kmsg.NewDescribeLogDirsResponseDir()
			for _, name := range []string{"orders", "deleted", "bills"} {
				topic := kmsg.NewDescribeLogDirsResponseDirTopic()
				topic.Topic, topic.Partitions = name,
					[]kmsg.DescribeLogDirsResponseDirTopicPartition{{}, {Partition: 1}}
				dir.Topics = append(dir.Topics, topic)
			}
			resp.Dirs = append(resp.Dirs, dir)
			return resp
		}
		known[60] = func(req kmsg.Request) kmsg.Response { return req.ResponseKind() }
		return known
	})
	const want = "2 topics could not be checked"
	for _, args := range [][]string{{"cluster", "health"}, {"cluster", "status"}} {
		var out, say bytes.Buffer
		if code := command(t.Context(), append(args, "--bootstrap", at), nil, &out, &say); code != exitAuth ||
			!strings.Contains(out.String()+say.String(), want) {
			t.Errorf("%v: exit code %d, %q %q", args, code, out.String(), say.String())
		}
	}
}

// TestHealthTellsAll: a quorum that is lost, a broker that is gone and a full disk are told, each with all others.
func TestHealthTellsAll(t *testing.T) {
	const disks = "broker 1 cannot use /disk2: KAFKA_STORAGE_ERROR; 1 of 3 partitions is under-replicated\n" +
		"broker 1 rejects writes: /disk3 is full, 5 bytes are free\n" +
		"broker 1 rejects large batches: /disk4 is nearly full, 16 MiB are free\n" +
		"no leader for t-0, so reads and writes fail: no in-sync replica remains\n"
	const brokers = "broker 2 at h:9092 is offline (fenced)\n" +
		"broker 3 is offline: 1 of 3 partitions is under-replicated\n"
	for _, c := range []struct {
		name   string
		quorum func(*kmsg.DescribeQuorumResponseTopicPartition)
		want   string
	}{
		{"nobody leads", func(p *kmsg.DescribeQuorumResponseTopicPartition) { p.LeaderID = -1 },
			"there is no controller: a majority of the controller quorum does not respond; topic creation, " +
				"leader elections and configuration changes are unavailable\n" + disks + brokers},
		{"one is silent, one never came", func(p *kmsg.DescribeQuorumResponseTopicPartition) {
			p.LeaderID = 1
			p.CurrentVoters = []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{{ReplicaID: 1, LastFetchTimestamp: 100_000}, {ReplicaID: 2, LastFetchTimestamp: 80_000},
				{ReplicaID: 3, LastFetchTimestamp: -1}, {ReplicaID: 4, LastFetchTimestamp: 99_500}}
		}, disks + "controller 3 is not fetching from the active controller, 1\n" + brokers},
	} {
		at := broken(t, func(at string) answers {
			known := sick(at)
			dirs := known[35]
			known[35] = func(req kmsg.Request) kmsg.Response {
				resp := dirs(req).(*kmsg.DescribeLogDirsResponse)
				full := kmsg.NewDescribeLogDirsResponseDir()
				full.Dir, full.UsableBytes = "/disk3", 5
				scant := full
				scant.Dir, scant.UsableBytes = "/disk4", 17_000_000
				resp.Dirs = append(resp.Dirs, full, scant)
				return resp
			}
			known[55] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
				p := kmsg.NewDescribeQuorumResponseTopicPartition()
				c.quorum(&p)
				resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
				return resp
			}
			known[60] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeClusterResponse)
				resp.Brokers = []kmsg.DescribeClusterResponseBroker{{NodeID: 1, Host: "h", Port: 9092}, {NodeID: 2, Host: "h", Port: 9092, IsFenced: true}}
				return resp
			}
			return known
		})
		var out, say bytes.Buffer
		if code := command(t.Context(), []string{"cluster", "health", "--bootstrap", at}, nil, &out, &say); code != exitUnhealthy || out.String() != c.want {
			t.Errorf("%s: exit code %d, %q\nwant %q", c.name, code, out.String(), c.want)
		}
	}
}

// TestHealthForPeople: a terminal shows when it was so, and where to go on.
func TestHealthForPeople(t *testing.T) {
	at := broken(t, sick)
	var say bytes.Buffer
	shown, code := onTerminal(t, []string{"cluster", "health", "--bootstrap", at}, nil, &say)
	first, _, _ := strings.Cut(shown, "\n")
	summary, when, _ := strings.Cut(first, "   as of ")
	if _, err := time.Parse(time.TimeOnly, when); code != exitUnhealthy || err != nil ||
		!strings.HasPrefix(summary, "3 problems. 2 of 3 partitions are under-replicated.") ||
		!strings.Contains(shown, "→ docs/operations/troubleshooting.md#disk-failure") {
		t.Errorf("exit code %d\n%s", code, shown)
	}
}
