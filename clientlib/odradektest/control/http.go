package control

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"odradek/clientlib/odradektest/internal/rig"
)

// bodyMax limits the size of a request body. It allows the largest record in base64.
const bodyMax = rig.MaxSendBytes / 2 * 3

// verb is an endpoint that takes a JSON object and returns one. A nil result means an empty object.
type verb func(ctx context.Context, body []byte) (any, error)

// jsonVerb adapts a function to a verb. It rejects unknown fields, because a rule with a misspelled selector would
// match every request.
func jsonVerb[T any](do func(context.Context, *T) (any, error)) verb {
	return func(ctx context.Context, body []byte) (any, error) {
		args := new(T)
		d := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(body, []byte("\ufeff"))))
		d.DisallowUnknownFields()
		if err := d.Decode(args); err != nil && err != io.EOF {
			return nil, fmt.Errorf(
				"the request body must be a JSON object with the fields of the requested operation: %w", err)
		}
		return do(ctx, args)
	}
}

type verbs map[string]verb

// handler serves the verbs below a path.
func (vs verbs) handler(path string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, response := vs.serve(path, w, r)
		if err, failed := response.(error); failed {
			response = map[string]string{"error": err.Error()}
		} else if response == nil {
			response = struct{}{}
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(response)
	})
}

func (vs verbs) serve(path string, w http.ResponseWriter, r *http.Request) (status int, response any) {
	name, below := strings.CutPrefix(r.URL.Path, path+"/")
	switch {
	case !below:
		return http.StatusNotFound,
			errors.New("unknown path: use the control URL that test-broker printed, followed by /VERB")
	case vs[name] == nil:
		return http.StatusNotFound, fmt.Errorf("unknown verb %q: expected one of %s", name,
			strings.Join(slices.Sorted(maps.Keys(vs)), ", "))
	case r.Method != http.MethodPost:
		w.Header().Set("Allow", http.MethodPost)
		return http.StatusMethodNotAllowed, errors.New("method not allowed: use POST")
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyMax))
	if err != nil {
		return http.StatusRequestEntityTooLarge, fmt.Errorf("%s: %w: the request body limit is %d MiB", name, err,
			bodyMax>>20)
	}
	ctx, cancel := context.WithTimeout(r.Context(), rig.Timeout)
	defer cancel()
	response, err = vs[name](ctx, body)
	if errors.Is(err, rig.ErrExternal) {
		return http.StatusConflict, fmt.Errorf("%s: %w", name, err)
	} else if err != nil {
		return http.StatusBadRequest, fmt.Errorf("%s: %w", name, err)
	}
	return http.StatusOK, response
}
