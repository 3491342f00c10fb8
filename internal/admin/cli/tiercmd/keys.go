package tiercmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/clientlib"
	"odradek/internal/base/trouble"
	"odradek/internal/base/units"
)

// brokerWithKeyCounts returns the status of the broker that has counted the objects for each encryption key, or nil.
func brokerWithKeyCounts(brokers []clientlib.TierStatus) *clientlib.TierStatus {
	if i := slices.IndexFunc(brokers, func(b clientlib.TierStatus) bool { return len(b.Keys) > 0 }); i >= 0 {
		return &brokers[i]
	}
	return nil
}

func (s *Session) showKeys(brokers []clientlib.TierStatus, err error) error {
	b := brokerWithKeyCounts(brokers)
	if b == nil {
		s.logBrokerWarnings(brokers)
		return cmp.Or(err, errors.New("there is no count of the keys: the brokers have no tier.encryption.key.file, "+
			"have not finished counting, or still borrow objects from the source of a restore"))
	}
	var lines [][]string
	for _, k := range b.Keys {
		line := "-"
		if k.Line > 0 {
			line = fmt.Sprint(k.Line)
		}
		lines = append(lines, []string{cmp.Or(k.ID, "unencrypted"), line, fmt.Sprint(k.Objects)})
	}
	s.Log("broker %d counted the objects %s ago; odradek tier verify starts a new count", b.Broker,
		units.Seconds(b.KeysAge.Seconds()))
	return s.Show(b.Keys, []string{"KEY", "LINE", "OBJECTS"}, lines, err)
}

// logKeyUsage prints which encryption keys are still needed.
func (s *Session) logKeyUsage(brokers []clientlib.TierStatus) {
	b := brokerWithKeyCounts(brokers)
	for i := 0; b != nil && i < len(b.Keys); i++ {
		k := b.Keys[i]
		switch objects := trouble.Plural(int(k.Objects), "object"); {
		case k.ID == "":
		case k.Line == 0:
			s.Log("odradek: the encryption key %s is not configured, but is needed by %s", k.ID, objects)
		case k.Objects == 0 && k.Line > 1:
			s.Log("the encryption key %s (key %d in the key file) is not needed by any object", k.ID, k.Line)
		default:
			s.Log("the encryption key %s (key %d in the key file) is needed by %s", k.ID, k.Line, objects)
		}
	}
}
