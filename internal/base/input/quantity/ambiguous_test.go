package quantity

import (
	"strings"
	"testing"
)

// spellings returns a unit in each combination of letter cases.
func spellings(unit string) []string {
	all := []string{""}
	for _, r := range unit {
		var next []string
		for _, start := range all {
			next = append(next, start+string(r), start+strings.ToUpper(string(r)))
		}
		all = next
	}
	return all
}

func TestEverySpellingIsReadOrRejectedAsAmbiguous(t *testing.T) {
	for _, c := range []struct {
		key       string // empty for a rate
		units     []unit
		ambiguous string
		meanings  string
	}{
		{"retention.ms", durationUnits, "M", "minutes or months"},
		{"retention.bytes", sizeUnits, "", ""},
		{"", sizeUnits, "Pb Pib Tb Tib Gb Gib Mb Mib Kb Kib", "bits or bytes"},
	} {
		var rejected []string
		for _, u := range c.units {
			for _, typed := range u.spellings {
				for _, spelling := range spellings(typed) {
					text := "6 " + spelling
					if u.factor < 1e6 {
						text = "6000000 " + spelling // whole milliseconds
					}
					plain, err := Property(c.key, text)
					read := plain != text || spelling == ""
					if c.key == "" {
						_, err = ParseRate("0.5 " + spelling + "/s")
						read, err = err == nil, CheckRate(text+"/s")
					}
					if read != (err == nil) || err != nil && !strings.Contains(err.Error(), c.meanings) {
						t.Errorf("%s=%s: read is %t, and the error is %v", c.key, text, read, err)
					}
					if err != nil {
						rejected = append(rejected, spelling)
					}
				}
			}
		}
		if got := strings.Join(rejected, " "); got != c.ambiguous {
			t.Errorf("%s: the ambiguous units are %q, want %q", c.key, got, c.ambiguous)
		}
	}
}
