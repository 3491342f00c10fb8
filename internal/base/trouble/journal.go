package trouble

import (
	"fmt"
	"path/filepath"
	"strings"
)

// KeptJournal returns the problem of a journal that recovery could not apply completely.
func KeptJournal(id int32, why string, paths []string) Trouble {
	return Trouble{Urgency: Soon, Broker: id, Key: fmt.Sprint("journal ", id, paths),
		Next:   RecoveryPage + "#kept-journal",
		Text:   fmt.Sprintf("broker %d may lack acknowledged records: %s", id, why),
		Effect: "it keeps " + strings.Join(paths, " and "), Files: strings.Join(paths, "\x00")}
}

// Hole returns the problem of a log that recovery has truncated before intact batches. marker is the path of the file
// that records this.
func Hole(id int32, marker string) Trouble {
	return Trouble{Urgency: Soon, Broker: id, Key: fmt.Sprint("hole ", id, " ", marker),
		Next: RecoveryPage + "#recover-truncated-records",
		Text: fmt.Sprintf("broker %d may lack acknowledged records: recovery has truncated %s at a hole that intact "+
			"batches follow", id, filepath.Base(filepath.Dir(marker))),
		Effect: "a *.truncated file has those batches; to accept the loss, remove " + marker, Files: marker}
}
