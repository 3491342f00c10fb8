package trouble

import (
	"fmt"
	"strings"
)

// KeptJournal returns the problem of a journal that recovery could not apply completely.
func KeptJournal(id int32, why string, paths []string) Trouble {
	return Trouble{Urgency: Soon, Broker: id, Key: fmt.Sprint("journal ", id, paths),
		Next:   RecoveryPage + "#kept-journal",
		Text:   fmt.Sprintf("broker %d may lack acknowledged records: %s", id, why),
		Effect: "it keeps " + strings.Join(paths, " and "), Files: strings.Join(paths, "\x00")}
}
