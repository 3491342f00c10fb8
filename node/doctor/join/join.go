// Package join compares a node's configuration and directories with a cluster that runs, and says what
// stands in the way of the node's taking part there. It asks, and changes nothing.
package join

import (
	"context"
	"fmt"
	"strings"

	"odradek/node/doctor"
)

func well(check, format string, args ...any) doctor.Finding {
	return doctor.Finding{Check: check, Well: true, Found: fmt.Sprintf(format, args...)}
}

func wrong(check, do, format string, args ...any) doctor.Finding {
	return doctor.Finding{Check: check, Found: fmt.Sprintf(format, args...), Do: do}
}

// Compare says of everything that could stand in the way whether it does.
func (c *Client) Compare(ctx context.Context, r *Running, n *Node) []doctor.Finding {
	out := append(r.levels(), r.quorumOf(ctx, n)...)
	out = append(out, r.tiered()...)
	out = append(out, n.settings()...)
	if n.Config != nil {
		out = append(out, r.directories(n)...)
		out = append(out, r.number(n)...)
		out = append(out, c.controllers(ctx, r, n)...)
		out = append(out, r.internalTopics(n)...)
		out = append(out, r.listeners(n)...)
		out = append(out, r.order(n)...)
	}
	out = append(out, r.brokers(n)...)
	out = append(out, r.moving()...)
	out = append(out, r.inSync(n)...)
	for _, text := range r.Unknown {
		out = append(out, wrong("not known", "odradek quorum status --bootstrap "+r.Address+"    # check for an "+
			"active controller; with ACLs, pass --config client.properties for a user with DESCRIBE on the cluster",
			"%s", text))
	}
	return out
}

// tool is a line with one of Kafka's tools.
func (r *Running) tool(name, rest string) string {
	return fmt.Sprintf("%s.sh --bootstrap-server %s %s", name, r.Address, rest)
}

// some names a few of many.
func some(list []string) string {
	const most = 3
	if len(list) <= most {
		return strings.Join(list, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(list[:most], ", "), len(list)-most)
}

// count is a number with its noun.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// are is a number with its noun and verb.
func are(n int, noun string) string {
	if n == 1 {
		return "1 " + noun + " is"
	}
	return fmt.Sprintf("%d %ss are", n, noun)
}
