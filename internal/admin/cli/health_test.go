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

// healthyBroker returns the handlers of a fake broker that has no problems.
func healthyBroker(at string) answers {
	handlers := sick(at)
	metadata := handlers[3]
	handlers[3] = func(req kmsg.Request) kmsg.Response {
		resp := metadata(req).(*kmsg.MetadataResponse)
		resp.Topics = nil
		return resp
	}
	handlers[35] = func(req kmsg.Request) kmsg.Response { return req.ResponseKind() }
	return handlers
}

// TestHealthWaitsForBrokers checks that --wait also waits for brokers that are not listening yet.
func TestHealthWaitsForBrokers(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	at := closed.Addr().String()
	_ = closed.Close()
	var out, stderr bytes.Buffer
	if code := command(t.Context(), []string{"cluster", "health", "--bootstrap", at}, nil, &out,
		&stderr); code != exitUnreachable || !strings.Contains(stderr.String(), "refused") {
		t.Errorf("without --wait: exit code %d, %s", code, stderr.String())
	}
	ended := make(chan int, 1)
	go func() {
		ended <- command(t.Context(), []string{"cluster", "health", "--wait", "--timeout", "1m", "--bootstrap", at},
			nil, &out, &stderr)
	}()
	select {
	case code := <-ended:
		t.Fatalf("the command did not wait: exit code %d, %s", code, stderr.String())
	case <-time.After(300 * time.Millisecond):
	}
	brokenAt(t, at, healthyBroker)
	if code := <-ended; code != 0 {
		t.Errorf("exit code %d: %s", code, stderr.String())
	}
}

// TestHealthWithHiddenTopics checks that a user who may describe the cluster but not its topics does not get a healthy
// result.
func TestHealthWithHiddenTopics(t *testing.T) {
	at := broken(t, func(at string) answers {
		handlers := healthyBroker(at)
		metadata := handlers[3]
		handlers[3] = func(req kmsg.Request) kmsg.Response {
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
		handlers[35] = func(req kmsg.Request) kmsg.Response {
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
		handlers[60] = func(req kmsg.Request) kmsg.Response { return req.ResponseKind() }
		return handlers
	})
	const want = "2 topics could not be checked"
	for _, args := range [][]string{{"cluster", "health"}, {"cluster", "status"}} {
		var out, stderr bytes.Buffer
		if code := command(t.Context(), append(args, "--bootstrap", at), nil, &out, &stderr); code != exitAuth ||
			!strings.Contains(out.String()+stderr.String(), want) {
			t.Errorf("%v: exit code %d, %q %q", args, code, out.String(), stderr.String())
		}
	}
}

// TestHealthReportsAllProblems checks that a lost quorum, an offline broker and full disks are all reported together.
func TestHealthReportsAllProblems(t *testing.T) {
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
		{"no leader", func(p *kmsg.DescribeQuorumResponseTopicPartition) { p.LeaderID = -1 },
			"there is no controller: a majority of the controller quorum does not respond; topic creation, " +
				"leader elections and configuration changes are unavailable, and retention deletes nothing\n" +
				disks + brokers},
		{"one voter is slow, one never fetched", func(p *kmsg.DescribeQuorumResponseTopicPartition) {
			p.LeaderID = 1
			p.CurrentVoters = []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{{ReplicaID: 1, LastFetchTimestamp: 100_000}, {ReplicaID: 2, LastFetchTimestamp: 80_000},
				{ReplicaID: 3, LastFetchTimestamp: -1}, {ReplicaID: 4, LastFetchTimestamp: 99_500}}
		}, disks + "controller 3 is not fetching from the active controller, 1\n" + brokers},
	} {
		at := broken(t, func(at string) answers {
			handlers := sick(at)
			dirs := handlers[35]
			handlers[35] = func(req kmsg.Request) kmsg.Response {
				resp := dirs(req).(*kmsg.DescribeLogDirsResponse)
				full := kmsg.NewDescribeLogDirsResponseDir()
				full.Dir, full.UsableBytes = "/disk3", 5
				nearlyFull := full
				nearlyFull.Dir, nearlyFull.UsableBytes = "/disk4", 17_000_000
				resp.Dirs = append(resp.Dirs, full, nearlyFull)
				return resp
			}
			handlers[55] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
				p := kmsg.NewDescribeQuorumResponseTopicPartition()
				c.quorum(&p)
				resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
				return resp
			}
			handlers[60] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeClusterResponse)
				resp.Brokers = []kmsg.DescribeClusterResponseBroker{{NodeID: 1, Host: "h", Port: 9092}, {NodeID: 2, Host: "h", Port: 9092, IsFenced: true}}
				return resp
			}
			return handlers
		})
		var out, stderr bytes.Buffer
		if code := command(t.Context(), []string{"cluster", "health", "--bootstrap", at}, nil, &out,
			&stderr); code != exitUnhealthy || out.String() != c.want {
			t.Errorf("%s: exit code %d, %q\nwant %q", c.name, code, out.String(), c.want)
		}
	}
}

// TestHealthOnTerminal checks that the terminal output has the time of the check and a pointer to the next step.
func TestHealthOnTerminal(t *testing.T) {
	at := broken(t, sick)
	var stderr bytes.Buffer
	shown, code := onTerminal(t, []string{"cluster", "health", "--bootstrap", at}, nil, &stderr)
	first, _, _ := strings.Cut(shown, "\n")
	summary, when, _ := strings.Cut(first, "   as of ")
	if _, err := time.Parse(time.TimeOnly, when); code != exitUnhealthy || err != nil ||
		!strings.HasPrefix(summary, "3 problems. 2 of 3 partitions are under-replicated.") ||
		!strings.Contains(shown, "→ docs/operations/recovery.md#disk-failure") {
		t.Errorf("exit code %d\n%s", code, shown)
	}
}
