package metrics

import "odradek/core/producer"

// producers exports the size of the state that deduplicates batches.
func (s *scrape) producers() {
	p := &s.upkept.Producers
	s.gauge("odradek_producer_ids",
		"Number of producer IDs that this broker remembers. A producer counts once for each partition.",
		int64(p.Entries))
	s.gauge("odradek_producer_state_bytes", "Memory in bytes that this broker uses for the state of producers.",
		int64(p.Entries)*producer.EntryBytes)
	s.gauge("odradek_producer_state_limit_bytes",
		"Limit in bytes on the memory for the state of producers. Above half of it, the broker evicts idle producers.",
		int64(p.MaxEntries)*producer.EntryBytes)
	s.counter("odradek_producer_ids_evicted_total",
		"Idle producer IDs that partitions forgot before producer.id.expiration.ms, to free memory.", p.Evicted)
	s.counter("odradek_producer_batches_delayed_total",
		"Batches of new producers that got a retriable error because the memory for producer state was full.",
		p.Delayed)
}
