package validate

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/security/quota"
	"odradek/internal/base/input/quantity"
)

var quotaForms = [quota.Kinds]string{
	quota.Produce:    "bytes per second, such as 10MB",
	quota.Fetch:      "bytes per second, such as 10MB",
	quota.Request:    "a percentage, such as 50",
	quota.Mutation:   "a number above 0",
	quota.Connection: "a whole number above 0",
}

// Quota parses the value of a quota.
func Quota(kind quota.Kind, text string) (float64, error) {
	invalid, unit := errors.New("expected "+quotaForms[kind]), "/s"
	switch kind {
	case quota.Produce, quota.Fetch:
		rate, err := quantity.ParseRate(text)
		if err != nil || rate <= 0 {
			return 0, cmp.Or(quantity.CheckRate(text), invalid)
		}
		return float64(rate), nil
	case quota.Request:
		unit = "%"
	}
	value, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(strings.Trim(text, ` "'`), unit)), 64)
	if err == nil && value > 0 && value < math.MaxInt32 && (kind != quota.Connection || value == math.Trunc(value)) {
		return value, nil
	}
	return 0, invalid
}

// QuotaName checks one name of the entity of a new quota. An empty name is the default.
func QuotaName(kind, name string) error {
	switch {
	case name == "":
		return nil
	case name == "*" || name == "<default>":
		return fmt.Errorf("%s %w", name, ErrWildcard)
	case kind == quota.User && strings.HasPrefix(name, groupPrefix):
		return fmt.Errorf("invalid user name %s: expected one user, because groups have no quotas", name)
	}
	return Name("name", name)
}

// Offset checks the target of an offset reset. Kafka's APIs use -1 for the end of the log, but a reset would move the
// group to the start.
func Offset(offset int64) error {
	if offset < 0 {
		return errors.New("expected a number such as 100; only a shift can be negative")
	}
	return nil
}

// Shifted adds a shift to an offset without overflow.
func Shifted(offset, shift int64) int64 { return offset + min(shift, math.MaxInt64-max(offset, 0)) }

// Config converts a config to the form that brokers expect, such as Retention.ms = 7d to retention.ms=604800000.
func Config(key, value string) (clientlib.ConfigValue, error) {
	key = strings.TrimSpace(key)
	if slices.ContainsFunc(config.TopicKeys, func(k config.Key) bool { return strings.EqualFold(k.Name, key) }) {
		key = strings.ToLower(key)
	}
	convert := quantity.Property
	if key == config.PolicyRulesKey {
		convert = policyRules
	}
	plain, err := convert(key, strings.TrimSpace(value))
	if err != nil {
		err = fmt.Errorf("invalid %s=%s: %w", key, value, err)
	}
	return clientlib.ConfigValue{Name: key, Value: plain}, err
}

// policyRules converts the units in the rules of a topic policy. It leaves their syntax to the broker.
func policyRules(_, list string) (_ string, err error) {
	rules := strings.Split(list, ",")
	for i, rule := range rules {
		subject, operand, ok := strings.Cut(rule, "=")
		if !ok {
			continue
		}
		values := strings.Split(operand, "|")
		for j, value := range values {
			if values[j], err = quantity.Property(strings.Trim(subject, "<> "), value); err != nil {
				return list, err
			}
		}
		rules[i] = subject + "=" + strings.Join(values, "|")
	}
	return strings.Join(rules, ","), nil
}

// ExplainConfigError adds the accepted units if a broker has rejected a config value because it is not a number.
func ExplainConfigError(err error) error {
	if err == nil || !strings.Contains(err.Error(), "Not a number of type") {
		return err
	}
	return fmt.Errorf("%w; expected one number for each config; a duration can have a unit from ms to w, such as 7d, "+
		"and a size one such as 512MiB", err)
}
