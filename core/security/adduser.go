package security

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/image"
)

// SaltBytes is the length of generated salts.
const SaltBytes = 24

// ParseUser parses a user in the format of kafka-storage format --add-scram, such as
// SCRAM-SHA-512=[name=admin,password=...]. It uses salt if the text has none. Errors never include the password.
func ParseUser(text string, salt []byte) (*image.UserScramCredentialRecord, error) {
	mechanism, of, ok := strings.Cut(strings.TrimSpace(text), "=")
	s := scramOf(mechanism)
	if !ok || s == nil || !strings.HasPrefix(of, "[") || !strings.HasSuffix(of, "]") {
		return nil, fmt.Errorf("expected %s=[name=NAME,password=PASSWORD] or %s=[…]", ScramSHA512, ScramSHA256)
	}
	given := map[string]string{}
	for part := range strings.SplitSeq(of[1:len(of)-1], ",") {
		key, value, ok := strings.Cut(part, "=")
		switch key {
		case "name", "password", "salt", "iterations", "saltedpassword":
		default:
			ok = false
		}
		if !ok {
			return nil, fmt.Errorf("%s=[…] accepts name, password, salt, iterations and saltedpassword as KEY=VALUE; "+
				"to set a password that contains a comma, use odradek user add", mechanism)
		}
		if len(value) > 1 && value[0] == '"' && value[len(value)-1] == '"' {
			value = value[1 : len(value)-1]
		}
		given[key] = value
	}
	iterations := IterationsMin
	var err error
	if text, ok := given["iterations"]; ok {
		iterations, err = strconv.Atoi(text)
	}
	if err != nil || iterations < IterationsMin || iterations > IterationsMax {
		return nil, fmt.Errorf("iterations must be between %d and %d", IterationsMin, IterationsMax)
	}
	if text, ok := given["salt"]; ok {
		if salt, err = base64.StdEncoding.DecodeString(text); err != nil || len(salt) == 0 {
			return nil, fmt.Errorf("salt must be valid base64 and not empty")
		}
	}
	name, password := given["name"], Secret(given["password"])
	switch {
	case name == "":
		return nil, fmt.Errorf("%s=[…] has no user name: add name=NAME", mechanism)
	case strings.HasPrefix(name, "User:"):
		return nil, fmt.Errorf("%s=[name=%s,…]: remove the User: prefix; the user authenticates as %s", mechanism, name,
			name[len("User:"):])
	case given["saltedpassword"] != "" && given["salt"] != "" && password == "":
		salted, err := base64.StdEncoding.DecodeString(given["saltedpassword"])
		if err != nil || len(salted) != s.size {
			return nil, fmt.Errorf("saltedpassword must be %d bytes, encoded in base64", s.size)
		}
		return CredentialOf(name, s.number, salt, salted, iterations), nil
	case password == "":
		return nil, fmt.Errorf("%s=[name=%s,…] has no password", mechanism, name)
	}
	return NewCredential(name, mechanism, password, salt, iterations)
}
