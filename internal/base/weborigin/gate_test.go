package weborigin

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"runtime"
	"strings"
	"testing"
)

func TestNamesOfAnExposedListener(t *testing.T) {
	exposed, loopback := NewGate(":8081", []string{"kafka.example.com"}), NewGate("127.0.0.1:8081", nil)
	for host, want := range map[string]bool{"10.0.0.7:8081": true, "[2001:db8::1]": true, "odradek:8081": true,
		"shop.prod.svc": true, "shop.prod.svc.cluster.local:8081": true, "host.docker.internal": true,
		"Kafka.Example.com:8081": true, "pages.example": false, "svc.pages.example": false, "pages.example.": false,
		"10.0.0.7.pages.example": false, "pageslocal.example:8081": false, "example.": false} {
		r := httptest.NewRequest("GET", "/", nil)
		r.Host = host
		if exposed.Knows(r) != want || loopback.Admits(r) {
			t.Errorf("%s: exposed %t, loopback %t", host, exposed.Knows(r), loopback.Admits(r))
		}
	}
}

func TestProgramsCanUseAnyName(t *testing.T) {
	for headers, want := range map[string]bool{
		"": true, "User-Agent=Java/25": true, "User-Agent=Prometheus/3.5|Accept-Encoding=gzip": true,
		"User-Agent=python-httpx/0.28|Accept-Encoding=gzip, deflate|X-Forwarded-For=10.0.0.1": true,
		"User-Agent=node|Accept-Language=*|Sec-Fetch-Mode=cors":                               true,

		"User-Agent=Mozilla/5.0": false, "User-Agent=Java/25|Accept-Language=": false, "Origin=null": false,
		"Referer=http://pages.example/": false, "Sec-Fetch-Mode=cors|Sec-Fetch-Site=same-origin": false,
	} {
		r := httptest.NewRequest("GET", "http://registry.example.com/", nil)
		for header := range strings.SplitSeq(headers, "|") {
			name, value, _ := strings.Cut(header, "=")
			r.Header.Set(name, value)
		}
		if got := NewGate(":8081", nil).Admits(r); got != want {
			t.Errorf("%s: admitted is %t", headers, got)
		}
	}
}

func TestSameUser(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			own := SameUser(r)
			r.RemoteAddr = "127.0.0.1:1"
			fmt.Fprint(w, own, SameUser(r))
		}))
		l, err := net.Listen("tcp", address)
		if err != nil {
			continue // the machine has no IPv6
		}
		server.Listener.Close()
		server.Listener = l
		server.Start()
		defer server.Close()
		response, err := server.Client().Get(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if text, _ := io.ReadAll(response.Body); string(text) != fmt.Sprint(runtime.GOOS == "linux", false) {
			t.Errorf("%s: got %s", address, text)
		}
	}
}

func TestOwnerOfASocket(t *testing.T) {
	client := tableAddress(netip.MustParseAddrPort("127.0.0.1:40000"), false)
	server := tableAddress(netip.MustParseAddrPort("127.0.0.1:9644"), false)
	row := func(local, remote, state, uid string) string {
		return fmt.Sprintf("   7: %s %s %s 00000000:00000000 00:00000000 00000000  %s   0 1258 1\n", local, remote,
			state, uid)
	}
	accepted := row(server, client, "01", "0")
	for table, want := range map[string]string{accepted + row(client, server, "01", "1000"): "1000",
		accepted + row(client, server, "05", "0"): ""} {
		if uid, _ := socketOwner(strings.NewReader(table), client, server); uid != want {
			t.Errorf("got the user %q, want %q:\n%s", uid, want, table)
		}
	}
}

func TestOwnerOnly(t *testing.T) {
	pages, path := OwnerOnly(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), 9645)
	get := func(url string, cookies ...*http.Cookie) *http.Response {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", url, nil)
		for _, cookie := range cookies {
			r.AddCookie(cookie)
		}
		pages.ServeHTTP(w, r)
		return w.Result()
	}
	cookies := get("http://localhost" + path).Cookies()
	if len(cookies) != 1 || get("http://localhost/topics", cookies...).StatusCode != http.StatusOK {
		t.Fatalf("the token does not open the pages; cookies: %v", cookies)
	}
	for i, response := range []*http.Response{get("http://localhost/"), get("http://localhost/?token=guess"),
		get("http://localhost/", &http.Cookie{Name: cookies[0].Name}), get("http://pages.example/", cookies...)} {
		if response.StatusCode != http.StatusForbidden {
			t.Errorf("request %d: %s", i, response.Status)
		}
	}
}
