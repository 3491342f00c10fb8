package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core"
	"odradek/core/share"
)

// shareRequests reports the share sessions and requests of this broker.
func (s *scrape) shareRequests(t *core.ShareStats) {
	s.gauge("kafka_server_sharesessioncache_sharesessionscount", "Number of share sessions on this broker.",
		int64(t.Sessions))
	s.gauge("kafka_server_sharesessioncache_sharepartitionscount",
		"Number of partitions in all share sessions on this broker.", int64(t.SessionPartitions))
	s.counter("kafka_server_sharesessioncache_sharesessionevictions_total",
		"Share sessions that ended because their connection closed.", t.SessionEvictions)
	s.counter("kafka_server_brokertopicmetrics_totalsharefetchrequests_total",
		"ShareFetch requests that this broker has received.", t.Fetches)
	s.counter("kafka_server_brokertopicmetrics_failedsharefetchrequests_total",
		"ShareFetch requests that failed for at least one partition.", t.FailedFetches)
	s.counter("kafka_server_delayedsharefetchmetrics_expires_total",
		"ShareFetch requests that reached their maximum wait time without records.", t.ExpiredFetches)
	s.counter("kafka_server_brokertopicmetrics_totalshareacknowledgementrequests_total",
		"ShareAcknowledge requests, and ShareFetch requests with acknowledgements.", t.Acknowledgements)
	s.counter("kafka_server_brokertopicmetrics_failedshareacknowledgementrequests_total",
		"Requests whose share acknowledgements failed for at least one partition.", t.FailedAcknowledgements)
	for i, name := range []string{"Accept", "Release", "Reject", "Renew"} {
		s.counter("kafka_server_sharegroupmetrics_recordacknowledgements_total",
			"Records that share consumers have acknowledged, by type (Accept, Release, Reject or Renew).",
			t.Acknowledged[int(share.AckAccept)+i], "acktype", name)
	}
}

// shareOutcomes reports the state loads and writes of share partitions, and the records that timed out, were archived
// or went to a dead-letter topic.
func (s *scrape) shareOutcomes(t *core.ShareStats) {
	s.counter("odradek_share_partition_loads_total",
		"Share partitions whose state this broker has loaded from a share coordinator.", t.Loads)
	s.sample(prometheus.CounterValue, "odradek_share_partition_load_seconds_total",
		"Time in seconds that loading the state of share partitions has taken.", float64(t.LoadTime)/1e9)
	for result, n := range map[string]int64{"committed": t.Writes, "failed": t.FailedWrites} { // any order
		s.counter("odradek_share_state_writes_total", "Attempts to store a share partition's state at its share "+
			"coordinator, by result (committed or failed).", n, "result", result)
	}
	s.counter("odradek_share_lock_timeouts_total",
		"Records whose acquisition lock expired, in all share groups.", t.LockTimeouts)
	for cause := share.Rejected; cause < share.Causes; cause++ {
		s.counter("odradek_share_archived_total", "Offsets that share groups finished without accepting them, by "+
			"cause: rejected, delivery_limit, gap (transaction markers and compaction), aborted or deleted.",
			t.Archived[cause], "cause", cause.String())
	}
	deadLetters := map[string]int64{"written": t.LettersWritten, "uncopied": t.LettersUncopied, "lost": t.LettersLost}
	for result, n := range deadLetters { // any order: Prometheus sorts
		s.counter("odradek_share_dead_letters_total", "Dead letters by result: written, uncopied (written without "+
			"the source record, which was deleted, corrupt or too large) or lost (the topic was misconfigured).",
			n, "result", result)
	}
	requests := map[string]int64{"committed": t.LetterRequests - t.FailedLetterRequests,
		"failed": t.FailedLetterRequests}
	for result, n := range requests { // any order: Prometheus sorts
		s.counter("odradek_share_dead_letter_requests_total",
			"Produce requests to dead-letter topics, by result (committed or failed).", n, "result", result)
	}
}

// sharePartitions reports the share partitions that this broker has loaded: each one if detail is set, and otherwise
// their total.
func (s *scrape) sharePartitions(all []core.SharePartitionState, detail bool) {
	var total shareBacklog
	seen := map[[3]string]bool{}
	for i := range all {
		p := &all[i]
		key := [3]string{p.Group, p.Topic, strconv.Itoa(int(p.Partition))}
		if seen[key] { // it was loaded again during the scrape
			continue
		}
		seen[key] = true
		if total.add(p); !detail {
			continue
		}
		labels := []string{"group", key[0], "topic", key[1], "partition", key[2]}
		var one shareBacklog
		one.add(p)
		one.report(s, labels...)
		s.gauge("kafka_server_sharepartitionmetrics_inflightmessagecount",
			"Number of offsets from a share partition's start offset to the highest one in flight.",
			p.InFlight, labels...)
		s.gauge("kafka_server_sharepartitionmetrics_inflightbatchcount",
			"Number of offset ranges that the leader keeps in memory for a share partition.", int64(p.Spans), labels...)
		s.counter("kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total",
			"Records of a share partition whose acquisition lock expired under this leader.", p.LockTimeouts, labels...)
	}
	if !detail {
		total.report(s)
	}
}

// shareBacklog is the unfinished work of one or more share partitions.
type shareBacklog struct{ lag, oldestMs, full, blocked int64 }

func (b *shareBacklog) add(p *core.SharePartitionState) {
	b.lag += p.Lag
	b.oldestMs = max(b.oldestMs, p.OldestAgeMs)
	b.full += flag(p.WindowFull)
	b.blocked += flag(p.DeadLettersBlocked)
}

func (b *shareBacklog) report(s *scrape, labels ...string) {
	s.gauge("odradek_share_lag", "Number of unfinished records in a share partition. The leader reports it from "+
		"the group's first fetch onward. /metrics has the broker's sum.", b.lag, labels...)
	s.sample(prometheus.GaugeValue, "odradek_share_oldest_unfinished_seconds", "Age in seconds of a share "+
		"partition's oldest unfinished record, by its timestamp. 0 if there is none. /metrics has the broker's "+
		"maximum.", float64(b.oldestMs)/1e3, labels...)
	s.gauge("odradek_share_window_full", "1 if share.partition.max.record.locks keeps a share partition from "+
		"delivering waiting records, otherwise 0. /metrics has the broker's sum.", b.full, labels...)
	s.gauge("odradek_share_dead_letters_blocked", "1 if the broker cannot write a share partition's dead letters "+
		"and keeps retrying, otherwise 0. /metrics has the broker's sum.", b.blocked, labels...)
}
