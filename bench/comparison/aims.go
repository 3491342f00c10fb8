package comparison

// Aim is one of the aims of the race, as tables head it.
type Aim struct {
	Title string
	Asked string
}

// Aims are those of the race, the first of which is number 1.
var Aims = []Aim{
	{"Produce throughput", "Targets for 1 KB records in 16 KB and 1 MB batches with acks=all: 2.5 times Kafka's " +
		"records per second with the same fsync setting, and at least Kafka's rate when only Odradek uses fsync. " +
		"Targets for 100 B records in 16 KB batches: 4 times Kafka's rate, and one million acknowledged records per " +
		"second."},
	{"Broker CPU per GB", "Targets: one fifth of Kafka's CPU time per GB produced, and one quarter per GB fetched."},
	{"Unbatched requests",
		"Target for 64 connections with one record per request: 6 times Kafka's requests per second."},
	{"End-to-end latency at 10 000 messages per second", "Targets for 1 KB messages: a p50 of at most 150 µs without " +
		"fsync, a p50 of at most twice the disk's fdatasync p50 with fsync, and one tenth of Kafka's p99.9."},
	{"Synchronous producers with fsync", "Targets for 64 synchronous producers on 1 and on 64 partitions: 20 times " +
		"the rate of Kafka with flush.messages=1, and a p99 of at most 2.5 times the disk's fdatasync p99. Requests " +
		"with one record for each of 1 000 partitions have no target and are compared with Kafka without fsync."},
	{"Memory, startup and recovery", "Memory targets: at most 20 MB when idle, 60 MB with 1 000 partitions and 80 MB " +
		"at 100 000 records per second. Targets for the time from process start to the first acknowledged record: 25 " +
		"ms with an empty directory, and 500 ms after kill -9 with a large amount of data in 1 000 partitions."},
	{"Catch-up reads", "Targets: 80 % of the sendfile throughput over loopback in the same run, and no payload above " +
		"the sendfile size threshold is copied through the broker's memory."},
	{"Batch sizes and codecs", "Targets for 7 batch sizes and 5 codecs: Odradek is at least as fast as Kafka in " +
		"every combination, and 2.5 times as fast at the median."},
	{"Three-broker cluster", "Target for three local brokers with replication factor 3 and acks=all: 3 times the " +
		"throughput of three Kafka brokers."},
}
