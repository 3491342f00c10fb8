// Package joining diagnoses why a node cannot join its cluster, and logs the cause with a remedy. Start with
// Joining.OnVoterResponse and Joining.Due.
package joining

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// Joining collects the diagnostics and logs each cause once.
type Joining struct {
	*env.Env

	quorum           *quorum.Quorum // read-only
	logged           map[string]bool
	describeInFlight bool              // a DescribeCluster request is in flight
	lastResults      map[string]string // the last result from each controller
	idConflictSince  int64             // when a conflict over this broker's ID was first seen, in ms, or 0

	misdirected *quorum.Call // the request that reached the wrong node, until that node is identified
}

// New returns a Joining.
func New(env *env.Env) *Joining { return &Joining{Env: env} }

// Watch sets the quorum that this node is trying to join.
func (j *Joining) Watch(q *quorum.Quorum) { j.quorum = q }

// JoinWarningDelayMs is how long startup may wait for other nodes before a warning is logged. It exceeds the default
// broker session timeout, including Kafka's.
const JoinWarningDelayMs = 10_000

// cannotJoin logs why this node cannot join and how to fix it, once for each cause.
func (j *Joining) cannotJoin(cause, reason, remedy string) {
	if j.logged[cause] {
		return
	}
	if j.logged == nil {
		j.logged = map[string]bool{}
	}
	j.logged[cause] = true
	j.Note(contract.NoteCannotJoin, env.Text("reason", reason), env.Text("remedy", remedy))
}

// OnVoterResponse checks a controller's response to a quorum request for signs of misconfiguration.
func (j *Joining) OnVoterResponse(call quorum.Call, resp kmsg.Response) {
	if key := api.Key(call.Body.Key()); key != api.Vote && key != api.BeginQuorumEpoch && key != api.Fetch {
		return
	}
	code, leader, outcome := errcode.None, record.NoNode, "no response"
	if resp != nil {
		code, leader = errorAndLeader(resp)
		outcome = code.String()
	} else if j.WrongNode {
		outcome = "a different node listens at that address"
	}
	q := j.quorum
	static := j.Config.Quorum.Static && q.KRaftVersion() == 0
	if j.Stage < env.StageReady {
		if j.lastResults == nil {
			j.lastResults = map[string]string{}
		}
		j.lastResults[describeTarget(call)] = outcome
	}
	switch {
	case code == errcode.InconsistentClusterID || code == errcode.InconsistentVoterSet || j.WrongNode:
		j.describeCluster(call)
	case !static:
	case leader != record.NoNode && !slices.Contains(q.VoterIDs(), leader) && (q.Current() || !hasLeaderAddress(resp)):
		// Until this node has caught up, the log may still add the leader as a voter.
		j.cannotJoin("voters", fmt.Sprintf("controller %s reports node %d as the leader, but "+
			"controller.quorum.voters on this node lists only the nodes %v", describeTarget(call), leader,
			j.Config.Voters()),
			"list every controller in controller.quorum.voters, each with its own address")
	case code == errcode.InvalidVoterKey:
		j.wrongAddress(call)
	}
}

// wrongAddress reports that another node of this cluster listens at a static voter's address.
func (j *Joining) wrongAddress(call quorum.Call) {
	j.cannotJoin("address",
		fmt.Sprintf("controller.quorum.voters lists node %d at %s, but a different node listens at that address",
			call.To, address(call.At)), "correct the addresses in controller.quorum.voters")
}

func address(at quorum.Address) string { return config.Address(at.Host, int32(at.Port)) }

// describeTarget describes the recipient of a request for log messages. For a bootstrap server, only the address is
// known.
func describeTarget(call quorum.Call) string {
	if call.To < 0 {
		return "at " + address(call.At)
	}
	return fmt.Sprintf("%d at %s", call.To, address(call.At))
}

// hasLeaderAddress reports whether a response contains the leader's endpoint.
func hasLeaderAddress(resp kmsg.Response) bool {
	switch r := resp.(type) {
	case *kmsg.VoteResponse:
		return len(r.NodeEndpoints) > 0
	case *kmsg.BeginQuorumEpochResponse:
		return len(r.NodeEndpoints) > 0
	case *kmsg.FetchResponse:
		return len(r.Brokers) > 0
	}
	return false
}

