package moves

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/units"
	"odradek/core/errcode"
)

// A throttle is Kafka's: a rate of a broker, and a list of replicas of a topic. Those that are set
// here carry a mark, so that any later command can take them away, and leaves other people's alone.
const (
	leaderRate   = "leader.replication.throttled.rate"
	followerRate = "follower.replication.throttled.rate"
	dirRate      = "replica.alter.log.dirs.io.max.bytes.per.second"
	leaderList   = "leader.replication.throttled.replicas"
	followerList = "follower.replication.throttled.replicas"
	everything   = "*"

	// rateMark are the last three digits of a rate of ours.
	rateMark = 747
	// listMark is a broker that there is not. A partition that names it has its entries from us.
	listMark = math.MaxInt32
	// valueMost is how long the value of a configuration may be.
	valueMost = math.MaxInt16
)

// leastThrottle is the lowest rate that is set: a lower one is a unit that was forgotten.
const leastThrottle = 10 << 10

// ReadThrottle reads bytes a second as people type them. Nothing, 0 and off are none.
func ReadThrottle(typed string) (int64, error) {
	if text := strings.ToLower(strings.TrimSpace(typed)); text == "" || text == "off" {
		return 0, nil
	}
	if err := units.CheckRate(typed); err != nil {
		return 0, fmt.Errorf("throttle %q is invalid: %w", typed, err)
	}
	rate, ok := units.Rate(typed)
	if !ok || rate > 0 && rate < leastThrottle {
		return 0, fmt.Errorf("throttle %q is invalid: expected off, or at least 10KB in bytes per second, such as 50MB",
			typed)
	}
	return rate, nil
}

// rate is what a broker is throttled to; 0: it is not.
func (b *Broker) rate(key string) int64 {
	if n, _ := strconv.ParseInt(b.value(key), 10, 64); n > 0 && n < math.MaxInt64 {
		return n
	}
	return 0
}

// set reports whether a rate is set for this very broker, and whether by us.
func (b *Broker) set(key string) (set, ours bool) {
	set = b.configs[key].Source == "DYNAMIC_BROKER_CONFIG" && b.rate(key) > 0
	return set, set && (b.rate(key)%1000 == rateMark || b.rate(key)%1000 == wildcardMark)
}

// throttles are what is to be slowed down.
type throttles struct {
	copies []clientlib.Reassignment
	inside []int32 // brokers that copy between their directories
	mark   int64   // the last three digits of the rates; 0 until throttle has chosen them
}

// throttle slows copies down to a rate for each broker. Rates of ours that are there already are
// changed, too: a broker has one for all its copies.
func (m *Mover) throttle(ctx context.Context, s *Survey, what *throttles, rate int64) error {
	lists, wildcards, err := m.listChanges(ctx, what.copies)
	if err != nil {
		return err
	}
	if what.mark == 0 {
		what.mark = m.markFor(ctx, s, wildcards)
	}
	// Rates first: their mark identifies a "*" in the lists as ours.
	if err := m.setRates(ctx, s, what, rate-rate%1000+what.mark); err != nil {
		return err
	}
	return but(m.Admin.AlterTopics(ctx, lists), errcode.UnknownTopicOrPartition)
}

// setRates sets a rate on each broker that takes part in a copy.
func (m *Mover) setRates(ctx context.Context, s *Survey, what *throttles, rate int64) error {
	keys := map[int32][]string{}
	for _, id := range what.inside {
		keys[id] = []string{dirRate}
	}
	for _, r := range what.copies {
		for _, id := range r.Replicas {
			if !slices.Contains(keys[id], leaderRate) {
				keys[id] = append(keys[id], leaderRate, followerRate)
			}
		}
	}
	var failed []error
	for i := range s.Brokers {
		b := &s.Brokers[i]
		var changes []clientlib.ConfigChange
		for _, key := range keys[b.ID] {
			if set, ours := b.set(key); set && !ours {
				m.note("broker %d keeps its existing %s of %s/s: to remove it, run odradek config alter --broker %d "+
					"--delete %s",
					b.ID, key, units.Size(b.rate(key)), b.ID, key)
				continue
			}
			changes = append(changes, clientlib.ConfigChange{Name: key, Value: fmt.Sprint(rate)})
		}
		if len(changes) > 0 && !b.Away() {
			err := m.Admin.AlterConfigs(ctx, clientlib.BrokerResource(b.ID), false, changes...)
			if err != nil && !m.hasLeft(ctx, b.ID) {
				failed = append(failed, err)
			}
		}
	}
	return errors.Join(failed...)
}

// hasLeft reports whether a broker has gone away since the survey. It is passed over like one that
// was away then: the other end of each copy keeps the rate.
func (m *Mover) hasLeft(ctx context.Context, id int32) bool {
	brokers, err := m.registered(ctx)
	if err != nil {
		return false
	}
	at := slices.IndexFunc(brokers, func(b clientlib.Registered) bool { return b.ID == id })
	if at < 0 {
		return true
	}
	b := m.describe(ctx, brokers[at])
	return b.Away() && ctx.Err() == nil
}

// underWay is all that a survey has seen copied.
func (s *Survey) underWay() (all throttles) {
	for _, r := range s.Moving {
		if len(r.Adding) > 0 {
			all.copies = append(all.copies, r)
		}
	}
	for r := range s.future { // any order: brokers are looked up in it
		all.inside = append(all.inside, r.broker)
	}
	return all
}

