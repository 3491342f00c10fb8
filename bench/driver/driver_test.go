package driver

import (
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestProduceMeasuresOnlyItsWindow(t *testing.T) {
	p, err := Start(exec.Command("sh", "-c", `echo done version 1
		for job in 1 2; do
			read line
			printf '0 900000\n1000000 1001000\n1499000 1500000\ndone 93\n'
		done
		read line; echo broken >&2; exit 1`))
	if err != nil || p.Greeting != "version 1" {
		t.Fatal(p, err)
	}
	defer p.Close()
	job := Job{Warmup: time.Second, Length: 2 * time.Second}
	for records, want := range map[int64]float64{0: 31, 93: 124} { // the record limit ends the window early
		job.Records = records
		r, err := p.Produce(job)
		if err != nil || r.Records != 93 || r.Rate != want || r.Latency.Count() != 2 || r.Latency.Max() > 2e6 {
			t.Errorf("limit %d: got %+v and the error %v, want the rate %v", records, r, err, want)
		}
	}
	if _, err := p.Produce(job); err == nil || !strings.Contains(err.Error(), "broken") || !p.Closed() {
		t.Errorf("a program that exits gives the error %v", err)
	}
}
