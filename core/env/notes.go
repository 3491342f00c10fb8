package env

import (
	"strconv"

	"odradek/core/contract"
)

// Note emits a log event for operators.
func (e *Env) Note(kind contract.NoteKind, fields ...contract.KeyValue) {
	e.Effects.Notes = append(e.Effects.Notes, contract.Note{Kind: kind, Fields: fields})
}

func Text(key, value string) contract.KeyValue { return contract.KeyValue{Key: key, Value: value} }

func Number[T ~int | ~int32 | ~int64](key string, n T) contract.KeyValue {
	return Text(key, strconv.FormatInt(int64(n), 10))
}
