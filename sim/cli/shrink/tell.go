package shrink

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/charmbracelet/lipgloss"

	"odradek/linearizability"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// Size is how much a run has of what shrinking leaves out.
type Size struct{ Faults, Clients, Batches int }

// SizeOf measures a run. Its faults are those that struck; or those that fell, if they are more: some find no occasion.
func SizeOf(r *sim.Result) Size {
	s := Size{Faults: max(r.FaultCount(), len(r.Decisions.Faults))}
	for _, c := range r.Decisions.Clients {
		if s.Batches += len(c.Batches); len(c.Batches) > 0 || !c.NoReads {
			s.Clients++
		}
	}
	return s
}

// Story is what happened in a run, in order.
type Story struct {
	Result  sim.Result
	Options scenario.Options
	Edit    scenario.Edit
	Part    string // that the oracle names; "" if it names none
	Lines   []Line
	Ops     []Op
	Explain []byte // Porcupine's page; nil if there is nothing of the partition
	Fits    bool   // Porcupine found an order that explains the partition

	attempts attempts
	leaders  map[string][]leaderChange // by partition, in the order of time
}

// Line is one thing that happened.
type Line struct {
	At    sim.Time
	Who   string
	Sort  Sort
	Text  string
	Clash bool // it is contradicted by another line, or by the finding

	minor bool // it is a change of a partition that the finding does not name
}

// rank orders what happened at one time: what a fault does comes behind it, and the failure last.
func (l *Line) rank() int {
	switch l.Sort {
	case Fault:
		return 0
	case Final:
		return 2
	}
	return 1
}

// Sort is what a line is about.
type Sort string

// The sorts.
const (
	Fault  Sort = "fault"
	Node   Sort = "node"
	Change Sort = "change" // a decision of a node, such as an election or a truncation
	World  Sort = "world"
	Client Sort = "client"
	Final  Sort = "failure"
)

// Op is one operation of a client, with its times.
type Op struct {
	linearizability.Operation
	From, To sim.Time
	Open     bool // nobody knows how it ended
	Clash    bool // the finding is about what it says
}

// lazyPattern compiles a regular expression at its first use, so that it does not delay the start of every command.
func lazyPattern(text string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })
}

var partitionName = lazyPattern(`\b(t[0-9]+|churn)-[0-9]+\b`)

// Tell runs what is left once more, and writes down what happens.
func (s *Search) Tell() *Story {
	cfg := s.Config
	record := new(cluster.Record)
	t := &Story{Options: s.Config.Options, Edit: s.Edit}
	cfg.Edit, cfg.Record = &s.Edit, record
	cfg.Trace = t.hear
	t.Result = s.run(cfg)
	t.Part = partitionName().FindString(t.Result.Found)
	t.enter(record)
	t.addChanges(record.Changes)
	t.Lines = append(t.Lines, t.attempts.lines(t.Part)...)
	if t.Part != "" {
		var page bytes.Buffer
		if found, fits, err := linearizability.Picture(record.History, t.Part, &page); found && err == nil {
			t.Explain, t.Fits = Picture(page.Bytes(), len(t.Options.Clients)), fits
		}
	}
	t.order()
	return t
}

// addChanges adds the decisions of the nodes. If the finding names a partition, it omits those about the other
// partitions of clients. Internal topics remain, because their leaders are the coordinators.
func (t *Story) addChanges(changes []cluster.Change) {
	for _, c := range changes {
		minor := c.Partition != "" && c.Partition != t.Part
		if !minor || t.Part == "" || strings.HasPrefix(c.Partition, "__") {
			t.Lines = append(t.Lines, Line{At: c.At, Who: c.Node, Sort: Change, Text: c.Text, minor: minor})
		}
	}
}

// order puts the lines in the order of time.
func (t *Story) order() {
	slices.SortStableFunc(t.Lines, func(a, b Line) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.rank(), b.rank())) })
}

// nodeLines are the beginnings of what is told of the node, besides faults.
var nodeLines = []string{"starts", "down ", "before operation ", "damaged: ", "rotten: ", "halted: ",
	"operator: ", "has an empty ", "does not reach ", "permanent fault: ", "unreadable: ", "is upgraded",
	"goes back to "}

// nodeEvents rewords node lines for the report. The trace itself is hashed into the digest and cannot change.
var nodeEvents = strings.NewReplacer(
	"down without power", "down: power loss",
	"down crashed", "down: process crash",
	"down stopped", "down: graceful shutdown",
	"down halted: ", "down: halted: ",
	"down for want of space", "down: the disk is full",
	"down and index files are removed", "down: index files are deleted",
	"down and its folders are moved", "down: partition directories are moved",
	"down and waits for another disk", "down: waiting for a replacement disk",
	"down and waits for another directory", "down: waiting for a replacement log directory",
	"before operation ", "loses power before file operation ",
	"damaged: ", "corrupted: ",
	"rotten: ", "corrupted: ",
)

var phases = map[string]string{"phase 1": "fault injection stops; clients send their remaining records",
	"phase 2": "new consumers read all partitions from the beginning",
	"phase 3": "graceful shutdown begins",
	"phase 5": "the simulator injects unrecoverable data corruption, which the " +
		"node must report"}

