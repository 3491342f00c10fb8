package s3

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/disk/object"
)

// storeWithStatus returns a store whose mock service responds to every successful request with the given status. The
// service has the objects "a" and "copy".
func storeWithStatus(t *testing.T, status int) *Store {
	return mock(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		code, body := status, ""
		switch {
		case r.Method != http.MethodGet:
			if r.Header.Get("X-Amz-Copy-Source") != "" && status == http.StatusOK {
				body = `<CopyObjectResult><ETag>"0"</ETag></CopyObjectResult>`
			}
		case r.URL.Query().Has("list-type"):
			body = "<ListBucketResult><Name>logs</Name><Contents><Key>a</Key></Contents></ListBucketResult>"
		case strings.HasSuffix(r.URL.Path, "/absent"):
			code, body = http.StatusNotFound, errorBody("NoSuchKey", "")
		default:
			w.Header().Set("Content-Range", "bytes 4-7/8")
			body = "tail"
		}
		if code == http.StatusNoContent && body != "" {
			code = http.StatusOK
		}
		w.WriteHeader(code)
		fmt.Fprint(w, body)
	})
}

func TestEverySuccessStatusConfirmsEveryVerb(t *testing.T) {
	isolate(t)
	ctx := t.Context()
	for _, status := range []int{200, 201, 202, 203, 204, 206} {
		s := storeWithStatus(t, status)
		data, get := s.Get(ctx, "a", 4, 4, nil)
		page, _, list := s.List(ctx, "", "", false)
		err := errors.Join(get, list, s.Put(ctx, "a", strings.NewReader("x"), 1), s.Delete(ctx, "a"),
			s.Copy(ctx, "a", "copy"))
		if err != nil || string(data) != "tail" || len(page) != 1 {
			t.Errorf("status %d: got %q, %v and the errors\n%v", status, data, page, err)
		}
	}
}

func TestSuccessStatusWithoutEffectIsAnError(t *testing.T) {
	isolate(t)
	if err := storeWithStatus(t, 202).Copy(t.Context(), "a", "absent"); err == nil ||
		errors.Is(err, object.ErrNotFound) {
		t.Errorf("a copy that created no object returned %v", err)
	}
	s := mock(t, Options{}, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, errorBody("AccessDenied", ""))
	})
	if err := s.Delete(t.Context(), "a"); err == nil || !strings.Contains(err.Error(), "access denied") {
		t.Errorf("a deletion with an error in its body returned %v", err)
	}
}
