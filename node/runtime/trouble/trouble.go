// Package trouble says what can be wrong with a cluster: from where on it is trouble, in which words,
// how soon somebody has to act, and where to go on. Nodes say it of themselves, and clients of the
// whole cluster, so that a page, a command, an alarm and /readyz never disagree.
package trouble

import (
	"fmt"
	"strings"
	"time"
)

// Urgency is how soon somebody has to act.
type Urgency int

// The urgencies.
const (
	Now   Urgency = iota // somebody is refused, or waits
	Soon                 // nobody is hurt yet: one failure more, and somebody is
	Watch                // everything works, and something goes the wrong way
)

func (u Urgency) String() string { return [...]string{"now", "soon", "watch"}[u] }

// Trouble is one thing that is wrong, whatever follows from it.
type Trouble struct {
	Urgency Urgency
	Text    string    // what is wrong, and why
	Effect  string    // what follows from it; nothing: that is said already
	Next    string    // where to go on: a section of Page, or a command
	Since   time.Time // zero: nobody knows
	Broker  int32     // whose trouble it is; -1: nobody's
	Key     string    // the same trouble has it at the next look
}

// Sentence is a trouble on one line.
func (t *Trouble) Sentence() string {
	if t.Effect != "" {
		return t.Text + "; " + t.Effect
	}
	return t.Text
}

// Line is a sentence with since when it holds, and where to go on.
func (t *Trouble) Line() string {
	text := t.Sentence()
	if !t.Since.IsZero() {
		text += "; since " + t.Since.UTC().Format(time.RFC3339)
	}
	if t.Next != "" {
		text += " → " + t.Next
	}
	return text
}

// Page is the troubleshooting page, as a path in the source tree and in the installed documentation.
const Page = "docs/operations/troubleshooting.md"

// Sections of Page, each written as a link to its heading.
const (
	LostNode     = Page + "#broker-down"
	LostMajority = Page + "#quorum-lost"
	LostDisk     = Page + "#disk-failure"
	FullDisk     = Page + "#disk-full"
)

// Uncontrolled is a cluster whose controllers have no majority.
func Uncontrolled() Trouble {
	return Trouble{Urgency: Now, Broker: -1, Key: "quorum", Next: LostMajority,
		Text:   "there is no controller: a majority of the controller quorum does not respond",
		Effect: "topic creation, leader elections and configuration changes are unavailable"}
}

// StandsStill is a node that has a leader, and does not get on with its metadata.
func StandsStill(id int32) Trouble {
	return Trouble{Urgency: Now, Broker: id, Key: fmt.Sprint("metadata ", id),
		Text: fmt.Sprintf("node %d has stopped applying metadata: it rejects the controller's data (see "+
			"fetch-refused in its log), or it cannot write to its disk", id),
		Effect: "the node does not learn of new topics, leaders or ACLs"}
}

// Waits says what a node waits for that has recovered its logs: silent are the controllers that do not answer it.
func Waits(silent []int32, controllers int) string {
	switch {
	case len(silent) == 0:
		return "the node is starting: joining its cluster"
	case 2*(controllers-len(silent)) > controllers:
		return fmt.Sprintf("the node is starting: joining its cluster; %s", unanswered(silent))
	}
	return fmt.Sprintf("the node is starting: waiting for a majority of the controllers; %s", unanswered(silent))
}

func unanswered(ids []int32) string {
	if len(ids) == 1 {
		return fmt.Sprintf("controller %d does not respond", ids[0])
	}
	return fmt.Sprintf("controllers %s do not respond", strings.TrimPrefix(Brokers(ids), "brokers "))
}

// Fenced is a broker of which the controller does not hear.
func Fenced(id int32, address string) Trouble {
	if address != "" {
		address = " at " + address
	}
	return Trouble{Urgency: Soon, Broker: id, Key: fmt.Sprint("broker ", id), Next: LostNode,
		Text: fmt.Sprintf("broker %d%s is offline (fenced)", id, address)}
}

// endsSoon is how long before its end a certificate is to be renewed.
const endsSoon = 14 * 24 * time.Hour

// Certificate is that of a listener whose end is near, or over; ok is false where it is not.
func Certificate(broker int32, listener string, ends, now time.Time) (t Trouble, ok bool) {
	t = Trouble{Urgency: Watch, Broker: broker, Key: "certificate " + listener,
		Text: fmt.Sprintf("the certificate of listener %s expires at %s", listener, ends.UTC().Format(time.RFC3339)),
		Next: "replace the certificate files; the node reloads them without a restart"}
	if !now.Before(ends) {
		t.Urgency, t.Text = Now, fmt.Sprintf("the certificate of listener %s expired at %s", listener,
			ends.UTC().Format(time.RFC3339))
		t.Effect = "clients reject the connection"
	}
	return t, ends.Sub(now) < endsSoon
}

// Plural counts things.
func Plural(n int, of string) string {
	if n != 1 {
		of += "s"
	}
	return fmt.Sprintf("%d %s", n, of)
}

// Brokers lists brokers as people do.
func Brokers(ids []int32) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = fmt.Sprint(id)
	}
	switch n := len(words); n {
	case 1:
		return "broker " + words[0]
	default:
		return "brokers " + strings.Join(words[:n-1], ", ") + " and " + words[n-1]
	}
}
