// Package streamsapp simulates a Kafka Streams application at the level of the protocol. Its threads are the members of
// a streams group: they run and revoke tasks and commit offsets, but process no records. Start reading at New.
package streamsapp

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/group/streamsgroup"
	"odradek/sim/cluster"
	"odradek/sim/oracle/streamscheck"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

const groupID = "app"

// New returns the workload.
func New(w *workload.Driver) workload.Workload {
	return &application{driver: w, options: &w.Opt.Streams}
}

type application struct {
	workload.Defaults
	driver   *workload.Driver
	options  *scenario.StreamsOptions
	check    *streamscheck.Checker // nil unless the application runs
	topology *kmsg.StreamsGroupHeartbeatRequestTopology
	tasks    []int32 // number of tasks in each subtopology
	operator *operator
	threads  []*thread
	restarts []int // restarts of each process; each gives it a new process ID
	started  int   // number of threads started
}

func sourceTopic(subtopology int) string      { return fmt.Sprint("input", subtopology) }
func repartitionTopic(subtopology int) string { return fmt.Sprint("app-repartition", subtopology) }

// input returns a topic that has a partition for each task of a subtopology.
func (a *application) input(subtopology int) string {
	if a.options.Subtopologies[subtopology].Partitions > 0 {
		return sourceTopic(subtopology)
	}
	return repartitionTopic(subtopology)
}

// buildTopology builds the application's topology. It copartitions each repartition topic with the source topic of the
// subtopology that reads it, if there is one.
func (a *application) buildTopology() {
	subs := make([]kmsg.StreamsGroupHeartbeatRequestTopologySubtopology, len(a.options.Subtopologies))
	internal := func(name string) []kmsg.TopicInfo {
		return []kmsg.TopicInfo{{Topic: name, ReplicationFactor: int16(a.driver.Opt.BrokerCount())}}
	}
	for i, o := range a.options.Subtopologies {
		s, tasks := &subs[i], o.Partitions
		if s.SubtopologyID = fmt.Sprint(i); o.Stateful {
			s.StateChangelogTopics = internal(fmt.Sprint("app-changelog", i))
		}
		if o.Upstream >= 0 {
			s.RepartitionSourceTopics = internal(repartitionTopic(i))
			subs[o.Upstream].RepartitionSinkTopics = append(subs[o.Upstream].RepartitionSinkTopics, repartitionTopic(i))
		}
		if tasks == 0 {
			tasks = a.tasks[o.Upstream]
		} else if s.SourceTopics = []string{sourceTopic(i)}; o.Upstream >= 0 {
			s.CopartitionGroups = []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{
				{SourceTopics: []int16{0}, RepartitionSourceTopics: []int16{0}}}
		}
		a.tasks = append(a.tasks, tasks)
	}
	a.topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: subs}
}

func (a *application) Start() {
	if len(a.options.Threads) == 0 {
		return
	}
	a.buildTopology()
	a.check = streamscheck.New(a.driver.Findings(), groupID)
	a.driver.Groups.OnCommitted = a.check.Committed
	a.operator, a.restarts = a.startOperator(), make([]int, len(a.options.Threads))
	for process, n := range a.options.Threads {
		for range n {
			slot := len(a.threads)
			rng := scenario.Source(a.driver.Opt.Seed, scenario.ForStreams+3+scenario.Purpose(slot))
			a.threads = append(a.threads, a.startThread(slot, process, rng))
		}
	}
}

func (a *application) inFaultPhase() bool { return a.driver.Phase == cluster.PhaseSafety }

// Pending verifies that each task runs on exactly one member and has its standbys. It counts the tasks independently of
// the coordinator's code.
func (a *application) Pending() string {
	if a.check == nil {
		return ""
	}
	active, standbys, processes := map[streamsgroup.Task]int{}, map[streamsgroup.Task]int{}, map[string]bool{}
	for _, t := range a.threads {
		if t.epoch == 0 || t.epoch != a.threads[0].epoch {
			return fmt.Sprintf("%s lags behind its streams group (epoch %d, status %q)", t.ID, t.epoch, t.status)
		}
		for _, task := range t.Running.Active {
			active[task]++
		}
		for _, task := range t.Running.Standby {
			standbys[task]++
		}
		processes[t.processID] = true
	}
	for i, n := range a.tasks {
		want := 0
		if a.options.Subtopologies[i].Stateful {
			want = min(a.options.Standbys, len(processes)-1)
		}
		for p := range n {
			task := streamsgroup.Task{Subtopology: fmt.Sprint(i), Partition: p}
			if active[task] != 1 || standbys[task] != want {
				return fmt.Sprintf("streams task %v runs %d times and has %d of %d standbys (status %q)", task,
					active[task], standbys[task], want, a.threads[0].status)
			}
		}
	}
	return ""
}

func (a *application) Stop() {
	if a.check == nil {
		return
	}
	a.operator.proc.Kill()
	for _, t := range a.threads {
		t.proc.Kill()
	}
	rng := scenario.Source(a.driver.Opt.Seed, scenario.ForStreams+2)
	a.check.CheckCompaction(&rng)
	a.check = nil
}
