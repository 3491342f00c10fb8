package metrics

import (
	"math"
	"os"
	goruntime "runtime"
	"runtime/debug"
	"runtime/pprof"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/record"
	"odradek/node/buildinfo"
)

// node tells of the node as a whole.
func (s *scrape) node() {
	build := buildinfo.Get()
	s.gauge("odradek_build_info", "1: the release that runs.", 1, "version", build.Version, "revision", build.Revision, "goversion", build.Go)
	s.gauge("kafka_server_kafkaserver_brokerstate", "3: the node runs.", 3)
	s.replicas()
	var brokers, fenced, partitions, offline, elsewhere int64
	for b := range s.img.Brokers() {
		brokers++
		fenced += flag(b.Fenced)
	}
	for t := range s.img.Topics() {
		for _, p := range t.Partitions {
			partitions++
			offline += flag(p.Leader == record.NoNode)
			elsewhere += flag(len(p.Replicas) > 0 && p.Leader != p.Replicas[0])
		}
	}
	s.gauge("kafka_brokers", "Brokers that serve.", brokers-fenced)
	s.gauge("kafka_controller_kafkacontroller_activecontrollercount", "1: this node is the active controller.", flag(s.quorum.Active))
	s.gauge("kafka_controller_kafkacontroller_offlinepartitionscount", "Partitions without a leader.", offline)
	s.gauge("kafka_controller_kafkacontroller_preferredreplicaimbalancecount",
		"Partitions that another replica leads than the preferred one.", elsewhere)
	s.gauge("kafka_controller_kafkacontroller_globaltopiccount", "Topics.", int64(s.img.TopicCount()))
	s.gauge("kafka_controller_kafkacontroller_globalpartitioncount", "Partitions.", partitions)
	s.gauge("kafka_controller_kafkacontroller_activebrokercount", "Brokers that serve.", brokers-fenced)
	s.gauge("kafka_controller_kafkacontroller_fencedbrokercount", "Brokers that do not serve.", fenced)
	s.counter("kafka_controller_controllerstats_uncleanleaderelections_total", "Partitions that got a leader which may lack records.", s.source.UncleanElections())
	for name, n := range s.source.Connections() { // any order: Prometheus sorts
		s.gauge("kafka_server_socket_server_metrics_connection_count", "Open connections.", int64(n), "listener", name)
	}
	for name, end := range s.source.CertificateEnds() { // any order, likewise
		s.gauge("odradek_tls_certificate_expires_timestamp_seconds", "When the certificate of a listener ends.", end.Unix(), "listener", name)
	}
	logins, requests := s.source.Refusals()
	s.counter("odradek_authentication_failures_total", "Logins and TLS handshakes that were refused.", logins)
	s.counter("odradek_authorization_denied_total", "Requests of which ACLs refused something.", requests)
	f := s.source.FetchSessions()
	s.gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions", "Fetch sessions.", int64(f.Sessions))
	s.gauge("kafka_server_fetchsessioncache_numincrementalfetchpartitionscached", "Partitions of all fetch sessions.", int64(f.Partitions))
	s.counter("kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total", "Fetch sessions that gave way to others.", f.Evicted)
	s.process()
}

// replicas tells of the replicas of this node. What is wrong with a partition is told by its leader
// alone: boards add the nodes up.
func (s *scrape) replicas() {
	var leaders, failed, moving int64
	var sum partitionSeries
	for id, state := range s.states { // any order: sums
		leaders += flag(state.Leading)
		failed += flag(state.Failed)
		if t, ok := s.img.TopicByID(id.Topic); ok && int(id.Partition) < len(t.Partitions) {
			sum.add(s.series(t, int(id.Partition)))
			moving += flag(state.Leading && t.Partitions[id.Partition].Moving())
		}
	}
	s.gauge("kafka_server_replicamanager_partitioncount", "Replicas on this node.", int64(len(s.states)))
	s.gauge("kafka_server_replicamanager_leadercount", "Replicas that this node leads.", leaders)
	s.gauge("kafka_server_replicamanager_reassigningpartitions", "Partitions that this node leads, and that move.", moving)
	s.gauge("kafka_server_replicamanager_underreplicatedpartitions",
		"Partitions that this node leads with fewer in-sync replicas than replicas.", sum.underLed)
	s.gauge("kafka_server_replicamanager_underminisrpartitioncount",
		"Partitions that this node leads with fewer in-sync replicas than min.insync.replicas.", sum.underMin)
	s.gauge("kafka_server_replicamanager_atminisrpartitioncount",
		"Partitions that this node leads with as many in-sync replicas as min.insync.replicas.", sum.atMin)
	s.gauge("kafka_server_replicamanager_offlinereplicacount", "Replicas whose directory is given up.", failed)
	s.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Log directories that are given up.",
		int64(len(s.source.OfflineDirs())))
	s.counter("kafka_server_replicamanager_isrshrinks_total",
		"Times that a partition which this node leads lost in-sync replicas.", s.isr.Shrinks)
	s.counter("kafka_server_replicamanager_isrexpands_total",
		"Times that a partition which this node leads got in-sync replicas.", s.isr.Expands)
}

