package moves

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/balance"
	"odradek/internal/testkit/nodes"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// threeBrokers starts a cluster of three brokers. Topics a and b have one partition each, on broker 1.
func threeBrokers(t *testing.T) *Mover {
	client := nodes.Client(t, nodes.Start(t, 3))
	nodes.Fill(t, client, "a", 1)
	nodes.Fill(t, client, "b", 1)
	return &Mover{Admin: client.Admin()}
}

func startMove(t *testing.T, m *Mover, topic string, throttle int64, to ...int32) *Change {
	t.Helper()
	s := must(m.Survey(t.Context()))
	c := must(s.Given(&File{Partitions: []Entry{{Topic: topic, Partition: new(int32), Replicas: to}}}))
	if err := m.Apply(t.Context(), s, c, throttle); err != nil {
		t.Fatal(err)
	}
	return c
}

// wantThrottles waits until exactly the given throttles are set.
func wantThrottles(t *testing.T, m *Mover, want string) {
	t.Helper()
	nodes.Await(t, func() string {
		var got []string
		for _, b := range must(m.Survey(t.Context())).Brokers {
			if b.rate(leaderRate)+b.rate(followerRate) > 0 {
				got = append(got, fmt.Sprintf("%d=%d/%d", b.ID, b.rate(leaderRate), b.rate(followerRate)))
			}
		}
		lists := must(m.Admin.TopicValues(t.Context(), []string{"a", "b"}, leaderList, followerList))
		for _, topic := range []string{"a", "b"} {
			got = append(got, topic+"="+lists[topic][leaderList]+"/"+lists[topic][followerList])
		}
		if text := strings.ReplaceAll(strings.Join(got, " "), "2147483647", "M"); text != want {
			return fmt.Sprintf("throttles are %s, want %s", text, want)
		}
		return ""
	})
}

// Wait surveys the brokers again as soon as the controller lists none of its own moves.
func TestStillMovesIgnoresOtherChanges(t *testing.T) {
	m := threeBrokers(t)
	slow := startMove(t, m, "a", 1000, 2)
	other := must(must(m.Survey(t.Context())).Given(&File{Partitions: []Entry{
		{Topic: "b", Partition: new(int32), Replicas: []int32{3}}}}))
	if !m.stillMoves(t.Context(), slow) || m.stillMoves(t.Context(), other) {
		t.Error("stillMoves must be true for topic a and false for topic b")
	}
}

// Throttles stay while they are needed and are then removed. Throttles set by other tools are never changed.
func TestThrottles(t *testing.T) {
	m, ctx := threeBrokers(t), t.Context()
	var notes []string
	m.Note = func(text string) { notes = append(notes, text) }
	if err := errors.Join(
		m.Admin.AlterConfigs(ctx, clientlib.BrokerResource(3), false,
			clientlib.ConfigChange{Name: leaderRate, Value: "5000000"}),
		m.Admin.AlterConfigs(ctx, clientlib.TopicResource("b"), false,
			clientlib.ConfigChange{Name: leaderList, Value: "*"},
			clientlib.ConfigChange{Name: followerList, Value: "7:1"})); err != nil {
		t.Fatal(err)
	}
	wantThrottles(t, m, "3=5000000/0 a=/ b=*/7:1")
	startMove(t, m, "a", 20_000, 2)
	second := startMove(t, m, "b", 20_000, 3)
	wantThrottles(t, m, "1=20747/20747 2=20747/20747 3=5000000/20747 a=0:1,0:M/0:2,0:M b=*/7:1,0:3,0:M")
	if len(notes) != 1 || !strings.Contains(notes[0], "broker 3 keeps its existing "+leaderRate) {
		t.Errorf("notes: %q", notes)
	}
	if done := must(m.Cancel(ctx, must(m.Survey(ctx)), partition{Topic: "a"})); len(done) != 1 ||
		!must(m.RemoveThrottles(ctx)) {
		t.Fatalf("cancelled: %v", done)
	}
	wantThrottles(t, m, "1=20747/20747 2=20747/20747 3=5000000/20747 a=/ b=*/7:1,0:3,0:M")
	if err := errors.Join(m.Throttle(ctx, must(m.Survey(ctx)), 1<<30),
		m.Wait(ctx, second, func([]Progress) {})); err != nil {
		t.Fatal(err)
	}
	wantThrottles(t, m, "3=5000000/0 a=/ b=*/7:1")
	if on := must(m.Survey(ctx)).On(3); !slices.Equal(on, []partition{{Topic: "b"}}) {
		t.Errorf("broker 3 has %v", on)
	}
}

