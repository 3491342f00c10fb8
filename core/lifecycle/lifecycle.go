// Package lifecycle holds what a node says to the active controller: registration, heartbeats, and
// requests of clients.
package lifecycle

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/joining"
	"odradek/core/logdir"
	"odradek/core/metadata"
	"odradek/core/record"
)

// Lifecycle is how this node stands with the active controller.
type Lifecycle struct {
	*env.Env
	logdir   *logdir.Dirs
	joining  *joining.Joining
	metadata *metadata.Log

	forwards         map[uint64]*Forwarded
	awaits           []awaited // Metadata requests whose topics are made and not seen here yet
	Epoch            int64     // of this incarnation's registration, as committed; 0: there is none
	controller       record.NodeID
	communication    uint64 // of the question whose answer counts
	inFlight         bool   // a registration or heartbeat is on its way
	communicateAgain bool   // something changed since it was sent
	named            bool   // the controller knows this incarnation as a controller, or wants to hear nothing of it
	naming           bool
	displaced        int   // how often another incarnation's registration as a controller has replaced that
	shuttingDown     bool  // until other brokers lead what this one led
	shutdownBy       int64 // no longer than until then, in ms
	lastHeartbeat    int64 // when the controller last answered a heartbeat
	ShutdownGranted  bool  // they do, or were waited for long enough
	full             fullDirs

	reports   evidence.EncodedReports // of replicas, for heartbeats
	standings evidence.EncodedStandings

	hasStreamsGroups bool // this broker coordinates one
}

// New returns a Lifecycle on the parts below it.
func New(env *env.Env, logdir *logdir.Dirs, joining *joining.Joining, metadata *metadata.Log) *Lifecycle {
	return &Lifecycle{Env: env, logdir: logdir, joining: joining, metadata: metadata, controller: record.NoNode}
}

// RetryLifeMs is the wait before a registration or heartbeat that came to nothing is sent again.
const RetryLifeMs = 50

// LeaderChanged is called when the quorum's leader may be another one. What the last one was asked
// counts no more: it may never answer.
func (l *Lifecycle) LeaderChanged() {
	if id := l.metadata.Quorum.LeaderID(); id != l.controller {
		l.controller = id
		l.inFlight, l.naming, l.named = false, false, false
		l.communication++
		l.Communicate()
	}
}

// Communicate tells the active controller what this node is and wants: at once, or when what is on
// its way is answered.
func (l *Lifecycle) Communicate() {
	if l.Stage == env.StageBooting || l.Stop != env.Serving || l.ShutdownGranted || !l.logdir.HistoriesStored() ||
		l.metadata.Quorum.LeaderID() == record.NoNode || l.metadata.Quorum.LeaderID() == l.Self && !l.Active {
		return
	}
	l.nameController()
	if !l.Config.Broker {
		return
	}
	if l.inFlight {
		l.communicateAgain = true
		return
	}
	l.inFlight, l.communicateAgain = true, false
	l.Timers.Cancel(env.Key(env.TimerLife, 0))
	l.communication++
	turn := l.communication
	if b, ok := l.Committed.Broker(l.Self); l.Epoch == 0 ||
		ok && b.LacksDirectories(l.Committed.Feature(image.MetadataVersion)) {
		if !l.AskController(l.brokerRegistration(), env.Continuation{Kind: env.CallRegister, Whose: turn}) {
			l.OnRegistered(turn, nil)
		}
	} else {
		timeoutMs := env.LaneTimeout(l.Config, contract.LaneHeartbeat).FirstMs
		if !l.ask(l.HeartbeatLane(l.controller), timeoutMs, l.brokerHeartbeat(),
			env.Continuation{Kind: env.CallHeartbeat, Whose: turn}) {
			l.OnHeartbeat(turn, nil)
		}
	}
}

// SetStreamsGroups sets whether heartbeats report that this broker coordinates a streams group.
func (l *Lifecycle) SetStreamsGroups(has bool) { l.hasStreamsGroups = has }

func (l *Lifecycle) brokerHeartbeat() kmsg.Request {
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.Version = 2
	req.CordonedLogDirs = l.cordoned()
	l.ownFullDirs().Tag(&req.UnknownTags)
	l.reports.AddTo(req)
	l.standings.AddTo(req)
	if l.hasStreamsGroups {
		controller.ReportStreamsGroups(req)
	}
	req.BrokerID, req.BrokerEpoch = int32(l.Self), l.Epoch
	req.CurrentMetadataOffset = int64(l.Committed.Offset())
	req.WantFence, req.WantShutdown = l.Stage < env.StageUnfencing, l.shuttingDown
	for i := range l.logdir.Dirs {
		if l.logdir.Dirs[i].Failed {
			req.OfflineLogDirs = append(req.OfflineLogDirs, l.logdir.Dirs[i].ID)
		}
	}
	return req
}

// cordoned lists the directories that take no new partitions. The controller hears nothing of them
// as long as there never were any, or the cluster may have controllers that do not know the field.
func (l *Lifecycle) cordoned() (dirs [][16]byte) {
	if l.Committed.Feature(image.MetadataVersion) < image.MetadataVersionCordoned {
		return nil
	}
	for i := range l.logdir.Dirs {
		if d := &l.logdir.Dirs[i]; l.NodeConfig().Cordoned(d.Path) && !l.Config.MetadataOnly(d.Path) {
			dirs = append(dirs, d.ID)
		}
	}
	if b, ok := l.Committed.Broker(l.Self); dirs == nil && ok && len(b.CordonedLogDirs) > 0 {
		return [][16]byte{}
	}
	return dirs
}

