package workload

import "github.com/twmb/franz-go/pkg/kmsg"

// pacing implements all methods of talker except Poll, for a client that sends one request at a time, ignores the
// responses and has no work left after the faults. Embed it and override what you need.
type pacing struct {
	nextAt Time // the earliest time of the next request
	busy   bool // a request is in flight
}

// waits reports whether the client may not send a request yet.
func (p *pacing) waits(now Time) bool { return p.busy || now < p.nextAt }

func (p *pacing) Answered(kmsg.Request, kmsg.Response) { p.busy = false }

func (p *pacing) Lost() { p.busy = false }

func (p *pacing) Deadline(now Time) (Time, bool) { return p.nextAt, p.nextAt > now }

func (p *pacing) Unfinished() string { return "" }
