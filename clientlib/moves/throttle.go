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
	"odradek/core/errcode"
	"odradek/internal/base/units"
)

// A Kafka throttle consists of a rate on each broker and a list of replicas on each topic. This package marks the
// values that it sets, so that any later command can remove them without touching throttles that other tools have set.
const (
	leaderRate   = "leader.replication.throttled.rate"
	followerRate = "follower.replication.throttled.rate"
	dirRate      = "replica.alter.log.dirs.io.max.bytes.per.second"
	leaderList   = "leader.replication.throttled.replicas"
	followerList = "follower.replication.throttled.replicas"
	wildcard     = "*"

	// rateMark is the last three digits of every rate that this package sets.
	rateMark = 747
	// listMark is a broker ID that cannot exist. An entry with this ID marks a partition's list entries as set by this
	// package.
	listMark = math.MaxInt32
	// maxValueLength is the maximum length of a config value.
	maxValueLength = math.MaxInt16
)

// minThrottle is the lowest accepted rate. A lower value almost certainly lacks its unit.
const minThrottle = 10 << 10

// ReadThrottle parses a rate in bytes per second, such as 50MB. It returns 0 for "", "0" and "off".
func ReadThrottle(typed string) (int64, error) {
	if text := strings.ToLower(strings.TrimSpace(typed)); text == "" || text == "off" {
		return 0, nil
	}
	if err := units.CheckRate(typed); err != nil {
		return 0, fmt.Errorf("throttle %q is invalid: %w", typed, err)
	}
	rate, ok := units.Rate(typed)
	if !ok || rate > 0 && rate < minThrottle {
		return 0, fmt.Errorf("throttle %q is invalid: expected off, or at least 10KB in bytes per second, such as 50MB",
			typed)
	}
	return rate, nil
}

// rate returns the broker's throttle for a key, or 0 if there is none.
func (b *Broker) rate(key string) int64 {
	if n, _ := strconv.ParseInt(b.value(key), 10, 64); n > 0 && n < math.MaxInt64 {
		return n
	}
	return 0
}

// hasRate reports whether a rate is set for this specific broker, and whether this package set it.
func (b *Broker) hasRate(key string) (set, ours bool) {
	set = b.configs[key].Source == "DYNAMIC_BROKER_CONFIG" && b.rate(key) > 0
	return set, set && (b.rate(key)%1000 == rateMark || b.rate(key)%1000 == wildcardMark)
}

// throttles describes the copies to throttle.
type throttles struct {
	copies     []clientlib.Reassignment
	dirBrokers []int32 // brokers that copy between their own directories
	mark       int64   // the last three digits of the rates; 0 until throttle has chosen them
}

// throttle limits the given copies to a rate per broker. It also overwrites rates that this package set earlier,
// because a broker has one rate for all its copies.
func (m *Mover) throttle(ctx context.Context, s *Survey, copies *throttles, rate int64) error {
	lists, wildcards, err := m.listChanges(ctx, copies.copies)
	if err != nil {
		return err
	}
	if copies.mark == 0 {
		copies.mark = m.markFor(ctx, s, wildcards)
	}
	// Set the rates first, because their mark shows that this package set a "*" in the lists.
	if err := m.setRates(ctx, s, copies, rate-rate%1000+copies.mark); err != nil {
		return err
	}
	return withoutCodes(m.Admin.AlterTopics(ctx, lists), errcode.UnknownTopicOrPartition)
}

// setRates sets a rate on each broker that takes part in a copy.
func (m *Mover) setRates(ctx context.Context, s *Survey, copies *throttles, rate int64) error {
	keys := map[int32][]string{}
	for _, id := range copies.dirBrokers {
		keys[id] = []string{dirRate}
	}
	for _, r := range copies.copies {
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
			if set, ours := b.hasRate(key); set && !ours {
				m.note("broker %d keeps its existing %s of %s/s: to remove it, run odradek config alter --broker %d "+
					"--delete %s",
					b.ID, key, units.Size(b.rate(key)), b.ID, key)
				continue
			}
			changes = append(changes, clientlib.ConfigChange{Name: key, Value: fmt.Sprint(rate)})
		}
		if len(changes) > 0 && !b.Away() {
			err := m.Admin.AlterConfigs(ctx, clientlib.BrokerResource(b.ID), false, changes...)
			if err != nil && !m.wentOffline(ctx, b.ID) {
				failed = append(failed, err)
			}
		}
	}
	return errors.Join(failed...)
}

