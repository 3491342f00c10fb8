package console

import (
	"testing"
	"time"

	"odradek/clientlib"
)

// TestFilterReadsJSON checks that a text search matches regardless of how the producer's JSON library escaped the text.
func TestFilterReadsJSON(t *testing.T) {
	for _, c := range []struct {
		filter, value string
		want          bool
	}{
		{"Jürgen", `{"name":"J\u00fcrgen"}`, true}, {"jürgen", `{"a":[1,{"name":"Herr J\u00fcrgen \"X\""}]}`, true},
		{`"x"`, `{"name":"J\u00fcrgen \"X\""}`, true}, {"Jürgen", `{"J\u00fcrgen":1}`, true},
		{"Jürgen", `{"name":"J\u00fcrgen"`, false}, {"Jürgen", `no JSON: J\u00fcrgen`, false},
		{"Jürgen", `{"name":"J\\u00fcrgen"}`, false}, {`J\u00fcrgen`, `{"name":"J\u00fcrgen"}`, true},
		{"$.name == 'Ada'", `{"name":"Ada"}`, true}, {`$.name = "Ada"`, `{"name":"Ada"}`, true},
		{"$.name != Ada", `{"name":"Ada"}`, false}, {"$.name = '", `{"name":"'"}`, true},
		{"$.n > 9", `{"n":10}`, true}, {"$.n > 10", `{"n":10}`, false}, {"$.n >= 10.0", `{"n":10}`, true}, {"$.n<9", `{"n":10}`, false}, {"$.n <= 10", `{"n":10}`, true},
		{"$.n > 9", `{"n":"10"}`, false}, {"$.at >= 2026-02", `{"at":"2026-03-01"}`, true}, {"$.n > 9", `{"n":null}`, false}, {"$.n > x", `{"n":10}`, false},
		{"$['a=b'] = 7", `{"a=b":7}`, true}, {"$100", `it costs $100`, true}, {"$", "$", true}, {"$ = 7", "7", true},
	} {
		f, err := parseFilter(c.filter)
		if err != nil {
			t.Fatal(err)
		}
		if got := f.matches(&clientlib.Consumed{Value: []byte(c.value)}); got != c.want {
			t.Errorf("%s in %s: %t", c.filter, c.value, got)
		}
	}
}

// TestSuggestFilter checks the suggestion for a JSON path that lacks its leading $.
func TestSuggestFilter(t *testing.T) {
	for text, want := range map[string]string{"customer.id = 42": "$.customer.id = 42", ".n>9": "$.n>9", "Jürgen": "", "a b = c": "", "$.a = 1": "", `{"a=b"}`: "", "= 7": ""} {
		if got := suggestFilter(text); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestAbsoluteTimeFormats(t *testing.T) {
	const noon = 1769860800000 // 2026-01-31T12:00:00Z
	for text, want := range map[string]int64{"2026-01-31 12:00:00.000": noon, "2026-01-31T12:00:00.000": noon,
		"2026-01-31T12:00:00": noon, "2026-01-31T12:00": noon, " 2026-01-31 12:00 ": noon, "2026-01-31 12:00:00": noon,
		"2026-01-31": noon - 12*3600_000, "2026-01-31T13:00:00.25+01:00": noon + 250, "1769860800000": noon,
		"@5": 5, "2026-01-31 13:00+01:00": noon} {
		if at, err := parseTime(text); err != nil || at.UnixMilli() != want {
			t.Errorf("%q is %s, %v", text, at, err)
		}
	}
	if at, err := parseTime("+1h"); err == nil {
		t.Errorf("+1h is %s, %v", at, err)
	}
}

// TestTimes checks relative times and times of day.
func TestTimes(t *testing.T) {
	now := time.Now()
	for text, ago := range map[string]time.Duration{"-1h": time.Hour, "1h": time.Hour, "90m ago": 90 * time.Minute, "-7d": 7 * 24 * time.Hour, "7d": 7 * 24 * time.Hour,
		now.Add(-time.Hour).UTC().Format("15:04:05"): time.Hour, now.Add(-23 * time.Hour).UTC().Format("15:04:05"): 23 * time.Hour} {
		at, err := parseTime(text)
		if off := now.Add(-ago).Sub(at); err != nil || off.Abs() > time.Minute {
			t.Errorf("%q is %s, which is off by %s, %v", text, at, off, err)
		}
	}
	for _, text := range []string{"", "soon", "0", "6M", "25:00", "d", "-99999999999d"} {
		if at, err := parseTime(text); err == nil {
			t.Errorf("%q is %s", text, at)
		}
	}
}
