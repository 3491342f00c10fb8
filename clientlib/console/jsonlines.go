package console

import (
	"io"

	"odradek/clientlib"
	"odradek/clientlib/internal/recordcmd"
)

// writeJSONLines escapes <, > and &, so the file has no markup even for a program that takes it for HTML.
func writeJSONLines(w io.Writer, records []clientlib.Consumed) error {
	encoder := recordcmd.NewEncoder(w, true)
	for i := range records {
		if err := encoder.Encode(&records[i]); err != nil {
			return err
		}
	}
	return nil
}
