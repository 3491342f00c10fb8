package config

import "testing"

func TestDecimalsAreFormattedLikeJavaDoubles(t *testing.T) {
	for given, want := range map[string]string{"0": "0.0", ".5": "0.5", "1": "1.0", "1e-1": "0.1", "-0.50": "-0.5", "00.001": "0.001", "0.0001": "1.0E-4", "9999999": "9999999.0",
		"12345678.9": "1.23456789E7", "+1.25E2": "125.0", "1.7976931348623157E308": "1.7976931348623157E308"} { // any order: each by itself
		if n, ok := parseDecimal(given); !ok || n.String() != want {
			t.Errorf("%s is %s, %t; want %s", given, n, ok, want)
		}
	}
	for _, given := range []string{"", ".", "-", "e5", "1e", "1_0", "0x1", "NaN", "1.2.3", "1e99999"} {
		if n, ok := parseDecimal(given); ok {
			t.Errorf("%q is %s", given, n)
		}
	}
}
