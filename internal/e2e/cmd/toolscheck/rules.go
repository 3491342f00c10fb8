package toolscheck

import (
	"regexp"
	"slices"
	"strings"
)

// rule explains lines that only one of the brokers makes a tool print, in the commands of the script that name it.
// ../differ/README.md has a section for each.
type rule struct {
	name        string
	kafka, ours []rewrite           // give the lines that only one has a common form
	drop        func(d *difference) // takes out what cannot have one
	order       bool                // the same lines may come in another order
}

// rewrite replaces what it finds in a line; a line of which nothing is left is dropped.
type rewrite struct {
	found *regexp.Regexp
	as    string
}

func re(found, as string) rewrite { return rewrite{regexp.MustCompile(found), as} }

// gone drops whole lines.
func gone(line string) rewrite { return re("^(stderr: )?("+line+")$", "") }

var rules = []rule{
	{name: "client-telemetry",
		ours: []rewrite{re(`^(\t\w*Telemetry\w*\(7[12]\): )0 \[usable: 0\]`, "${1}UNSUPPORTED")}},
	{name: "durable-default",
		kafka: []rewrite{re(`((flush\.messages|log\.flush\.interval\.messages)=)9223372036854775807`, "${1}1"), re(`((file|log\.segment)\.delete\.delay\.ms=)60000`, "${1}0")}},
	{name: "broker-configs", drop: brokerConfigs},
	{name: "share-start-offset", kafka: []rewrite{re(`^(workers +single +0 +)[0-2]( +0 *)$`, "${1}3$2")}},
	{name: "group-heartbeats", kafka: []rewrite{re(`(group\.consumer\.heartbeat\.interval\.ms=)5000`, "${1}2000"), re(`(group\.consumer\.min\.heartbeat\.interval\.ms=)5000`, "${1}1000")}},
	{name: "unknown-broker-key", kafka: []rewrite{gone(`Completed updating config for broker 1\.`), gone(`exit status 0`)},
		ours: []rewrite{gone(`.*Cannot update these configs dynamically: \[nonsense\]`), gone(`Error while executing config command .*`), gone(`exit status 1`)}},
	{name: "own-words",
		kafka: []rewrite{re(`( or some brokers have all their log directories cordoned)\.`, "."),
			re(`Invalid value 1 for configuration (\S+): Value must be at least 1000`, "$1 out of range"),
			re(`RecordTooLargeException: The request included a message .*`, "RecordTooLargeException")},
		ours: []rewrite{re(`(\S+) must be in the range 15000 to 60000 inclusive\.`, "$1 out of range"),
			re(`RecordTooLargeException: the batch is \d+ bytes, .*`, "RecordTooLargeException")}},
	{name: "auto-create", kafka: []rewrite{gone(`WARN .* reported a recoverable issue .*\{made=UNKNOWN_TOPIC_OR_PARTITION\}.*`)}},
	{name: "max-timestamp-deleted", kafka: []rewrite{gone(`defaults:0:\d+`)}},
	{name: "written-anew", kafka: []rewrite{re(`("partition":"configured-0","size":)\d+`, "${1}N")}, ours: []rewrite{re(`("partition":"configured-0","size":)\d+`, "${1}N")}},
	{name: "simple-group-gone", kafka: []rewrite{gone(`GROUP +COORDINATOR .*`), gone(`made +BROKER .* Empty +0`), gone(``), gone(`Consumer group 'made' has no active members\.`)},
		ours: []rewrite{gone(`.*GroupIdNotFoundException: Group made not found\.`)}},
	{name: "any-order", order: true, kafka: []rewrite{re(`^ \t`, "\t")}, ours: []rewrite{re(`^ \t`, "\t")}},
}

// explain takes from a difference what the rule explains. It reports whether that was anything.
func (r *rule) explain(d *difference) bool {
	before, order := len(d.kafka)+len(d.ours), d.order
	if r.drop != nil {
		r.drop(d)
	}
	kafka, ours := rewritten(d.kafka, r.kafka), rewritten(d.ours, r.ours)
	d.kafka, d.ours = without(kafka, ours), without(ours, kafka)
	d.order = d.order && !r.order
	return len(d.kafka)+len(d.ours) < before || order && r.order
}

func rewritten(lines []string, all []rewrite) []string {
	var out []string
	for _, l := range lines {
		blank := l
		for _, r := range all {
			l = r.found.ReplaceAllString(l, r.as)
		}
		if l != "" || blank == "" {
			out = append(out, l)
		}
	}
	return out
}

// placed are the keys of a broker that say where it is and what it is, or have another default here.
var placed = []string{"broker.heartbeat.interval.ms", "broker.id", "broker.session.timeout.ms", "controller.quorum.fetch.timeout.ms",
	"controller.listener.names", "controller.quorum.voters", "listener.security.protocol.map", "listeners", "log.dir", "log.dirs", "node.id",
	"socket.connection.setup.timeout.ms", "socket.connection.setup.timeout.max.ms",
	"follower.fetch.last.tiered.offset.enable",
	"process.roles", "queued.max.request.bytes", "socket.receive.buffer.bytes", "socket.send.buffer.bytes", "super.users"}

// brokerConfigs: keys that Kafka alone has, our own one, and those that are placed.
func brokerConfigs(d *difference) {
	key := func(l string) string {
		name, _, ok := strings.Cut(strings.TrimPrefix(l, "  "), "=")
		if !ok || !strings.HasPrefix(l, "  ") {
			return ""
		}
		return name
	}
	var kafka, ours []string
	for _, l := range d.kafka {
		kafka = append(kafka, key(l))
	}
	for _, l := range d.ours {
		ours = append(ours, key(l))
	}
	d.kafka = slices.DeleteFunc(d.kafka, func(l string) bool {
		return key(l) != "" && (!slices.Contains(ours, key(l)) || slices.Contains(placed, key(l)))
	})
	d.ours = slices.DeleteFunc(d.ours, func(l string) bool {
		return key(l) == "admin.listener" || slices.Contains(kafka, key(l)) && slices.Contains(placed, key(l))
	})
}
