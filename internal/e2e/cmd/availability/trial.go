package availability

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

const (
	// trialPartitions gives each broker a leadership in each topic, also with five brokers in three racks.
	trialPartitions = 6
	// sharedFaultLength is about twice the window in which the controller detects slowness.
	sharedFaultLength = 20 * time.Second
)

var trialSettings = []string{"min.insync.replicas=2", "group.initial.rebalance.delay.ms=0",
	"offsets.topic.replication.factor=3", fmt.Sprint("offsets.topic.num.partitions=", trialPartitions),
	"transaction.state.log.replication.factor=3", "transaction.state.log.min.isr=2",
	fmt.Sprint("transaction.state.log.num.partitions=", trialPartitions)}

// trial is one fault in a cluster of its own.
type trial struct {
	cluster
	fault         fault
	timed         bool
	sick, healthy *node
}

func (t *trial) run(ctx context.Context) error {
	defer t.close()
	if err := t.setUp(ctx); err != nil {
		return err
	}
	during, endFault := context.WithCancel(ctx)
	defer endFault()
	began := time.Now()
	if err := t.fault.inject(during, &t.cluster, t.sick); err != nil {
		return err
	}
	var missed, err error
	switch {
	case t.kafka:
		_ = t.measureOutages(ctx, began, faultLimit) // Kafka has no target
		if err := t.failure(); err != nil {
			fmt.Println(" ", err)
		}
		return nil
	case t.fault.victim == allNodes:
		time.Sleep(sharedFaultLength)
	case t.timed:
		missed = t.measureOutages(ctx, began, t.fault.target)
		fallthrough
	default:
		err = errors.Join(t.awaitProgress(ctx, 3, workloads...), t.awaitDiagnosis(ctx))
	}
	endFault()
	if err == nil {
		err = t.awaitReturn(ctx)
	}
	if err == nil {
		err = t.verify(ctx)
	}
	return errors.Join(missed, err, t.checkDemotions())
}

func (t *trial) setUp(ctx context.Context) error {
	settings, interval := trialSettings, 100*time.Millisecond
	if !t.timed {
		settings, interval = slices.Concat(settings, patientSettings), 300*time.Millisecond
	}
	if err := t.start(ctx, t.fault.nodes, settings, t.fault.options...); err != nil {
		return err
	}
	for _, topic := range workloads {
		if err := t.createTopic(ctx, topic, trialPartitions); err != nil {
			return err
		}
	}
	if err := t.await(ctx, pollInterval, t.chooseVictim); err != nil {
		return err
	}
	for _, l := range t.libraries {
		group, groupErr := t.coordinatedBy(ctx, t.sick, l.name, t.admin.FindGroupCoordinators)
		id, idErr := t.coordinatedBy(ctx, t.sick, l.name, t.admin.FindTxnCoordinators)
		if err := errors.Join(groupErr, idErr); err != nil {
			return err
		}
		if err := t.startClient(l, trialPartitions, interval, group, id); err != nil {
			return err
		}
	}
	if err := errors.Join(t.moveToLastDirectory(ctx, t.sick), t.restoreLeaders(ctx)); err != nil {
		return err
	}
	if !t.timed {
		return t.awaitProgress(ctx, 3, workloads...)
	}
	if err := t.awaitNormal(ctx); err != nil {
		return err
	}
	active, err := brokers.Active(ctx, t.kgo)
	if err == nil && (int(active) == t.sick.ID) != (t.fault.victim == activeController) {
		err = errors.New("the active controller changed before the fault; repeat the check on an idle machine")
	}
	return errors.Join(err, t.checkInSync(ctx))
}

func (t *trial) chooseVictim(ctx context.Context) error {
	active, err := brokers.Active(ctx, t.kgo)
	if err != nil || active < 1 {
		return errors.Join(errors.New("there is no active controller"), err)
	}
	t.sick, t.healthy = t.nodes[active%3], t.nodes[active-1]
	if t.fault.victim == activeController {
		t.sick, t.healthy = t.healthy, t.sick
	}
	return nil
}

func (t *trial) health(ctx context.Context) (string, error) {
	return testcluster.Cluster{t.healthy.Node}.Command(ctx, "", "cluster", "health")
}

// awaitDiagnosis waits until health fails, and names the sick broker first.
func (t *trial) awaitDiagnosis(ctx context.Context) error {
	return t.await(ctx, time.Second, func(ctx context.Context) error {
		out, err := t.health(ctx)
		first, _, _ := strings.Cut(out, "\n")
		if err == nil || !strings.HasPrefix(first, fmt.Sprintf("broker %d ", t.sick.ID)) {
			return errors.Join(fmt.Errorf("health does not name broker %d first: %s", t.sick.ID, first), err)
		}
		fmt.Println("  health:", first)
		return nil
	})
}

// awaitReturn waits until the sick broker leads again, and serves the clients.
func (t *trial) awaitReturn(ctx context.Context) error {
	ended := time.Now()
	if err := t.restoreLeaders(ctx); err != nil {
		return fmt.Errorf("broker %d has not returned: %w", t.sick.ID, err)
	}
	err := t.await(ctx, time.Second, func(ctx context.Context) error {
		_, err := t.health(ctx)
		return err
	})
	if err != nil {
		return err
	}
	fmt.Printf("  healthy, with the preferred leaders, %.0f s after the fault ended\n", time.Since(ended).Seconds())
	return t.awaitProgress(ctx, 3, workloads...)
}

func (t *trial) verify(ctx context.Context) error {
	if err := t.stopClients(ctx); err != nil {
		return err
	}
	records, failed := 0, t.auditCommits(ctx)
	for _, topic := range []string{writes, transactions} {
		audits, err := t.auditTopic(ctx, topic, trialPartitions)
		failed = errors.Join(failed, err)
		for name, a := range audits {
			records += a.acknowledged
			failed = errors.Join(failed, a.verdict(name, topic))
		}
	}
	if failed == nil {
		fmt.Printf("  all %d acknowledged records are stored once and in order\n", records)
	}
	return failed
}

var demotedEvent = regexp.MustCompile(`[ =]demoted .*?\bbroker=(\d+).*`)

// checkDemotions fails if a controller has demoted a broker that had no fault of its own.
func (t *trial) checkDemotions() error {
	count := 0
	for _, n := range t.nodes {
		for _, event := range demotedEvent.FindAllStringSubmatch(n.Said(), -1) {
			if t.fault.victim == allNodes || t.timed && event[1] != fmt.Sprint(t.sick.ID) {
				return fmt.Errorf("%s has logged a wrong demotion: %s", n.Name, event[0][1:])
			}
			count++
		}
	}
	fmt.Println("  demotions:", count)
	return nil
}
