package httpproxy

import (
	"errors"
	"fmt"
	"net/http"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/clientlib/schema"
	"odradek/core/errcode"
	"odradek/node/httpapi"
)

// The first three digits of an error code are the HTTP status.
const (
	codeRejected           = 40002
	codeUnauthenticated    = 40101
	codeForbidden          = 40301
	codeTopicNotFound      = 40401
	codePartitionNotFound  = 40402
	codeKeySchemaMissing   = 42201
	codeValueSchemaMissing = 42202
	codeConversion         = 42203
	codeInvalidSchema      = 42205
	codeBusy               = 42901
	codeKafka              = 50002
	codeRetriable          = 50003
)

type apiError struct {
	code    int
	message string
}

func (e *apiError) Error() string { return e.message }

func (e *apiError) status() int {
	if e.code > 999 {
		return e.code / 100
	}
	return e.code
}

func errorf(code int, format string, args ...any) error {
	return &apiError{code, fmt.Sprintf(format, args...)}
}

// classify assigns an error code to an error of this package, the registry or the Kafka client.
func classify(err error) *apiError {
	out := &apiError{kafkaCode(err), fmt.Sprintf("%.1000s", err)}
	if e, ok := errors.AsType[*apiError](err); ok {
		out.code = e.code
	} else if e, ok := errors.AsType[*schema.Error](err); ok {
		switch {
		case e.Status == http.StatusNotFound || e.Status == http.StatusUnprocessableEntity:
			out.code = codeInvalidSchema // the registry's codes have other meanings in this API
		case e.Status < http.StatusInternalServerError:
			out.code = max(e.Code, e.Status)
		}
	}
	return out
}

func kafkaCode(err error) int {
	switch code := clientlib.Code(err); {
	case errors.Is(err, proto.ErrLogin):
		return codeUnauthenticated
	case code == errcode.TopicAuthorizationFailed || code == errcode.ClusterAuthorizationFailed:
		return codeForbidden
	case code == errcode.UnknownTopicOrPartition:
		return codeTopicNotFound
	case code == errcode.MessageTooLarge:
		return http.StatusRequestEntityTooLarge
	case code == errcode.InvalidRecord || code == errcode.InvalidTimestamp || code == errcode.InvalidTopicException:
		return codeRejected
	case code == errcode.None || proto.Retriable(code):
		return codeRetriable
	}
	return codeKafka
}

func writeError(w http.ResponseWriter, err error) {
	e := classify(err)
	if e.code == codeBusy {
		w.Header().Set("Retry-After", "1")
	}
	httpapi.WriteError(w, e.code, e.message)
}
