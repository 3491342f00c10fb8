package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// admin creates, alters and deletes topics at the active controller, which it finds by trying one voter after another.
type admin struct {
	pacing
	w       *Driver
	name    string
	opt     *scenario.AdminOptions
	rng     prng.Source
	levels  prng.Source
	line    *Line
	actor   cluster.ActorID
	armed   Time // of the evWake that is coming; 0: none
	at      int  // the voter that it asks
	left    int
	creates bool              // the request in flight creates a topic
	topic   int               // that the request in flight is about
	exists  [adminTopics]bool // as far as it knows
	done    int               // requests that were carried out since faults stopped
}

// adminTopics is how many names each has.
const adminTopics = 4

func newAdmin(w *Driver, id int32) *admin {
	a := &admin{w: w, name: fmt.Sprintf("a%d", id), opt: &w.Opt.Admins[id],
		rng:    scenario.Source(w.Opt.Seed, scenario.ForAdmin+scenario.Purpose(id)),
		levels: scenario.Source(w.Opt.Seed, scenario.ForLevels+scenario.Purpose(id))}
	a.actor, a.left = w.AddActor(a), a.opt.Requests
	a.line = &Line{W: w, C: a, Name: a.name, Talk: a, Patient: a.opt.Patience, to: a.address}
	a.poke()
	return a
}

func (a *admin) topicName(i int) string { return fmt.Sprintf("%s.%d", a.name, i) }

func (a *admin) address() string {
	voters := a.w.Voters()
	return voters[a.at%len(voters)].Address(true)
}

func (a *admin) random() *prng.Source { return &a.rng }

func (a *admin) poke() { a.arm(a.w.Now) }

func (a *admin) arm(at Time) {
	if a.armed == 0 || at < a.armed {
		a.armed = max(at, 1)
		a.w.WakeAt(a.armed, a.actor)
	}
}

// Wake does what is due.
func (a *admin) Wake() {
	if a.w.Now < a.armed || a.armed == 0 || a.w.Phase > cluster.PhaseDrain {
		return
	}
	a.armed = 0
	a.line.Work()
	if at, ok := a.line.due(); ok {
		a.arm(max(at, a.w.Now+1))
	}
	if a.w.Alone() {
		a.w.Phases.Check()
	}
}

// doneAfter is how many requests must be carried out after faults have stopped.
const doneAfter = 2

func (a *admin) finished() bool { return a.done >= doneAfter && !a.busy }

func (a *admin) Poll(now Time) kmsg.Request {
	if a.waits(now) || a.w.Phase == cluster.PhaseSafety && a.left == 0 ||
		a.w.Phase == cluster.PhaseDrain && a.done >= doneAfter {
		return nil
	}
	if a.w.Phase == cluster.PhaseSafety {
		a.left--
		a.nextAt = now + Time(a.rng.N(2*uint64(a.w.Opt.Safety)/uint64(a.opt.Requests)))
	}
	if a.creates = false; a.opt.Levels && a.w.Phase == cluster.PhaseSafety && a.levels.IntN(4) == 0 {
		a.busy = true
		return a.raise()
	}
	if a.busy, a.topic = true, a.rng.IntN(adminTopics); !a.exists[a.topic] {
		a.creates = true
		return a.create()
	}
	if a.w.Phase == cluster.PhaseSafety && a.rng.IntN(2) == 0 {
		return a.allow()
	}
	return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: a.opt.TimeoutMs,
		TopicNames: []string{a.topicName(a.topic)}}
}

func (a *admin) create() kmsg.Request {
	partitions, replicas := scenario.Between(&a.rng, 1, 3), scenario.Between(&a.rng, 1, min(3, len(a.w.Bootstrap())))
	if a.w.Phase != cluster.PhaseSafety { // the creation must succeed, however few brokers serve
		replicas = 1
	}
	return requests.Version(7, requests.CreateTopic(a.topicName(a.topic), int32(partitions), replicas, a.opt.TimeoutMs))
}

// allow says whether replicas that may lack records may lead a topic: nobody writes to it.
func (a *admin) allow() kmsg.Request {
	return alterTopic(a.topicName(a.topic), oracle.UncleanElection, scenario.Pick(&a.rng, "true", "true", "false"))
}

// raise has metadata.version rise, or turns eligible leader replicas on or off. Now and then it
// unregisters a controller, which lives: no level changes until that has registered again.
func (a *admin) raise() kmsg.Request {
	if a.levels.IntN(6) == 0 {
		return &kmsg.UnregisterControllerRequest{ControllerID: int32(1 + a.levels.IntN(len(a.w.Nodes)))}
	}
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.SetVersion(2)
	u := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	u.Feature, u.MaxVersionLevel, u.UpgradeType = image.MetadataVersion, image.MetadataVersionLatest, 1
	if a.levels.IntN(4) > 0 {
		off := int8(a.levels.IntN(2))
		u.Feature, u.MaxVersionLevel, u.UpgradeType = image.EligibleLeaders, int16(1-off), 1+off
	}
	req.FeatureUpdates = append(req.FeatureUpdates, u)
	return req
}

func (a *admin) Answered(req kmsg.Request, resp kmsg.Response) {
	a.busy, a.nextAt = false, max(a.nextAt, a.w.Now+10*Millisecond)
	code := request.FirstErrorCode(resp)
	switch req := req.(type) {
	case *kmsg.UpdateFeaturesRequest:
		if code == errcode.None && req.FeatureUpdates[0].MaxVersionLevel == 0 {
			a.w.Reach(mark.ElrOff)
		}
	case *kmsg.CreateTopicsRequest:
		a.settled(true, code)
	case *kmsg.DeleteTopicsRequest:
		a.settled(false, code)
	}
	if isUncertain(code) || code == errcode.InvalidReplicationFactor {
		a.elsewhere()
	}
}

// isUncertain reports whether an error leaves it open if the controller applies a request.
func isUncertain(code errcode.Code) bool {
	return code == errcode.NotController || code == errcode.RequestTimedOut
}

// settled notes the result of a request that creates or deletes a topic.
func (a *admin) settled(creates bool, code errcode.Code) {
	switch {
	case isUncertain(code):
		a.exists[a.topic] = true // it may exist
	case code == errcode.InvalidReplicationFactor: // no broker serves
		a.nextAt = a.w.Now + 100*Millisecond
	default:
		if a.exists[a.topic] = creates; a.w.Phase == cluster.PhaseDrain && a.w.Now > a.w.Healed {
			a.done++
		}
	}
}

// elsewhere asks another voter next, after a while.
func (a *admin) elsewhere() {
	a.nextAt = max(a.nextAt, a.w.Now+20*Millisecond)
	if a.line.Ch != nil {
		a.line.drop("another controller is asked")
	}
}

func (a *admin) Lost() {
	a.at++
	if a.busy && a.creates {
		a.exists[a.topic] = true // it may exist
	}
	a.busy = false
}
