package state

import "cmp"

// Action is the I/O that the caller of an Operation performs next.
type Action int

const (
	// Respond ends the operation with Step.Response.
	Respond Action = iota
	// CatchUp asks the leader for the high watermark, with a request that is sent after the step was returned, and
	// applies the records below it. Report the result with CaughtUp or Unavailable.
	CatchUp
	// Append produces Step.Records as one batch with acks=all, on the condition that the log ends at Step.Offset.
	// Report the result with Appended.
	Append
)

// Step describes what the caller of an Operation must do next.
type Step struct {
	Action Action
	// BackoffMillis is positive for a retry. The caller first waits for a random time up to this limit, or calls Expire
	// if the operation has timed out.
	BackoffMillis int
	Offset        int64
	Records       []Record
	Response      Response
}

// Outcome is the result of a conditional append.
type Outcome int

const (
	// Committed means that the leader acknowledged the batch.
	Committed Outcome = iota
	// NotAppended means that this attempt certainly appended nothing, for example because the condition failed.
	NotAppended
	// Unknown means that the batch may be in the log or may still reach it, for example after a lost response.
	Unknown
	// Rejected means that this attempt appended nothing, and that a retry would fail too.
	Rejected
)

// Operation executes one request against the schemas topic, to which several nodes can append. Call Start, then perform
// each Step and report its result, until the action is Respond.
type Operation struct {
	request Request
	writeID string

	pending   Step // the latest Append step, with the response that is valid if its batch commits
	inDoubt   bool // an attempt to append the pending batch had an unknown outcome
	committed bool
	retries   int
	cause     *Error // the error of the latest failed attempt
}

// NewOperation returns an operation. The write ID must be unique among the operations of all nodes, and not empty.
func NewOperation(request Request, writeID string) *Operation {
	return &Operation{request: request, writeID: writeID}
}

// Start returns the first step, given the node's current view. An ID or a GUID always identifies the same schema, so a
// successful lookup by ID or GUID needs no catch-up. Any other result could be outdated.
func (o *Operation) Start(view *View) Step {
	if r := &o.request; r.Kind == GetByGUID || r.Kind == GetByID && !r.FetchMaxID {
		if response, hit := o.fromMemory(view); hit && !response.provisional {
			return Step{Response: response}
		}
	}
	return Step{Action: CatchUp}
}

func (o *Operation) fromMemory(view *View) (response Response, hit bool) {
	response, _ = view.Decide(o.request)
	if response.Err != nil || response.Changed {
		return response, false
	}
	// A match in another context is valid only if the requested context has no match, which requires a catch-up to
	// confirm.
	return response, !response.provisional || response.Version.context == defaultContext
}

// CaughtUp continues after a successful CatchUp step.
func (o *Operation) CaughtUp(view *View) Step {
	if o.committed {
		return Step{Response: o.pending.Response}
	}
	if o.inDoubt {
		switch storedWriteID, known := view.writeIDAt(o.pending.Offset); {
		case view.end == o.pending.Offset: // no batch is committed there yet
			return o.retry(o.pending)
		case !known:
			return o.Expire()
		case storedWriteID == o.writeID:
			return Step{Response: o.pending.Response}
		}
		o.inDoubt = false // another batch took the offset, so the pending batch can no longer be appended
	}
	response, records := view.Decide(o.request)
	if len(records) == 0 {
		return Step{Response: response}
	}
	records[0].WriteID = o.writeID
	o.pending = Step{Action: Append, Offset: view.end, Records: records, Response: response}
	return o.pending
}

// Unavailable continues after a CatchUp step has timed out. Lookups that the given view can satisfy still succeed, so
// that running applications keep working during the outage.
func (o *Operation) Unavailable(view *View, reason string) Step {
	o.cause = Errorf(Timeout, "The schemas topic is unavailable: %s.", reason)
	switch kind := o.request.Kind; {
	case o.committed:
		return o.Expire()
	case o.inDoubt:
		return o.retry(Step{Action: CatchUp})
	case kind == Register || kind == Lookup || kind == GetVersion || kind == GetByID || kind == GetByMetadata:
		if response, hit := o.fromMemory(view); hit {
			response.Stale = true
			return Step{Response: response}
		}
	}
	return Step{Response: Response{Err: o.cause}}
}

// Appended continues after an Append step. The cause describes a failure. It may be nil unless the outcome is Rejected.
func (o *Operation) Appended(outcome Outcome, cause *Error) Step {
	o.cause = cmp.Or(cause, o.cause)
	switch {
	case outcome == Committed:
		o.committed = true
		return Step{Action: CatchUp}
	case outcome == Unknown:
		o.inDoubt = true
		return o.retry(o.pending) // the offset condition prevents a duplicate
	case outcome == Rejected && !o.inDoubt:
		return Step{Response: Response{Err: cause}}
	}
	return o.retry(Step{Action: CatchUp})
}

func (o *Operation) retry(step Step) Step {
	o.retries++
	step.BackoffMillis = 2 << min(o.retries, 6)
	return step
}

// Expire ends an operation that has run out of time. After a Timeout error, a write may or may not take effect.
func (o *Operation) Expire() Step {
	err := cmp.Or(o.cause, Errorf(Timeout, "The write to the schemas topic timed out."))
	switch {
	case o.committed:
		return Step{Response: o.pending.Response}
	case o.inDoubt:
		err = Errorf(Timeout, "%s The change may still take effect; repeat the request to find out.", err.Message)
	}
	return Step{Response: Response{Err: err}}
}
