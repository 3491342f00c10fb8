// Package lifecycle handles a node's communication with the active controller: registration, heartbeats, controlled
// shutdown and forwarded client requests. Start with Lifecycle.Communicate.
package lifecycle

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/joining"
	"odradek/core/cluster/metadata"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/controller/demotion"
	"odradek/core/env"
	"odradek/core/env/clocks"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
)

// Lifecycle tracks this node's registration and session with the active controller.
type Lifecycle struct {
	*env.Env
	logdir   *logdir.Dirs
	joining  *joining.Joining
	metadata *metadata.Log

	forwards              map[uint64]*Forwarded
	delayedResponses      []delayedResponse // requests that wait for created topics to become visible
	Epoch                 int64             // the committed broker epoch of this process, or 0
	controller            record.NodeID
	requestSequence       uint64 // the sequence number of the current request; older responses are ignored
	inFlight              bool   // a registration or heartbeat is in flight
	communicateAgain      bool   // the broker's state has changed since the request in flight was sent
	controllerRegistered  bool   // the controller registration is complete or not supported
	controllerRegistering bool   // the controller registration is in flight
	displacedCount        int    // how often another process has replaced this controller's registration
	shuttingDown          bool   // a controlled shutdown is in progress
	shutdownBeganMs       int64  // when the controlled shutdown began
	followersDeadline     int64  // until when it waits for the followers, in milliseconds
	lastHeartbeat         int64  // the time of the last heartbeat response
	ShutdownGranted       bool   // the controlled shutdown has completed or timed out
	full                  fullDirs
	overload              overload
	waits                 measuring
	probes                []probe

	reports       evidence.EncodedReports // the replica reports that heartbeats send
	roleSummaries evidence.EncodedStandings

	hasStreamsGroups bool // this broker coordinates at least one streams group
}

// New returns a Lifecycle that uses the given components.
func New(env *env.Env, logdir *logdir.Dirs, joining *joining.Joining, metadata *metadata.Log) *Lifecycle {
	return &Lifecycle{Env: env, logdir: logdir, joining: joining, metadata: metadata, controller: record.NoNode}
}

// RetryBackoffMs is the backoff in milliseconds after a failed registration or heartbeat.
const RetryBackoffMs = 50

// LeaderChanged is called when the quorum may have a new leader. It abandons the requests to the previous leader, which
// may never respond.
func (l *Lifecycle) LeaderChanged() {
	if id := l.metadata.Quorum.LeaderID(); id != l.controller {
		l.controller = id
		l.inFlight, l.controllerRegistering, l.controllerRegistered = false, false, false
		l.requestSequence++
		l.Communicate()
	}
}

// Communicate sends a registration or heartbeat to the active controller. If one is in flight, the next one follows its
// response.
func (l *Lifecycle) Communicate() {
	if l.Stage == env.StageBooting || l.Stop != env.Serving || l.ShutdownGranted || !l.logdir.HistoriesStored() ||
		l.metadata.Quorum.LeaderID() == record.NoNode || l.metadata.Quorum.LeaderID() == l.Self && !l.Active {
		return
	}
	l.registerController()
	if !l.Config.Broker {
		return
	}
	if l.inFlight {
		l.communicateAgain = true
		return
	}
	l.inFlight, l.communicateAgain = true, false
	l.Timers.Cancel(env.Key(env.TimerLife, 0))
	l.requestSequence++
	sequence := l.requestSequence
	if b, ok := l.Committed.Broker(l.Self); l.Epoch == 0 ||
		ok && b.LacksDirectories(l.Committed.Feature(image.MetadataVersion)) {
		if !l.AskController(l.brokerRegistration(), env.Continuation{Kind: env.CallRegister, Whose: sequence}) {
			l.OnRegistered(sequence, nil)
		}
	} else {
		timeoutMs := env.LaneTimeout(l.Config, contract.LaneHeartbeat).FirstMs + int32(l.sharedGraceMs()/3)
		if !l.callController(l.HeartbeatLane(l.controller), timeoutMs, l.brokerHeartbeat(),
			env.Continuation{Kind: env.CallHeartbeat, Whose: sequence}) {
			l.OnHeartbeat(sequence, nil)
		}
	}
}

