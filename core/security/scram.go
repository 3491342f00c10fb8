package security

import (
	"bytes"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"hash"
	"strconv"
	"strings"

	"odradek/core/image"
)

// These are the password-based SASL mechanisms.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
)

// Mechanisms lists the mechanisms that a listener may enable.
var Mechanisms = []string{Plain, ScramSHA256, ScramSHA512, OAuthBearer, GSSAPI}

// scram is one SCRAM mechanism (RFC 5802, RFC 7677). Its number is the one that Kafka stores in credentials.
type scram struct {
	name   string
	number int8
	new    func() hash.Hash
	size   int
}

var scrams = []scram{{ScramSHA256, 1, sha256.New, sha256.Size}, {ScramSHA512, 2, sha512.New, sha512.Size}}

func scramOf(name string) *scram {
	for i := range scrams {
		if scrams[i].name == name {
			return &scrams[i]
		}
	}
	return nil
}

// ScramNumber returns Kafka's number for a SCRAM mechanism, or 0 for any other name.
func ScramNumber(mechanism string) int8 {
	if s := scramOf(mechanism); s != nil {
		return s.number
	}
	return 0
}

// ScramName returns the name of the SCRAM mechanism with this number, or "".
func ScramName(number int8) string {
	for _, s := range scrams {
		if s.number == number {
			return s.name
		}
	}
	return ""
}

// Stored credentials have Kafka's limits on iterations. A client accepts a higher count from a broker, but not one that
// would make it hang.
const (
	IterationsMin       = 4096
	IterationsMax       = 16384
	clientIterationsMax = 1_000_000
)

func (s *scram) hmac(key []byte, parts ...string) []byte {
	h := hmac.New(s.new, key)
	for _, p := range parts {
		h.Write([]byte(p))
	}
	return h.Sum(nil)
}

func (s *scram) hash(b []byte) []byte {
	h := s.new()
	h.Write(b)
	return h.Sum(nil)
}

func (s *scram) salted(password Secret, salt []byte, iterations int) ([]byte, error) {
	return pbkdf2.Key(s.new, string(password), salt, iterations, s.size)
}

// NewCredential derives the stored credential from a password.
func NewCredential(user, mechanism string, password Secret, salt []byte, iterations int) (*image.UserScramCredentialRecord, error) {
	s := scramOf(mechanism)
	if s == nil {
		return nil, fmt.Errorf("unknown SCRAM mechanism %q: use %s or %s", mechanism, ScramSHA256, ScramSHA512)
	}
	salted, err := s.salted(password, salt, iterations)
	if err != nil {
		return nil, err
	}
	return CredentialOf(user, s.number, salt, salted, iterations), nil
}

// CredentialOf derives the stored credential from a salted password, as sent in AlterUserScramCredentials.
func CredentialOf(user string, mechanism int8, salt, salted []byte, iterations int) *image.UserScramCredentialRecord {
	s := scramOf(ScramName(mechanism))
	return &image.UserScramCredentialRecord{Name: user, Mechanism: mechanism, Salt: salt, Iterations: int32(iterations),
		StoredKey: s.hash(s.hmac(salted, "Client Key")), ServerKey: s.hmac(salted, "Server Key")}
}

// Salted returns the salted password for AlterUserScramCredentials.
func Salted(mechanism int8, password Secret, salt []byte, iterations int) ([]byte, error) {
	return scramOf(ScramName(mechanism)).salted(password, salt, iterations)
}

// attributes parses the leading attributes of a message, which have the form letter=value and must match letters.
func attributes(message string, letters string) ([]string, error) {
	parts := strings.Split(message, ",")
	if len(parts) < len(letters) {
		return nil, errors.New("the SCRAM message lacks a required attribute")
	}
	out := make([]string, len(letters))
	for i := range letters {
		if len(parts[i]) < 2 || parts[i][0] != letters[i] || parts[i][1] != '=' {
			return nil, errors.New("the SCRAM message is malformed")
		}
		out[i] = parts[i][2:]
	}
	return out, nil
}

// escaped escapes the commas and equals signs in a SCRAM user name, and unescaped reverses it. The order of the
// replacements matters, because the second must not match the output of the first.
func escaped(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "=", "=3D"), ",", "=2C")
}

func unescaped(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "=2C", ","), "=3D", "=")
}

// scramServer is the server side of an exchange.
type scramServer struct {
	*scram
	user       string
	credential *image.UserScramCredentialRecord
	bare       string // the client-first message without its GS2 header
	first      string // the server-first message
	nonce      string // the server's part of the nonce

	token     *image.DelegationTokenRecord // the token that user identifies, or nil
	passwords []Secret                     // the accepted passwords of that token
}

// findUser looks up the user's credential.
func (s *scramServer) findUser(k Known) error {
	credential, ok := k.Image.ScramCredential(s.user, s.number)
	if !ok {
		return errors.New("the user does not exist or has no credential for this mechanism")
	}
	if credential.Iterations < IterationsMin {
		return fmt.Errorf("the user's SCRAM credential has %d iterations, fewer than the minimum of %d: set the "+
			"password again", credential.Iterations, IterationsMin)
	}
	s.credential = credential
	return nil
}

