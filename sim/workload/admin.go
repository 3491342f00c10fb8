package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/prng"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// admin makes and deletes topics at the active controller, which it finds by trying one after another. Of each name it knows what may be: what was answered is so, what
// was answered with an error may be so until something else is answered, and a request whose answer was lost may come to pass at any later time.
type admin struct {
	w      *Driver
	id     int32
	name   string
	opt    *scenario.AdminOptions
	rng    prng.Source
	levels prng.Source
	line   *Line
	actor  cluster.ActorID
	armed  Time // of the evWake that is coming; 0: none
	again  Time
	at     int // the voter that it asks
	left   int
	busy   bool
	makes  bool // the request under way makes a topic, or deletes one
	alters bool // or it changes whether anybody may lead one
	topic  int  // that it is about
	known  []topicKnown
	done   int // requests that were carried out since faults stopped
}

// topicKnown is what may be of a topic.
type topicKnown struct {
	there, gone bool // both: one of them
	made, wiped bool // a request that makes, or deletes it, may still come to pass
}

// adminTopics is how many names each has.
const adminTopics = 4

func newAdmin(w *Driver, id int32) *admin {
	a := &admin{w: w, id: id, name: fmt.Sprintf("a%d", id), opt: &w.Opt.Admins[id],
		rng:    scenario.Source(w.Opt.Seed, scenario.ForAdmin+scenario.Purpose(id)),
		levels: scenario.Source(w.Opt.Seed, scenario.ForLevels+scenario.Purpose(id))}
	a.actor, a.left = w.AddActor(a), a.opt.Requests
	for range adminTopics {
		a.known = append(a.known, topicKnown{gone: true})
	}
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
}

// doneAfter is how many requests must be carried out after faults have stopped.
const doneAfter = 2

func (a *admin) finished() bool { return a.done >= doneAfter && !a.busy }

func (a *admin) Poll(now Time) kmsg.Request {
	if a.busy || now < a.again || a.w.Phase == cluster.PhaseSafety && a.left == 0 ||
		a.w.Phase == cluster.PhaseDrain && a.done >= doneAfter {
		return nil
	}
	if a.w.Phase == cluster.PhaseSafety {
		a.left--
		a.again = now + Time(a.rng.N(2*uint64(a.w.Opt.Safety)/uint64(a.opt.Requests)))
	}
	if a.opt.Levels && a.w.Phase == cluster.PhaseSafety && a.levels.IntN(4) == 0 {
		a.busy, a.alters = true, true
		return a.raise()
	}
	a.busy, a.topic = true, a.rng.IntN(len(a.known))
	a.makes, a.alters = !a.known[a.topic].there, false
	if a.makes {
		return a.create()
	}
	if a.alters = a.w.Phase == cluster.PhaseSafety && a.rng.IntN(2) == 0; a.alters {
		return a.allow()
	}
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.SetVersion(5)
	req.TimeoutMillis, req.TopicNames = a.opt.TimeoutMs, []string{a.topicName(a.topic)}
	return req
}

func (a *admin) create() kmsg.Request {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.SetVersion(7)
	req.TimeoutMillis = a.opt.TimeoutMs
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = a.topicName(a.topic), int32(scenario.Between(&a.rng, 1, 3)),
		int16(scenario.Between(&a.rng, 1, min(3, len(a.w.Bootstrap()))))
	if a.w.Phase != cluster.PhaseSafety { // it must be made, however few brokers serve
		t.ReplicationFactor = 1
	}
	req.Topics = append(req.Topics, t)
	return req
}

