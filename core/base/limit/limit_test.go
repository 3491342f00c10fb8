package limit

import "testing"

func TestZeroScaleChangesNothing(t *testing.T) {
	var s Scale
	for at := range int64(1000) {
		if s.Chooses(Choice(at%6+1), at) || s.Of(int(at)+1) != int(at)+1 || s.Bytes(at+minBytes) != at+minBytes {
			t.Fatalf("the zero Scale has an effect for the value %d", at)
		}
	}
}

func TestVariantsScaleEachLimitIndependently(t *testing.T) {
	seen := map[[2]int]bool{}
	for number := 1; number <= 50; number++ {
		s := Scale(8).Variant(number)
		seen[[2]int{s.Of(256), s.Of(1024)}] = true
	}
	for _, want := range [][2]int{{256, 1024}, {1, 1024}, {256, 4}, {1, 4}} {
		if !seen[want] {
			t.Errorf("no variant scales 256 and 1024 to %v", want)
		}
	}
}

func TestChoicePointsAreOffOrOccasional(t *testing.T) {
	enabled := 0
	for number := 1; number <= 100; number++ {
		taken := 0
		for at := range int64(1000) {
			if Scale(0).Variant(number).Chooses(SkipJournal, at*512) {
				taken++
			}
		}
		if enabled += min(taken, 1); taken != 0 && (taken < 150 || taken > 350) {
			t.Errorf("variant %d takes the choice %d times in 1000, want never or about 250", number, taken)
		}
	}
	if enabled < 30 || enabled > 70 {
		t.Errorf("%d of 100 variants enable the choice point, want about half", enabled)
	}
}
