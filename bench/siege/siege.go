// Package siege measures how hostile clients affect well-behaved ones. It compares produce latency on an undisturbed
// broker with the latency among idle connections and connections that send malformed or abusive requests. Start reading
// at Measure.
package siege

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/bench/steady"
	"odradek/bench/target"
)

// Plan holds the parameters of the benchmark.
type Plan struct {
	Idle    int           // number of idle connections
	Enemies int           // number of hostile connections
	Kinds   []Enemy       // kinds of hostile connection, assigned round-robin
	Pause   time.Duration // delay between two attacks of a hostile connection
	Every   time.Duration // interval between two records of the well-behaved clients
	Rounds  int           // repetitions of a baseline phase followed by an attack phase
	Length  time.Duration // duration of each phase
}

// Result holds the measurements of all repetitions.
type Result struct {
	Alone, Besieged steady.Produces
	Idle, Most      int64   // resident bytes with the idle connections, and at the peak
	CPU             float64 // CPU seconds per second during the attack
	Acts            float64 // attacks per second
	Late            int64   // attacks that got neither a response nor a close in time
	Logged          int     // lines that the broker logged
}

const (
	goodTopic = "good" // topic of the well-behaved clients
	badTopic  = "bad"
	// settleTime lets the hostile connections start before the measurement does.
	settleTime  = 300 * time.Millisecond
	callTimeout = time.Minute
)

// Measure alternates baseline and attack phases on one broker.
func Measure(ctx context.Context, b target.Broker, p *Plan) (r Result, err error) {
	if _, err = b.Bootstrap(ctx); err != nil {
		return r, err
	}
	if err := create(b.Address()); err != nil {
		return r, err
	}
	if _, err := steady.Produce(ctx, b.Address(), goodTopic, p.Every, steady.For(p.Length)); err != nil { // warm-up
		return r, err
	}
	for range p.Rounds {
		baseline, err := steady.Produce(ctx, b.Address(), goodTopic, p.Every, steady.For(p.Length))
		if err == nil {
			r.Alone.Merge(baseline)
			err = r.measureAttack(ctx, b, p)
		}
		if err != nil {
			return r, err
		}
	}
	r.CPU, r.Acts = r.CPU/float64(p.Rounds), r.Acts/float64(p.Rounds)
	_, r.Most = measure.Memory(b.Process())
	r.Logged = b.Logged()
	return r, nil
}

func create(address string) error {
	conn, err := kafka.Dial(address, callTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	for _, topic := range []string{goodTopic, badTopic} {
		if err := conn.CreateTopic(topic, 1, 1, nil); err != nil {
			return err
		}
		if _, err := conn.Leaders(topic, 1); err != nil {
			return err
		}
	}
	return nil
}

// measureAttack runs one attack phase.
func (r *Result) measureAttack(ctx context.Context, b target.Broker, p *Plan) error {
	idle, err := openIdle(b.Address(), p.Idle)
	defer func() {
		for _, c := range idle {
			c.Close()
		}
	}()
	if err != nil {
		return err
	}
	if r.Idle == 0 { // Measure only once, because an earlier attack would inflate the value.
		r.Idle, _ = measure.Memory(b.Process())
	}
	var end atomic.Bool
	var acts, late atomic.Int64
	errs := make([]error, p.Enemies)
	var all sync.WaitGroup
	for i := range p.Enemies {
		all.Go(func() {
			rng := rand.New(rand.NewPCG(1, uint64(i)))
			errs[i] = p.Kinds[i%len(p.Kinds)].attack(b.Address(), p.Pause, rng, &end, &acts, &late)
		})
	}
	time.Sleep(settleTime)
	acts.Store(0)
	before, err1 := b.Usage()
	start := time.Now()
	underAttack, err2 := steady.Produce(ctx, b.Address(), goodTopic, p.Every, steady.For(p.Length))
	took := time.Since(start).Seconds()
	after, err3 := b.Usage()
	r.Acts += float64(acts.Load()) / took
	r.CPU += after.Sub(before).CPU.Seconds() / took
	end.Store(true)
	all.Wait()
	r.Late += late.Load()
	if err := errors.Join(append(errs, err1, err2, err3)...); err != nil {
		return err
	}
	r.Besieged.Merge(underAttack)
	return nil
}

// openIdle opens connections that send nothing.
func openIdle(address string, count int) (conns []net.Conn, err error) {
	for range count {
		c, err := net.Dial("tcp", address)
		if err != nil {
			return conns, fmt.Errorf("idle connection %d: %w", len(conns), err)
		}
		conns = append(conns, c)
	}
	return conns, nil
}
