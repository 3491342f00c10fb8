package image

import (
	"reflect"
	"testing"
)

// Brokers skip the partitions that are Equal, so Equal must cover every field, including future ones.
func TestPartitionEqualCoversEveryField(t *testing.T) {
	if !new(Partition).Equal(new(Partition)) {
		t.Error("two empty partitions differ")
	}
	for i := range reflect.TypeFor[Partition]().NumField() {
		var p Partition
		if field := reflect.ValueOf(&p).Elem().Field(i); field.Kind() == reflect.Slice {
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
		} else {
			field.SetInt(1)
		}
		if p.Equal(new(Partition)) {
			t.Errorf("Equal ignores %s", reflect.TypeFor[Partition]().Field(i).Name)
		}
	}
}
