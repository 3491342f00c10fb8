// Package differ compares the responses of Odradek and Apache Kafka to random requests.
package differ

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"odradek/internal/e2e/brokers"
)

// common is the configuration of both: what decides answers, and what would change something behind the sequence's back.
var common = map[string]string{
	"num.partitions":                   fmt.Sprint(defaultPartitions),
	"log.retention.check.interval.ms":  "86400000",
	"socket.request.max.bytes":         "4194304",
	"group.initial.rebalance.delay.ms": "0",
	"min.insync.replicas":              "1", // Kafka stores it even if it is not set
}

// kafkaOnly keeps Kafka's own threads from doing something in between.
var kafkaOnly = map[string]string{"log.cleaner.enable": "false", "log.initial.task.delay.ms": "86400000", "broker.session.timeout.ms": "120000"}

// differ runs one sequence. It reports whether every difference is explained.
func differ(binary, classpath, dir string, seed uint64, requests, most int,
	texts, verbose, rights, share bool) (bool, error) {
	settings, again := brokerSettings(rights), fmt.Sprintf("scripts/differ %s --seed %d", binary, seed)
	if share {
		maps.Copy(settings, shareSettings)
		rules, again = shareRules, again+" --share"
	}
	kafka, ours, end, err := brokers.StartBoth(binary, classpath, dir, settings, kafkaOnly)
	defer end()
	if err != nil {
		return false, err
	}
	r := &run{kafka: newSide("Kafka", kafka), ours: newSide("ours", ours), verbose: verbose,
		report: newReport(again)}
	defer r.kafka.link.close()
	defer r.ours.link.close()
	if rights {
		rules = append(rules, aclRules...)
		r.kafka.link.user, r.ours.link.user = testUser, testUser
	}
	if r.gen, err = r.begin(seed); err != nil {
		return false, err
	}
	if rights {
		for _, s := range []*side{r.kafka, r.ours} {
			if err := s.createACLs(seed); err != nil {
				return false, err
			}
		}
		if err := r.kafka.settle(); err != nil {
			return false, err
		}
	}
	if r.gen.sharing = share; share {
		if err := errors.Join(r.kafka.awaitShareCoordinators(), r.ours.awaitShareCoordinators()); err != nil {
			return false, err
		}
	}
	began := time.Now()
	for i := 0; i < requests && r.report.unexplained < most; i++ {
		if err := r.step(i); err != nil {
			r.report.print(os.Stdout, false)
			return false, err
		}
	}
	ok := r.report.print(os.Stdout, requests >= 2000)
	if texts {
		for _, pair := range slices.Sorted(maps.Keys(r.report.texts)) {
			fmt.Printf("%5d %s\n", r.report.texts[pair], pair)
		}
	}
	fmt.Printf("seed %d, %d requests in %ds\n", seed, r.report.requests, int(time.Since(began).Seconds()))
	return ok, nil
}

func newSide(name string, b *brokers.Broker) *side {
	return &side{name: name, link: link{address: b.Address, timeout: replyTimeout}, ids: newIDs()}
}

// begin prepares both sides, and returns the generator of their sequence.
func (r *run) begin(seed uint64) (*generator, error) {
	if err := r.kafka.prepare(true); err != nil {
		return nil, err
	}
	if err := r.ours.prepare(false); err != nil {
		return nil, err
	}
	kafka, err := r.kafka.served()
	if err != nil {
		return nil, err
	}
	ours, err := r.ours.served()
	if err != nil {
		return nil, err
	}
	both := map[int16]versions{}
	for k, a := range kafka { // any order: keys are independent
		if b, ok := ours[k]; ok && max(a.low, b.low) <= min(a.high, b.high) {
			both[k] = versions{max(a.low, b.low), min(a.high, b.high)}
		}
	}
	return newGenerator(seed, both, time.Now().UnixMilli()), nil
}