// SetStreamsGroups sets whether heartbeats report that this broker coordinates a streams group.
func (l *Lifecycle) SetStreamsGroups(has bool) { l.hasStreamsGroups = has }

func (l *Lifecycle) brokerHeartbeat() kmsg.Request {
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.Version = 2
	req.CordonedLogDirs = l.cordonedDirs()
	l.ownFullDirs().Tag(&req.UnknownTags)
	controller.ReportGrace(&req.UnknownTags, l.GraceMs())
	l.Report().AddTo(&req.UnknownTags)
	if l.Clock.Compared {
		clocks.Report(req, l.Clock.System)
	}
	l.reports.AddTo(req)
	l.roleSummaries.AddTo(req)
	if l.hasStreamsGroups {
		controller.ReportStreamsGroups(req)
	}
	req.BrokerID, req.BrokerEpoch = int32(l.Self), l.Epoch
	req.CurrentMetadataOffset = int64(l.Committed.Offset())
	req.WantFence, req.WantShutdown = l.Stage < env.StageUnfencing, l.wantsShutdown()
	for i := range l.logdir.Dirs {
		if l.logdir.Dirs[i].Failed {
			req.OfflineLogDirs = append(req.OfflineLogDirs, l.logdir.Dirs[i].ID)
		}
	}
	return req
}

