package planner

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// silent omits the log of decisions.
type silent struct{ *testing.T }

func (silent) Logf(string, ...any) {}

// forEachSubset runs a test for each nonempty set of nodes, in clusters of three and of five nodes.
func forEachSubset(t *testing.T, test func(r *run, nodes []int32)) {
	for _, size := range []int32{3, 5} {
		for bits := 1; bits < 1<<size; bits++ {
			nodes := slices.DeleteFunc(ids(0, size), func(id int32) bool { return bits&(1<<id) == 0 })
			t.Run(fmt.Sprint(nodes, "of", size), func(t *testing.T) {
				r := &run{newModel(size), silent{t}, func(least, _ int) int { return least }}
				for first := range int(size) {
					r.createPartition(first, 3, 2)
				}
				test(r, nodes)
			})
		}
	}
}

// settle runs the operator and the cluster until both have had time for all their steps.
func (r *run) settle() (d Decision) {
	for range 100 {
		d = r.reconcile(false, false)
		r.tick()
	}
	return d
}

func (r *run) updated() []int32 {
	return r.nodesWhere(func(_ int32, n *node) bool { return n.hasPod && n.template == r.template })
}

func TestBrokenUpdateReachesOnePod(t *testing.T) {
	for _, broken := range []template{{crashes: true}, {neverReady: true}, {flaps: true}} {
		forEachSubset(t, func(r *run, exiting []int32) {
			r.update(broken)
			for len(r.showsBreakage()) == 0 {
				if len(r.updated()) == 0 {
					r.reconcile(false, false)
				}
				r.tick()
			}
			for _, id := range exiting {
				n := &r.nodes[id]
				n.phase, n.exited, n.unstable = stopped, true, true
			}
			r.desired++
			d := r.settle()
			r.require(len(r.updated()) == 1 && r.hasQuorum(), "the pods %v have the update %+v", r.updated(), broken)
			r.require(strings.Contains(d.Message, "roll back"), "the status is %q", d.Message)
			r.template = r.proven
			r.requireConvergence()
		})
	}
}

func TestUpdateEndsCrashLoops(t *testing.T) {
	forEachSubset(t, func(r *run, crashing []int32) {
		for _, id := range crashing {
			r.nodes[id].phase, r.nodes[id].crashLoop = stopped, true
		}
		r.update(template{})
		r.requireConvergence()
	})
}

func TestRollbackDoesNotWaitForOtherFailures(t *testing.T) {
	forEachSubset(t, func(r *run, crashing []int32) {
		for _, id := range crashing {
			r.nodes[id].phase, r.nodes[id].crashLoop = stopped, true
		}
		r.nodes[2].phase, r.nodes[2].template = stopped, template{number: 1, crashes: true}
		d := r.settle()
		r.require(r.nodes[2].template == r.template, "the broken pod remains: %s", d.Message)
	})
}

func TestScaleUpDoesNotWaitForFullDisks(t *testing.T) {
	for _, stuckMove := range []bool{false, true} {
		forEachSubset(t, func(r *run, full []int32) {
			for _, id := range full {
				r.fillDisk(id)
			}
			if stuckMove {
				other := []int32{(full[0] + 1) % r.replicas}
				r.partitions = append(r.partitions, &partition{replicas: other, isr: other, target: full[:1]})
			}
			d := r.settle()
			r.require(strings.Contains(d.Message, "its disk is full"), "the status is %q", d.Message)
			r.desired++
			d = r.settle()
			r.require(r.holdsReplicas(r.desired-1), "the new broker is empty: %s", d.Message)
		})
	}
}

// TestUpdateReachesFullDisks covers an update that frees space, such as a shorter retention.
func TestUpdateReachesFullDisks(t *testing.T) {
	forEachSubset(t, func(r *run, full []int32) {
		for _, id := range full {
			r.fillDisk(id)
		}
		r.update(template{})
		for range full {
			r.settle()
			for _, id := range r.updated() {
				r.nodes[id].full = false
			}
		}
		r.requireConvergence()
	})
}

func TestOnlyASingleUnreadyPodCanBeEvicted(t *testing.T) {
	forEachSubset(t, func(r *run, crashing []int32) {
		for _, id := range crashing {
			r.nodes[id].phase, r.nodes[id].crashLoop = stopped, true
		}
		d := r.settle()
		r.require(d.EvictUnready == (len(crashing) == 1), "got %+v", d)
	})
}

func TestRemovedPodsReturnDuringABrokenUpdate(t *testing.T) {
	m := newModel(5)
	m.update(template{crashes: true})
	m.nodes[2].template, m.nodes[2].phase = m.template, stopped
	m.replicas, m.desired = 4, 6 // kubectl scale has removed pod 4
	if a := Next(m.state(false)).Action; a.Kind != Resize || a.Replicas != 5 {
		t.Errorf("got %+v, want five pods", a)
	}
}
