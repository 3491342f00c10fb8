package moves

import (
	"fmt"
	"reflect"
	"testing"

	"odradek/internal/base/input/jsonfile/fieldtest"
	"odradek/internal/base/input/textfile"
)

func TestIncompletePlans(t *testing.T) {
	fieldtest.Format{
		Type: reflect.TypeFor[File](),
		Sample: `{"version":1,"partitions":[
			{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["any","/d"],"from":[1,3],"bytes":5,
			"localBytes":7,"remoteBytes":9}]}`,
		Optional: []string{"version", "partitions.log_dirs", "partitions.from", "partitions.bytes",
			"partitions.localBytes", "partitions.remoteBytes"},
		Read: func(path string) error {
			text, err := textfile.Read(path, FileMost)
			if err != nil {
				return err
			}
			if _, err := ReadFile(text); err != nil {
				return fmt.Errorf("%s: %w", path, err)
			}
			return nil
		},
	}.Run(t)
}