// ConfigsChanged tells the controller at once where directories may be cordoned, or no longer.
func (l *Lifecycle) ConfigsChanged() {
	if l.Epoch != 0 && l.cordoned() != nil {
		l.Communicate()
	}
}

// OnRegistered takes the answer to a registration. That it is registered the broker learns from the
// committed image, with all that was committed before.
func (l *Lifecycle) OnRegistered(turn uint64, resp kmsg.Response) {
	if turn != l.communication {
		return
	}
	wait := int64(RetryLifeMs)
	if r, ok := resp.(*kmsg.BrokerRegistrationResponse); ok {
		switch code := errcode.Code(r.ErrorCode); code {
		case errcode.None:
			l.joining.NumberFree()
			wait = l.Config.Replication.HeartbeatMs
		case errcode.InconsistentClusterID:
			l.Halt(fmt.Sprintf("the controllers do not belong to cluster %s, which is the cluster ID in this node's "+
				"log directories", l.ClusterID))
			return
		case errcode.NotController, errcode.RequestTimedOut:
		case errcode.DuplicateBrokerRegistration: // of the last incarnation, whose session is not over yet
			l.joining.NumberTaken()
		default:
			l.joining.RegistrationRefused(code, l.metadata.Quorum.KRaftVersion())
			wait = l.Config.Replication.HeartbeatMs
		}
	}
	l.scheduleNextCommunication(wait)
}

// OnHeartbeat takes the answer to a heartbeat.
func (l *Lifecycle) OnHeartbeat(turn uint64, resp kmsg.Response) {
	if turn != l.communication {
		return
	}
	wait := int64(RetryLifeMs)
	if r, ok := resp.(*kmsg.BrokerHeartbeatResponse); ok && errcode.Code(r.ErrorCode) != errcode.NotController &&
		errcode.Code(r.ErrorCode) != errcode.RequestTimedOut {
		l.lastHeartbeat = l.NowMs()
		l.SetFullDirs(controller.ReadFullDirs(&r.UnknownTags))
		if wait = l.Config.Replication.HeartbeatMs; l.shuttingDown {
			wait = RetryLifeMs
		}
		if r.ShouldShutdown && l.shuttingDown {
			l.controlledShutdownDone()
			return
		}
	}
	if l.controller == l.Self && l.Stage == env.StageReady && wait == l.Config.Replication.HeartbeatMs &&
		!l.communicateAgain && len(l.reports.Bytes) == 0 {
		l.inFlight = false // while this node lives, so does its broker: only changes are worth telling
		return
	}
	l.scheduleNextCommunication(wait)
}

// Isolated reports whether the controller has been silent for so long that others may lead what
// this node leads.
func (l *Lifecycle) Isolated() bool {
	limit := l.Config.Replication.SessionMs / 2
	if interval := l.Config.Replication.HeartbeatMs; interval >= limit {
		limit += interval / 2 // halfway between the next heartbeat and the end of the session
	}
	return l.controller != l.Self && l.NowMs()-l.lastHeartbeat > limit
}

// scheduleNextCommunication sets when the controller hears of this broker again.
func (l *Lifecycle) scheduleNextCommunication(ms int64) {
	if l.inFlight = false; l.communicateAgain {
		l.Communicate()
		return
	}
	l.After(env.Key(env.TimerLife, 0), ms)
}

// nameController registers this incarnation as a controller.
func (l *Lifecycle) nameController() {
	if !l.Config.Controller || l.named || l.naming {
		return
	}
	l.naming = true
	if !l.ask(contract.LaneForward, l.Config.Timeouts.Controller.FirstMs,
		l.controllerRegistration(),
		env.Continuation{Kind: env.CallNameController, Whose: l.controller}) {
		l.OnNamed(l.controller, nil)
	}
}

// OnNamed takes the answer of the controller that was asked.
func (l *Lifecycle) OnNamed(asked record.NodeID, resp kmsg.Response) {
	if asked != l.controller {
		return
	}
	l.naming = false
	code := errcode.NotController
	if r, ok := resp.(*kmsg.ControllerRegistrationResponse); ok {
		code = errcode.Code(r.ErrorCode)
	}
	l.named = code != errcode.NotController && code != errcode.RequestTimedOut && code != errcode.StaleBrokerEpoch
	// The level was too low. Who has seen such a level will see it rise, and is told to ask again
	// then.
	if level := l.Committed.Feature(image.MetadataVersion); code == errcode.UnsupportedVersion {
		l.named = level > 0 && level < image.MetadataVersionControllers
	}
	if !l.named && !l.Config.Broker {
		l.After(env.Key(env.TimerLife, 0), RetryLifeMs)
	}
}

// RegisteredAs takes over the epoch by which the committed image knows this broker; 0: it does not
// know it any more.
func (l *Lifecycle) RegisteredAs(epoch int64) { l.Epoch = epoch }

// displacedMost bounds how often a controller takes its registration back: two that live and have one
// id would fill the metadata log.
const displacedMost = 16

// Displaced notes that another incarnation has taken this controller's registration, and reports
// whether to register again.
func (l *Lifecycle) Displaced() bool {
	l.displaced++
	l.naming = false // the answer under way may be of before
	return l.displaced <= displacedMost
}

// NameAgain has this node register as a controller again.
func (l *Lifecycle) NameAgain() { l.named = false }
