package trouble

import (
	"encoding/json"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// healingTag is the tagged field of a DescribeLogDirs response that holds a Healing as JSON.
const healingTag = 10_095

// Healing is the status of self-healing on a broker. Its methods accept nil, which means that healing is off.
type Healing struct {
	State   string `json:"state"`
	Reason  string `json:"reason"`
	Moves   int    `json:"moves"`
	Blocked bool   `json:"-"` // an operator may have to act

	Proposed  int   `json:"proposed,omitempty"`  // the reassignments that the report mode has not started
	Overrides int   `json:"overrides,omitempty"` // the entries of self.healing.overrides
	Standby   bool  `json:"-"`                   // another broker is the healer
	Started   int64 `json:"-"`                   // the reassignments that this process has started
}

// AddTo adds the status to a response.
func (h *Healing) AddTo(resp *kmsg.DescribeLogDirsResponse) {
	if data, err := json.Marshal(h); err == nil && h != nil {
		resp.UnknownTags.Set(healingTag, data)
	}
}

// HealingIn returns the status in a response, or nil.
func HealingIn(resp *kmsg.DescribeLogDirsResponse) (h *Healing, err error) {
	resp.UnknownTags.Each(func(tag uint32, data []byte) {
		if tag == healingTag {
			err = json.Unmarshal(data, &h)
		}
	})
	return h, err
}

// Troubles returns a notice if healing is blocked. The problem that it cannot repair is reported separately.
func (h *Healing) Troubles() []Trouble {
	if h == nil || !h.Blocked {
		return nil
	}
	return []Trouble{{Urgency: Watch, Broker: -1, Key: "healing", Text: "self-healing is paused: " + h.Reason,
		Next: "docs/operations/self-healing.md#if-healing-is-paused"}}
}
