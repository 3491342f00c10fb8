package proto

import (
	"errors"
	"fmt"
)

// ErrInvalidDuration is the cause of an error about a configured duration.
var ErrInvalidDuration = errors.New("invalid duration")

// CheckDuration rejects a positive duration below one millisecond. Kafka's settings are whole
// milliseconds, so such a value is a number of milliseconds that lacks its unit.
func CheckDuration(field string, nanoseconds int64) error {
	if nanoseconds <= 0 || nanoseconds >= millisecond {
		return nil
	}
	return &Error{Op: field, Partition: -1,
		Cause: fmt.Errorf("%w: %d nanoseconds is below the minimum of 1 ms", ErrInvalidDuration, nanoseconds),
		Hint:  fmt.Sprintf("if you meant milliseconds, use %d * time.Millisecond", nanoseconds)}
}
