package jaasfile

import (
	"testing"

	"odradek/internal/base/input/textfile/variants"
)

func TestInvalidText(t *testing.T) {
	const text = "\n/* COMMENT\n*/ KafkaClient { // COMMENT\nModule required password=\"//SECRET\";\n};\n\n"
	variants.CheckInvalid(t, text, func(path string) error {
		_, err := Read(path)
		return err
	})
}
