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
	"odradek/clientlib/units"
	"odradek/node/runtime/trouble"
)

// Progress is how far a move has come.
type Progress struct {
	clientlib.TopicPartition
	From, To       []int32 // the brokers that it leaves, and comes to
	FromDir, ToDir string  // of a move between the directories of one broker
	Left           int64   // bytes
	Rate           int64   // bytes that are copied in a second; -1: not known yet
	Seconds        int64   // until it ends; -1: nobody knows
	WaitsFor       string  // nothing: it goes as fast as it can
	Blocked        bool    // it does not end unless something else changes
}

// Watcher tells how moves get on, for who looks again and again. It may be used by any number of
// goroutines.
type Watcher struct {
	mu      sync.Mutex
	samples []sample // the oldest first
}

// sample is what copies had at a time.
type sample struct {
	at     time.Time
	copies map[copyOf]amount
}

type copyOf struct {
	replica
	inside bool
}

// amount is what a copy has, and lacks.
type amount struct{ has, lacks int64 }

// rateWindow is over how long a rate is taken, if there are looks that old: throttled copies come
// in bursts. Older looks are of another visit.
const rateWindow = 15 * time.Second

// note enters a survey, and returns the oldest sample that it is compared with.
func (w *Watcher) note(s *Survey) (then, now sample) {
	now = sample{s.At, map[copyOf]amount{}}
	for _, r := range s.Moving {
		for _, id := range r.Adding {
			has := s.current[replica{r.TopicPartition, id}].bytes
			lacks := max(0, s.toCopy(r.TopicPartition)-has)
			if p := s.parts[r.TopicPartition]; p != nil && slices.Contains(p.ISR, id) {
				lacks = 0 // compaction makes replicas differ
			}
			now.copies[copyOf{replica{r.TopicPartition, id}, false}] = amount{has, lacks}
		}
	}
	for r, at := range s.future { // any order: each by itself
		now.copies[copyOf{r, true}] = amount{at.bytes, max(0, s.current[r].bytes-at.bytes)}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.samples = slices.DeleteFunc(w.samples, func(old sample) bool { return now.at.Sub(old.at) > rateWindow })
	if n := len(w.samples); n == 0 || now.at.Sub(w.samples[n-1].at) >= time.Second {
		w.samples = append(w.samples, now)
	}
	return w.samples[0], now
}

// Progress has a line for each move of a survey: those that are blocked first.
func (w *Watcher) Progress(ctx context.Context, m *Mover, s *Survey) []Progress {
	then, now := w.note(s)
	j := judge{Survey: s, then: then, now: now, taking: map[int32]int64{}}
	if slices.ContainsFunc(s.Brokers, func(b Broker) bool { return b.Fenced }) && len(s.Moving) > 0 {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		j.quorum, _ = m.Admin.Quorum(ctx) // it knows since when; without it that is not said
	}
	return j.all()
}

// judge finds out who waits for whom.
type judge struct {
	*Survey
	then, now sample
	quorum    clientlib.Quorum
	taking    map[int32]int64 // bytes that brokers have copied between the samples
}

func (j *judge) all() (out []Progress) {
	for c, is := range j.now.copies { // any order: a sum
		if was, ok := j.then.copies[c]; ok && !c.inside {
			j.taking[c.broker] += max(0, is.has-was.has)
		}
	}
	for i := range j.Moving {
		r := &j.Moving[i]
		p := j.measure(Progress{TopicPartition: r.TopicPartition, From: r.Removing, To: r.Adding}, false)
		if p.WaitsFor = j.obstacle(r); p.WaitsFor != "" {
			p.Blocked, p.Seconds = true, -1
		} else {
			p.WaitsFor = j.brake(r, &p)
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

// futures are the replicas that move between directories, in order.
func (s *Survey) futures() []replica {
	return slices.SortedFunc(maps.Keys(s.future), func(a, b replica) int {
		return cmp.Or(byName(a.partition, b.partition), cmp.Compare(a.broker, b.broker))
	})
}

func (j *judge) measure(p Progress, inside bool) Progress {
	p.Rate, p.Seconds = -1, -1
	var copied, gained int64
	took := j.now.at.Sub(j.then.at).Seconds()
	for _, id := range p.To {
		c := copyOf{replica{p.TopicPartition, id}, inside}
		is := j.now.copies[c]
		was, seen := j.then.copies[c]
		if !seen {
			took = 0
		}
		p.Left, copied, gained = p.Left+is.lacks, copied+max(0, is.has-was.has), gained+was.lacks-is.lacks
	}
	if took > 0 {
		p.Rate = int64(float64(copied) / took)
	}
	if took > 0 && gained > 0 { // producers go on, so that less is gained than is copied
		p.Seconds = int64(float64(p.Left)*took/float64(gained)) + 1
	}
	return p
}

// obstacle says why a move cannot end; nothing: it can.
func (j *judge) obstacle(r *clientlib.Reassignment) string {
	p := j.parts[r.TopicPartition]
	switch {
	case p == nil:
		return ""
	case p.Leader < 0:
		return "no leader: the data is on " + trouble.Brokers(r.Former())
	}
	waited := without(r.Adding, p.ISR)
	if len(waited) == 0 { // too few of those that stay are in sync
		waited = without(r.Target(), p.ISR)
	}
	for _, id := range append(waited, p.Leader) {
		if why := j.ails(replica{r.TopicPartition, id}, p); why != "" {
			return fmt.Sprintf("broker %d %s", id, why)
		}
	}
	return ""
}

// ails says what keeps a broker from having a replica; nothing: nobody knows of anything.
func (j *judge) ails(r replica, p *clientlib.Partition) string {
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
	at, there := j.current[r]
	if !there && b.Cordoned() {
		return "is cordoned and has not created the replica"
	}
	for _, d := range b.Dirs {
		dir := trouble.Directory{Path: d.Path, Free: d.FreeBytes, Total: d.TotalBytes}
		if t, ill := dir.Trouble(); ill && t.Urgency == trouble.Now && d.Path == at.dir && r.broker != p.Leader {
			return fmt.Sprintf("is out of disk space: in %s %s", d.Path, dir.Room())
		}
	}
	if slices.Contains(p.ISR, r.broker) {
		return ""
	}
	return j.storeObstacle(r)
}

// since says for how long the controller has not heard of a broker.
func (j *judge) since(id int32) string {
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

// brake says what slows a move down that gets on.
func (j *judge) brake(r *clientlib.Reassignment, progress *Progress) string {
	p := j.parts[r.TopicPartition]
	if p == nil {
		return ""
	}
	copying := without(r.Adding, p.ISR)
	if behind := without(r.Target(), p.ISR); len(copying) == 0 && len(behind) > 0 {
		return trouble.Brokers(behind) + " to join the ISR"
	}
	for _, id := range copying {
		if progress.Rate == 0 && progress.Left > 0 && j.taking[id] > 0 {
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

// Sum says in a sentence what moves.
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
