package comparison

// Aim is a numbered group of cells, which is one section of the report.
type Aim struct {
	Title string
	About string
}

// Aims are those of the race, the first of which is number 1.
var Aims = []Aim{
	{"Produce throughput",
		"Four connections produce to four partitions with acks=all, each with five requests in flight."},
	{"Broker CPU per GB", "The broker's CPU time for each GB that is produced or fetched."},
	{"Unbatched requests", "64 connections send one 1 KB record per request, each with one request in flight."},
	{"End-to-end latency",
		"The time from the scheduled send time of a 1 KB message until a consumer receives the message, at 10 000 " +
			"messages per second and with the OpenMessaging benchmark's load of 50 000."},
	{"Synchronous producers",
		"64 producers each wait for one 1 KB record at a time, on 1 and on 64 partitions. In two further " +
			"cases, one producer sends requests with one record for each of 100 or 1 000 partitions."},
	{"Memory, startup and recovery",
		"Resident memory, and the time from process start to the first acknowledged record, with an empty data " +
			"directory and after kill -9 with 1 000 partitions. These brokers are started for each run and are not " +
			"warmed up."},
	{"Catch-up reads",
		"Consumers read old records. The Java and librdkafka consumers have their default settings, and read from " +
			"the page cache or from the disk. The load generator reads from the page cache, and its baseline " +
			"sendfile is a plain sendfile loop over loopback in the same run."},
	{"Batch sizes and codecs", "Produce throughput for 100 B JSON records with 7 batch sizes and 5 codecs."},
	{"Three-broker cluster", "Three brokers run on one machine, with replication factor 3 and acks=all."},
	{"Third-party producers", "One producer sends 1 KB JSON records to six partitions. It has its default settings, " +
		"except for what the name of the load states. By default, franz-go compresses with Snappy, and librdkafka is " +
		"not idempotent."},
}
