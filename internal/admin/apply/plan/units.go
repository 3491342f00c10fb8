package plan

import (
	"cmp"
	"strings"

	"odradek/internal/base/units"
)

// InUnits repeats the times, sizes and rates of Details in units, such as "retention.ms: 7 days -> 1 hour". It
// returns "" if the change has none.
func (c Change) InUnits() string {
	var parts []string
	for _, f := range c.Values {
		from, to := inUnits(f.Name, f.From), inUnits(f.Name, f.To)
		switch {
		case from+to == "":
		case c.Action == Update:
			parts = append(parts,
				quoteIfNeeded(f.Name)+": "+cmp.Or(from, formatValue(f.From))+" -> "+cmp.Or(to, formatValue(f.To)))
		default:
			parts = append(parts, quoteIfNeeded(f.Name)+": "+from+to)
		}
	}
	return strings.Join(parts, "; ")
}

func inUnits(name string, value *string) string {
	if value == nil {
		return ""
	}
	if size := units.Format(".bytes", *value); size != "" && strings.HasSuffix(name, "_byte_rate") {
		return size + "/s"
	}
	if *value == "-1" && strings.Contains(name, "retention.") {
		return "no limit"
	}
	return units.Format(name, *value)
}
