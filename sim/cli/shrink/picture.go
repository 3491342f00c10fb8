package shrink

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// rows names the clients of Porcupine's page, which knows them by their numbers. A name is wider than a number: there is room for it on the left.
const rows = `<style>#canvas svg { overflow: visible; margin-left: 3rem; }</style>
<script>
  const names = %s
  document.querySelectorAll('#canvas > svg > g:first-child > text').forEach((row, i) => { row.textContent = names[i] ?? row.textContent })
</script>
</body>`

// Picture puts the names of records, and of so many clients, into a page of Porcupine's.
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
	return bytes.Replace(page, []byte("</body>"), fmt.Appendf(nil, rows, list), 1)
}
