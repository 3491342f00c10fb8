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

// apiReasons say why a request is not served as Kafka serves it, by a part of its name.
var apiReasons = [][2]string{
	{"Telemetry", "Kafka needs a plugin for client telemetry (KIP-714)"},
}

var apiLine = regexp.MustCompile(`^\t(\w+\(\d+\)): (UNSUPPORTED|\d+(?: to \d+)?)`)

// apiTable returns what differs in what kafka-broker-api-versions printed of Kafka and of ours.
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

// checkAPIs holds the table in protocol.md against what the tool printed, or writes it anew.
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
		return fmt.Errorf("%s has no marks of where the requests stand", page)
	case rewrite:
		return os.WriteFile(page, []byte(before+apisBegin+table+apisEnd+after), 0o644)
	case old != table:
		return fmt.Errorf("%s does not say what %s prints: scripts/e2e tools-check BINARY -rewrite", page, apisOfTool)
	}
	return nil
}