// cordonedDirs returns the cordoned log directories. It returns nil, which omits the field, if there is nothing to
// report or clear, or if a controller may not support the field.
func (l *Lifecycle) cordonedDirs() (dirs [][16]byte) {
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

// ConfigsChanged sends an immediate heartbeat if the cordoned directories may have changed.
func (l *Lifecycle) ConfigsChanged() {
	if l.Epoch != 0 && l.cordonedDirs() != nil {
		l.Communicate()
	}
}

// OnRegistered handles the response to a registration. The broker counts as registered only once the committed metadata
// image shows it, which guarantees that it has all earlier metadata.
func (l *Lifecycle) OnRegistered(sequence uint64, resp kmsg.Response) {
	if sequence != l.requestSequence {
		return
	}
	wait := int64(RetryBackoffMs)
	if r, ok := resp.(*kmsg.BrokerRegistrationResponse); ok {
		switch code := errcode.Code(r.ErrorCode); code {
		case errcode.None:
			l.joining.BrokerIDAccepted()
			wait = l.Config.Replication.HeartbeatMs
		case errcode.InconsistentClusterID:
			l.Halt(fmt.Sprintf("the controllers do not belong to cluster %s, which is the cluster ID in this node's "+
				"log directories", l.ClusterID))
			return
		case errcode.NotController, errcode.RequestTimedOut:
		case errcode.DuplicateBrokerRegistration: // the session of the previous process has not expired yet
			l.joining.BrokerIDInUse()
		default:
			l.joining.RegistrationRefused(code, l.metadata.Quorum.KRaftVersion())
			wait = l.Config.Replication.HeartbeatMs
		}
	}
	l.scheduleNextCommunication(wait)
}

// OnHeartbeat handles the response to a heartbeat.
func (l *Lifecycle) OnHeartbeat(sequence uint64, resp kmsg.Response) {
	if sequence != l.requestSequence {
		return
	}
	wait := int64(RetryBackoffMs)
	if r, ok := resp.(*kmsg.BrokerHeartbeatResponse); ok && errcode.Code(r.ErrorCode) != errcode.NotController &&
		errcode.Code(r.ErrorCode) != errcode.RequestTimedOut {
		l.noteReturn()
		l.lastHeartbeat = l.NowMs()
		l.overload.controller = lateTimer{l.NowMs(), controller.ReadGrace(&r.UnknownTags)}
		l.SetFullDirs(controller.ReadFullDirs(&r.UnknownTags))
		if r.ErrorCode == 0 && l.controller != l.Self { // the active controller's own view is newer
			l.Clock.View.Follow(l.controller, r, l.Clock.System)
		}
		l.waits.fenced = r.IsFenced
		l.SetVerdict(demotion.VerdictIn(&r.UnknownTags))
		if wait = l.Config.Replication.HeartbeatMs; l.shuttingDown {
			wait = RetryBackoffMs
		}
		if r.ShouldShutdown && l.shuttingDown {
			l.controlledShutdownDone()
			return
		}
	}
	if l.controller == l.Self && l.Stage == env.StageReady && wait == l.Config.Replication.HeartbeatMs &&
		!l.communicateAgain && len(l.reports.Bytes) == 0 {
		l.inFlight = false // a broker on the active controller's node reports only changes
		return
	}
	l.scheduleNextCommunication(wait)
}

// Isolated reports whether the controller has been unreachable for so long that other brokers may have taken over this
// node's partitions.
func (l *Lifecycle) Isolated() bool {
	limit := l.Config.Replication.SessionMs / 2
	if interval := l.Config.Replication.HeartbeatMs; interval >= limit {
		limit += interval / 2 // halfway between the next heartbeat and the end of the session
	}
	return l.controller != l.Self && l.NowMs()-l.lastHeartbeat > limit
}

// scheduleNextCommunication schedules the next registration or heartbeat.
func (l *Lifecycle) scheduleNextCommunication(ms int64) {
	if l.inFlight = false; l.communicateAgain {
		l.Communicate()
		return
	}
	l.After(env.Key(env.TimerLife, 0), ms)
}

// registerController registers this process as a controller.
func (l *Lifecycle) registerController() {
	if !l.Config.Controller || l.controllerRegistered || l.controllerRegistering {
		return
	}
	l.controllerRegistering = true
	if !l.callController(contract.LaneForward, l.Config.Timeouts.Controller.FirstMs,
		l.controllerRegistration(),
		env.Continuation{Kind: env.CallNameController, Whose: l.controller}) {
		l.OnControllerRegistered(l.controller, nil)
	}
}

// OnControllerRegistered handles the response to a controller registration.
func (l *Lifecycle) OnControllerRegistered(target record.NodeID, resp kmsg.Response) {
	if target != l.controller {
		return
	}
	l.controllerRegistering = false
	code := errcode.NotController
	if r, ok := resp.(*kmsg.ControllerRegistrationResponse); ok {
		code = errcode.Code(r.ErrorCode)
	}
	l.controllerRegistered = code != errcode.NotController && code != errcode.RequestTimedOut &&
		code != errcode.StaleBrokerEpoch
	// The controller rejected the request because metadata.version was too low. If this node's metadata image also has
	// such a version, the node registers again when it applies the upgrade. Otherwise it retries after a backoff.
	if level := l.Committed.Feature(image.MetadataVersion); code == errcode.UnsupportedVersion {
		l.controllerRegistered = level > 0 && level < image.MetadataVersionControllers
	}
	if !l.controllerRegistered && !l.Config.Broker {
		l.After(env.Key(env.TimerLife, 0), RetryBackoffMs)
	}
}

// RegisteredAs sets the broker epoch from the committed metadata image. Zero means that the broker is no longer
// registered.
func (l *Lifecycle) RegisteredAs(epoch int64) { l.Epoch = epoch }

// maxReregistrations limits how often a controller reclaims its registration. Two live controllers with the same ID
// would otherwise fill the metadata log.
const maxReregistrations = 16

// Displaced records that another process has replaced this controller's registration, and reports whether to register
// again.
func (l *Lifecycle) Displaced() bool {
	l.displacedCount++
	l.controllerRegistering = false // the response in flight may be stale
	return l.displacedCount <= maxReregistrations
}

// ReregisterController makes this node repeat its controller registration.
func (l *Lifecycle) ReregisterController() { l.controllerRegistered = false }
