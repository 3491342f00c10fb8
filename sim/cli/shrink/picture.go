package shrink

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// rowLabels is HTML that replaces the client numbers on Porcupine's page with names. Names are wider than numbers, so
// it also adds a left margin.
const rowLabels = `<style>#canvas svg { overflow: visible; margin-left: 3rem; }</style>
<script>
  const names = %s
  document.querySelectorAll('#canvas > svg > g:first-child > text').forEach((row, i) => { row.textContent = names[i] ?? row.textContent })
</script>
</body>`

// Picture replaces the record values and client numbers on a Porcupine page with their names.
func Picture(page []byte, clients int) []byte {
	var names []string
	for i := range clients {
		names = append(names, who(i, clients))
	}
	list, err := json.Marshal(append(names, who(clients, clients)))
	if err != nil {
		return page
	}
	page = recordNumber().ReplaceAllFunc(page, func(digits []byte) []byte { return []byte(named(string(digits))) })
	return bytes.Replace(page, []byte("</body>"), fmt.Appendf(nil, rowLabels, list), 1)
}
