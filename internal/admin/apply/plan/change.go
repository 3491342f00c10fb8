package plan

import (
	"strconv"
	"strings"

	"odradek/core/mirror"
	"odradek/internal/admin/retention"
)

// Action is what a change does to its resource.
type Action string

// The actions.
const (
	Create Action = "create"
	Update Action = "update"
	Delete Action = "delete"
)

// Change is one step of a plan. The fields that it uses depend on its kind.
type Change struct {
	Action Action
	ID

	OldPartitions     int32
	Partitions        int32 // 0: the default for a new topic, otherwise unchanged
	ReplicationFactor int16 // of a new topic; 0: the default

	Values     []Field  // topic configs, quotas or the settings of a mirror
	Mechanisms []string // the SCRAM credentials to set or to delete
	ACL        ACL
	Entity     Entity
	Mirror     mirror.Spec

	Losses []retention.Loss // why the update of a topic can delete records; Compute leaves it to the caller
}

// Field is a value that a change sets, replaces or removes. A nil value is not set.
type Field struct {
	Name string  `json:"name"`
	From *string `json:"from"`
	To   *string `json:"to"`
}

func (f Field) String() string {
	return quoteIfNeeded(f.Name) + ": " + formatValue(f.From) + " -> " + formatValue(f.To)
}

func formatValue(value *string) string {
	if value == nil {
		return "(not set)"
	}
	return quoteIfNeeded(*value)
}

// Destructive reports whether a change can lose data or access.
func (c Change) Destructive() bool { return c.Action == Delete || len(c.Losses) > 0 }

// Edits returns the config changes of an existing topic.
func (c Change) Edits() (edits []retention.Edit) {
	if c.Kind != KindTopic || c.Action != Update {
		return nil
	}
	for _, f := range c.Values {
		if f.To == nil {
			edits = append(edits, retention.Edit{Name: f.Name, Op: retention.Reset})
		} else {
			edits = append(edits, retention.Edit{Name: f.Name, Op: retention.Set, Value: *f.To})
		}
	}
	return edits
}

// Fields returns everything that the change sets or removes, for display.
func (c Change) Fields() []Field {
	number := func(n int32) *string {
		if n == 0 {
			return nil
		}
		return new(strconv.Itoa(int(n)))
	}
	fields := []Field{}
	if c.OldPartitions != 0 || c.Partitions != 0 {
		fields = append(fields, Field{"partitions", number(c.OldPartitions), number(c.Partitions)})
	}
	if c.ReplicationFactor != 0 {
		fields = append(fields, Field{"replicationFactor", nil, number(int32(c.ReplicationFactor))})
	}
	if mechanisms := strings.Join(c.Mechanisms, ","); c.Kind == KindUser && c.Action == Delete {
		fields = append(fields, Field{"mechanisms", &mechanisms, nil})
	} else if c.Kind == KindUser {
		fields = append(fields, Field{"mechanisms", nil, &mechanisms})
	}
	return append(fields, c.Values...)
}

// Details returns the fields as one line.
func (c Change) Details() string {
	if c.Kind == KindUser && c.Action == Update {
		return "set the password for " + strings.Join(c.Mechanisms, ",")
	}
	var parts []string
	for _, f := range c.Fields() {
		switch c.Action {
		case Create:
			parts = append(parts, quoteIfNeeded(f.Name)+"="+quoteIfNeeded(*f.To))
		case Update:
			parts = append(parts, f.String())
		case Delete:
			parts = append(parts, quoteIfNeeded(f.Name)+"="+quoteIfNeeded(*f.From))
		}
	}
	return strings.Join(parts, "; ")
}
