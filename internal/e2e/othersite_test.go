package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"odradek/internal/e2e/browser"
)

// siteScript tries to read and change data through the console and the registry at two base URLs. It lists what it
// could read. Each read is repeated with the headers of a serializer, as far as the browser permits.
const siteScript = `window.seen = null; (async (admin, registry) => {
  const seen = [], attempt = (url, init) => fetch(url, init).then(r => r.text()).catch(() => "");
  const disguised = {referrerPolicy: "no-referrer",
    headers: {"User-Agent": "Java/25", "Accept-Language": "", "Sec-Fetch-Mode": "cors"}};
  for (const init of [{}, disguised]) {
    for (const url of [admin + "/topics", admin + "/metrics", admin + "/metrics/detail", registry + "/subjects"]) {
      if ((await attempt(url, init)).includes("payroll")) seen.push(url);
    }
  }
  const write = {method: "POST", mode: "no-cors", referrerPolicy: "no-referrer"};
  await attempt(registry + "/subjects/planted-value/versions", {...write, mode: "cors", body: '{"schema":"\\"long\\""}',
    headers: {"Content-Type": "application/json"}});
  await attempt(registry + "/subjects/planted-value/versions", {...write, body: '{"schema":"\\"long\\""}'});
  await attempt(admin + "/topic/delete", {...write, body: new URLSearchParams("name=payroll&typed=payroll")});
  window.seen = seen;
})(%q, %q); true`

// reboundSite serves a page of its own at /, and forwards the requests below /admin and /registry unchanged. The node
// then sees what it would see after the site has pointed its name at the node's address.
func reboundSite(t *testing.T, admin, registry string) (port string) {
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<!doctype html>Another site") })
	for prefix, address := range map[string]string{"/admin": admin, "/registry": registry} {
		mux.Handle(prefix+"/", http.StripPrefix(prefix, &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: address})
			r.Out.Host = r.In.Host
		}}))
	}
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)
	_, port, _ = net.SplitHostPort(site.Listener.Addr().String())
	return port
}

// TestAnotherSite shows that a web page can neither read nor change anything through the console or the registry, with
// the settings of the Compose file. The same script succeeds under a name that the node accepts.
func TestAnotherSite(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	admin, registry := freeAddress(t), freeAddress(t)
	everywhere := func(address string) string { return address[strings.LastIndexByte(address, ':'):] }
	n := prepare(t, "admin.listener="+everywhere(admin), "schema.registry.listener="+everywhere(registry),
		"console.mode=write", "console.hosts=own.example")
	n.Admin = admin
	n.run()
	createTopic(t, client(t, n), "payroll", 1)
	registered, err := http.Post("http://"+registry+"/subjects/payroll-value/versions", "application/json",
		strings.NewReader(`{"schema":"\"string\""}`))
	if err != nil || registered.StatusCode != http.StatusOK {
		t.Fatal(registered, err)
	}
	registered.Body.Close()
	has := func(url, text string) bool {
		_, page := fetchPage(t, http.DefaultClient, url)
		return strings.Contains(page, text)
	}
	hasTopic := func() bool { return has("http://"+admin+"/metrics/detail", `topic="payroll"`) }
	hasPlanted := func() bool { return has("http://"+registry+"/subjects", "planted") }
	until(t, "the metrics name the topic", hasTopic)

	page, err := browser.Open(ctx, browser.Find(), "--no-proxy-server",
		"--host-resolver-rules=MAP *.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	defer page.Close()
	h, port := &keyboardBrowser{t, ctx, page}, reboundSite(t, admin, registry)
	run := func(site, admin, registry string) (seen string) {
		h.must(h.Visit(ctx, "http://"+site+":"+port))
		h.awaitText("Another site")
		_, err := h.Eval(ctx, fmt.Sprintf(siteScript, admin, registry))
		h.must(err)
		h.must(h.Until(ctx, "window.seen !== null"))
		seen, err = h.Eval(ctx, "window.seen")
		h.must(err)
		return seen
	}
	for _, bases := range [][2]string{{"/admin", "/registry"}, {"http://" + admin, "http://" + registry}} {
		if seen := run("pages.example", bases[0], bases[1]); seen != "[]" || !hasTopic() || hasPlanted() {
			t.Fatalf("through %v, the site has read %s; the topic exists: %t; its schema exists: %t", bases, seen,
				hasTopic(), hasPlanted())
		}
	}
	if seen := run("own.example", "/admin", "/registry"); strings.Count(seen, ",") != 7 || !hasPlanted() {
		t.Errorf("under an accepted name, the script has read only %s; its schema exists: %t", seen, hasPlanted())
	}
	until(t, "the script has deleted the topic under an accepted name", func() bool { return !hasTopic() })
}
