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

// The mechanisms of SASL that there are.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
)

// Mechanisms are those that a listener may enable.
var Mechanisms = []string{Plain, ScramSHA256, ScramSHA512, OAuthBearer, GSSAPI}

// scram is one mechanism of SCRAM (RFC 5802, RFC 7677). Its number is Kafka's, as credentials have it.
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

// ScramNumber is Kafka's number of a SCRAM mechanism; 0: it is none.
func ScramNumber(mechanism string) int8 {
	if s := scramOf(mechanism); s != nil {
		return s.number
	}
	return 0
}

// ScramName is the name of a mechanism that has this number; empty: there is none.
func ScramName(number int8) string {
	for _, s := range scrams {
		if s.number == number {
			return s.name
		}
	}
	return ""
}

// Iterations of a credential: Kafka's bounds. A client takes more from a broker, and not so many that it stands still.
const (
	IterationsMin     = 4096
	IterationsMax     = 16384
	iterationsAccepts = 1_000_000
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

// NewCredential makes what the metadata log keeps of a password.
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

// CredentialOf makes it of a password that is salted already, as AlterUserScramCredentials brings it.
func CredentialOf(user string, mechanism int8, salt, salted []byte, iterations int) *image.UserScramCredentialRecord {
	s := scramOf(ScramName(mechanism))
	return &image.UserScramCredentialRecord{Name: user, Mechanism: mechanism, Salt: salt, Iterations: int32(iterations),
		StoredKey: s.hash(s.hmac(salted, "Client Key")), ServerKey: s.hmac(salted, "Server Key")}
}

// Salted is the salted password that AlterUserScramCredentials takes.
func Salted(mechanism int8, password Secret, salt []byte, iterations int) ([]byte, error) {
	return scramOf(ScramName(mechanism)).salted(password, salt, iterations)
}

// attributes of a message: a letter, an equals sign, a value.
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

// escaped writes a name as SCRAM's messages have it, where a comma ends a part; unescaped reads it. The order of the steps counts: what one writes the other must not read.
func escaped(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "=", "=3D"), ",", "=2C")
}

func unescaped(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "=2C", ","), "=3D", "=")
}

// scramServer is the server's half of an exchange.
type scramServer struct {
	*scram
	user       string
	credential *image.UserScramCredentialRecord
	bare       string // the client's first message without what concerns channels
	first      string // ours
	nonce      string // our part of it

	token    *image.DelegationTokenRecord // that user names; nil: it names a user
	password Secret                       // of the token
}

// findUser finds what a user must prove.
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

// begin takes the client's first message, and answers with salt and iterations.
func (s *scramServer) begin(message []byte, nonce string, k Known) ([]byte, error) {
	parts := strings.SplitN(string(message), ",", 3)
	if len(parts) < 3 || parts[0] != "n" && parts[0] != "y" {
		return nil, errors.New("the SCRAM client-first message is malformed or requires channel binding, which is " +
			"not supported")
	}
	s.bare = parts[2]
	of, err := attributes(s.bare, "nr")
	if err != nil {
		return nil, err
	}
	s.user = unescaped(of[0])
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
	s.first = "r=" + of[1] + nonce + ",s=" + base64.StdEncoding.EncodeToString(credential.Salt) + ",i=" + strconv.Itoa(int(credential.Iterations))
	return []byte(s.first), nil
}

// end takes the client's proof, and answers with ours.
func (s *scramServer) end(message []byte) ([]byte, error) {
	text := string(message)
	at := strings.LastIndex(text, ",p=")
	if at < 0 {
		return nil, errors.New("the SCRAM client-final message has no proof")
	}
	of, err := attributes(text[:at], "cr")
	if err != nil {
		return nil, err
	}
	if channel, err := base64.StdEncoding.DecodeString(of[0]); err != nil || !bytes.HasPrefix(channel, []byte("n,")) && !bytes.HasPrefix(channel, []byte("y,")) || !strings.HasSuffix(of[1], s.nonce) { // as in Kafka: librdkafka puts its own nonce before it twice
		return nil, errors.New("the SCRAM client-final message does not match the client-first message")
	}
	proof, err := base64.StdEncoding.DecodeString(text[at+len(",p="):])
	if err != nil || len(proof) != s.size {
		return nil, errors.New("the SCRAM client proof is malformed")
	}
	if s.token != nil {
		if s.credential, err = NewCredential(s.user, s.name, s.password, s.credential.Salt, IterationsMin); err != nil {
			return nil, err
		}
	}
	signed := []string{s.bare, ",", s.first, ",", text[:at]}
	clientKey := make([]byte, s.size)
	subtle.XORBytes(clientKey, proof, s.hmac(s.credential.StoredKey, signed...))
	if subtle.ConstantTimeCompare(s.hash(clientKey), s.credential.StoredKey) != 1 {
		return nil, errors.New("the password is wrong")
	}
	return []byte("v=" + base64.StdEncoding.EncodeToString(s.hmac(s.credential.ServerKey, signed...))), nil
}

// scramClient is the client's half.
type scramClient struct {
	*scram
	bare     string
	nonce    string
	expected string // the server's proof
}

// tokenAuth is Kafka's extension by which a client says that its name is that of a delegation token.
const tokenAuth = "tokenauth=true"

func (s *scramClient) begin(by *Credentials, nonce string) []byte {
	s.nonce = nonce
	if s.bare = "n=" + escaped(by.User) + ",r=" + nonce; by.Delegated {
		s.bare += "," + tokenAuth
	}
	return []byte("n,," + s.bare)
}

// prove answers the server's first message.
func (s *scramClient) prove(message []byte, salted func(salt []byte, iterations int) ([]byte, error)) ([]byte, error) {
	of, err := attributes(string(message), "rsi")
	if err != nil {
		return nil, err
	}
	salt, err := base64.StdEncoding.DecodeString(of[1])
	iterations, bad := strconv.Atoi(of[2])
	if err != nil || bad != nil || !strings.HasPrefix(of[0], s.nonce) || len(of[0]) == len(s.nonce) {
		return nil, errors.New("the SCRAM server-first message is malformed")
	}
	if iterations < IterationsMin || iterations > iterationsAccepts {
		return nil, fmt.Errorf("the broker requested %d SCRAM iterations, but the client accepts only %d to %d",
			iterations, IterationsMin, iterationsAccepts)
	}
	password, err := salted(salt, iterations)
	if err != nil {
		return nil, err
	}
	without := "c=biws,r=" + of[0]
	signed := []string{s.bare, ",", string(message), ",", without}
	key := s.hmac(password, "Client Key")
	proof := make([]byte, s.size)
	subtle.XORBytes(proof, key, s.hmac(s.hash(key), signed...))
	s.expected = "v=" + base64.StdEncoding.EncodeToString(s.hmac(s.hmac(password, "Server Key"), signed...))
	return []byte(without + ",p=" + base64.StdEncoding.EncodeToString(proof)), nil
}

// verify looks whether the broker knows the password, too.
func (s *scramClient) verify(message []byte) error {
	if subtle.ConstantTimeCompare(message, []byte(s.expected)) != 1 {
		return errors.New("SCRAM server signature is invalid: the server could be impersonating the broker")
	}
	return nil
}
