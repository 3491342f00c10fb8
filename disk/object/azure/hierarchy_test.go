package azure

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"odradek/disk/object"
)

// The mock lists one entry per page, and sorts a slash before all other characters.
func TestHierarchicalNamespace(t *testing.T) {
	entries, deleted := strings.Fields("p/a/ p/a/1 p/a/2 p/a-b p/empty/ p/z/ p/z/1"), make(chan string, 2)
	serve := func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete {
			deleted <- r.URL.Path
			if r.URL.Path == "/logs/p/a" {
				w.WriteHeader(http.StatusConflict) // the directory is not empty
			} else {
				w.WriteHeader(http.StatusAccepted)
			}
			return
		}
		i, _ := strconv.Atoi(r.URL.Query().Get("marker"))
		tag, name, kind, next := "Blob", entries[i], "file", ""
		if r.URL.Query().Has("delimiter") {
			tag, kind = "BlobPrefix", "directory"
		} else if dir, ok := strings.CutSuffix(name, "/"); ok {
			name, kind = dir, "directory"
		}
		if i+1 < len(entries) {
			next = strconv.Itoa(i + 1)
		}
		fmt.Fprintf(w, "<EnumerationResults><Blobs><%s><Name>%s</Name><Properties><ResourceType>%s</ResourceType>"+
			"</Properties></%[1]s></Blobs><NextMarker>%[4]s</NextMarker></EnumerationResults>", tag, name, kind, next)
	}
	var s *Store
	for _, c := range []struct {
		after string
		dirs  bool
		want  string
	}{{"", false, "[p/a-b p/a/1 p/a/2 p/z/1]"}, {"p/a-b", false, "[p/a/1 p/a/2 p/z/1]"},
		{"", true, "[p/a-b p/a/ p/z/]"}, {"p/a/", true, "[p/z/]"}} {
		s = mock(t, serve)
		var keys []string
		bucket := object.NewBucket(s, nil)
		err := bucket.EachAfter(t.Context(), "p/", c.after, c.dirs, func(o object.Info) (bool, error) {
			keys = append(keys, o.Key)
			return true, nil
		})
		if err != nil || fmt.Sprint(keys) != c.want {
			t.Errorf("%+v: got %v, %v", c, keys, err)
		}
	}
	if err := s.Delete(t.Context(), "p/a/1"); err != nil || len(deleted) != 2 {
		t.Fatalf("%d requests: %v", len(deleted), err)
	}
	if blob, dir := <-deleted, <-deleted; blob != "/logs/p/a/1" || dir != "/logs/p/a" {
		t.Errorf("deleted %s and %s", blob, dir)
	}
}
