package console

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

func (p *browser) download(name string, query ...string) string {
	p.t.Helper()
	resp, err := p.Get(p.baseURL + "/messages?" + form(query).Encode())
	body := p.read(resp, err, http.StatusOK)
	format := downloadFormats[name[strings.LastIndexByte(name, '.')+1:]]
	if h := resp.Header; h.Get("Content-Disposition") != "attachment; filename="+name ||
		h.Get("Content-Type") != format.contentType || h.Get("X-Content-Type-Options") != "nosniff" {
		p.t.Errorf("%s has the headers %v", name, h)
	}
	return body
}

func TestDownloadHasAllMatchesUpToItsLimit(t *testing.T) {
	at := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2")
	start := time.Now().Add(-24 * time.Hour)
	fill(t, at, "orders", downloadMax+2, start)
	file := p.download("records-orders.jsonl", "topic", "orders", "filter", "$.n < 120", "download", "jsonl")
	first := fmt.Sprintf(`{"topic":"orders","partition":0,"offset":0,"timestamp":%d,`, start.UnixMilli()) +
		`"key":"key-000","value":` +
		`"{\"n\":0,\"big\":9007199254740993,\"in\":{\"list\":[0]}}","headers":[{"key":"trace","value":"0"}]}` + "\n"
	if !strings.HasPrefix(file, first) || strings.Count(file, "\n") != 120 {
		t.Errorf("%d lines, starting with %.300s", strings.Count(file, "\n"), file)
	}
	file = p.download("records-orders-partial.csv", "topic", "orders", "download", "csv")
	rows, err := csv.NewReader(strings.NewReader(file)).ReadAll()
	if must(t, err); len(rows) != downloadMax+1 || rows[1][4] != "key-002" || rows[downloadMax][4] != "key-10001" {
		t.Errorf("%d rows, starting with %.300s", len(rows), file)
	}
	p.wantText(p.getStatus(http.StatusBadRequest, "/messages", "topic", "orders", "download", "html"),
		"expected jsonl or csv")
}

func TestJSONLinesKeepEveryByte(t *testing.T) {
	var out strings.Builder
	must(t, writeJSONLines(&out, []clientlib.Consumed{{Topic: "t", Value: []byte{}},
		{Topic: "t", Key: []byte{0xff}, Value: []byte("<b>\x00\n"),
			Headers: []clientlib.Header{{Key: ""}, {Key: "\xfe", Value: []byte{0xfd}}}}}))
	const place = `{"topic":"t","partition":0,"offset":0,"timestamp":-1,`
	if want := place + `"key":null,"value":""}` + "\n" + place + `"key":null,"keyBase64":"/w==",` +
		`"value":"\u003cb\u003e\u0000\n","headers":[{"key":"","value":null},` +
		`{"key":null,"keyBase64":"/g==","value":null,"valueBase64":"/Q=="}]}` + "\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}

func TestCSVHasNoFormulas(t *testing.T) {
	for text, want := range map[string]string{"=1+1": "'=1+1", "+1": "'+1", "-1": "'-1", "@A1": "'@A1", "\tx": "'\tx",
		"\rx": "'\rx", "\nx": "'\nx", " =1": "' =1", "\ufeff=1": "'\ufeff=1", "＝1": "'＝1", "'x": "''x", "\xf8": "'+A==",
		`a","=1`: `a","=1`, "a;b=1": "a;b=1", "a\nb": "a\nb", "plain": "plain", "": ""} {
		var out strings.Builder
		must(t, writeCSV(&out, []clientlib.Consumed{{Topic: "-t", Key: []byte(text), Value: []byte(text),
			Headers: []clientlib.Header{{Key: text, Value: []byte(text)}}}}))
		rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
		must(t, err)
		if r := rows[1]; len(rows) != 2 || r[0] != "'-t" || r[4] != want || r[6] != want || r[8][0] != '[' ||
			!strings.Contains(out.String(), `,"`+strings.ReplaceAll(want, `"`, `""`)+`",`) {
			t.Errorf("%q: %s", text, out.String())
		}
	}
}

func TestEveryClippedCellIsMarked(t *testing.T) {
	const frame = "\x00\x00\x00\x00\x01"
	long := strings.Repeat("x", previewBytes)
	for value, clipped := range map[string]bool{long: false, long + "x": true, "a…": false, "1\n2\n3\n": false,
		"1\n2\n3\n4": true, "{\n\"a\":\n1\n}\n": false, `["` + long + `"]`: true, frame + `["` + long + `"]`: true,
		strings.Repeat("\x01", hexBytes): false, strings.Repeat("\x01", hexBytes+1): true, frame + long: true} {
		if c := preview([]byte(value)); c.Clipped != clipped || c.Bytes != int64(len(value)) {
			t.Errorf("%q: %+v", value, c)
		}
	}
}

// TestCSVHasNoFormulasWithAnySeparator reads the file as a spreadsheet does whose locale has another list separator.
func TestCSVHasNoFormulasWithAnySeparator(t *testing.T) {
	for _, text := range []string{"a;=1;", "a\n=1", "a\t@A1", `a;"=1"`, "a; +1", "a\r-1"} {
		var out strings.Builder
		must(t, writeCSV(&out, []clientlib.Consumed{{Topic: "t", Key: []byte(text), Value: []byte(text),
			Headers: []clientlib.Header{{Key: text, Value: []byte(text)}}}}))
		for cell := range strings.FieldsFuncSeq(out.String(), func(r rune) bool {
			return strings.ContainsRune(";\t\r\n", r)
		}) {
			if strings.IndexAny(strings.TrimLeft(cell, `" `), "=+-@") == 0 {
				t.Errorf("%q results in the formula %s", text, cell)
			}
		}
		rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
		must(t, err)
		var value string
		if err := json.Unmarshal([]byte(rows[1][6]), &value); err != nil || value != text || rows[1][7] != "json" {
			t.Errorf("%q is written as %q", text, rows[1][6:8])
		}
	}
}
