package e2e

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/schema"
	"odradek/internal/e2e/browser"
)

const markupInSchema = `</pre><img src=x onerror=alert(1)>`

// TestConsoleSchemas uses the schema pages in a browser. If SCREENSHOTS names a directory, it saves each page there.
func TestConsoleSchemas(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	n := start(t, "schema.registry.listener=127.0.0.1:0")
	page, err := browser.Open(ctx, browser.Find())
	if err != nil {
		t.Fatal(err)
	}
	defer page.Close()
	h, console := &keyboardBrowser{t, ctx, page}, "http://"+n.admin
	registerOrders(h, n.address)

	h.must(h.Visit(ctx, console+"/schemas"))
	h.checkLayout("subjects")
	h.tabTo("orders-value")
	h.enter("Changes from version 1 to version 2")
	h.awaitText(markupInSchema)
	h.must(h.Until(ctx, `document.querySelector("del").innerText.includes('"int"') && !document.querySelector("img")`))
	h.checkLayout("diff")

	h.must(h.Visit(ctx, console+"/produce?topic=orders"))
	h.tabTo("Value")
	h.must(h.Type(ctx, `{"id": 42, "note": "gift"`))
	h.tabTo("Value format")
	h.must(h.Press(ctx, "J"))
	h.awaitText("Value schema")
	h.tabTo("Send")
	h.enter("The record was not sent")
	h.checkLayout("produce")
	h.must(h.Until(ctx, `!!(document.querySelector("[name=value]").value += "}")`))
	h.tabTo("Send")
	h.enter("decoded with schema 2")
	h.checkLayout("record")

	// odradek console finds the registry through the cluster.
	h.must(h.Visit(ctx, startConsoleProcess(t, n.address)+"/messages?topic=orders"))
	h.tabTo("Filter")
	h.must(h.Type(ctx, "$.id = 42"))
	h.enter(`{"id":42,"note":"gift"}`)
	h.checkLayout("messages")
}

func registerOrders(h *keyboardBrowser, bootstrap string) {
	client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	h.must(err)
	defer client.Close()
	orders := clientlib.NewTopic{Name: "orders", Partitions: 1, ReplicationFactor: 1}
	_, err = client.Admin().CreateTopics(h.ctx, false, orders)
	h.must(err)
	url, err := client.Admin().SchemaRegistryURL(h.ctx)
	h.must(err)
	registry, err := schema.NewClient(schema.ClientConfig{URL: url, Timeout: time.Minute})
	h.must(err)
	for _, fields := range []string{`{"name":"id","type":"int"}`,
		`{"name":"id","type":"long"},{"name":"note","type":"string","default":"","doc":"` + markupInSchema + `"}`} {
		text := `{"type":"record","name":"Order","fields":[` + fields + `]}`
		_, err := registry.Register(h.ctx, "orders-value", schema.Schema{Text: text}, false)
		h.must(err)
	}
}

// checkLayout checks that the page fits a phone in dark mode and a desktop in light mode.
func (h *keyboardBrowser) checkLayout(name string) {
	h.t.Helper()
	for i, device := range []string{"phone", "desktop"} {
		h.must(h.Emulate(h.ctx, []int{390, 1200}[i], 900, device == "phone"))
		if overflow, err := h.Eval(h.ctx, browser.FindOverflow); err != nil || overflow != `""` {
			h.t.Errorf("%s on a %s: %s, %v", name, device, overflow, err)
		}
		if dir := os.Getenv("SCREENSHOTS"); dir != "" {
			h.must(h.Screenshot(h.ctx, filepath.Join(dir, name+"-"+device+".png")))
		}
	}
}