// allow says whether replicas that may lack records may lead a topic: nobody writes to it.
func (a *admin) allow() kmsg.Request {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.SetVersion(1)
	of, c := kmsg.NewIncrementalAlterConfigsRequestResource(), kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	value := scenario.Pick(&a.rng, "true", "true", "false")
	c.Name, c.Value = oracle.UncleanElection, &value
	of.ResourceType, of.ResourceName, of.Configs = kmsg.ConfigResourceTypeTopic, a.topicName(a.topic), append(of.Configs, c)
	req.Resources = append(req.Resources, of)
	return req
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
	a.busy = false
	switch r := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		a.settled(true, errcode.Code(r.Topics[0].ErrorCode), errcode.TopicAlreadyExists)
	case *kmsg.IncrementalAlterConfigsResponse:
		a.again = max(a.again, a.w.Now+10*Millisecond)
		switch code := errcode.Code(r.Resources[0].ErrorCode); code {
		case errcode.None, errcode.UnknownTopicOrPartition:
		case errcode.NotController, errcode.RequestTimedOut:
			a.elsewhere()
		default:
			a.w.Fail(cluster.Correctness, "metadata",
				fmt.Sprintf("altering the configuration of topic %s returned the unexpected error %v",
					a.topicName(a.topic), code))
		}
	case *kmsg.UpdateFeaturesResponse:
		a.again = max(a.again, a.w.Now+10*Millisecond)
		switch code := errcode.Code(r.ErrorCode); code {
		case errcode.None:
			if req.(*kmsg.UpdateFeaturesRequest).FeatureUpdates[0].MaxVersionLevel == 0 {
				a.w.Reach(mark.ElrOff)
			}
		case errcode.InvalidUpdateVersion: // a node has not registered yet, or nobody in sync is left
		case errcode.NotController, errcode.RequestTimedOut:
			a.elsewhere()
		default:
			a.w.Fail(cluster.Correctness, "metadata",
				fmt.Sprintf("an UpdateFeatures request returned the unexpected error %v",
					code))
		}
	case *kmsg.UnregisterControllerResponse:
		a.again = max(a.again, a.w.Now+10*Millisecond)
		switch code := errcode.Code(r.ErrorCode); code {
		case errcode.None, errcode.UnsupportedVersion, errcode.ControllerIDNotRegistered, errcode.InvalidRequest:
		case errcode.NotController, errcode.RequestTimedOut:
			a.elsewhere()
		default:
			a.w.Fail(cluster.Correctness, "metadata", fmt.Sprintf("UnregisterController returned the unexpected "+
				"error %v", code))
		}
	case *kmsg.DeleteTopicsResponse:
		a.settled(false, errcode.Code(r.Topics[0].ErrorCode), errcode.UnknownTopicOrPartition)
	}
}

// settled takes the answer to a request that makes a topic (there) or deletes it. already is the code that says it was so before.
func (a *admin) settled(there bool, code, already errcode.Code) {
	t := &a.known[a.topic]
	could, can := t.gone || t.wiped, t.there || t.made // what the topic could be when it was carried out
	if !there {
		could, can = can, could
	}
	switch code {
	case errcode.None, already:
		if code == errcode.None && !could || code == already && !can {
			a.w.Fail(cluster.Correctness, "metadata",
				fmt.Sprintf("a request to create or delete topic %s (create=%t) returned %v, which contradicts "+
					"earlier responses (according to those, the topic may exist=%t, may be absent=%t)",
					a.topicName(a.topic), there, code, t.there || t.made, t.gone || t.wiped))
		}
		t.there, t.gone = there, !there
		if a.w.Phase == cluster.PhaseDrain && a.w.Now > a.w.Healed {
			a.done++
		}
		a.again = max(a.again, a.w.Now+10*Millisecond)
	case errcode.NotController, errcode.RequestTimedOut: // what was appended may yet be committed, before whatever is asked next
		t.there, t.gone = t.there || there, t.gone || !there
		a.elsewhere()
	case errcode.InvalidReplicationFactor: // no broker serves
		a.again = a.w.Now + 100*Millisecond
		a.elsewhere()
	default:
		a.w.Fail(cluster.Correctness, "metadata", fmt.Sprintf("creating or deleting topic %s returned the unexpected "+
			"error %v", a.topicName(a.topic), code))
	}
}

// elsewhere asks another voter next, after a while.
func (a *admin) elsewhere() {
	a.again = max(a.again, a.w.Now+20*Millisecond)
	if a.line.Ch != nil {
		a.line.drop("another controller is asked")
	}
}

func (a *admin) Lost() {
	a.at++
	if t := &a.known[a.topic]; a.busy && !a.alters {
		t.there, t.gone = t.there || a.makes, t.gone || !a.makes
		t.made, t.wiped = t.made || a.makes, t.wiped || !a.makes
	}
	a.busy = false
}

func (a *admin) Deadline(now Time) (Time, bool) { return a.again, a.again > now }

func (a *admin) Unfinished() string { return "" }

// judge: a topic is there, or not, as it was answered.
func (a *admin) judge(img *image.Image) {
	for i, t := range a.known {
		if _, there := img.Topic(a.topicName(i)); there && !t.there && !t.made || !there && !t.gone && !t.wiped {
			a.w.Fail(cluster.Correctness, "metadata",
				fmt.Sprintf("the cluster metadata contradicts the earlier CreateTopics and DeleteTopics responses "+
					"for topic %s (topic is in the metadata=%t)", a.topicName(i), there))
		}
	}
}
