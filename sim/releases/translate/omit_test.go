package translate

import "testing"

func TestOmitDropsOnlyTheNamedFields(t *testing.T) {
	type newer struct{ Kept, Omitted, Other int }
	type older struct{ Kept int }
	var types Translator
	Omit[newer](&types, "Omitted")
	if got := To[older](&types, &newer{Kept: 1, Omitted: 2}); got.Kept != 1 {
		t.Errorf("got %+v, want Kept to be 1", got)
	}
	defer func() {
		if recover() == nil {
			t.Error("a field that Omit does not name was dropped")
		}
	}()
	To[older](&types, &newer{Other: 3})
}
