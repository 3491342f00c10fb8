package metrics

import (
	"cmp"
	"slices"
	"strconv"

	"odradek/core/image"
	"odradek/core/stream"
	"odradek/node/runtime"
)

// partitionSeries are the numbers that there are of each partition, and that sum up to a topic's.
type partitionSeries struct {
	replicas, inSync, under         int64
	underLed, underMin, atMin       int64 // of partitions that this node leads
	highWatermark, logStart, logEnd int64
	bytes                           int64
	here                            bool // this node has a replica
}

func (p *partitionSeries) add(q partitionSeries) {
	p.replicas += q.replicas
	p.inSync += q.inSync
	p.under += q.under
	p.underLed += q.underLed
	p.underMin += q.underMin
	p.atMin += q.atMin
	p.highWatermark += q.highWatermark
	p.logStart += q.logStart
	p.logEnd += q.logEnd
	p.bytes += q.bytes
	p.here = p.here || q.here
}

// topics tells of each topic: of its partitions one by one, or of their sums if that were too many.
func (s *scrape) topics(whole bool) {
	traffic, gone := s.source.TopicTraffic()
	var all []*image.Topic
	partitions := 0
	for t := range s.img.Topics() {
		all = append(all, t)
		partitions += len(t.Partitions)
	}
	if len(s.states) == 0 { // an alarm on what is not there would stay silent for another reason
		s.ills(partitionSeries{}, nil)
	}
	named := len(all)
	if !whole && named > TopicsMax {
		slices.SortStableFunc(all, func(a, b *image.Topic) int {
			return cmp.Compare(traffic[b.Name].BytesIn+traffic[b.Name].BytesOut, traffic[a.Name].BytesIn+traffic[a.Name].BytesOut)
		})
		named = TopicsMax
	}
	for _, t := range all[:named] {
		s.gauge("kafka_topic_partitions", "Number of partitions of a topic.", int64(len(t.Partitions)), "topic", t.Name)
		s.traffic(t.Name, traffic[t.Name])
		if whole || partitions <= PartitionsMax {
			s.partitions(t)
		} else {
			s.sums(t.Name, []*image.Topic{t})
		}
	}
	// What has no name of its own is told together, so that sums over all topics are right. As Kafka does, the whole node's is told without a topic, too.
	for _, t := range all[named:] {
		of := traffic[t.Name]
		gone.Add(&of)
	}
	s.traffic(others, gone)
	s.traffic("", s.source.Traffic())
	if named < len(all) {
		rest := int64(0)
		for _, t := range all[named:] {
			rest += int64(len(t.Partitions))
		}
		s.gauge("kafka_topic_partitions", "Number of partitions of a topic.", rest, "topic", others)
		s.sums(others, all[named:])
	}
}

// others stands for topics without series of their own: beyond TopicsMax, or deleted. No topic can be called so.
const others = "(others)"

// traffic tells of a topic's traffic, of the node's if it has no name.
func (s *scrape) traffic(topic string, t runtime.Traffic) {
	var labels []string
	if topic != "" {
		labels = []string{"topic", topic}
	}
	of := func(name, help string, value int64) {
		s.counter("kafka_server_brokertopicmetrics_"+name+"_total", help, value, labels...)
	}
	of("messagesin", "Records that producers have written to this broker.", t.MessagesIn)
	of("bytesin", "Bytes of record batches that producers have written to this broker.", t.BytesIn)
	of("bytesout", "Bytes of record batches that this broker has sent to consumers.", t.BytesOut)
	if topic == "" { // as Kafka has them
		of("replicationbytesin", "Bytes of record batches that this broker has replicated from leaders.", t.CopiedIn)
		of("replicationbytesout", "Bytes of record batches that this broker has sent to followers.", t.CopiedOut)
	}
	of("totalproducerequests", "Produce requests, counted once for each partition in a request.", t.ProduceRequests)
	of("totalfetchrequests",
		"Fetch requests from consumers and followers, counted once for each partition in a request.", t.FetchRequests)
	of("failedproducerequests", "Failed Produce requests, counted once for each partition that returned an error.",
		t.FailedProduceRequests)
	of("failedfetchrequests", "Failed Fetch requests, counted once for each partition that returned an error.",
		t.FailedFetchRequests)
}

