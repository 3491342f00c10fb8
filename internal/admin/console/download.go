package console

import (
	"bufio"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"odradek/clientlib"
)

const (
	// downloadMax is the maximum number of records in a download. The limits of a search also apply.
	downloadMax = 10_000
	// downloadTime is how long a browser may take to receive a file, during which it occupies a search slot.
	downloadTime = 2 * time.Minute
)

// downloadFormat is a file format for the results of a search. The file name extension is its key in downloadFormats.
type downloadFormat struct {
	contentType string
	stored      bool // the format contains the stored bytes instead of the decoded ones
	write       func(io.Writer, []clientlib.Consumed) error
}

var downloadFormats = map[string]downloadFormat{
	"jsonl": {"application/x-ndjson", true, writeJSONLines},
	"csv":   {"text/csv; charset=utf-8", false, writeCSV},
}

// Download returns the URL of a file with the page's records and those of the following pages.
func (p *messagesPage) Download(format string) string {
	q := maps.Clone(p.stable)
	q.Set("download", format)
	return "/messages?" + q.Encode()
}

// DownloadMax returns the maximum number of records in a download.
func (p *messagesPage) DownloadMax() int { return downloadMax }

// download runs a search, and responds with its results as a file, oldest first. The caller holds a search slot.
func (s *session) download(w http.ResponseWriter, r *http.Request, page *messagesPage, scan *search,
	topic *clientlib.Topic, parts []clientlib.TopicPartition) error {
	extension := r.URL.Query().Get("download")
	format, known := downloadFormats[extension]
	if !known {
		return badRequest("invalid URL parameter download=%s: expected jsonl or csv", extension)
	}
	scan.want, scan.stored = downloadMax, format.stored
	page.Committed = true // a file cannot mark the records of aborted and open transactions
	if format.stored && page.Filter == "" {
		page.Decoder.disabled = true
	}
	if err := s.searchPage(r.Context(), page, scan, parts, r.URL.Query()); err != nil {
		return err
	}
	if page.From == "newest" {
		slices.Reverse(scan.found)
	}
	name := "records-" + topic.Name
	unfiltered := page.Filter != "" && page.Decoder.Failure != "" // an undecoded record may have matched
	unread := page.Missing != nil || scan.blocked || unresponsive(topic, parts, scan.to).Partitions != nil
	if page.Next != "" || unfiltered || unread {
		name += "-partial"
	}
	w.Header().Set("Content-Type", format.contentType)
	w.Header().Set("Content-Disposition",
		mime.FormatMediaType("attachment", map[string]string{"filename": name + "." + extension}))
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(downloadTime))
	out := bufio.NewWriter(w)
	if format.write(out, scan.found) != nil || out.Flush() != nil {
		panic(http.ErrAbortHandler) // the browser must not treat a truncated file as complete
	}
	return nil
}

func writeCSV(w io.Writer, records []clientlib.Consumed) error {
	err := writeRow(w, "topic", "partition", "offset", "timestamp", "key", "key_encoding", "value", "value_encoding",
		"headers")
	for i := 0; i < len(records) && err == nil; i++ {
		r := &records[i]
		key, keyEncoding := columnOf(r.Key)
		value, valueEncoding := columnOf(r.Value)
		err = writeRow(w, r.Topic, strconv.Itoa(int(r.Partition)), strconv.FormatInt(r.Offset, 10),
			r.Timestamp.UTC().Format(commandTime), key, keyEncoding, value, valueEncoding,
			headersCell(r.Headers))
	}
	return err
}

func cellOf(b []byte) (text, encoding string) {
	switch {
	case b == nil:
		return "", "null"
	case readable(b):
		return string(b), "text"
	}
	return base64.StdEncoding.EncodeToString(b), "base64"
}

// columnOf is like cellOf, for a key or value. It encodes the text as JSON if a spreadsheet could find a formula inside
// it.
func columnOf(b []byte) (text, encoding string) {
	if text, encoding = cellOf(b); hasInnerFormula(text) {
		return jsonCell(text), "json"
	}
	return text, encoding
}

// hasInnerFormula reports whether a formula follows a semicolon, a tab or a line break. A spreadsheet whose separator
// is not the comma ignores the quotes around all but the first cell, and starts a new cell there.
func hasInnerFormula(text string) bool {
	atStart := false
	for _, r := range text {
		switch {
		case strings.ContainsRune(";\t\r\n", r):
			atStart = true
		case atStart && strings.ContainsRune(formulaStarts, r):
			return true
		case r != '"' && !blank(r):
			atStart = false
		}
	}
	return false
}

// jsonCell returns JSON without semicolons, tabs and line breaks.
func jsonCell(value any) string {
	text, _ := json.Marshal(value) // encoding strings cannot fail
	return strings.ReplaceAll(string(text), ";", `\u003b`)
}

// headersCell formats headers as a JSON array, because header names can repeat.
func headersCell(headers []clientlib.Header) string {
	type header struct {
		Name     string `json:"name"`
		Value    string `json:"value"`
		Encoding string `json:"encoding"`
	}
	list := make([]header, len(headers))
	for i, h := range headers {
		list[i].Name = h.Key
		list[i].Value, list[i].Encoding = cellOf(h.Value)
	}
	return jsonCell(list)
}

// writeRow quotes every cell, which encoding/csv cannot do. A spreadsheet that splits at both commas and spaces would
// otherwise find the start of a formula inside a cell.
func writeRow(w io.Writer, cells ...string) error {
	for i, cell := range cells {
		cells[i] = `"` + strings.ReplaceAll(escapeFormula(cell), `"`, `""`) + `"`
	}
	_, err := io.WriteString(w, strings.Join(cells, ",")+"\r\n")
	return err
}

const formulaStarts = "=+-@＝＋－＠"

func blank(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }

// escapeFormula puts an apostrophe before a cell that a spreadsheet could evaluate as a formula. It does the same for a
// cell that starts with an apostrophe, so that removing one apostrophe always restores the text.
func escapeFormula(cell string) string {
	first, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(cell, blank))
	if strings.ContainsRune(formulaStarts+"'", first) || strings.IndexAny(cell, "\t\r\n") == 0 {
		return "'" + cell
	}
	return cell
}