// begin processes the client-first message, and returns the salt and the iteration count.
func (s *scramServer) begin(message []byte, nonce string, k Known) ([]byte, error) {
	parts := strings.SplitN(string(message), ",", 3)
	if len(parts) < 3 || parts[0] != "n" && parts[0] != "y" {
		return nil, errors.New("the SCRAM client-first message is malformed or requires channel binding, which is " +
			"not supported")
	}
	s.bare = parts[2]
	values, err := attributes(s.bare, "nr")
	if err != nil {
		return nil, err
	}
	s.user = unescaped(values[0])
	if authorise, ok := strings.CutPrefix(parts[1], "a="); ok && unescaped(authorise) != s.user || parts[1] != "" && !ok {
		return nil, errors.New("the authorization ID differs from the user name")
	}
	find := s.findUser
	if strings.Contains(s.bare+",", ","+tokenAuth+",") {
		find = s.findToken
	}
	if err := find(k); err != nil {
		return nil, err
	}
	credential := s.credential
	s.nonce = nonce
	s.first = "r=" + values[1] + nonce + ",s=" + base64.StdEncoding.EncodeToString(credential.Salt) + ",i=" +
		strconv.Itoa(int(credential.Iterations))
	return []byte(s.first), nil
}

// end verifies the client's proof, and returns the server's signature.
func (s *scramServer) end(message []byte) ([]byte, error) {
	text := string(message)
	at := strings.LastIndex(text, ",p=")
	if at < 0 {
		return nil, errors.New("the SCRAM client-final message has no proof")
	}
	values, err := attributes(text[:at], "cr")
	if err != nil {
		return nil, err
	}
	// A suffix check, as in Kafka: librdkafka repeats its own nonce.
	if channel, err := base64.StdEncoding.DecodeString(values[0]); err != nil ||
		!bytes.HasPrefix(channel, []byte("n,")) &&
			!bytes.HasPrefix(channel, []byte("y,")) || !strings.HasSuffix(values[1], s.nonce) {
		return nil, errors.New("the SCRAM client-final message does not match the client-first message")
	}
	proof, err := base64.StdEncoding.DecodeString(text[at+len(",p="):])
	if err != nil || len(proof) != s.size {
		return nil, errors.New("the SCRAM client proof is malformed")
	}
	signed := []string{s.bare, ",", s.first, ",", text[:at]}
	for _, password := range s.passwords {
		s.credential, err = NewCredential(s.user, s.name, password, s.credential.Salt, IterationsMin)
		if err != nil {
			return nil, err
		}
		if s.matches(proof, signed) {
			break
		}
	}
	if !s.matches(proof, signed) {
		return nil, errors.New("the password is wrong")
	}
	return []byte("v=" + base64.StdEncoding.EncodeToString(s.hmac(s.credential.ServerKey, signed...))), nil
}

// matches reports whether the client has computed its proof from the password of s.credential.
func (s *scramServer) matches(proof []byte, signed []string) bool {
	clientKey := make([]byte, s.size)
	subtle.XORBytes(clientKey, proof, s.hmac(s.credential.StoredKey, signed...))
	return subtle.ConstantTimeCompare(s.hash(clientKey), s.credential.StoredKey) == 1
}

// scramClient is the client side of an exchange.
type scramClient struct {
	*scram
	bare     string
	nonce    string
	expected string // the server's proof
}

// tokenAuth is Kafka's SCRAM extension that marks the user name as a delegation token ID.
const tokenAuth = "tokenauth=true"

func (s *scramClient) begin(by *Credentials, nonce string) []byte {
	s.nonce = nonce
	if s.bare = "n=" + escaped(by.User) + ",r=" + nonce; by.Delegated {
		s.bare += "," + tokenAuth
	}
	return []byte("n,," + s.bare)
}

// prove returns the client's proof for the server-first message.
func (s *scramClient) prove(message []byte, salted func(salt []byte, iterations int) ([]byte, error)) ([]byte, error) {
	values, err := attributes(string(message), "rsi")
	if err != nil {
		return nil, err
	}
	salt, err := base64.StdEncoding.DecodeString(values[1])
	iterations, bad := strconv.Atoi(values[2])
	if err != nil || bad != nil || !strings.HasPrefix(values[0], s.nonce) || len(values[0]) == len(s.nonce) {
		return nil, errors.New("the SCRAM server-first message is malformed")
	}
	if iterations < IterationsMin || iterations > clientIterationsMax {
		return nil, fmt.Errorf("the broker requested %d SCRAM iterations, but the client accepts only %d to %d",
			iterations, IterationsMin, clientIterationsMax)
	}
	password, err := salted(salt, iterations)
	if err != nil {
		return nil, err
	}
	withoutProof := "c=biws,r=" + values[0]
	signed := []string{s.bare, ",", string(message), ",", withoutProof}
	key := s.hmac(password, "Client Key")
	proof := make([]byte, s.size)
	subtle.XORBytes(proof, key, s.hmac(s.hash(key), signed...))
	s.expected = "v=" + base64.StdEncoding.EncodeToString(s.hmac(s.hmac(password, "Server Key"), signed...))
	return []byte(withoutProof + ",p=" + base64.StdEncoding.EncodeToString(proof)), nil
}

// verify checks the server's signature, which proves that the broker has the credential.
func (s *scramClient) verify(message []byte) error {
	if subtle.ConstantTimeCompare(message, []byte(s.expected)) != 1 {
		return errors.New("SCRAM server signature is invalid: the server could be impersonating the broker")
	}
	return nil
}