func (s *scrape) series(t *image.Topic, i int) partitionSeries {
	p := t.Partitions[i]
	factor := len(p.Replicas) - len(p.Adding) // as in Kafka: a copy that is being made is no lack
	n := partitionSeries{replicas: int64(len(p.Replicas)), inSync: int64(len(p.Isr)), under: flag(len(p.Isr) < factor)}
	if state, ok := s.states[stream.ID{Topic: t.ID, Partition: int32(i)}]; ok {
		least := min(int(state.MinInsync), factor) // as it acts
		if state.Leading {
			n.underLed, n.underMin, n.atMin = n.under, flag(len(p.Isr) < least), flag(len(p.Isr) == least)
		}
		n.highWatermark, n.logStart, n.logEnd = int64(state.HighWatermark), int64(state.LogStart), int64(state.LogEnd)
		n.bytes, n.here = state.Bytes, true
	}
	return n
}

// partitions tells of each partition of a topic.
func (s *scrape) partitions(t *image.Topic) {
	for i, p := range t.Partitions {
		labels := []string{"topic", t.Name, "partition", strconv.Itoa(i)}
		s.gauge("kafka_topic_partition_leader",
			"Node ID of the partition's leader, or -1 if the partition has no leader.", int64(p.Leader), labels...)
		s.gauge("kafka_topic_partition_leader_is_preferred",
			"1 if the partition's leader is its preferred replica, otherwise 0.",
			flag(len(p.Replicas) > 0 && p.Leader == p.Replicas[0]), labels...)
		s.numbers(s.series(t, i), labels)
	}
}

// sums tells of topics' partitions together.
func (s *scrape) sums(name string, topics []*image.Topic) {
	var sum partitionSeries
	for _, t := range topics {
		for i := range t.Partitions {
			sum.add(s.series(t, i))
		}
	}
	s.numbers(sum, []string{"topic", name})
}

func (s *scrape) numbers(n partitionSeries, labels []string) {
	of := func(name, help string, value int64) { s.gauge(name, help, value, labels...) }
	of("kafka_topic_partition_replicas", "Number of replicas of the partition.", n.replicas)
	of("kafka_topic_partition_in_sync_replica", "Number of in-sync replicas of the partition.", n.inSync)
	of("kafka_topic_partition_under_replicated_partition",
		"1 if the partition is under-replicated (fewer in-sync replicas than replicas), otherwise 0.", n.under)
	of("kafka_cluster_partition_replicascount", "Number of replicas of the partition.", n.replicas)
	if !n.here {
		return
	}
	s.ills(n, labels)
	of("kafka_topic_partition_current_offset",
		"High watermark of the partition on this broker. Consumers can read the records below this offset.",
		n.highWatermark)
	of("kafka_topic_partition_oldest_offset",
		"Log start offset (earliest available offset) of the partition on this broker.", n.logStart)
	of("kafka_log_log_logstartoffset", "Log start offset (earliest available offset) of the partition on this broker.",
		n.logStart)
	of("kafka_log_log_logendoffset", "Log end offset (offset of the next record) of the partition on this broker.",
		n.logEnd)
	of("kafka_log_log_size", "Size in bytes of the partition's segments on this broker.", n.bytes)
}

// ills tells what is wrong with partitions that this node leads.
func (s *scrape) ills(n partitionSeries, labels []string) {
	s.gauge("kafka_cluster_partition_underreplicated",
		"1 if this broker leads the partition and the partition is under-replicated, otherwise 0.", n.underLed,
		labels...)
	s.gauge("kafka_cluster_partition_underminisr", "1 if this broker leads the partition and the partition has fewer "+
		"in-sync replicas than min.insync.replicas, otherwise 0.", n.underMin, labels...)
	s.gauge("kafka_cluster_partition_atminisr", "1 if this broker leads the partition and the partition has exactly "+
		"min.insync.replicas in-sync replicas, otherwise 0.", n.atMin, labels...)
}
