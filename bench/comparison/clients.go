package comparison

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"odradek/bench/driver"
	"odradek/bench/measure"
	"odradek/bench/target"
)

// producer is the running program of a client.
type producer struct {
	*driver.Process
	warm map[*Cell]bool
}

// producer returns the program of a client, and starts it if necessary.
func (a *Arena) producer(client string) (*producer, error) {
	if p := a.producers[client]; p != nil && !p.Closed() {
		return p, nil
	}
	records, program := filepath.Join(a.Dir, "records"), filepath.Join(a.Producers, client)
	if err := driver.WriteRecords(records, a.Plan.Seed); err != nil {
		return nil, err
	}
	cmd := exec.Command(program, records)
	if client == java {
		cmd = target.KafkaTool(context.Background(), a.Classpath+":"+program, "JavaProducer", records)
	}
	process, err := driver.Start(cmd)
	if err != nil {
		return nil, err
	}
	if a.producers == nil {
		a.producers = map[string]*producer{}
	}
	a.producers[client] = &producer{process, map[*Cell]bool{}}
	return a.producers[client], nil
}

func (a *Arena) hasProducer(client string) error {
	if _, err := os.Stat(filepath.Join(a.Producers, client)); err != nil {
		return Unable{"the " + client + " producer is missing; build it with scripts/bench-producers"}
	}
	return nil
}

// produceWithClient measures a cell's ClientLoad.
func produceWithClient(ctx context.Context, a *Arena, c *Cell, e Entrant) (Values, error) {
	if _, err := a.on(ctx, c.team(e)); err != nil { // the warm-up may restart the program
		return nil, err
	}
	p, err := a.producer(c.Client.Client)
	if err == nil {
		err = a.warmProducer(ctx, p, c, e)
	}
	if err != nil {
		return nil, err
	}
	values, err := a.runJob(ctx, p, c, e)
	if err != nil || e.Flushed || !a.waitsForDisk(c) {
		return values, err
	}
	// The forced write-back could slow down acknowledgements, so their rate comes from a job without it.
	unsynced := *c
	unsynced.Questions = nil
	burst, err := a.runJob(ctx, p, &unsynced, e)
	values["records_rate"] = speed(burst)
	return values, err
}

func (a *Arena) runJob(ctx context.Context, p *producer, c *Cell, e Entrant) (Values, error) {
	return a.staged(ctx, c, e, c.Client.Partitions, nil, func(s *stage) (Values, error) {
		a.awaitPageReporting(ctx, c)
		before, err := s.broker.Usage()
		if err != nil {
			return nil, err
		}
		defer beside(func() { a.profiled(s.broker, c, e, a.length(c)) })()
		steal, untilOnDisk := measure.WatchSteal(), a.startWriteBack(c, e)
		r, err := p.Produce(a.job(c, e, s))
		after, errUsage := s.broker.Usage()
		values := Values{"records_rate": r.Rate, "stolen": 100 * steal.Stolen()}
		if err := errors.Join(err, errUsage, untilOnDisk(r.Records, values)); err != nil {
			return nil, err
		}
		values["cpu_per_gb"] = after.Sub(before).CPU.Seconds() / (float64(r.Records) * driver.RecordBytes / 1e9)
		return percentiles(r.Latency, "ack", values), nil
	})
}

func (a *Arena) job(c *Cell, e Entrant, s *stage) driver.Job {
	job := c.Client.Job
	job.Address, job.Topic, job.Warmup, job.Length = s.addresses[0], s.topic, a.Plan.Warmup, a.length(c)
	if job.Records > 0 && !a.warming {
		job.Warmup, job.Length = 0, toolMax
	}
	if c.Client.TLS {
		job.Address, job.CA = a.teams[c.team(e)].tlsAddress, a.certificate()
	}
	return job
}

// The Java producer is warm for a cell when its JIT compilers use less than producerJIT during a job of one second.
const (
	producerJIT      = 100 * time.Millisecond
	producerWarmJobs = 20
)

// warmProducer repeats a cell's job before its first measurement, so that no broker gets a slower client.
func (a *Arena) warmProducer(ctx context.Context, p *producer, c *Cell, e Entrant) error {
	if c.Client.Client != java || p.warm[c] || a.warming {
		return nil
	}
	p.warm[c] = true
	pids := []int{p.PID()}
	defer measure.ReadJITThreads(pids).Prioritize()()
	for range min(producerWarmJobs, int(a.Plan.Warm.Seconds())) {
		before := measure.ReadJITThreads(pids)
		if _, err := a.rehearse(ctx, c, e, time.Second); err != nil {
			return err
		}
		if measure.ReadJITThreads(pids).Since(before) < producerJIT {
			return nil
		}
	}
	fmt.Fprintf(a.Says, "%s: the Java producer was still compiling at the end of its warm-up\n", c.Name)
	return nil
}
