package config

import "strings"

// Unquoted removes quotation marks that enclose a whole value. They often come from environment files or shell habits.
// Passwords are left unchanged, because the marks may be part of them.
func Unquoted(k *Key, value string) string {
	value = trim(value)
	last := len(value) - 1
	if k.Type == Password || last < 1 || value[0] != value[last] || value[0] != '"' && value[0] != '\'' {
		return value
	}
	if inner := value[1:last]; !strings.Contains(inner, value[:1]) {
		return trim(inner)
	}
	return value
}
