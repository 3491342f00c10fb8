package remote

import "odradek/core/record"

// ownerState is what a broker knows about the owner of the store.
type ownerState uint8

const (
	unchecked     ownerState = iota // no job on the owner object has completed or failed yet
	unconfirmed                     // nothing currently shows who the owner is
	owned                           // the latest check has found this cluster to be the owner
	unusable                        // the owner object is lost, corrupt or encrypted with an unknown key
	conflictFound                   // another cluster uses the store, and the conflict object is to be written
	inConflict                      // another cluster uses the store
	ownerStates
)

// ownerEvent changes an ownerState.
type ownerEvent uint8

const (
	jobEnded         ownerEvent = iota
	doubted                     // a claim, an unverified token or an empty store has invalidated the latest check
	ownTokenStored              // the owner object has a token of this cluster
	objectUnreadable            // see unusable
	foreignTokenRead            // the controller has never committed the token in the owner object
	conflictSettled             // the conflict object exists, or a claim is about to end the conflict
	ownerEvents
)

// after returns the next state. Only a token of this cluster ends a problem.
func (s ownerState) after(e ownerEvent) ownerState {
	switch {
	case e == jobEnded && s == unchecked, e == doubted && s == owned:
		return unconfirmed
	case e == ownTokenStored:
		return owned
	case e == objectUnreadable && !s.conflicts():
		return unusable
	case e == foreignTokenRead:
		return conflictFound
	case e == conflictSettled:
		return inConflict
	}
	return s
}

func (s ownerState) conflicts() bool { return s == conflictFound || s == inConflict }

// blocked reports whether uploads and deletions have stopped until the operator acts.
func (s ownerState) blocked() bool { return s == unusable || s.conflicts() }

// ownerActivity schedules the jobs on the owner object, which run one at a time.
type ownerActivity uint8

const (
	ownerIdle ownerActivity = iota
	ownerDue                // checkOwnership must run again
	ownerBusy               // a job is running, or the controller is verifying a token. ownerDue follows
)

// ownership tracks which cluster owns the store. Only owner.go, tenure.go and claim.go apply events to it.
type ownership struct {
	state   ownerState
	problem string // why the state is blocked, or empty

	activity  ownerActivity
	requested bool // a job waits for a check
	retry     backoff

	latest   ownerReading
	rotation tokenRotation
	tenure   ownershipWait
	claim    claim
}

// ownerReading describes the latest access to the owner object.
type ownerReading struct {
	startedAt, confirmedAt int64
	token                  record.UUID
	expected               bool // tier.Store.Claimed when the check began
	neverWritten           bool // the object was neither found nor expected
}

// tokenRotation holds what this broker has proposed to the controller.
type tokenRotation struct {
	proposedAfter *record.UUID // the newest token at the time of its uncommitted proposal
	proposedAt    int64        // when it last proposed a token as the coordinator, or 0
	keysSent      bool
}

func (o *ownership) apply(e ownerEvent) {
	o.state = o.state.after(e)
	if !o.state.blocked() {
		o.problem = ""
	}
}

// wake makes checkOwnership run again.
func (o *ownership) wake() {
	if o.activity == ownerIdle {
		o.activity = ownerDue
	}
}

// requestCheck makes the broker read the owner object as soon as its backoff allows.
func (o *ownership) requestCheck() {
	o.requested = true
	o.wake()
}

// reset forgets everything but a requested check.
func (o *ownership) reset() { *o = ownership{requested: o.requested} }

// mayBeRestored reports whether the metadata may be older than the store, as far as the owner object shows.
func (o *ownership) mayBeRestored() bool {
	return o.state.conflicts() || o.state == unchecked && !o.tenure.isFirstOwner
}