// wentOffline reports whether a broker has gone offline since the survey. Such a broker is skipped like one that was
// already offline, because the other end of each copy still enforces the rate.
func (m *Mover) wentOffline(ctx context.Context, id int32) bool {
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

// activeCopies returns all copies in progress in the survey.
func (s *Survey) activeCopies() (all throttles) {
	for _, r := range s.Moving {
		if len(r.Adding) > 0 {
			all.copies = append(all.copies, r)
		}
	}
	for r := range s.future { // any order: used as a set
		all.dirBrokers = append(all.dirBrokers, r.broker)
	}
	return all
}

// Throttle changes the per-broker rate of all moves in progress. A rate of 0 removes this package's throttles.
func (m *Mover) Throttle(ctx context.Context, s *Survey, rate int64) error {
	if rate > 0 {
		return m.throttle(ctx, s, new(s.activeCopies()), rate)
	}
	_, err := m.removeThrottles(ctx, s, throttles{})
	return err
}

// Throttled returns the lowest rate that this package has set on any broker, or 0 if there is none.
func (s *Survey) Throttled() (lowest int64) {
	for i := range s.Brokers {
		for _, key := range []string{leaderRate, followerRate, dirRate} {
			if _, ours := s.Brokers[i].hasRate(key); ours && (lowest == 0 || s.Brokers[i].rate(key) < lowest) {
				lowest = s.Brokers[i].rate(key)
			}
		}
	}
	return lowest
}

// HasThrottle reports whether this package has set a rate for copies between brokers on the given broker.
func (m *Mover) HasThrottle(ctx context.Context, id int32) bool {
	// Ignore the error: a user who may not read the rate cannot have set it.
	entries, _ := m.Admin.Configs(ctx, clientlib.BrokerResource(id), followerRate)
	return slices.ContainsFunc(entries, func(e clientlib.ConfigEntry) bool {
		_, ours := (&Broker{configs: map[string]clientlib.ConfigEntry{e.Name: e}}).hasRate(followerRate)
		return ours
	})
}

// RemoveThrottles removes this package's throttles for moves that have ended, and reports whether there were any. Rates
// stay while any move is in progress, regardless of who started it.
func (m *Mover) RemoveThrottles(ctx context.Context) (bool, error) {
	s, err := m.Survey(ctx)
	if err != nil {
		return false, err
	}
	return m.removeThrottles(ctx, s, s.activeCopies())
}

// startGrace is the time allowed for a command to start its moves after it has set their throttles.
const startGrace = 2 * time.Second

// HasLeftovers reports whether this package's throttles are set without a matching move. If so, it waits for a moment
// before it returns, because a concurrent command may be about to start those moves.
func (m *Mover) HasLeftovers(ctx context.Context, s *Survey) bool {
	needed := s.activeCopies()
	left := len(m.staleLists(ctx, s, needed)) > 0
	for i := range s.Brokers {
		left = left || len(staleRates(&s.Brokers[i], needed)) > 0
	}
	if left {
		select {
		case <-ctx.Done():
		case <-time.After(startGrace):
		}
	}
	return left
}

// staleRates returns the config changes that remove this package's unused rates from a broker.
func staleRates(b *Broker, needed throttles) (deletes []clientlib.ConfigChange) {
	for _, key := range []string{leaderRate, followerRate, dirRate} {
		used := key == dirRate && slices.Contains(needed.dirBrokers, b.ID) || key != dirRate && len(needed.copies) > 0
		if _, ours := b.hasRate(key); ours && !used {
			deletes = append(deletes, clientlib.ConfigChange{Name: key, Op: clientlib.ConfigDelete})
		}
	}
	return deletes
}

// removeThrottles removes this package's throttles, except for those in needed.
func (m *Mover) removeThrottles(ctx context.Context, s *Survey, needed throttles) (bool, error) {
	changes := m.staleLists(ctx, s, needed)
	removed := len(changes) > 0
	failed := []error{withoutCodes(m.Admin.AlterTopics(ctx, changes), errcode.UnknownTopicOrPartition)}
	if failed[0] != nil && s.ownsWildcards() {
		return removed, failed[0] // keep the rates, because the next attempt needs their mark
	}
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if deletes := staleRates(b, needed); len(deletes) > 0 {
			removed = true
			failed = append(failed, m.Admin.AlterConfigs(ctx, clientlib.BrokerResource(b.ID), false, deletes...))
		}
	}
	return removed, errors.Join(failed...)
}

// staleLists returns the config changes that remove this package's unused entries from the topics' replica lists.
func (m *Mover) staleLists(ctx context.Context, s *Survey, needed throttles) map[string][]clientlib.ConfigChange {
	var topics []string
	for i := range s.Topics {
		topics = append(topics, s.Topics[i].Name)
	}
	moving := map[partition]bool{}
	for _, r := range needed.copies {
		moving[r.TopicPartition] = true
	}
	// Ignore the error: a user who may not read a list cannot have set it.
	lists, _ := m.Admin.TopicValues(ctx, topics, leaderList, followerList)
	changes, wildcards := map[string][]clientlib.ConfigChange{}, s.staleWildcards(needed)
	for topic, values := range lists { // any order: independent
		for _, key := range []string{leaderList, followerList} {
			all := splitList(values[key])
			stale := staleEntries(all, func(n int32) bool { return moving[partition{Topic: topic, Partition: n}] })
			if wildcards[topic] && values[key] == wildcard {
				stale = all
			}
			change := clientlib.ConfigChange{Name: key, Op: clientlib.ConfigSubtract, Value: strings.Join(stale, ",")}
			if len(stale) == len(all) {
				change.Op = clientlib.ConfigDelete // an empty list would remain in the topic's description
			}
			if len(stale) > 0 {
				changes[topic] = append(changes[topic], change)
			}
		}
	}
	return changes
}

// staleEntries returns the entries of marked partitions that are not moving.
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