// Applying the undo of a running move cancels it, and new partitions go to the least loaded brokers.
func TestUndoAndGrow(t *testing.T) {
	m, ctx := threeBrokers(t), t.Context()
	startMove(t, m, "a", 20_000, 2)
	nodes.Await(t, func() string { return map[int]string{0: "nothing moves"}[len(must(m.Survey(ctx)).Moving)] })
	if err := m.Wait(ctx, startMove(t, m, "a", 0, 1), func([]Progress) {}); err != nil {
		t.Fatal(err)
	}
	wantThrottles(t, m, "a=/ b=/")
	if err := m.Grow(ctx, "a", 5); err != nil {
		t.Fatal(err)
	}
	nodes.Await(t, func() string {
		s := must(m.Survey(ctx))
		return strings.TrimPrefix(fmt.Sprint(len(s.On(1)), len(s.On(2)), len(s.On(3))), "2 2 2")
	})
}

// movingSurvey returns a survey in which t-0 moves from brokers 1 and 2 to brokers 2 and 3. Broker 3 has copied the
// given number of bytes.
func movingSurvey(at time.Duration, copied int64, change func(*Survey)) *Survey {
	s := &Survey{At: time.Unix(0, 0).Add(at), Topics: []clientlib.Topic{{Name: "t", Partitions: []clientlib.Partition{
		{Leader: 1, Replicas: []int32{2, 3, 1}, ISR: []int32{1, 2}}}}},
		Moving: []clientlib.Reassignment{{TopicPartition: partition{Topic: "t"}, Replicas: []int32{2, 3, 1},
			Adding: []int32{3}, Removing: []int32{1}}}}
	for id, bytes := range []int64{1000, 1000, copied} {
		b := Broker{Dirs: []clientlib.LogDir{{Broker: int32(id + 1), Path: "/d", FreeBytes: 1 << 40,
			TotalBytes: 1 << 41,
			Replicas:   []clientlib.Replica{{Topic: "t", Bytes: bytes}}}}}
		b.ID = int32(id + 1)
		s.Brokers = append(s.Brokers, b)
	}
	change(s)
	s.index(nil)
	return s
}

func TestProgressWaitsFor(t *testing.T) {
	rate := "2048"
	for want, change := range map[string]func(*Survey){
		"false ":                             func(*Survey) {},
		"true broker 3 is fenced, for 4 min": func(s *Survey) { s.Brokers[2].Fenced = true },
		"true broker 3 is not registered":    func(s *Survey) { s.Brokers = s.Brokers[:2] },
		"true broker 1 is not responding":    func(s *Survey) { s.Brokers[0].Silent = errors.New("late") },
		"true broker 3 is out of disk space: in /d 0 bytes of 2.0 TiB are free (100 % used)": func(s *Survey) {
			s.Brokers[2].Dirs[0].FreeBytes = 0
		},
		"true no leader: the data is on brokers 2 and 1": func(s *Survey) { s.Topics[0].Partitions[0].Leader = -1 },
		"false broker 2 to join the ISR": func(s *Survey) {
			s.Topics[0].Partitions[0].ISR = []int32{1, 3}
		},
		"false the throttle of broker 1, 2.0 KiB/s": func(s *Survey) {
			s.Brokers[0].configs = map[string]clientlib.ConfigEntry{leaderRate: {Value: &rate}}
		},
	} {
		var w Watcher
		w.addSample(movingSurvey(0, 100, change))
		j := analyzer{Survey: movingSurvey(2*time.Second, 300, change), received: map[int32]int64{},
			quorum: clientlib.Quorum{Leader: 1,
				Voters: []clientlib.QuorumReplica{{ID: 1, LastFetch: 250_000}, {ID: 3, LastFetch: 1}}}}
		j.then, j.now = w.addSample(j.Survey)
		p := j.all()[0]
		if got := fmt.Sprint(p.Blocked, " ", p.WaitsFor); got != want {
			t.Errorf("%s, want %s", got, want)
		}
		if want == "false " && (p.Left != 700 || p.Rate != 100 || p.Seconds != 8) {
			t.Errorf("%+v", p)
		}
	}
}

