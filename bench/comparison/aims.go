package comparison

// Aim is one of the aims of the race, as tables head it.
type Aim struct {
	Title string
	Asked string
}

// Aims are those of the race, the first of which is number 1.
var Aims = []Aim{
	{"Produce throughput",
		"For 1 KB records in 16 KB and 1 MB batches with acks=all, the target is 2.5 times Kafka's records per " +
			"second when both brokers have the same fsync setting. When only Odradek uses fsync, the target is at " +
			"least Kafka's rate. For 100 B records in 16 KB batches, the targets are 4 times Kafka's rate, and one " +
			"million acknowledged records per second."},
	{"Broker CPU per GB",
		"The targets are that Odradek uses at most one fifth of Kafka's CPU time per GB produced, and at most one " +
			"quarter of Kafka's CPU time per GB fetched."},
	{"Unbatched requests",
		"For 64 connections that send one record per request, the target is 6 times Kafka's requests per second."},
	{"End-to-end latency at 10 000 messages per second",
		"For 1 KB messages, the target for p50 latency is at most 150 µs without fsync, and at most twice the " +
			"disk's p50 fdatasync time with fsync. The target for p99.9 latency is one tenth of Kafka's."},
	{"Synchronous producers with fsync",
		"For 64 synchronous producers on 1 and on 64 partitions, the targets are 20 times the rate of Kafka with " +
			"flush.messages=1, and a p99 latency of at most 2.5 times the disk's fdatasync p99. Requests with one " +
			"record for each of 1 000 partitions have no target and are compared with Kafka without fsync."},
	{"Memory, startup and recovery",
		"The memory targets are at most 20 MB when idle, 60 MB with 1 000 partitions and 80 MB at 100 000 records " +
			"per second. The target for the time from process start to the first acknowledged record is 25 ms with an " +
			"empty data directory, and 500 ms after kill -9 with a large amount of data in 1 000 partitions."},
	{"Catch-up reads",
		"The first target is that consumers read old records at 80 % of the throughput that a plain sendfile loop " +
			"reaches over loopback in the same run. The second target is that the broker sends every range of records " +
			"of 8 KiB or more with sendfile, without copying it through its own memory."},
	{"Batch sizes and codecs",
		"For 7 batch sizes and 5 codecs, the targets are that Odradek is at least as fast as Kafka in every " +
			"combination, and 2.5 times as fast at the median."},
	{"Three-broker cluster",
		"For three brokers on one machine with replication factor 3 and acks=all, the target is 3 times the " +
			"throughput of three Kafka brokers."},
}
