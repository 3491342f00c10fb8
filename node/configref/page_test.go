package configref

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/internal/testkit/golden"
)

const introduction = `# Configuration reference

This page lists every configuration property. To look up one property in a terminal, run ´odradek config explain KEY´.
To set properties, see [Configure a node](../operations/configuration.md).

- [Broker properties](#broker-properties)
- [Topic properties](#topic-properties)
- [Group properties](#group-properties)
- [Client properties](#client-properties)
- [Ignored Kafka properties](#ignored-kafka-properties)

The *Default* column includes the default of Apache Kafka 4.4 where it differs. For the reasons, see
[Changed defaults](kafka-differences.md#changed-defaults). To update this page, run ´scripts/generate´.
`

var sections = []struct {
	scope Scope
	text  string
}{
	{Broker, `## Broker properties

Set these properties in ´server.properties´, in ´KAFKA_´ environment variables or with ´--set´. They also apply to
controllers. You can change a *dynamic* property without a restart, with ´odradek config alter --broker ID´ or
´--brokers´. To set an ´ssl.´ or ´sasl.´ property for one listener, add the prefix ´listener.name.NAME.´.`},
	{Topic, `## Topic properties

Set these properties with ´odradek topic create´ or ´odradek config alter --topic NAME´. All of them are dynamic. If a
topic does not set a property, the broker property in the last column applies.`},
	{Group, `## Group properties

These properties apply to one consumer group with ´group.protocol=consumer´. Set them with
´kafka-configs.sh --entity-type groups´. All of them are dynamic. If a group does not set a property, the broker
property in the last column applies.`},
	{Client, `## Client properties

These properties configure the ´odradek´ command-line client. Set them with ´-X KEY=VALUE´ or in a ´--config´ file.`},
}

const ignoredSection = `
## Ignored Kafka properties

A node accepts these broker properties so that you can reuse a Kafka configuration, but they have no effect. The node
logs the ones that you set.

`

func TestPage(t *testing.T) {
	var b strings.Builder
	b.WriteString(introduction)
	for _, section := range sections {
		last := map[Scope]string{Broker: " Dynamic |", Topic: " Broker property |", Group: " Broker property |"}
		header := "| Property | Description | Type | Default | Valid values |" + last[section.scope]
		fmt.Fprintf(&b, "\n%s\n\n%s\n%s|\n", section.text, header, strings.Repeat("|---", strings.Count(header, "|")-1))
		for _, p := range All() {
			if p.Scope == section.scope {
				b.WriteString(row(&p))
			}
		}
	}
	b.WriteString(ignoredSection)
	for _, key := range config.IgnoredKeys() {
		b.WriteString("- " + code(key) + "\n")
	}
	golden.Page(t, "../../docs/reference/configuration.md", strings.ReplaceAll(b.String(), "´", "`"))
}

func row(p *Property) string {
	value := code(p.Default)
	if p.KafkaDefault != nil {
		value += " (Kafka: " + code(*p.KafkaDefault) + ")"
	}
	cells := []string{code(p.Key), golden.Cell(p.Description), p.Type, value, golden.Cell(p.Valid)}
	switch p.Scope {
	case Broker:
		cells = append(cells, map[bool]string{true: "yes", false: "no"}[p.Dynamic])
	case Topic, Group:
		cells = append(cells, code(p.BrokerKey))
	}
	return "| " + strings.Join(cells, " | ") + " |\n"
}

func code(value string) string {
	if value == "" {
		return "none"
	}
	return "`" + strings.ReplaceAll(value, ",", "`, `") + "`"
}

// TestDescriptionsHaveUnits checks that each description states its unit, so that a reader does not have to derive it
// from the name of the key.
func TestDescriptionsHaveUnits(t *testing.T) {
	units := map[string]string{".ms": "milliseconds", ".seconds": "seconds", ".minutes": "minutes", ".hours": "hours",
		".days": "days", ".bytes": "bytes"}
	for _, p := range All() {
		unit := units[p.Key[max(strings.LastIndexByte(p.Key, '.'), 0):]]
		if !strings.Contains(strings.ToLower(p.Description), unit) && !strings.HasPrefix(p.Description, "No effect") {
			t.Errorf("%s property %s: the description lacks the unit %q", p.Scope, p.Key, unit)
		}
	}
}