// The planner sees a moving partition with its target replicas, and the undo plan restores those.
func TestPlanningWithMoveInProgress(t *testing.T) {
	s := movingSurvey(0, 100, func(*Survey) {})
	if p := s.Cluster().Partitions[0]; !slices.Equal(p.Replicas, []int32{2, 3}) || !p.Unsettled || p.Bytes != 1000 {
		t.Errorf("%+v", p)
	}
	c := must((&Drain{Brokers: []int32{1}}).Plan(t.Context(), nil, s))
	if len(c.Moves) > 0 || len(c.Joined) != 1 {
		t.Errorf("draining a broker whose replica is already moving away: %+v", c)
	}
	c = &Change{Dirs: []balance.DirMove{{Stored: balance.Stored{Topic: "t", Dir: "/d"}, Broker: 3, To: "/e"}}}
	if got := fmt.Sprint(c.File(s).Partitions[0].LogDirs, c.Undo(s).Partitions[0].LogDirs); got != "[any /e] [any /d]" {
		t.Error(got)
	}
}

func TestInvalidPlanFiles(t *testing.T) {
	s := movingSurvey(0, 100, func(*Survey) {})
	entry := func(rest string) string { return `{"partitions":[{"topic":"t","partition":0,` + rest + `}]}` }
	for text, want := range map[string]string{
		"": "the file is empty", "{\n\"version\": 1,\n]": "line 2: invalid JSON", "[]": "cannot be an array",
		`{"topics":[]}`:                              `"partitions" is missing`,
		`{"version":2,"partitions":[]}`:              "version 2",
		`{"partitions":[{"topic":"t"}]}`:             `"partitions[0].partition" is missing`,
		entry(`"replicas":["1"]`):                    `"partitions[0].replicas[0]" cannot be a string`,
		entry(`"replicas":[4294967297]`):             "in the range of int32",
		entry(`"replicas":[]`):                       `line 1: field "partitions[0].replicas" is empty`,
		entry(`"replicas":[1],"log_dirs":["a","b"]`): "1 replicas but 2 log_dirs",
		entry(`"replicas":[1],"log_dirs":["/x"]`):    "cannot find log directory /x on broker 1, which has /d",
		entry(`"replicas":[1,3],"from":[1,2]`):       "out of date",
	} {
		f, err := ReadFile(text)
		if err == nil {
			_, err = s.Given(f)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func TestReadThrottle(t *testing.T) {
	for typed, want := range map[string]int64{
		"50MB": 50 << 20, " 50 mib/s ": 50 << 20, `"1.5G"`: 3 << 29, "1000000": 1e6, "": 0, "0": 0, "OFF": 0,
		"50": -1, "-5MB": -1, "50Mbit": -1, "NaN": -1, "inf": -1, "1e30": -1, "MB": -1, "1,5MB": -1,
	} {
		if got, err := ReadThrottle(typed); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: %d, %v", typed, got, err)
		}
	}
}

func TestThrottleIgnoresDepartedBroker(t *testing.T) {
	m := threeBrokers(t)
	s := must(m.Survey(t.Context()))
	s.Brokers = append(s.Brokers, Broker{Registered: clientlib.Registered{Broker: clientlib.Broker{ID: 9}}})
	if err := m.throttle(t.Context(), s, &throttles{dirBrokers: []int32{1, 9}}, 1<<20); err != nil {
		t.Fatal(err)
	}
	if m.wentOffline(t.Context(), 1) {
		t.Error("wentOffline is true for running broker 1, so its errors would be ignored")
	}
}

func TestDrainReportsFollowUpPlans(t *testing.T) {
	m, later := threeBrokers(t), ""
	d := &Drain{Brokers: []int32{1}, Planned: func(s *Survey, c *Change) error {
		for _, e := range c.Undo(s).Partitions {
			later += fmt.Sprint(e.Topic, e.Replicas)
		}
		return nil
	}}
	stuck, err := d.Follow(t.Context(), m, startMove(t, m, "a", 0, 2), 0, func([]Progress) {})
	if err != nil || len(stuck) > 0 || later != "b[1]" {
		t.Errorf("%v; stuck: %v; the undo of later plans: %q", err, stuck, later)
	}
}
