package units

import "odradek/internal/base/input/quantity"

// Check returns an error with both meanings if the value of a config has an ambiguous unit.
func Check(key, value string) error {
	_, err := quantity.Property(key, value)
	return err
}

// CheckDuration returns an error with both meanings if a duration has an ambiguous unit.
func CheckDuration(text string) error { return quantity.CheckDuration(text) }

// CheckRate returns an error with both meanings if a rate has an ambiguous unit.
func CheckRate(text string) error { return quantity.CheckRate(text) }
