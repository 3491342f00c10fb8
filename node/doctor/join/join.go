// Package join compares a node's configuration and log directories with a running cluster, and reports what prevents
// the node from joining it. It only reads and changes nothing. Start reading at Client.Look, which queries the cluster,
// and Client.Compare.
package join

import (
	"context"
	"fmt"
	"strings"

	"odradek/node/doctor"
)

func passed(check, format string, args ...any) doctor.Finding {
	return doctor.Finding{Check: check, Well: true, Found: fmt.Sprintf(format, args...)}
}

func failed(check, do, format string, args ...any) doctor.Finding {
	return doctor.Finding{Check: check, Found: fmt.Sprintf(format, args...), Do: do}
}

// Compare runs all checks and returns a finding for each.
func (c *Client) Compare(ctx context.Context, r *Running, n *Node) []doctor.Finding {
	out := append(r.checkFeatures(), r.checkQuorum(ctx, n)...)
	out = append(out, r.checkTieredStorage()...)
	out = append(out, n.checkSettings()...)
	if n.Config != nil {
		out = append(out, r.checkDirectories(n)...)
		out = append(out, r.checkNodeID(n)...)
		out = append(out, c.checkControllers(ctx, r, n)...)
		out = append(out, r.checkInternalTopics(n)...)
		out = append(out, r.checkListeners(n)...)
		out = append(out, r.adviseMigrationOrder(n)...)
		out = append(out, n.adviseRollback()...)
	}
	out = append(out, r.checkBrokers(n)...)
	out = append(out, r.checkReassignments()...)
	out = append(out, r.checkReplicas(n)...)
	for _, text := range r.Unknown {
		out = append(out, failed("not known", "odradek quorum status --bootstrap "+r.Address+"    # check for an "+
			"active controller; with ACLs, pass --config client.properties for a user with DESCRIBE on the cluster",
			"%s", text))
	}
	return out
}

// kafkaToolCommand returns a command line for one of Kafka's tools.
func (r *Running) kafkaToolCommand(name, rest string) string {
	return fmt.Sprintf("%s.sh --bootstrap-server %s %s", name, r.Address, rest)
}

// abbreviate lists the first few items and counts the rest.
func abbreviate(list []string) string {
	const limit = 3
	if len(list) <= limit {
		return strings.Join(list, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(list[:limit], ", "), len(list)-limit)
}

// count formats a number with a singular or plural noun.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// countWithVerb is like count, but appends "is" or "are".
func countWithVerb(n int, noun string) string {
	if n == 1 {
		return "1 " + noun + " is"
	}
	return fmt.Sprintf("%d %ss are", n, noun)
}
