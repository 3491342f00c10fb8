package image

import "testing"

// Every record type ends with a section of tagged fields, so that a later release can add a field. A round trip would
// not notice a section that is missing in both directions.
func TestEveryRecordTypeAcceptsAnUnknownTag(t *testing.T) {
	checked := 0
	for number := range uint32(1 << 15) {
		k := kindOf(number)
		if k.make == nil {
			continue
		}
		value, err := AppendRecord(nil, k.make(), 0)
		if err != nil || value[len(value)-1] != 0 {
			t.Errorf("%v ends without an empty tag section: %x (error %v)", Type(number), value, err)
			continue
		}
		checked++
		if _, _, err := ParseRecord(append(value[:len(value)-1], 1, 99, 1, 7)); err != nil {
			t.Errorf("%v with an unknown tag: %v", Type(number), err)
		}
	}
	if checked < 20 {
		t.Errorf("only %d record types were checked", checked)
	}
}
