package suite

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
)

// A component consists of the tests in one of Kafka's jars.
type component struct{ name, jar, title string }

// components lists the components in the order in which they run.
var components = []component{
	{"clients", "kafka-clients-integration-tests-", "clients"},
	{"tools", "kafka-tools-", "tools"},
	{"core", "kafka_2.13-", "requests and security"},
	{"transactions", "transactions-", "transactions"},
	{"server", "kafka-server-", "server"},
	{"storage", "kafka-storage-", "storage"},
	{"connect", "connect-runtime-", "Connect"},
	{"mirror", "connect-mirror-", "MirrorMaker"},
	{"streams", "kafka-streams-integration-tests-", "Streams"},
}

// A class is a Kafka test class that starts servers.
type class struct {
	component, version string
	fullName           string   // the fully qualified name
	name               string   // the simple name, prefixed with the component if it is ambiguous
	testPatterns       []string // patterns of the selected tests; empty selects all
}

func (c class) isSelected(test string) bool {
	return len(c.testPatterns) == 0 ||
		slices.ContainsFunc(c.testPatterns, func(only string) bool { return matches(only, test) })
}

// readClasses reads the output of Prepare.java, which has a jar and a class on each line.
func readClasses(file string) ([]class, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var all []class
	count := map[string]int{}
	for _, p := range components {
		for _, line := range slices.Sorted(strings.Lines(string(text))) {
			jar, full, _ := strings.Cut(strings.TrimSpace(line), "\t")
			if version, ok := strings.CutPrefix(jar, p.jar); ok {
				name := full[strings.LastIndex(full, ".")+1:]
				all = append(all, class{p.name, strings.TrimSuffix(version, "-test.jar"), full, name, nil})
				count[name]++
			}
		}
	}
	for i, c := range all {
		if count[c.name] > 1 {
			all[i].name = c.component + "/" + c.name
		}
	}
	return all, nil
}

// choose returns the classes that names select, in that order. A name is a component, Class or Class.test, and may
// contain *.
func choose(all []class, names []string) ([]class, error) {
	if len(names) == 0 {
		return all, nil
	}
	var chosen []class
	for _, name := range names {
		pattern, test, _ := strings.Cut(name, ".")
		found := false
		for _, c := range all {
			if c.component != name && !matches(pattern, c.name) && !matches(pattern, path.Base(c.name)) {
				continue
			}
			found = true
			at := slices.IndexFunc(chosen, func(have class) bool { return have.fullName == c.fullName })
			if at < 0 {
				at, chosen = len(chosen), append(chosen, c)
			}
			chosen[at].testPatterns = append(chosen[at].testPatterns, cmp.Or(test, "*"))
		}
		if !found {
			return nil, fmt.Errorf("%q is neither a class that starts a server nor one of the parts: "+
				"clients, tools, core, transactions, server, storage, connect, mirror, streams", name)
		}
	}
	for i, c := range chosen {
		if slices.Contains(c.testPatterns, "*") {
			chosen[i].testPatterns = nil
		}
	}
	return chosen, nil
}

// shardOf returns every Nth class, starting with the Ith. shard has the form I/N.
func shardOf(classes []class, shard string) (chosen []class, err error) {
	var index, count int
	if _, err := fmt.Sscanf(shard, "%d/%d", &index, &count); err != nil || index < 1 || index > count {
		return nil, fmt.Errorf("-shard %q is not of the form I/N with 1 <= I <= N", shard)
	}
	for i := index - 1; i < len(classes); i += count {
		chosen = append(chosen, classes[i])
	}
	return chosen, nil
}