// hear takes a line of the trace.
func (t *Story) hear(line []byte) {
	stamp, rest, _ := strings.Cut(strings.TrimRight(string(line), "\n"), " ")
	who, text, _ := strings.Cut(rest, " ")
	at, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return
	}
	t.recordLeaderChanges(sim.Time(at), text)
	t.attempts.hear(sim.Time(at), who, text)
	l := Line{At: sim.Time(at), Who: who, Text: text}
	switch {
	case strings.HasPrefix(text, "fault "):
		l.Sort, l.Text = Fault, Seconds(strings.TrimPrefix(text, "fault "))
	case who == "world":
		if l.Sort = World; phases[text] != "" {
			l.Text = phases[text]
		} else if strings.HasPrefix(text, "phase ") {
			return
		} else {
			l.Sort, l.Text = Final, Brief(text)
		}
	case slices.ContainsFunc(nodeLines, func(p string) bool { return strings.HasPrefix(text, p) }):
		l.Sort, l.Text = Node, nodeEvents.Replace(Seconds(text))
	default:
		return
	}
	t.Lines = append(t.Lines, l)
}

// enter takes what clients did: of the partition of the finding, or of all if it names none.
func (t *Story) enter(r *cluster.Record) {
	for _, op := range r.History {
		name := fmt.Sprintf("%s-%d", op.Topic, op.Partition)
		if op.Op == linearizability.Client || t.Part != "" && name != t.Part {
			continue
		}
		o := Op{Operation: op, From: r.At(op.Call), To: t.Result.Virtual, Open: op.Return < 0}
		if !o.Open {
			o.To = r.At(op.Return)
		}
		t.Ops = append(t.Ops, o)
	}
	t.markConflicts()
	for i := range t.Ops {
		t.Lines = append(t.Lines, t.lines(&t.Ops[i])...)
	}
}

// who is the name of one of so many clients. Those behind the seed's own read last of all.
func who(client, clients int) string {
	if client >= clients {
		return "reader"
	}
	return fmt.Sprintf("c%d", client)
}

func (t *Story) who(client int) string { return who(client, len(t.Options.Clients)) }

// lines are what is told of an operation. How it ended is what may clash.
func (t *Story) lines(o *Op) []Line {
	out := t.told(o)
	if len(out) > 0 {
		out[len(out)-1].Clash = o.Clash
	}
	return out
}

func (t *Story) told(o *Op) []Line {
	who, part := t.who(o.Process), fmt.Sprintf("%s-%d", o.Topic, o.Partition)
	line := func(at sim.Time, format string, args ...any) Line {
		return Line{At: at, Who: who, Sort: Client, Text: fmt.Sprintf(format, args...)}
	}
	switch o.Op {
	case linearizability.Produce:
		out := []Line{line(o.From, "sends %s to %s", names(o.Values), part)}
		switch {
		case o.Open:
			return out
		case o.Outcome != linearizability.OK:
			return append(out, line(o.To, "sending %s to %s: failed with an error", names(o.Values), part))
		case o.Offset == linearizability.NoOffset:
			return append(out, line(o.To, "%s to %s: sent without acknowledgement (acks=0)", names(o.Values), part))
		}
		return append(out, line(o.To, "%s to %s: acknowledged at offset %d", names(o.Values), part, o.Offset))
	case linearizability.Poll:
		return []Line{line(o.To, "reads %s from offset %d to %d: %s", part, o.Operation.Offset, o.Next, names(o.Values))}
	case linearizability.Final:
		return []Line{line(o.To, "reads all of %s, offsets %d to %d: %s", part, o.Operation.Offset, o.Next, names(o.Values))}
	case linearizability.Latest:
		return []Line{line(o.To, "requests the end offset of partition %s and receives offset %d", part,
			o.Operation.Offset)}
	case linearizability.End:
		return []Line{{At: o.To, Who: "n0", Sort: Node, Text: fmt.Sprintf("partition %s is recovered up to offset %d",
			part, o.Operation.Offset)}}
	case linearizability.Damaged:
		return []Line{{At: o.To, Who: "n0", Sort: Node, Text: fmt.Sprintf("%s: offsets %d to %d are corrupt",
			part, o.Operation.Offset, o.Next)}}
	}
	return nil
}