// NotAdded logs why the leader did not add this node as a voter.
func (j *Joining) NotAdded(why string) {
	j.cannotJoin("voter", "the active controller did not add this controller as a voter: "+why,
		"this controller remains an observer and retries while controller.quorum.auto.join.enable is true")
}

// errorAndLeader returns the top-level or partition error of a quorum response, and the leader that it reports.
func errorAndLeader(resp kmsg.Response) (errcode.Code, record.NodeID) {
	topLevelCode, partitionCode, leader := int16(0), int16(0), int32(record.NoNode)
	switch r := resp.(type) {
	case *kmsg.VoteResponse:
		if topLevelCode = r.ErrorCode; len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			partitionCode, leader = r.Topics[0].Partitions[0].ErrorCode, r.Topics[0].Partitions[0].LeaderID
		}
	case *kmsg.BeginQuorumEpochResponse:
		if topLevelCode = r.ErrorCode; len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			partitionCode, leader = r.Topics[0].Partitions[0].ErrorCode, r.Topics[0].Partitions[0].LeaderID
		}
	case *kmsg.FetchResponse:
		if topLevelCode = r.ErrorCode; len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 {
			partitionCode, leader = r.Topics[0].Partitions[0].ErrorCode,
				r.Topics[0].Partitions[0].CurrentLeader.LeaderID
		}
	}
	if topLevelCode != 0 {
		return errcode.Code(topLevelCode), record.NoNode
	}
	return errcode.Code(partitionCode), record.NodeID(leader)
}

// describeCluster requests the cluster ID and the voters of a controller that rejected this node, so that the log can
// show both sides of the mismatch.
func (j *Joining) describeCluster(call quorum.Call) {
	if j.describeInFlight || j.logged["cluster"] && j.logged["voters"] {
		return
	}
	j.describeInFlight, j.misdirected = true, nil
	to := call.To
	if j.WrongNode { // that node accepts only connections without a target ID
		to, j.misdirected = record.NoNode, &quorum.Call{To: call.To, At: call.At}
	}
	req := kmsg.NewPtrDescribeClusterRequest()
	req.Version, req.EndpointType = 1, 2 // controllers
	j.Call(to, address(call.At), contract.LaneControl, req, env.Continuation{Kind: env.CallWhose,
		Whose: describeTarget(call)})
}

// OnClusterDescribed handles the response to describeCluster. It compares the controller's cluster ID and voters with
// this node's.
func (j *Joining) OnClusterDescribed(target string, resp kmsg.Response) {
	j.describeInFlight = false
	r, ok := resp.(*kmsg.DescribeClusterResponse)
	if !ok || r.ErrorCode != 0 {
		return
	}
	if r.ClusterID != j.ClusterID {
		j.cannotJoin("cluster",
			fmt.Sprintf("controller %s belongs to cluster %s, but this node's log directories belong to cluster %s",
				target, r.ClusterID, j.ClusterID),
			"to join that cluster, start this node with empty log directories and CLUSTER_ID="+r.ClusterID+
				"; to stay in the current cluster, correct "+j.quorumKey())
		return
	}
	if j.misdirected != nil {
		if j.Config.Quorum.Static && j.quorum.KRaftVersion() == 0 {
			j.wrongAddress(*j.misdirected)
		}
		return
	}
	var theirs []record.NodeID
	for i := range r.Brokers {
		theirs = append(theirs, record.NodeID(r.Brokers[i].NodeID))
	}
	if slices.Sort(theirs); j.Config.Quorum.Static && !slices.Equal(theirs, j.Config.Voters()) {
		j.cannotJoin("voters",
			fmt.Sprintf("controller.quorum.voters lists the nodes %v on this node, but %v on controller %s",
				j.Config.Voters(), theirs, strings.Replace(target, " at ", ", ", 1)),
			"set controller.quorum.voters to the same value on all nodes")
	}
}

// BrokerIDAccepted is called when the controller accepts this broker's registration.
func (j *Joining) BrokerIDAccepted() { j.idConflictSince = 0 }

