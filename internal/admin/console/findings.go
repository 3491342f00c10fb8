package console

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"odradek/clientlib/health"
	"odradek/internal/base/trouble"
)

const scalingPage = "docs/operations/scaling.md"

// sectionsByKey maps the first word of a finding's key to a section of the manual. It is used for findings whose next
// step is a command and not a link.
var sectionsByKey = map[string]string{
	"behind":      trouble.Page + "#under-replicated-partitions",
	"refused":     trouble.Page + "#under-replicated-partitions",
	"unled":       trouble.RecoveryPage + "#offline-partitions",
	"broker":      trouble.LostNode,
	"controller":  trouble.Voters,
	"dir":         trouble.FullDisk,
	"keeps":       trouble.Restore,
	"topics":      trouble.Page + "#clients-cannot-connect",
	"refuses":     trouble.Page + "#authentication-or-authorization-fails",
	"denied":      trouble.Page + "#authentication-or-authorization-fails",
	"unseen":      trouble.Page + "#authentication-or-authorization-fails",
	"group":       trouble.Page + "#consumer-lag-grows",
	"transaction": trouble.Page + "#hanging-transaction",
	"cordoned":    scalingPage + "#decommission-a-broker",
	"moves":       scalingPage + "#monitor-or-cancel-a-reassignment",
	"throttles":   scalingPage + "#throttle-a-reassignment",
}

// nextStep is the action and the manual section that the console suggests for a finding.
type nextStep struct {
	Action     string // a command or an instruction; may be empty
	URL, Title string // a section of the manual; empty if none applies
}

// finding is a problem with its next step.
type finding struct {
	health.Trouble
	Step    nextStep
	Command string // Step.Action with the connection flags, if it is safe to paste
}

// plainCommand matches a command with at most one argument that needs no quotes. A finding can contain a name that a
// client chose, which must not add shell syntax or flags to a command.
var plainCommand = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^odradek (topic list --unhealthy|[a-z]+ [a-z]+( \w[\w.-]*)?)$`)
})

// Findings adds the next step to each problem.
func (v *view) Findings(troubles []health.Trouble) (list []finding) {
	for _, t := range troubles {
		f := finding{Trouble: t, Step: nextStepOf(t)}
		if m := plainCommand().FindStringSubmatch(f.Step.Action); m != nil {
			f.Command = v.Target.line(odradek(m[1]))
		}
		list = append(list, f)
	}
	return list
}

func nextStepOf(t health.Trouble) nextStep {
	step, section := nextStep{}, t.Next
	if !inManual("/" + t.Next) {
		kind, _, _ := strings.Cut(t.Key, " ")
		step.Action, section = t.Next, sectionsByKey[kind]
	}
	name, anchor, _ := strings.Cut(strings.TrimPrefix("/"+section, manualRoot), "#")
	page, err := manualPage(name)
	if err != nil {
		return nextStep{Action: t.Next}
	}
	step.URL, step.Title = "/"+section, page.Title
	if heading := page.Headings[anchor]; heading != "" {
		step.Title += ": " + heading
	}
	return step
}

// sentence capitalizes the text of a finding and ends it with a full stop. A first word that is not plain letters,
// such as the partition orders-7, keeps its case.
func sentence(text string) string {
	word, _, _ := strings.Cut(text, " ")
	if first, size := utf8.DecodeRuneInString(text); word != "" && strings.TrimFunc(word, unicode.IsLetter) == "" {
		text = string(unicode.ToUpper(first)) + text[size:]
	}
	return text + "."
}
