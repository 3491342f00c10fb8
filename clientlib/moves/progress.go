package moves

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/internal/base/trouble"
	"odradek/internal/base/units"
)

// Progress is the state of one move.
type Progress struct {
	clientlib.TopicPartition
	From, To       []int32 // the source and destination brokers
	FromDir, ToDir string  // set for a move between the directories of one broker
	Left           int64   // remaining bytes
	Rate           int64   // bytes per second; -1 if not known yet
	Seconds        int64   // the estimated remaining time; -1 if unknown
	WaitsFor       string  // what limits the move; empty if it runs at full speed
	Blocked        bool    // it cannot complete without intervention
}

// Watcher computes the progress of moves from successive surveys. It is safe for concurrent use.
type Watcher struct {
	mu      sync.Mutex
	samples []sample // oldest first
}

// sample holds the sizes of all copies at one time.
type sample struct {
	at     time.Time
	copies map[copyKey]copyBytes
}

type copyKey struct {
	replica
	betweenDirs bool
}

// copyBytes holds the number of bytes that a copy already has, and the number that it still needs.
type copyBytes struct{ copied, remaining int64 }

// rateWindow is the interval over which rates are averaged, because throttled copies advance in bursts. Older samples
// are discarded.
const rateWindow = 15 * time.Second

