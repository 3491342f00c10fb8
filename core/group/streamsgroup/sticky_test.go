package streamsgroup

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// layoutWithTasks returns a ready layout whose even subtopologies are stateful.
func layoutWithTasks(tasks ...int32) *Layout {
	l := &Layout{}
	for i, n := range tasks {
		s := SizedSubtopology{Subtopology{ID: fmt.Sprint(i)}, n}
		if i%2 == 0 {
			s.Changelogs = topics("changelog")
		}
		l.Subtopologies = append(l.Subtopologies, s)
	}
	return l
}

func TestAssignPrefersState(t *testing.T) {
	a, b, c := Task{"0", 0}, Task{"0", 1}, Task{"0", 2}
	got := Assign(layoutWithTasks(3), []Member{
		{Process: "p", Offsets: []Offset{{a, 900}, {b, 900}, {c, 5}}},
		{Process: "q", Offsets: []Offset{{c, 70}}},
		{Process: "r", Previous: Assignment{Standby: Tasks{a, b}}},
		{Process: "s", Previous: Assignment{Active: Tasks{a}}},
	}, 0)
	for i, want := range []Tasks{nil, {c}, {b}, {a}} {
		if !got[i].Equal(Assignment{Active: want}) {
			t.Errorf("member %d gets %v, want %v", i, got[i], want)
		}
	}
}

// TestAssignWithRandomMembershipChanges checks the guarantees of Assign over random histories.
func TestAssignWithRandomMembershipChanges(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		l, standbys := layoutWithTasks(1+rng.Int32N(9), 1+rng.Int32N(9), 1+rng.Int32N(3)), rng.IntN(3)
		var members []Member
		for range 12 {
			joins := len(members) < 2 || rng.IntN(3) > 0
			if joins {
				members = append(members, Member{Process: fmt.Sprint(rng.IntN(4))})
			} else {
				members = members[1:]
			}
			targets := Assign(l, members, standbys)
			if why := checkAssignment(l, members, targets, standbys, joins); why != "" {
				t.Fatalf("seed %d: %s\nmembers %v\ntargets %v", seed, why, members, targets)
			}
			for i := range members {
				members[i].Previous = targets[i]
			}
		}
	}
}

func checkAssignment(l *Layout, members []Member, targets []Assignment, standbys int, joined bool) string {
	active, copies, held, processes := map[Task]int{}, map[Task]int{}, map[string]bool{}, map[string]bool{}
	least, most := MaxTasks, 0
	for i, m := range members {
		processes[m.Process] = true
		least, most = min(least, len(targets[i].Active)), max(most, len(targets[i].Active))
		for _, task := range targets[i].Active {
			active[task]++
		}
		for _, task := range append(targets[i].Active, targets[i].Standby...) {
			if copies[task]++; held[fmt.Sprint(m.Process, task)] {
				return fmt.Sprintf("process %s holds %v twice", m.Process, task)
			}
			held[fmt.Sprint(m.Process, task)] = true
		}
		if gained := targets[i].Active.Minus(m.Previous.Active); joined && i < len(members)-1 && len(gained) > 0 {
			return fmt.Sprintf("a join moves %v between the old members", gained)
		}
		if lost := m.Previous.Active.Minus(targets[i].Active); !joined && len(lost) > 0 {
			return fmt.Sprintf("a leave takes %v from another member", lost)
		}
	}
	for _, s := range l.Subtopologies {
		for p := range s.Tasks {
			task, want := Task{s.ID, p}, 1+len(s.Changelogs)*min(standbys, len(processes)-1)
			if active[task] != 1 || copies[task] != want {
				return fmt.Sprintf("%v has %d owners and %d of %d copies", task, active[task], copies[task], want)
			}
		}
	}
	if most > least+1 {
		return fmt.Sprintf("members have between %d and %d active tasks", least, most)
	}
	return ""
}
