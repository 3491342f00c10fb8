package toolscheck

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

const (
	page       = "../../docs/reference/protocol.md"
	apisBegin  = "<!-- apis: written by scripts/e2e tools-check BINARY -rewrite -->\n"
	apisEnd    = "<!-- apis: end -->\n"
	notServed  = "none"
	apisOfTool = "kafka-broker-api-versions"
)

// apiReasons explain why the versions of an API differ from Kafka's. Each is keyed by a part of the API's name.
var apiReasons = [][2]string{
	{"Telemetry", "Kafka needs a plugin for client telemetry (KIP-714)"},
}

var apiLine = regexp.MustCompile(`^\t(\w+\(\d+\)): (UNSUPPORTED|\d+(?: to \d+)?)`)

// apiTable returns a table of the differences between the outputs of kafka-broker-api-versions for Kafka and Odradek.
func apiTable(kafka, ours []string) (string, error) {
	own := map[string]string{}
	for _, line := range ours {
		if m := apiLine.FindStringSubmatch(line); m != nil {
			own[m[1]] = m[2]
		}
	}
	same, rows := 0, ""
	for _, line := range kafka {
		m := apiLine.FindStringSubmatch(line)
		switch {
		case m == nil || m[2] == "UNSUPPORTED" && own[m[1]] == m[2]:
			continue
		case own[m[1]] == m[2]:
			same++
			continue
		}
		at := slices.IndexFunc(apiReasons, func(r [2]string) bool { return strings.Contains(m[1], r[0]) })
		if at < 0 {
			return "", fmt.Errorf("%s: %s in Kafka, %s here, and apiReasons has no reason", m[1], m[2], own[m[1]])
		}
		here := strings.Replace(own[m[1]], "UNSUPPORTED", notServed, 1)
		inKafka := strings.Replace(m[2], "UNSUPPORTED", notServed, 1)
		rows += fmt.Sprintf("| %s | %s | %s | %s |\n", m[1], inKafka, here, apiReasons[at][1])
	}
	return fmt.Sprintf("`%s` reports the same versions for Kafka and Odradek for %d APIs. "+
		"These differ:\n\n"+
		"| API | Apache Kafka | Odradek | Reason |\n|---|---|---|---|\n%s", apisOfTool, same, rows), nil
}

// checkAPIs compares the table in protocol.md with the tool's output, or rewrites it.
func checkAPIs(printed [2]output, rewrite bool) error {
	table, err := apiTable(printed[0].lines, printed[1].lines)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(text), apisBegin)
	old, after, found := strings.Cut(rest, apisEnd)
	switch {
	case !found:
		return fmt.Errorf("%s lacks the markers for the API table", page)
	case rewrite:
		return os.WriteFile(page, []byte(before+apisBegin+table+apisEnd+after), 0o644)
	case old != table:
		return fmt.Errorf("%s does not match the output of %s: run scripts/e2e tools-check BINARY -rewrite", page,
			apisOfTool)
	}
	return nil
}
