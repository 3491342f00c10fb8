package stalls

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// partitionsPerTopic is the partition count of each generated topic.
const partitionsPerTopic = 5

// topicsPerRequest is the number of topics per create or delete request. Kafka's controller allows at most 10,000
// records per request.
const topicsPerRequest = 1000

// singleNodeScenario returns the disturbances for a single node.
func singleNodeScenario(partitions int) *scenario {
	return &scenario{nodes: 1, partitions: partitions, disturbances: []disturbance{
		{fmt.Sprintf("%d partitions are made", partitions), (*scenario).createTopics},
		{"all topics are described, again and again", (*scenario).describe},
		{"all metrics are scraped, again and again", (*scenario).scrape},
		{"a default of all topics changes", (*scenario).alter},
		{"clients ask for much and read nothing", (*scenario).fetchWithoutReading},
		{"much is logged, and nobody reads the log", (*scenario).floodLog},
		{fmt.Sprintf("%d partitions are deleted", partitions), (*scenario).deleteTopics},
	}}
}

// clusterScenario returns the disturbances for three nodes. The measured topic has two replicas, so the third node can
// restart without affecting it.
func clusterScenario(partitions int) *scenario {
	return &scenario{nodes: 3, partitions: partitions / 2, disturbances: []disturbance{
		{fmt.Sprintf("%d partitions of 3 replicas are made", partitions/2), (*scenario).createTopics},
		{"the node that has no part in it restarts", (*scenario).restart},
	}}
}

func topicName(i int) string { return fmt.Sprintf("many-%d", i) }

func (s *scenario) topicNames() (names []string) {
	for i := range s.partitions / partitionsPerTopic {
		names = append(names, topicName(i))
	}
	return names
}

func (s *scenario) createTopics(ctx context.Context) error {
	for names := range slices.Chunk(s.topicNames(), topicsPerRequest) {
		created, err := s.admin.CreateTopics(ctx, partitionsPerTopic, int16(s.nodes), nil, names...)
		if err = errors.Join(err, created.Error()); err != nil {
			return err
		}
	}
	return s.awaitDirs(ctx, s.partitions)
}

func (s *scenario) deleteTopics(ctx context.Context) error {
	for names := range slices.Chunk(s.topicNames(), topicsPerRequest) {
		deleted, err := s.admin.DeleteTopics(ctx, names...)
		if err = errors.Join(err, deleted.Error()); err != nil {
			return err
		}
	}
	return s.awaitDirs(ctx, 0)
}

// awaitDirs waits until every node has the given number of partition directories, which it creates or deletes after it
// has responded.
func (s *scenario) awaitDirs(ctx context.Context, want int) error {
	for _, n := range s.cluster.Nodes {
		for {
			list, err := filepath.Glob(filepath.Join(n.Place.Data, "many-*"))
			if err != nil {
				return err
			}
			if len(list) == want {
				break
			}
			if err := pause(ctx, 50*time.Millisecond); err != nil {
				return err
			}
		}
	}
	return nil
}

// repeatForAWhile calls do repeatedly for two seconds.
func repeatForAWhile(ctx context.Context, do func() error) error {
	for end := time.Now().Add(2 * time.Second); time.Now().Before(end); {
		if err := errors.Join(do(), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func (s *scenario) describe(ctx context.Context) error {
	return repeatForAWhile(ctx, func() error {
		if _, err := s.admin.ListTopics(ctx); err != nil {
			return err
		}
		if _, err := s.admin.DescribeTopicConfigs(ctx, s.topicNames()...); err != nil {
			return err
		}
		if _, err := s.admin.ListEndOffsets(ctx, s.topicNames()...); err != nil {
			return err
		}
		_, err := s.admin.DescribeAllLogDirs(ctx, nil)
		return err
	})
}

func (s *scenario) scrape(ctx context.Context) error {
	return repeatForAWhile(ctx, func() error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.cluster.Nodes[0].Place.Admin+"/metrics/detail", nil)
		if err != nil {
			return err
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if _, err = io.Copy(io.Discard, resp.Body); err == nil && resp.StatusCode != http.StatusOK {
			err = errors.New(resp.Status)
		}
		return err
	})
}

func (s *scenario) alter(ctx context.Context) error {
	for _, value := range []string{"1000000", "2000000", "1000000"} {
		done, err := s.admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "log.retention.ms", Value: new(value + "000")}})
		if err = errors.Join(err, firstError(done)); err != nil {
			return err
		}
	}
	return nil
}

func firstError(done kadm.AlterConfigsResponses) error {
	for _, r := range done {
		if r.Err != nil {
			return fmt.Errorf("%w: %s", r.Err, r.ErrMessage)
		}
	}
	return nil
}

// floodLog makes many config changes, each of which the node logs.
func (s *scenario) floodLog(ctx context.Context) error {
	for i := range 1000 {
		done, err := s.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "max.message.bytes",
			Value: new(fmt.Sprint(1_000_000 + i))}}, topicName(0))
		if err = errors.Join(err, firstError(done)); err != nil {
			return err
		}
	}
	return nil
}

// fetchWithoutReading makes clients request several hundred megabytes and read none of it.
func (s *scenario) fetchWithoutReading(ctx context.Context) error {
	big := kgo.SliceRecord([]byte(strings.Repeat("much ", 100_000)))
	big.Topic = topicName(0)
	for range 40 {
		if err := s.client.ProduceSync(ctx, big).FirstErr(); err != nil {
			return err
		}
	}
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.MaxWaitMillis, req.MaxBytes, req.ReplicaID = 11, 100, 50<<20, -1
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic = topicName(0)
	for i := range int32(partitionsPerTopic) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.PartitionMaxBytes, p.CurrentLeaderEpoch = i, 50<<20, -1
		topic.Partitions = append(topic.Partitions, p)
	}
	req.Topics = append(req.Topics, topic)
	body := kmsg.NewRequestFormatter(kmsg.FormatterClientID("silent")).AppendRequest(nil, req, 1)
	frame := binary.BigEndian.AppendUint32(nil, uint32(len(body)-4))
	frame = append(frame, body[4:]...)
	for range 50 {
		conn, err := net.Dial("tcp", s.cluster.Nodes[0].Address)
		if err != nil {
			return err
		}
		defer conn.Close()
		for range 5 {
			if _, err := conn.Write(frame); err != nil {
				return err
			}
		}
	}
	return pause(ctx, 2*time.Second)
}

// restart kills and restarts the node that has no replica of the measured topic.
func (s *scenario) restart(ctx context.Context) error {
	all, err := s.admin.ListTopics(ctx, measuredTopic)
	if err != nil {
		return err
	}
	has := map[int32]bool{}
	for _, id := range all[measuredTopic].Partitions[0].Replicas {
		has[id] = true
	}
	for _, n := range s.cluster.Nodes {
		if !has[int32(n.ID)] {
			return n.Restart(2 * time.Second)
		}
	}
	return errors.New("every node has a replica")
}
