package cluster

import (
	"fmt"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
	"odradek/sim/oracle/model"
	"odradek/sim/oracle/precondition"
)

// This file gives the reference model its input about requests that change the metadata.

// adminModel is the part of that input that all nodes share.
type adminModel struct {
	decisions model.DecisionLog
	nodes     []*controllerModel // of the current processes, by Node.ID
}

// controllerModel follows the controller of one process.
type controllerModel struct {
	static    map[string]string
	quorum    oracle.QuorumState // after the last step
	voters    oracle.Voters      // in its log, while it leads
	working   *image.Image       // the metadata at the end of the log; nil unless the controller is active
	pending   map[pendingKey]pendingDecision
	deadlines *precondition.Deadlines
	demotions *oracle.Demotions // nil unless the controller is active
	postponed int               // see core.Core.Postponed
	stopped   bool              // the core is stopping, and may ignore requests
}

type pendingKey struct {
	conn        contract.ConnID
	correlation int32
}

// pendingDecision is a decision without a response.
type pendingDecision struct {
	*model.Decision
	at     Time
	logEnd record.Offset // after the decision
}

// start runs before a process passes its first metadata image to the model.
func (m *adminModel) start(n *Node) {
	n.P.model.Admin = model.AdminState{Decisions: &m.decisions, Static: m.nodes[n.ID].static,
		AwaitedBrokers: func(img *image.Image) int { return len(n.Cfg.AwaitedBrokers(img, n.Cfg.Voters())) }}
}

// step runs after each event of a core.
func (m *adminModel) step(n *Node, ev *contract.Event) {
	if ev.Kind == contract.EvBoot {
		m.boot(n, ev.Boot)
	}
	if !n.P.Booted || n.P.Core.Released() || n.halts() {
		return
	}
	c, now := m.nodes[n.ID], n.P.CoreView().Quorum()
	was, before, voters := c.quorum, c.working, c.voters
	if now.Leads && (!was.Leads || now.LogEnd != was.LogEnd) && !n.W.Alone() {
		c.voters = n.W.Quorum.ReplicaOf(n.Self()).Voters
	}
	if c.quorum = now; !now.Active {
		c.working = nil
	} else if before == nil || now.LogEnd != was.LogEnd {
		if c.working = n.P.Core.WorkingImage(); n.W.Alone() {
			n.W.images.Written(c.working)
		}
	}
	if c.stopped = c.stopped || ev.Kind == contract.EvStop; !c.stopped {
		c.deadlines.Observe(n.lastStep(), n.mono(), c.working)
		c.checkDemotions(n)
	}
	postponed := n.P.Core.Postponed() > c.postponed // the sender retries as if this controller were not active
	c.postponed = n.P.Core.Postponed()
	if n.Forked || n.P.model == nil { // a quorum leader describes itself even before it has published any metadata
		if ev.Kind == contract.EvRequest && ev.Request.Body != nil && model.IsDecided(ev.Request.Body) && now.Leads {
			m.decisions.Add(&model.Decision{Request: ev.Request.Body, Unchecked: true})
		}
		return
	}
	if r := ev.Request; ev.Kind == contract.EvRequest && r.Body != nil && model.IsDecided(r.Body) &&
		isModelledConn(n, r.Conn) {
		d := &model.Decision{Request: r.Body, Node: n.P.model, Quorum: was, Before: before, After: c.working,
			Committed: n.P.View.Image, Causes: n.lastStep().Causes, Voters: voters, Fitness: n.lastStep().Fitness,
			ViaBroker: r.Conn != contract.LoopbackConn && r.Listener != ListenerName(true),
			Outdated:  n.W.outdatedReplicas(), Run: findings{n.W}}
		if before == nil || c.working == nil || postponed {
			d.Before, d.After, d.Quorum.Active = d.Committed, d.Committed, false
		}
		if m.decisions.Add(d) {
			c.pending[pendingKey{r.Conn, r.Correlation}] = pendingDecision{d, n.W.Now, now.LogEnd}
		}
	}
	c.checkReplies(n)
}

// isModelledConn reports whether a connection is open, and is not that of a client that sends malformed requests.
func isModelledConn(n *Node, id contract.ConnID) bool {
	c := n.P.Conns[id]
	if c == nil {
		return id == contract.LoopbackConn
	}
	fuzzer, ok := c.ch.End.(Fuzzer)
	return !ok || !fuzzer.SendsInvalid()
}

func (m *adminModel) boot(n *Node, boot *contract.Boot) {
	for len(m.nodes) <= int(n.ID) {
		m.nodes = append(m.nodes, nil)
	}
	static := map[string]string{}
	for _, kv := range boot.Config {
		static[kv.Key] = kv.Value
	}
	if ms, _ := n.defaultRetention(); n.RetentionMistake != NoMistake { // The cluster's value still applies.
		static[defaultRetentionKey] = fmt.Sprint(ms)
	}
	m.nodes[n.ID] = &controllerModel{static: static, pending: map[pendingKey]pendingDecision{},
		voters:    oracle.Voters{{ID: n.Self()}},
		deadlines: precondition.NewDeadlines(findings{n.W}, n.oracleView(), static, n.P.Incarnation)}
	if n.W.Alone() {
		n.W.images.Started()
	}
}

// checkReplies checks the responses of the last step that report a decision. A response is due with its commit.
func (c *controllerModel) checkReplies(n *Node) {
	for i := 0; i < len(n.P.Fx.Replies) && len(c.pending) > 0; i++ {
		r := &n.P.Fx.Replies[i]
		key := pendingKey{r.Conn, r.Correlation}
		if d, ok := c.pending[key]; ok {
			delete(c.pending, key)
			if err := d.Check(r.Body, c.quorum, int64((n.W.Now-d.at)/Millisecond)); err != nil {
				n.W.failModel(Correctness, "controller "+n.Name+" responded to "+err.Error())
			}
		}
	}
	if n.P.Fx.Publish == nil || !c.quorum.Active || c.stopped {
		return
	}
	for _, d := range c.pending { // any order: the message is the same
		if d.Quorum.Active && d.logEnd <= c.quorum.HighWatermark && d.AwaitsCommit() {
			n.W.failModel(Liveness, "controller "+n.Name+" has committed a decision, but has not responded")
		}
	}
}