// process tells of the Go runtime under the names that dashboards have for the JVM's: the panels mean the same.
func (s *scrape) process() {
	var m goruntime.MemStats
	goruntime.ReadMemStats(&m)
	s.gauge("jvm_memory_used_bytes", "Memory of the garbage-collected heap, which is Go's.", int64(m.HeapInuse), "area", "heap")
	s.gauge("jvm_memory_used_bytes", "Memory of the garbage-collected heap, which is Go's.", int64(m.Sys-m.HeapSys), "area", "nonheap")
	most := debug.SetMemoryLimit(-1) // only asks
	if most == math.MaxInt64 {
		most = -1 // as the JVM has it
	}
	s.gauge("jvm_memory_max_bytes", "Memory above which garbage is collected all the time; -1: no bound.", most, "area",
		"heap")
	if p := pprof.Lookup("threadcreate"); p != nil {
		s.gauge("jvm_threads_current", "Threads of the process.", int64(p.Count()))
	}
	var gc debug.GCStats
	debug.ReadGCStats(&gc)
	s.counter("jvm_gc_collection_seconds_count", "Garbage collections, which are Go's.", gc.NumGC, "gc", "go")
	s.sample(prometheus.CounterValue, "jvm_gc_collection_seconds_sum", "Time that the process stood still for garbage collection.", gc.PauseTotal.Seconds(), "gc", "go")
}

// disks tells of the log directories.
func (s *scrape) disks() {
	dirtiest, last, uncleanable := int64(0), record.UnixMillis(0), int64(0)
	for id := range s.states { // any order: the greatest of each, and a sum
		dirtiest, last = max(dirtiest, s.states[id].Dirty), max(last, s.states[id].Compacted)
		uncleanable += flag(s.states[id].Uncleanable)
	}
	s.gauge("kafka_log_logcleanermanager_uncleanable_partitions_count", "Compacted logs that have waited for long to be compacted: the log says why, as not-compacted.", uncleanable)
	s.gauge("kafka_log_logcleanermanager_max_dirty_percent", "The part of the least compacted log that no cleaner has seen yet, in percent.", dirtiest/10_000)
	s.sample(prometheus.GaugeValue, "odradek_compaction_last_timestamp_seconds", "When a log was compacted last; 0: none was since the start.", float64(last)/1000)
	d := s.source.Stats()
	s.counter("odradek_disk_fsyncs_total", "System calls that made data durable.", d.Fsyncs)
	s.counter("odradek_disk_sync_rounds_total", "Rounds of the commit: each makes all that waits durable.", d.Rounds)
	for _, space := range s.source.Spaces() {
		s.gauge("odradek_storage_disk_free_bytes", "Free space of a log directory's file system.", space.Free, "directory", space.Path)
		s.gauge("odradek_storage_disk_total_bytes", "Size of a log directory's file system.", space.Total, "directory", space.Path)
	}
	if read, written, ok := diskBytes(); ok {
		s.gauge("kafka_server_kafkaserver_linux_disk_read_bytes", "Bytes that this process had read from disks.", read)
		s.gauge("kafka_server_kafkaserver_linux_disk_write_bytes", "Bytes that this process had written to disks.", written)
	}
}

// diskBytes reads what Kafka reads for the same metrics: /proc/self/io.
func diskBytes() (read, written int64, ok bool) {
	text, err := os.ReadFile("/proc/self/io")
	if err != nil {
		return 0, 0, false
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		n, _ := strconv.ParseInt(value, 10, 64)
		switch name {
		case "read_bytes":
			read = n
		case "write_bytes":
			written = n
		}
	}
	return read, written, true
}

// peers tells of the connections to other nodes.
func (s *scrape) peers() {
	for _, p := range s.source.Peers() {
		node := strconv.Itoa(int(p.Node))
		s.gauge("odradek_peer_up", "1: the other node was reached when it was last asked for something.", flag(p.Up), "node", node, "lane", p.Lane.String())
		s.counter("odradek_peer_lost_total", "Connections to the other node that broke or could not be made.", p.Lost, "node", node, "lane", p.Lane.String())
	}
}

// metadataLog tells of the quorum.
func (s *scrape) metadataLog() {
	q := s.quorum
	state := q.Role.String()
	if q.Observer {
		state = "observer"
	}
	s.gauge("kafka_server_raftmetrics_current_state", "1 at the state that this node has in the quorum.", 1, "current_state", state)
	s.gauge("kafka_server_raftmetrics_current_leader", "Leader of the quorum; -1: none.", int64(q.Leader))
	s.gauge("kafka_server_raftmetrics_current_vote", "Candidate that this node voted for in the epoch; -1: none.", int64(q.Voted))
	s.gauge("kafka_server_raftmetrics_current_epoch", "Epoch of the quorum.", int64(q.Epoch))
	s.gauge("kafka_server_raftmetrics_high_watermark", "First offset of the metadata log that is not committed.", int64(q.HighWatermark))
	s.gauge("kafka_server_raftmetrics_log_end_offset", "End of the metadata log.", int64(q.LogEnd))
	s.gauge("kafka_server_broker_metadata_metrics_last_applied_record_offset",
		"Last record of the metadata log that this node goes by.", int64(q.Applied))
}
