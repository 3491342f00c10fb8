package settings

import (
	"fmt"

	"odradek/core/config"
	"odradek/internal/base/input/quantity"
)

// convertUnits replaces values such as 7d and 1Gi with plain numbers, which is all that the core reads.
func (s *Settings) convertUnits() error {
	for i := range s.Given {
		g := &s.Given[i]
		k, hasEffect := config.Known(g.Key)
		if k == nil && !isProcessKey(g.Key) {
			continue // a plugin's property can have its own syntax
		}
		plain, err := quantity.Property(g.Key, g.Value)
		if err != nil && hasEffect {
			return fmt.Errorf("%s: invalid %s=%s: %w", g.Origin, g.Key, config.Legible(g.Value), err)
		}
		g.Value = plain
	}
	return nil
}