// Throttle gives all that moves now another rate for each broker; 0: no throttle of ours.
func (m *Mover) Throttle(ctx context.Context, s *Survey, rate int64) error {
	if rate > 0 {
		return m.throttle(ctx, s, new(s.underWay()), rate)
	}
	_, err := m.untie(ctx, s, throttles{})
	return err
}

// Throttled is the lowest rate of ours that a broker has; 0: none has one.
func (s *Survey) Throttled() (lowest int64) {
	for i := range s.Brokers {
		for _, key := range []string{leaderRate, followerRate, dirRate} {
			if _, ours := s.Brokers[i].set(key); ours && (lowest == 0 || s.Brokers[i].rate(key) < lowest) {
				lowest = s.Brokers[i].rate(key)
			}
		}
	}
	return lowest
}

// HasThrottle reports whether a broker has a rate of ours for copies between brokers.
func (m *Mover) HasThrottle(ctx context.Context, id int32) bool {
	entries, _ := m.Admin.Configs(ctx, clientlib.BrokerResource(id), followerRate) // who may not know has set none
	return slices.ContainsFunc(entries, func(e clientlib.ConfigEntry) bool {
		_, ours := (&Broker{configs: map[string]clientlib.ConfigEntry{e.Name: e}}).set(followerRate)
		return ours
	})
}

// Tidy takes those throttles of ours away whose moves are over, and reports whether there were any.
// Rates stay as long as anything moves, whoever has begun that.
func (m *Mover) Tidy(ctx context.Context) (bool, error) {
	s, err := m.Look(ctx)
	if err != nil {
		return false, err
	}
	return m.untie(ctx, s, s.underWay())
}

// beginPatience is how long a command may take from its throttles to its moves.
const beginPatience = 2 * time.Second

// HasLeftovers reports whether throttles of ours have no move. If so it has waited a moment: they may
// be those of another command, whose moves are about to begin.
func (m *Mover) HasLeftovers(ctx context.Context, s *Survey) bool {
	needed := s.underWay()
	left := len(m.staleLists(ctx, s, needed)) > 0
	for i := range s.Brokers {
		left = left || len(staleRates(&s.Brokers[i], needed)) > 0
	}
	if left {
		select {
		case <-ctx.Done():
		case <-time.After(beginPatience):
		}
	}
	return left
}

// staleRates are the changes that take our rates from a broker.
func staleRates(b *Broker, needed throttles) (gone []clientlib.ConfigChange) {
	for _, key := range []string{leaderRate, followerRate, dirRate} {
		used := key == dirRate && slices.Contains(needed.inside, b.ID) || key != dirRate && len(needed.copies) > 0
		if _, ours := b.set(key); ours && !used {
			gone = append(gone, clientlib.ConfigChange{Name: key, Op: clientlib.ConfigDelete})
		}
	}
	return gone
}

// untie takes our throttles away but for those that something needs.
func (m *Mover) untie(ctx context.Context, s *Survey, needed throttles) (bool, error) {
	changes := m.staleLists(ctx, s, needed)
	removed := len(changes) > 0
	failed := []error{but(m.Admin.AlterTopics(ctx, changes), errcode.UnknownTopicOrPartition)}
	if failed[0] != nil && s.ownsWildcards() {
		return removed, failed[0] // the next attempt needs the mark of the rates
	}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if gone := staleRates(b, needed); len(gone) > 0 {
			removed = true
			failed = append(failed, m.Admin.AlterConfigs(ctx, clientlib.BrokerResource(b.ID), false, gone...))
		}
	}
	return removed, errors.Join(failed...)
}

// staleLists are the changes that take our entries out of the lists of topics.
func (m *Mover) staleLists(ctx context.Context, s *Survey, needed throttles) map[string][]clientlib.ConfigChange {
	var topics []string
	for i := range s.Topics {
		topics = append(topics, s.Topics[i].Name)
	}
	moving := map[partition]bool{}
	for _, r := range needed.copies {
		moving[r.TopicPartition] = true
	}
	has, _ := m.Admin.TopicValues(ctx, topics, leaderList, followerList) // who may not read one has set nothing in it
	changes, wildcards := map[string][]clientlib.ConfigChange{}, s.staleWildcards(needed)
	for topic, values := range has { // any order: each by itself
		for _, key := range []string{leaderList, followerList} {
			all := items(values[key])
			stale := staleEntries(all, func(n int32) bool { return moving[partition{Topic: topic, Partition: n}] })
			if wildcards[topic] && values[key] == everything {
				stale = all
			}
			change := clientlib.ConfigChange{Name: key, Op: clientlib.ConfigSubtract, Value: strings.Join(stale, ",")}
			if len(stale) == len(all) {
				change.Op = clientlib.ConfigDelete // an empty list would stay in the topic's description
			}
			if len(stale) > 0 {
				changes[topic] = append(changes[topic], change)
			}
		}
	}
	return changes
}

// staleEntries are those of marked partitions that do not move.
func staleEntries(all []string, moves func(partition int32) bool) (stale []string) {
	marked := map[string]bool{}
	for _, entry := range all {
		number, broker, _ := strings.Cut(entry, ":")
		if n, err := strconv.ParseInt(number, 10, 32); err == nil && broker == strconv.Itoa(listMark) {
			marked[number] = !moves(int32(n))
		}
	}
	for _, entry := range all {
		if number, _, _ := strings.Cut(entry, ":"); marked[number] {
			stale = append(stale, entry)
		}
	}
	return stale
}
