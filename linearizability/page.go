package linearizability

import (
	"bytes"
	"io"

	"github.com/anishathalye/porcupine"
)

// darkModeStyle adds a dark theme to Porcupine's page, which otherwise draws black on the browser's background color.
const darkModeStyle = `<style>
:root { color-scheme: light dark; }
@media (prefers-color-scheme: dark) {
  body { background: #1b2024; }
  text { fill: #dde3e7; } .link { fill: #7cc7dd; } .divider { stroke: #454d54; }
  #legend { background-color: rgba(27, 32, 36, 0.8); } #legend line { stroke: #dde3e7; } #legend polygon { fill: #dde3e7; }
  #legend rect:first-of-type { fill: rgba(255, 255, 255, 0.6); } #legend rect:last-of-type { fill: rgba(255, 120, 110, 0.9); }
  .history-rect { fill: #1d5f75; } .history-text { fill: #fff; }
  .linearization { stroke: rgba(255, 255, 255, 0.6); } .linearization-invalid { stroke: rgba(255, 120, 110, 0.9); }
  .tooltip { color: #dde3e7; background: #14181b; border-color: #454d54; }
}
</style>
</head>`

// visualize writes Porcupine's HTML visualization, with support for dark mode.
func visualize(model porcupine.Model, info porcupine.LinearizationInfo, out io.Writer) error {
	var page bytes.Buffer
	if err := porcupine.Visualize(model, info, &page); err != nil {
		return err
	}
	_, err := out.Write(bytes.Replace(page.Bytes(), []byte("</head>"), []byte(darkModeStyle), 1))
	return err
}
