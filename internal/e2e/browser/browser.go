// Package browser drives a headless Chromium through its DevTools pipe, so that tests can use the console as a user
// does. It needs no third-party library. Start reading at Open.
package browser

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Names lists the browser executables that Find looks for.
var Names = []string{"chromium", "chromium-browser", "google-chrome"}

// Find returns the path of a browser, or "" if none is installed.
func Find() string {
	for _, name := range Names {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

// Page is one tab in its own browser process.
type Page struct {
	cmd     *exec.Cmd
	in      *os.File
	session string
	close   func() error

	mu         sync.Mutex
	calls      map[int]chan response
	lastCallID int
	loads      int
	changed    chan struct{} // closed and replaced on each event
	Errors     []string      // errors from the JavaScript console; read them after Close
	Requests   []string      // the requested URLs; read them after Close
}

type response struct {
	Result json.RawMessage
	Error  *struct{ Message string }
}

// Open starts a browser with a temporary profile, which Close removes. The flags are those of Chromium.
func Open(ctx context.Context, program string, flags ...string) (*Page, error) {
	dir, err := os.MkdirTemp("", "browser-")
	if err != nil {
		return nil, err
	}
	p, err := start(ctx, program, dir, flags)
	if err != nil {
		return nil, errors.Join(err, removeProfile(dir))
	}
	p.close = sync.OnceValue(func() error {
		p.in.Close()
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
		_ = p.cmd.Wait()
		return removeProfile(dir)
	})
	if err := p.attach(ctx); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// removeProfile deletes a profile directory. It retries, because the child processes of a killed browser keep writing
// until they exit.
func removeProfile(dir string) error {
	for tries := 0; ; tries++ {
		err := os.RemoveAll(dir)
		if err == nil || tries == 500 {
			return err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func start(ctx context.Context, program, dir string, flags []string) (*Page, error) {
	browserIn, toBrowser, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	fromBrowser, browserOut, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program, "--headless=new", "--remote-debugging-pipe", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
		"--window-size=1280,900",
		"--disable-background-networking", "--disable-component-update", "--disable-sync", "--hide-scrollbars", "--user-data-dir="+dir, "about:blank")
	cmd.Args = append(cmd.Args, flags...)
	cmd.ExtraFiles = []*os.File{browserIn, browserOut}    // descriptors 3 and 4
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that Close reaches its children
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	browserIn.Close()
	browserOut.Close()
	p := &Page{cmd: cmd, in: toBrowser, calls: map[int]chan response{}, changed: make(chan struct{})}
	go p.readMessages(fromBrowser)
	return p, nil
}

// attach opens a tab and subscribes to its events.
func (p *Page) attach(ctx context.Context) error {
	var target struct{ TargetID string }
	if err := p.call(ctx, "Target.createTarget", map[string]any{"url": "about:blank"}, &target); err != nil {
		return err
	}
	var attached struct{ SessionID string }
	if err := p.call(ctx, "Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}, &attached); err != nil {
		return err
	}
	p.session = attached.SessionID
	for _, domain := range []string{"Page", "Runtime", "Log", "Network"} {
		if err := p.call(ctx, domain+".enable", nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// Close stops the browser. It is idempotent.
func (p *Page) Close() error { return p.close() }

func (p *Page) readMessages(in *os.File) {
	defer in.Close()
	lines := bufio.NewReaderSize(in, 1<<20)
	for {
		message, err := lines.ReadBytes(0)
		if err != nil {
			return
		}
		var m struct {
			ID     int
			Method string
			Params struct {
				Request struct{ URL string }
				Entry   struct{ Level, Text, URL string }
				Details struct {
					Exception struct{ Description string }
				} `json:"exceptionDetails"`
			}
			response
		}
		if json.Unmarshal(bytes.TrimSuffix(message, []byte{0}), &m) != nil {
			continue
		}
		p.mu.Lock()
		switch {
		case m.ID > 0:
			p.calls[m.ID] <- m.response
			delete(p.calls, m.ID)
		case m.Method == "Page.loadEventFired":
			p.loads++
		case m.Method == "Log.entryAdded" && m.Params.Entry.Level == "error":
			p.Errors = append(p.Errors, m.Params.Entry.Text+" "+m.Params.Entry.URL)
		case m.Method == "Runtime.exceptionThrown":
			p.Errors = append(p.Errors, m.Params.Details.Exception.Description)
		case m.Method == "Network.requestWillBeSent":
			p.Requests = append(p.Requests, m.Params.Request.URL)
		}
		close(p.changed)
		p.changed = make(chan struct{})
		p.mu.Unlock()
	}
}

func (p *Page) call(ctx context.Context, method string, params map[string]any, result any) error {
	done := make(chan response, 1)
	p.mu.Lock()
	p.lastCallID++
	p.calls[p.lastCallID] = done
	message := map[string]any{"id": p.lastCallID, "method": method, "params": params}
	if params == nil {
		message["params"] = map[string]any{}
	}
	if p.session != "" {
		message["sessionId"] = p.session
	}
	text, err := json.Marshal(message)
	if err == nil {
		_, err = p.in.Write(append(text, 0))
	}
	p.mu.Unlock()
	if err != nil {
		return err
	}
	select {
	case a := <-done:
		if a.Error != nil {
			return fmt.Errorf("%s: %s", method, a.Error.Message)
		}
		if result != nil {
			return json.Unmarshal(a.Result, result)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", method, ctx.Err())
	}
}

// Navigate runs an action that loads another page, and waits until that page has loaded.
func (p *Page) Navigate(ctx context.Context, do func() error) error {
	p.mu.Lock()
	before := p.loads
	p.mu.Unlock()
	if err := do(); err != nil {
		return err
	}
	for {
		p.mu.Lock()
		loads, changed := p.loads, p.changed
		p.mu.Unlock()
		if loads > before {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("no page was loaded: %w", ctx.Err())
		}
	}
}

// Visit opens a URL.
func (p *Page) Visit(ctx context.Context, url string) error {
	return p.Navigate(ctx, func() error { return p.call(ctx, "Page.navigate", map[string]any{"url": url}, nil) })
}

// Eval evaluates an expression in the page, and returns its value as JSON.
func (p *Page) Eval(ctx context.Context, expression string) (string, error) {
	var out struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails *struct {
			Exception struct{ Description string }
		}
	}
	err := p.call(ctx, "Runtime.evaluate", map[string]any{"expression": expression, "returnByValue": true, "awaitPromise": true}, &out)
	if err == nil && out.ExceptionDetails != nil {
		err = errors.New(out.ExceptionDetails.Exception.Description)
	}
	return string(out.Result.Value), err
}

// Emulate sets the window size and the preferred color scheme.
func (p *Page) Emulate(ctx context.Context, width, height int, dark bool) error {
	scheme := "light"
	if dark {
		scheme = "dark"
	}
	return errors.Join(
		p.call(ctx, "Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600}, nil),
		p.call(ctx, "Emulation.setEmulatedMedia", map[string]any{"features": []map[string]string{{"name": "prefers-color-scheme", "value": scheme}}}, nil))
}

// EnableScripts enables or disables JavaScript.
func (p *Page) EnableScripts(ctx context.Context, run bool) error {
	return p.call(ctx, "Emulation.setScriptExecutionDisabled", map[string]any{"value": !run}, nil)
}

// virtualKeyCodes maps key names to virtual key codes.
var virtualKeyCodes = map[string]int{"Enter": 13, "Tab": 9, "ArrowDown": 40, "ArrowUp": 38, "Escape": 27, " ": 32}

// Press presses one key, given as a character or a key name.
func (p *Page) Press(ctx context.Context, key string) error {
	down := map[string]any{"type": "keyDown", "key": key, "windowsVirtualKeyCode": virtualKeyCodes[key]}
	if len(key) == 1 {
		down["text"] = key
	}
	if key == "Enter" {
		down["text"] = "\r"
	}
	return errors.Join(p.call(ctx, "Input.dispatchKeyEvent", down, nil),
		p.call(ctx, "Input.dispatchKeyEvent",
			map[string]any{"type": "keyUp", "key": key, "windowsVirtualKeyCode": virtualKeyCodes[key]}, nil))
}

// Type inserts text at the cursor.
func (p *Page) Type(ctx context.Context, text string) error {
	return p.call(ctx, "Input.insertText", map[string]any{"text": text}, nil)
}

// FindOverflow is a script that lists the elements that are wider than the window or their container, and therefore cut
// off.
const FindOverflow = `(() => {
  const out = [];
  if (document.documentElement.scrollWidth > innerWidth) out.push("the page is " + document.documentElement.scrollWidth + " wide");
  for (const part of document.querySelectorAll(".wide")) {
    if (part.scrollWidth > part.clientWidth) out.push("a table is " + part.scrollWidth + " wide: " + part.innerText.slice(0, 60));
  }
  return out.join("; ");
})()`

// Screenshot saves the visible part of the page as a PNG file.
func (p *Page) Screenshot(ctx context.Context, path string) error {
	var out struct{ Data string }
	if err := p.call(ctx, "Page.captureScreenshot", map[string]any{"format": "png"}, &out); err != nil {
		return err
	}
	png, err := base64.StdEncoding.DecodeString(out.Data)
	if err != nil {
		return err
	}
	return os.WriteFile(path, png, 0o644)
}

// Until polls until an expression is true.
func (p *Page) Until(ctx context.Context, expression string) error {
	for {
		result, err := p.Eval(ctx, expression)
		if err == nil && result == "true" {
			return nil
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s did not become true: %w", strings.TrimSpace(expression), ctx.Err())
		}
	}
}
