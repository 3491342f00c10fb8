package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"odradek/disk/store"
	"odradek/internal/base/label"
)

func (s *scrape) syncTimes(byPath map[string]store.SyncTimes) {
	desc := prometheus.NewDesc("odradek_disk_fsync_seconds",
		"Duration in seconds of the syncs with which a log directory commits appends.", []string{"directory"}, nil)
	for path, times := range byPath { // any order: Prometheus sorts
		buckets, total := map[float64]uint64{}, uint64(0)
		for i, n := range times.Counts {
			total += uint64(n)
			if i < len(times.Counts)-1 {
				buckets[(store.FirstSyncBound << i).Seconds()] = total
			}
		}
		s.out <- label.Histogram(desc, total, times.Sum.Seconds(), buckets, path)
	}
}
