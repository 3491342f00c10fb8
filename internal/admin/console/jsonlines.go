package console

import (
	"io"

	"odradek/clientlib"
	"odradek/internal/admin/cli/recordcmd"
)

// writeJSONLines writes records as JSON Lines. It escapes <, > and &, so that the file contains no markup even if a
// program treats it as HTML.
func writeJSONLines(w io.Writer, records []clientlib.Consumed) error {
	encoder := recordcmd.NewEncoder(w, true)
	for i := range records {
		if err := encoder.Encode(&records[i]); err != nil {
			return err
		}
	}
	return nil
}
