package console

import (
	"io"
	"math"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/node/buildinfo"
)

var (
	titles = regexp.MustCompile(`<title>(.*)</title>`)
	heads  = regexp.MustCompile(`<header class="(\w+)">`)
)

func titleAndColor(t *testing.T, page string) (title, color string) {
	t.Helper()
	a, b := titles.FindStringSubmatch(page), heads.FindStringSubmatch(page)
	if a == nil || b == nil {
		t.Fatalf("the page has no title or no colour:\n%s", page)
	}
	return a[1], b[1]
}

// TestClustersDiffer checks that the consoles of different clusters have different titles and stable colors.
func TestClustersDiffer(t *testing.T) {
	named := startNode(t, "cluster.name=shop <prod>")
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: named}})
	title, color := titleAndColor(t, p.get("/"))
	if title != "Overview – shop &lt;prod&gt; – Odradek" || color == "red" {
		t.Errorf("%q in %s", title, color)
	}
	for range 3 {
		if _, again := titleAndColor(t, p.get("/topics")); again != color {
			t.Errorf("the color changed from %s to %s", color, again)
		}
	}
	p.wantText(p.get("/topics"), "Odradek shop <prod> Menu")

	red := startNode(t, "cluster.name=shop-test", "cluster.color=Red")
	p = openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: red}})
	if title, color = titleAndColor(t, p.get("/")); color != "red" || !strings.Contains(title, "shop-test") {
		t.Errorf("%q in %s", title, color)
	}
	p = openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: red}, Name: "mine", Color: "teal"})
	if title, color = titleAndColor(t, p.get("/")); color != "teal" || !strings.Contains(title, "– mine –") {
		t.Errorf("%q in %s", title, color)
	}

	unnamed := startNode(t)
	p = openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: unnamed}})
	found, err := p.console.sharedSession.admin().Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if title, _ = titleAndColor(t, p.get("/")); !strings.Contains(title, "– "+found.ID[:idMax]+" –") {
		t.Errorf("title %q for cluster %s", title, found.ID)
	}
}

func TestShortID(t *testing.T) {
	for id, want := range map[string]string{"MkU3OEVBNTcwNTJENDM2Qg": "MkU3OE", "shop-prod": "shop-prod", "": ""} {
		if got := shortID(id); got != want {
			t.Errorf("shortID(%q) = %q, want %q", id, got, want)
		}
	}
}

// TestColorContrast checks that the cluster name has WCAG's minimum text contrast on every color.
func TestColorContrast(t *testing.T) {
	css, err := static.ReadFile("static/console.css")
	if err != nil {
		t.Fatal(err)
	}
	on := regexp.MustCompile(`--on-button: (#\w+)`).FindAllStringSubmatch(string(css), -1)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: "127.0.0.1:1"}})
	icons := map[string]bool{}
	for _, color := range Colors() {
		of := regexp.MustCompile(`\.`+color+` { --cluster: (#\w+); }`).FindAllStringSubmatch(string(css), -1)
		if len(of) != 2 || len(on) != 2 {
			t.Fatalf("%s has %d shades, want one for light and one for dark", color, len(of))
		}
		for i, scheme := range []string{"light", "dark"} {
			if c := contrast(of[i][1], on[i][1]); c < 4.5 {
				t.Errorf("%s, %s: the contrast is %.1f", color, scheme, c)
			}
		}
		resp, err := http.Get(p.baseURL + "/icon.svg?color=" + color)
		icons[p.read(resp, err, http.StatusOK)] = true
	}
	if len(icons) != len(Colors()) {
		t.Errorf("%d colours have %d icons", len(Colors()), len(icons))
	}
}

// luminance returns the WCAG relative luminance of a color in the form #rgb or #rrggbb.
func luminance(hex string) float64 {
	if hex = hex[1:]; len(hex) == 3 {
		hex = string([]byte{hex[0], hex[0], hex[1], hex[1], hex[2], hex[2]})
	}
	sum := 0.0
	for i, weight := range []float64{0.2126, 0.7152, 0.0722} {
		n, _ := strconv.ParseUint(hex[2*i:2*i+2], 16, 8)
		c := float64(n) / 255
		if c <= 0.04045 {
			sum += weight * c / 12.92
		} else {
			sum += weight * math.Pow((c+0.055)/1.055, 2.4)
		}
	}
	return sum
}

func contrast(a, b string) float64 {
	x, y := luminance(a), luminance(b)
	return (max(x, y) + 0.05) / (min(x, y) + 0.05)
}

// TestNameOfUnreachableCluster checks that a configured name is shown even if the cluster is down.
func TestNameOfUnreachableCluster(t *testing.T) {
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: "127.0.0.1:1"}, Name: "away"})
	resp, err := p.Get(p.baseURL + "/none")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	if title, _ := titleAndColor(t, string(body)); !strings.Contains(title, "away") {
		t.Errorf("%q", title)
	}
}

// TestNameStays checks that a user who may not describe configurations does not erase the cached name.
func TestNameStays(t *testing.T) {
	var n identityCache
	n.update(identity{Name: "MkU3OE", ByID: true}, nil)
	n.update(identity{Name: "shop-prod", fromConfig: true}, nil)
	n.update(identity{Name: "MkU3OE", ByID: true}, nil)
	if n.last.Name != "shop-prod" {
		t.Errorf("the name is %s", n.last.Name)
	}
	n.update(identity{Name: "shop", fromConfig: true}, nil)
	if n.update(identity{}, io.EOF); n.last.Name != "shop" {
		t.Errorf("the name is %s after a rename", n.last.Name)
	}
}

func TestConsoleShowsItsVersion(t *testing.T) {
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: startNode(t)}})
	p.wantText(p.get("/topics"), "Version "+buildinfo.Number)
}