// addSample records a survey. It returns the oldest sample in the window and the new one.
func (w *Watcher) addSample(s *Survey) (then, now sample) {
	now = sample{s.At, map[copyKey]copyBytes{}}
	for _, r := range s.Moving {
		for _, id := range r.Adding {
			has := s.current[replica{r.TopicPartition, id}].bytes
			lacks := max(0, s.toCopy(r.TopicPartition)-has)
			if p := s.parts[r.TopicPartition]; p != nil && slices.Contains(p.ISR, id) {
				lacks = 0 // compaction can make the sizes of in-sync replicas differ
			}
			now.copies[copyKey{replica{r.TopicPartition, id}, false}] = copyBytes{has, lacks}
		}
	}
	for r, at := range s.future { // any order: independent
		now.copies[copyKey{r, true}] = copyBytes{at.bytes, max(0, s.current[r].bytes-at.bytes)}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.samples = slices.DeleteFunc(w.samples, func(old sample) bool { return now.at.Sub(old.at) > rateWindow })
	if n := len(w.samples); n == 0 || now.at.Sub(w.samples[n-1].at) >= time.Second {
		w.samples = append(w.samples, now)
	}
	return w.samples[0], now
}

// Progress returns one entry for each move in a survey, with blocked moves first.
func (w *Watcher) Progress(ctx context.Context, m *Mover, s *Survey) []Progress {
	then, now := w.addSample(s)
	j := analyzer{Survey: s, then: then, now: now, received: map[int32]int64{}}
	if slices.ContainsFunc(s.Brokers, func(b Broker) bool { return b.Fenced }) && len(s.Moving) > 0 {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		j.quorum, _ = m.Admin.Quorum(ctx) // optional; shows how long a broker has been offline
	}
	return j.all()
}

// analyzer determines what each move is waiting for.
type analyzer struct {
	*Survey
	then, now sample
	quorum    clientlib.Quorum
	received  map[int32]int64 // bytes that each broker copied between the two samples
}

func (j *analyzer) all() (out []Progress) {
	for c, is := range j.now.copies { // any order: a sum
		if was, ok := j.then.copies[c]; ok && !c.betweenDirs {
			j.received[c.broker] += max(0, is.copied-was.copied)
		}
	}
	for i := range j.Moving {
		r := &j.Moving[i]
		p := j.measure(Progress{TopicPartition: r.TopicPartition, From: r.Removing, To: r.Adding}, false)
		if p.WaitsFor = j.obstacle(r); p.WaitsFor != "" {
			p.Blocked, p.Seconds = true, -1
		} else {
			p.WaitsFor = j.bottleneck(r, &p)
		}
		out = append(out, p)
	}
	for _, r := range j.futures() {
		p := j.measure(Progress{TopicPartition: r.partition, From: []int32{r.broker}, To: []int32{r.broker},
			FromDir: j.current[r].dir, ToDir: j.future[r].dir}, true)
		if rate := j.Broker(r.broker).rate(dirRate); rate > 0 {
			p.WaitsFor = throttleOf(r.broker, rate)
		}
		out = append(out, p)
	}
	slices.SortStableFunc(out, func(a, b Progress) int {
		return cmp.Compare(strconv.FormatBool(b.Blocked), strconv.FormatBool(a.Blocked))
	})
	return out
}

// futures returns the replicas that are moving between directories, sorted by partition and broker.
func (s *Survey) futures() []replica {
	return slices.SortedFunc(maps.Keys(s.future), func(a, b replica) int {
		return cmp.Or(comparePartitions(a.partition, b.partition), cmp.Compare(a.broker, b.broker))
	})
}

func (j *analyzer) measure(p Progress, inside bool) Progress {
	p.Rate, p.Seconds = -1, -1
	var copied, gained int64
	took := j.now.at.Sub(j.then.at).Seconds()
	for _, id := range p.To {
		c := copyKey{replica{p.TopicPartition, id}, inside}
		is := j.now.copies[c]
		was, seen := j.then.copies[c]
		if !seen {
			took = 0
		}
		p.Left, copied, gained = p.Left+is.remaining, copied+max(0, is.copied-was.copied),
			gained+was.remaining-is.remaining
	}
	if took > 0 {
		p.Rate = int64(float64(copied) / took)
	}
	if took > 0 && gained > 0 { // net progress, because producers keep writing
		p.Seconds = int64(float64(p.Left)*took/float64(gained)) + 1
	}
	return p
}

// obstacle returns why a move cannot complete, or "" if it can.
func (j *analyzer) obstacle(r *clientlib.Reassignment) string {
	p := j.parts[r.TopicPartition]
	switch {
	case p == nil:
		return ""
	case p.Leader < 0:
		return "no leader: the data is on " + trouble.Brokers(r.Former())
	}
	waited := without(r.Adding, p.ISR)
	if len(waited) == 0 { // too few of the remaining replicas are in sync
		waited = without(r.Target(), p.ISR)
	}
	for _, id := range append(waited, p.Leader) {
		if why := j.replicaProblem(replica{r.TopicPartition, id}, p); why != "" {
			return fmt.Sprintf("broker %d %s", id, why)
		}
	}
	return ""
}

// replicaProblem returns why a broker cannot host a replica, or "" if no problem is known.
func (j *analyzer) replicaProblem(r replica, p *clientlib.Partition) string {
	b := j.Broker(r.broker)
	switch {
	case b == nil:
		return "is not registered"
	case b.Fenced:
		return "is fenced" + j.since(r.broker)
	case b.Silent != nil:
		return "is not responding"
	case slices.Contains(p.Offline, r.broker):
		return "cannot use the replica's log directory"
	}
	at, exists := j.current[r]
	if !exists && b.Cordoned() {
		return "is cordoned and has not created the replica"
	}
	for _, d := range b.Dirs {
		dir := trouble.Directory{Path: d.Path, Free: d.FreeBytes, Total: d.TotalBytes}
		if t, unhealthy := dir.Trouble(); unhealthy && t.Urgency == trouble.Now && d.Path == at.dir &&
			r.broker != p.Leader {
			return fmt.Sprintf("is out of disk space: in %s %s", d.Path, dir.Room())
		}
	}
	if slices.Contains(p.ISR, r.broker) {
		return ""
	}
	return j.storeObstacle(r)
}

// since formats the time since the broker last fetched from the active controller.
func (j *analyzer) since(id int32) string {
	var leader, last int64
	for _, r := range slices.Concat(j.quorum.Voters, j.quorum.Observers) {
		if r.ID == j.quorum.Leader {
			leader = r.LastFetch
		}
		if r.ID == id {
			last = r.LastFetch
		}
	}
	if last <= 0 || leader-last < 1000 {
		return ""
	}
	return ", for " + units.Seconds(float64(leader-last)/1000)
}

// bottleneck returns what limits the speed of a move that is not blocked.
func (j *analyzer) bottleneck(r *clientlib.Reassignment, progress *Progress) string {
	p := j.parts[r.TopicPartition]
	if p == nil {
		return ""
	}
	copying := without(r.Adding, p.ISR)
	if behind := without(r.Target(), p.ISR); len(copying) == 0 && len(behind) > 0 {
		return trouble.Brokers(behind) + " to join the ISR"
	}
	for _, id := range copying {
		if progress.Rate == 0 && progress.Left > 0 && j.received[id] > 0 {
			return fmt.Sprintf("other partitions that broker %d is copying first", id)
		}
		if rate := j.Broker(id).rate(followerRate); rate > 0 {
			return throttleOf(id, rate)
		}
	}
	if rate := j.Broker(p.Leader).rate(leaderRate); rate > 0 && len(copying) > 0 {
		return throttleOf(p.Leader, rate)
	}
	return ""
}

func throttleOf(broker int32, rate int64) string {
	return fmt.Sprintf("the throttle of broker %d, %s/s", broker, units.Size(rate))
}

// Sum summarizes the moves in one sentence.
func Sum(list []Progress) string {
	var left, rate int64
	blocked := 0
	for _, p := range list {
		if left, rate = left+p.Left, rate+max(p.Rate, 0); p.Blocked {
			blocked++
		}
	}
	text := fmt.Sprintf("%s in progress, %s left", trouble.Plural(len(list), "reassignment"), units.Size(left))
	if rate > 0 {
		text += fmt.Sprintf(" at %s/s", units.Size(rate))
	}
	switch {
	case blocked > 0:
		text += fmt.Sprintf("; %d blocked", blocked)
	case rate > 0:
		text += ": about " + units.Seconds(float64(left/rate+1))
	}
	return text
}
