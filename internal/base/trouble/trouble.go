// Package trouble defines the health problems of a cluster: their thresholds, their wording, their urgency and the next
// step for the operator. Nodes use it for their own health and clients for the whole cluster, so that the console, the
// commands, the alerts and /readyz never disagree. Start reading at Trouble.
package trouble

import (
	"fmt"
	"strings"
	"time"
)

// Urgency is how soon an operator must act.
type Urgency int

// The urgency levels.
const (
	Now   Urgency = iota // clients get errors or are blocked
	Soon                 // clients are not affected yet, but one more failure would affect them
	Watch                // everything works, but a trend needs attention
)

func (u Urgency) String() string { return [...]string{"now", "soon", "watch"}[u] }

// Trouble is one root problem, including its consequences.
type Trouble struct {
	Urgency Urgency
	Text    string    // what is wrong, and why
	Effect  string    // the consequence, or empty if Text includes it
	Next    string    // the next step: a section of Page, or a command
	Since   time.Time // zero if unknown
	Broker  int32     // the affected broker, or -1
	Key     string    // identifies the same problem across checks

	Partition string `json:",omitempty"` // an affected partition, as TOPIC-N
	Files     string `json:",omitempty"` // the paths that a repair changes, separated by NUL bytes
}

// Sentence formats the problem and its consequence on one line.
func (t *Trouble) Sentence() string {
	if t.Effect != "" {
		return t.Text + "; " + t.Effect
	}
	return t.Text
}

// Line is like Sentence, but adds the start time and the next step.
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

// RecoveryPage is the page with the recovery procedures.
const RecoveryPage = "docs/operations/recovery.md"

// DiagnoseCommand prints the steps of a recovery.
const DiagnoseCommand = "odradek cluster diagnose"

// Sections of RecoveryPage, each written as a link to its heading.
const (
	LostNode     = RecoveryPage + "#broker-down"
	LostMajority = RecoveryPage + "#quorum-lost"
	LostDisk     = RecoveryPage + "#disk-failure"
	FullDisk     = RecoveryPage + "#disk-full"
)

// Uncontrolled returns the problem of a cluster without a majority of its controllers.
func Uncontrolled() Trouble {
	return Trouble{Urgency: Now, Broker: -1, Key: "quorum", Next: LostMajority,
		Text: "there is no controller: a majority of the controller quorum does not respond",
		Effect: "topic creation, leader elections and configuration changes are unavailable, and retention " +
			"deletes nothing"}
}

// StandsStill returns the problem of a node that knows a quorum leader, but has stopped applying metadata.
func StandsStill(id int32) Trouble {
	return Trouble{Urgency: Now, Broker: id, Key: fmt.Sprint("metadata ", id),
		Text: fmt.Sprintf("node %d has stopped applying metadata: it rejects the controller's data (see "+
			"fetch-refused in its log), or it cannot write to its disk", id),
		Effect: "the node does not learn of new topics, leaders or ACLs"}
}

// Waits describes what a node is waiting for after it has recovered its logs. silent lists the controllers that do not
// respond to it.
func Waits(silent []int32, controllers int) string {
	switch {
	case len(silent) == 0:
		return "the node is starting: joining its cluster"
	case 2*(controllers-len(silent)) > controllers:
		return fmt.Sprintf("the node is starting: joining its cluster; %s", notResponding(silent))
	}
	return fmt.Sprintf("the node is starting: waiting for a majority of the controllers; %s", notResponding(silent))
}

func notResponding(ids []int32) string {
	if len(ids) == 1 {
		return fmt.Sprintf("controller %d does not respond", ids[0])
	}
	return fmt.Sprintf("controllers %s do not respond", strings.TrimPrefix(Brokers(ids), "brokers "))
}

// Fenced returns the problem of a broker whose heartbeats do not reach the controller.
func Fenced(id int32, address string) Trouble {
	if address != "" {
		address = " at " + address
	}
	return Trouble{Urgency: Soon, Broker: id, Key: fmt.Sprint("broker ", id), Next: LostNode,
		Text: fmt.Sprintf("broker %d%s is offline (fenced)", id, address)}
}

// expiryWarning is how long before its expiry a certificate should be renewed.
const expiryWarning = 14 * 24 * time.Hour

// Certificate returns the problem of a listener whose certificate has expired or expires soon. ok is false otherwise.
func Certificate(broker int32, listener string, ends, now time.Time) (t Trouble, ok bool) {
	t = Trouble{Urgency: Watch, Broker: broker, Key: "certificate " + listener,
		Text: fmt.Sprintf("the certificate of listener %s expires at %s", listener, ends.UTC().Format(time.RFC3339)),
		Next: "replace the certificate files; the node reloads them without a restart"}
	if !now.Before(ends) {
		t.Urgency, t.Text = Now, fmt.Sprintf("the certificate of listener %s expired at %s", listener,
			ends.UTC().Format(time.RFC3339))
		t.Effect = "clients reject the connection"
	}
	return t, ends.Sub(now) < expiryWarning
}

// Plural formats a number with a singular or plural noun.
func Plural(n int, of string) string {
	if n != 1 {
		of += "s"
	}
	return fmt.Sprintf("%d %s", n, of)
}

// Brokers formats a list of broker IDs in English.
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
