package tcp

import (
	"log/slog"
	"reflect"
	"time"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/net/wire"
)

// loggedRequest holds the fields that the request log needs when the response is sent. It contains no payload.
type loggedRequest struct {
	key                 api.Key
	version             int16
	principal, clientID string
	arrived             time.Time
}

// describeRequest returns the request log entry for a request, or nil if the request log is disabled.
func (c *conn) describeRequest(f wire.Frame, req *contract.Request, arrived time.Time) *loggedRequest {
	if level := c.s.cfg.RequestLevel; level == nil || level.Level() > slog.LevelDebug {
		return nil
	}
	r := &loggedRequest{key: f.Key, version: f.Version, principal: c.machine.Principal().String(), arrived: arrived}
	if req != nil {
		r.clientID = req.ClientID[:min(len(req.ClientID), 256)]
	}
	return r
}

func (c *conn) logRequest(r *loggedRequest, reply contract.Reply) {
	c.s.cfg.Log.Debug("request", "request", r.key.String(), "version", r.version, "user", r.principal,
		"client", r.clientID, "peer", c.machine.Info().Peer, "listener", c.name, "duration", time.Since(r.arrived),
		"error", firstError(reflect.ValueOf([]any{reply.Body, reply.Produce, reply.Fetch})).String())
}

// firstError returns the first error code at any depth of a response.
func firstError(v reflect.Value) (code errcode.Code) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		return firstError(v.Elem())
	case reflect.Slice:
		for i := 0; i < v.Len() && code == errcode.None && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			code = firstError(v.Index(i))
		}
	case reflect.Struct:
		for i := 0; i < v.NumField() && code == errcode.None; i++ {
			if field := v.Field(i); field.Kind() != reflect.Int16 {
				code = firstError(field)
			} else if name := v.Type().Field(i).Name; name == "ErrorCode" || name == "Err" {
				code = errcode.Code(field.Int())
			}
		}
	}
	return code
}