var recordNumber = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\b[0-9]{10,12}\b`)
})

// Named puts the names of records into a finding, in place of their numbers in a history, and has its times in seconds.
func Named(finding string) string {
	return recordNumber().ReplaceAllStringFunc(Seconds(finding), named)
}

// Brief is Named without the request and the state that the reference model appends. A single run prints those.
func Brief(finding string) string {
	finding, _, _ = strings.Cut(finding, "; the request was ")
	return Named(finding)
}

// named is the name of a record by its number in a history.
func named(digits string) string {
	v, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || v&0xffffffff > 999_999 { // a time, or an id
		return digits
	}
	return names([]uint64{v})
}

// names are the names of records by their numbers in a history; of many the first and the last.
func names(values []uint64) string {
	name := func(v uint64) string {
		if v>>63 != 0 {
			return "a record that no client produced"
		}
		return fmt.Sprintf("c%d-%06d", v>>32-1, v&0xffffffff)
	}
	var out []string
	for i := 0; i < len(values); {
		j := i + 1
		for j < len(values) && values[j] == values[j-1]+1 {
			j++
		}
		if out = append(out, name(values[i])); j > i+1 {
			out[len(out)-1] += fmt.Sprintf("..%06d", values[j-1]&0xffffffff)
		}
		i = j
	}
	switch {
	case len(out) == 0:
		return "no records"
	case len(out) > 6:
		out = append(append(out[:3:3], fmt.Sprintf("(%d more)", len(out)-5)), out[len(out)-2:]...)
	}
	return strings.Join(out, " ")
}

// linesMost bounds what is printed.
const linesMost = 60

// Print prints the story: what is left of the run, and what happened in order. Of more than fits, what happened long before the failure is left out. On a
// terminal the finding, and what it contradicts, are red.
func (t *Story) Print(out io.Writer, again string) {
	found := lipgloss.NewRenderer(out).NewStyle().Foreground(lipgloss.Color("1"))
	fmt.Fprintf(out, "oracle %s: %s\n\nminimal conditions for the failure:\n", t.Result.Oracle, Brief(t.Result.Found))
	for _, line := range t.left() {
		fmt.Fprintln(out, "  "+line)
	}
	fmt.Fprintln(out, "\nevents:")
	shown, dropped := t.fit()
	if dropped > 0 {
		fmt.Fprintf(out, "  (%d less important lines omitted)\n", dropped)
	}
	for _, l := range shown {
		text := fmt.Sprintf("%8s  %-7s %s", Clock(l.At), l.Who, l.label())
		if l.Clash || l.Sort == Final {
			text = found.Render(text)
		}
		fmt.Fprintln(out, text)
	}
	fmt.Fprintf(out, "\nreproduce: %s\n", again)
}

func (l *Line) label() string {
	switch {
	case l.Sort == Fault:
		return "FAULT " + l.Text
	case l.Sort == Final:
		return "FAILS " + l.Text
	case l.Clash:
		return "CLASH " + l.Text
	}
	return l.Text
}

func batches(n int) string {
	if n == 1 {
		return "1 batch"
	}
	return fmt.Sprintf("%d batches", n)
}

// fit returns the lines that are printed, and the number of the others. It drops the earliest lines of the least
// important kind first. It always keeps the faults, what operators did, and the decisions about the quorum and the
// failed partition, because the cause of a failure can be long before it.
func (t *Story) fit() (shown []Line, dropped int) {
	shown = t.Lines
	for _, mayDrop := range []func(*Line) bool{
		func(l *Line) bool { return l.Sort == Client && !l.Clash },
		func(l *Line) bool { return l.minor },
		func(l *Line) bool { return l.Sort == Node && !l.Clash && !strings.HasPrefix(l.Text, "operator: ") },
	} {
		var kept []Line
		for i, l := range shown {
			if !mayDrop(&l) || len(kept)+len(shown)-i <= linesMost {
				kept = append(kept, l)
			}
		}
		shown = kept
	}
	return shown, len(t.Lines) - len(shown)
}

// left says what is left of the decisions.
func (t *Story) left() (out []string) {
	for _, b := range t.Edit.Faults {
		out = append(out, fmt.Sprintf("fault at %s: %s", Clock(b.At), b.Kind))
	}
	for i, c := range t.Edit.Clients {
		does := "reads, seeks and pauses"
		switch {
		case c.NoReads:
			does = "does not read"
		case c.Steady:
			does = "reads"
		}
		if o := &t.Options.Clients[i]; o.Churn > 0 && !c.NoChurn {
			does += ", creates and deletes a topic"
		}
		if o := &t.Options.Clients[i]; o.Alters > 0 && !c.NoAlters {
			does += ", alters configurations"
		}
		if o := &t.Options.Clients[i]; o.Trims > 0 && !c.NoTrims {
			does += ", deletes records"
		}
		if o := &t.Options.Clients[i]; o.Rights > 0 && !c.NoRights {
			does += ", creates and deletes ACLs"
		}
		if len(c.Batches) == 0 && c.NoReads {
			does = "only creates its topic"
		} else {
			does = fmt.Sprintf("sends %s, %s", batches(len(c.Batches)), does)
		}
		out = append(out, fmt.Sprintf("client c%d on topic %s: %s",
			i, t.Options.Topics[t.Options.Clients[i].Topic].Name, does))
	}
	quiet := map[[2]bool]string{{true, true}: "network and disk latency is low and constant",
		{true, false}: "low, constant network latency", {false, true}: "low, constant disk latency"}
	if s := quiet[[2]bool{t.Edit.CalmNet, t.Edit.CalmHD}]; s != "" {
		out = append(out, s)
	}
	if t.Edit.Salt > 0 {
		out = append(out, fmt.Sprintf("network and disk delays use a different random sequence (variant %d)",
			t.Edit.Salt))
	}
	return append(out, "fault injection ends at "+Clock(min(t.Edit.Ends, t.Options.Safety)))
}
