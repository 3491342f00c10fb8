package main

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// debugCase is a planted bug whose wrong state the debugger must show. It names no seed, so it outlasts changes of the
// simulator.
type debugCase struct {
	bug, profile string
	// finding is a pattern for the first line of the failure. Its group "name" is the partition or group to show.
	finding   string
	saveFlags string // added to the command that saves the run
	script    string // the input of the debugger, in which NAME stands for that group; the default is showTwice
	shows     string // the wrong state in words
	// isWrong recognizes that state. found has the groups of finding, and states has what the script has shown.
	isWrong func(found map[string]string, states []string) bool
}

// showTwice shows the state after and before the failed event.
const showTwice = "show NAME\nback\nshow NAME\n"

// match returns the groups of the case's pattern by name, or nil if a run has not failed in that way.
func (c *debugCase) match(output string) map[string]string {
	pattern := regexp.MustCompile(`\Aoracle ` + c.finding)
	m := pattern.FindStringSubmatch(output)
	if m == nil {
		return nil
	}
	groups := map[string]string{}
	for i, name := range slices.Backward(pattern.SubexpNames()) { // "" ends up as the whole match
		groups[name] = m[i]
	}
	return groups
}

// numberAfter returns the first number in a text that follows a pattern, or -1.
func numberAfter(pattern, text string) int {
	m := regexp.MustCompile(pattern + `(\d+)`).FindStringSubmatch(text)
	if m == nil {
		return -1
	}
	n, _ := strconv.Atoi(m[1]) // the pattern matches only digits
	return n
}

func number(text string) int { return numberAfter("", text) }

// hasTransition reports whether any two consecutive states pass a test.
func hasTransition(states []string, test func(was, is string) bool) bool {
	for i, is := range states[1:] {
		if test(states[i], is) {
			return true
		}
	}
	return false
}

var debugCases = []debugCase{
	{bug: manualBug, profile: "duel", shows: "the high watermark is above a follower in the ISR",
		finding: `R5: (?P<name>t\d+-\d+): offset \d+ is committed but is not on the disk of n(?P<index>\d+), ` +
			`which is in`,
		isWrong: func(found map[string]string, states []string) bool {
			follower := "node " + strconv.Itoa(number(found["index"])+1)
			return strings.Contains(states[0], follower+" ") &&
				!strings.Contains(states[0], follower+" is caught up") &&
				numberAfter(follower+" is at offset ", states[0]) < numberAfter("high watermark ", states[0])
		}},
	{bug: "follower-believes-its-own-end", profile: "duel", shows: "a follower's high watermark is above its log end",
		finding: `R6: (?P<name>\S+): the log's offsets should be in ascending order`,
		isWrong: func(_ map[string]string, states []string) bool {
			return numberAfter("high watermark ", states[0]) > numberAfter("end offset ", states[0])
		}},
	{bug: "observer-stands", profile: "quorum", shows: "an observer seeks election", script: "show quorum\n",
		finding: `Q1: n\d+ requested votes in a controller election`,
		isWrong: func(_ map[string]string, states []string) bool {
			return strings.Contains(states[0], "observer, prospective") ||
				strings.Contains(states[0], "observer, candidate")
		}},
	{bug: "leads-again-in-the-same-epoch", profile: "brief", shows: "a restarted leader has its old epoch",
		finding: `R8: (?P<name>\S+): a restarted broker appended in .*, expected an epoch above (?P<old>\d+)`,
		isWrong: func(found map[string]string, states []string) bool {
			return numberAfter(`leader \d+ in epoch `, states[0]) == number(found["old"])
		}},
	{bug: "duplicate-appended", profile: "brief", shows: "a producer's sequence repeats at a higher offset",
		finding: `model: n0: (?P<name>\S+): the leader appended the batch .* pid=(?P<producer>\d+)/`,
		isWrong: func(found map[string]string, states []string) bool {
			batch := "producer " + found["producer"] + " in .* sequences "
			return len(states) == 2 && numberAfter(batch, states[0]) <= numberAfter(batch+`\d+ to `, states[1]) &&
				numberAfter(batch+".* offset ", states[0]) > numberAfter(batch+".* offset ", states[1])
		}},
	{bug: "written-counts-as-durable", profile: "brief", shows: "the synced offset is above what the disk has synced",
		finding: `checkpoint: .* for (?P<name>\S+), but the log is synced to disk only up to offset (?P<synced>\d+)`,
		isWrong: func(found map[string]string, states []string) bool {
			return numberAfter("synced to ", states[0]) > number(found["synced"])
		}},
	{bug: "recovery-keeps-the-first-epoch", profile: "brief", shows: "a leader epoch is gone after a restart",
		finding:   `R10: (?P<name>\S+): offset \d+ was appended in leader epoch (?P<epoch>\d+), but`,
		saveFlags: " --fail-on guarantee", script: "show NAME\nstep\nwatch NAME\n",
		isWrong: func(found map[string]string, states []string) bool {
			epoch := " " + found["epoch"] + " from offset"
			return len(states) == 2 && strings.Contains(states[0], epoch) && !strings.Contains(states[1], epoch)
		}},
	{bug: "metadata-committed-when-written", profile: "brief", shows: "a write without fsync commits metadata",
		finding: `image: after a restart, the metadata at offset`,
		script:  "back 1000000\n" + strings.Repeat("watch quorum\n", 20),
		isWrong: func(_ map[string]string, states []string) bool {
			return hasTransition(states, func(was, is string) bool {
				return strings.HasPrefix(is, "> Written metadata ") &&
					numberAfter("high watermark ", is) > numberAfter("high watermark ", was)
			})
		}},
	{bug: "lost-consumer-has-no-successor", profile: "groups", shows: "a group keeps its epoch when a member leaves",
		finding: `response: n\d+: group "(?P<name>\w+)": the target of epoch \d+ gives`,
		script:  "back 1000000\n" + strings.Repeat("watch NAME\n", 500),
		isWrong: func(_ map[string]string, states []string) bool {
			return hasTransition(states, func(was, is string) bool {
				epoch := numberAfter("consumer protocol, epoch ", is)
				return epoch > 0 && epoch == numberAfter("consumer protocol, epoch ", was) &&
					strings.Count(is, "= member ") < strings.Count(was, "= member ")
			})
		}},
	{bug: "epoch-ends-no-transaction", profile: "single", shows: "the last stable offset waits for no open transaction",
		finding: `response: .* Fetch .*LastStableOffset is (?P<stable>\d+), .*; (?P<name>[\w-]{22}-\d+) was `,
		isWrong: func(found map[string]string, states []string) bool {
			stable := numberAfter("last stable offset ", states[0])
			return stable == number(found["stable"]) && stable < numberAfter("high watermark ", states[0]) &&
				!strings.Contains(states[0], "open from offset "+found["stable"]+"\n")
		}},
}