// BrokerIDInUse is called whenever the controller rejects the registration because another process uses the broker ID.
// After a crash, that is the previous process, whose session soon expires, so the warning is delayed.
func (j *Joining) BrokerIDInUse() {
	now := j.NowMs()
	if j.idConflictSince == 0 {
		j.idConflictSince = max(now, 1)
	}
	if now-j.idConflictSince < max(JoinWarningDelayMs, 2*j.Config.Replication.SessionMs) {
		return
	}
	at := ""
	if b, ok := j.Committed.Broker(j.Self); ok && len(b.Endpoints) > 0 {
		at = " at " + config.Address(b.Endpoints[0].Host, int32(b.Endpoints[0].Port))
	}
	j.cannotJoin("number", fmt.Sprintf("broker ID %d is in use by another running process%s", j.Self, at),
		"give each of the two nodes a unique node.id")
}

// RegistrationRefused logs why the controller rejected this broker. The argument kraft is the level of kraft.version in
// the metadata log.
func (j *Joining) RegistrationRefused(code errcode.Code, kraft int16) {
	remedy := "see the log of the active controller for details"
	if code == errcode.UnsupportedVersion {
		if j.Committed.Feature(image.MetadataVersion) == 0 {
			return // the finalized levels are not loaded yet; the broker retries
		}
		if remedy = j.levelsRemedy(kraft); !j.Config.Authorizer && access.ReliesOnGroupDeny(j.Committed) {
			remedy = "the cluster has DENY ACLs for groups, which this broker would ignore: set authorizer.class.name"
		}
	}
	if cause := "registration " + code.String(); !j.logged[cause] {
		j.Note(contract.NoteRegistrationRefused, env.Text("reason", code.String()))
		j.cannotJoin(cause, fmt.Sprintf("the active controller rejected the registration of broker %d: %v", j.Self,
			code), remedy)
	}
}

// Due logs a warning if startup is still waiting for the controllers.
func (j *Joining) Due(leader record.NodeID) {
	if j.Stage != env.StageRegistering || len(j.logged) > 0 || j.idConflictSince != 0 {
		return
	}
	if at, _ := j.quorum.Address(leader); leader != record.NoNode {
		j.cannotJoin("unregistered",
			fmt.Sprintf("controller %d is the active controller, but this broker cannot register with it at %s", leader,
				address(at)),
			"check that "+j.quorumKey()+" lists each controller with the port of a listener in that controller's "+
				"controller.listener.names")
		return
	}
	var outcomes []string
	for target, outcome := range j.lastResults { // any order: sorted below
		outcomes = append(outcomes, target+": "+outcome)
	}
	slices.Sort(outcomes)
	j.cannotJoin("quorum", "this node cannot find an active controller: "+strings.Join(outcomes, ", "),
		j.majorityRemedy())
}

// quorumKey returns the property that this node uses to find the controllers.
func (j *Joining) quorumKey() string {
	if j.Config.Quorum.Static {
		return "controller.quorum.voters"
	}
	return "controller.quorum.bootstrap.servers"
}

// majorityRemedy returns a remedy that states which controllers must run to elect a leader.
func (j *Joining) majorityRemedy() string {
	q := j.quorum
	voters := q.Voters()
	if len(voters) == 0 {
		return "at least one node in controller.quorum.bootstrap.servers must be running and know the active " +
			"controller; to create a new cluster, start one node with --standalone, or each voter with " +
			"--initial-controllers"
	}
	remedy := fmt.Sprintf("%d of the %d controllers must be running and able to reach each other", len(voters)/2+1,
		len(voters))
	i := slices.Index(q.VoterIDs(), j.Self)
	switch {
	case q.Abstains():
		remedy += ", not counting this node, which was started with --replace and does not vote until it has caught up"
	case i >= 0 && q.Observer() && j.Config.Controller:
		remedy += fmt.Sprintf(", not counting this node: voter %d has directory ID %v, which differs from this node's "+
			"directory ID", j.Self, voters[i].DirectoryID)
	}
	if q.Ends.Log == 0 {
		remedy += "; the first start of a cluster needs all of them"
	}
	return remedy
}
