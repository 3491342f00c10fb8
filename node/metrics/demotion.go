package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/controller/demotion"
)

// demotion exports the waits from which the controller detects a slow or stalled broker.
func (s *scrape) demotion(status *demotion.Status) {
	if status == nil {
		return
	}
	for _, d := range status.Report.Disks {
		s.sample(prometheus.GaugeValue, "odradek_disk_wait_seconds",
			"Longest wait in seconds for a write to a log directory in the last three seconds, including unfinished "+
				"ones.", float64(d.RecentMs)/1000, "directory", d.Path)
	}
	for _, l := range status.Report.Links {
		s.sample(prometheus.GaugeValue, "odradek_peer_wait_seconds",
			"Longest wait in seconds for another broker's response to a probe in the last three seconds, including "+
				"unfinished ones.", float64(l.RecentMs)/1000, "node", strconv.Itoa(int(l.To)))
	}
	s.gauge("odradek_demoted", "1 if the controller has demoted this broker as slow or stalled, otherwise 0.",
		flag(status.Demoted.Of(status.Self) || status.Withdrawn))
	s.gauge("odradek_io_overloaded", "1 if load makes this broker's disk or link slow, otherwise 0.",
		flag(status.Overload != nil && status.Overload.Broker == status.Self))
	s.gauge("odradek_maintenance", "1 if broker.demoted is set for this broker, otherwise 0.", flag(status.Maintenance))
}
