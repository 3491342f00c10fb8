package security

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/access"
	"odradek/core/image"
)

// Logins say how clients log in at one listener.
type Logins struct {
	Mechanisms []string            // enabled
	users      map[string][32]byte // of PLAIN: the hashes of their passwords
	sessions   map[string]int64    // by mechanism: connections.max.reauth.ms
	MessageMax int                 // sasl.server.max.receive.size: bytes of a request until it has
	Issuer     *Issuer             // of the tokens of OAUTHBEARER; nil: that is not enabled
	Verify     Verifier            // looks at them: who runs the listener sets it

	Kerberos *Kerberos         // nil: GSSAPI is not enabled
	Accept   func() Acceptance // set by the host that has read the keytab

	Groups       *GroupReader   // of OAuth tokens; may be nil
	VerifyClaims ClaimsVerifier // set by the host; takes precedence over Verify
}

// SessionMs is after how long who has logged in by a mechanism must do so again; 0: never.
func (l *Logins) SessionMs(mechanism string) int64 { return max(l.sessions[mechanism], 0) }

// HasUsers reports whether the configuration names users of PLAIN.
func (l *Logins) HasUsers() bool { return len(l.users) > 0 }

// plainUser begins the options of a JAAS text that name users of PLAIN.
const plainUser = "user_"

// Login is the server's half of one login.
type Login struct {
	by        *Logins
	Mechanism string
	User      string // whom the client says it is, as far as that is known
	HoldsMs   int64  // for how long its token does; 0: it has shown none
	scram     *scramServer

	Groups access.Groups // of its OAuth token

	acceptance Acceptance
}

// Begin begins a login; nil: the mechanism is not enabled.
func (l *Logins) Begin(mechanism string) *Login {
	if !slices.Contains(l.Mechanisms, mechanism) {
		return nil
	}
	return &Login{by: l, Mechanism: mechanism}
}

// Next takes a message of the client's. The login is over where done is set; an error refuses it, and says why for our log alone.
func (l *Login) Next(message []byte, nonce string, k Known) (answer []byte, done bool, err error) {
	switch {
	case l.Mechanism == Plain:
		return []byte{}, true, l.plain(message)
	case l.Mechanism == OAuthBearer:
		return []byte{}, true, l.bearer(message)
	case l.Mechanism == GSSAPI:
		return l.kerberos(message)
	case l.scram == nil:
		l.scram = &scramServer{scram: scramOf(l.Mechanism)}
		answer, err = l.scram.begin(message, nonce, k)
		l.User = l.scram.user
		return answer, false, err
	default:
		answer, err = l.scram.end(message)
		if t := l.scram.token; t != nil && err == nil {
			l.User, l.HoldsMs = strings.TrimPrefix(t.Owner, userType), max(int64(Ends(t)-k.Wall), 1)
		}
		return answer, true, err
	}
}

// Credential is what the metadata log keeps of the password with which a client logs in by SCRAM;
// nil: nothing.
func (l *Login) Credential() *image.UserScramCredentialRecord {
	if l.scram == nil || l.scram.token != nil {
		return nil
	}
	return l.scram.credential
}

func (l *Login) plain(message []byte) error {
	parts := strings.Split(string(message), "\x00")
	if len(parts) != 3 {
		return errors.New("invalid SASL/PLAIN message: expected three fields")
	}
	l.User = parts[1]
	if l.User == "" {
		return errors.New("invalid SASL/PLAIN message: the user name is empty")
	}
	if parts[0] != "" && parts[0] != l.User {
		return errors.New("the authorization ID differs from the user name")
	}
	if parts[2] == "" { // as RFC 4616 has it, whatever the configuration says
		return errors.New("the password is empty")
	}
	want, known := l.by.users[l.User]
	got := sha256.Sum256([]byte(parts[2]))
	if subtle.ConstantTimeCompare(want[:], got[:]) != 1 || !known {
		return errors.New("unknown user or wrong password")
	}
	return nil
}

// Refusal is what a client is told. Of a password that is the same whatever the cause, in Kafka's
// words. Nobody learns by guessing what is wrong with a token of a provider's, so that is said.
func Refusal(mechanism string, cause error) string {
	if mechanism == OAuthBearer {
		return "Authentication failed: invalid_token: " + cause.Error()
	}
	if mechanism == GSSAPI {
		return "Authentication failed with GSSAPI: " + cause.Error()
	}
	if mechanism == Plain {
		return "Authentication failed: Invalid username or password"
	}
	return "Authentication failed during authentication due to invalid credentials with SASL mechanism " + mechanism
}

// Credentials are those of a client. It keeps salted passwords, so that another connection costs no hashing.
type Credentials struct {
	Mechanism string
	User      string
	Password  Secret
	Delegated bool      // User and Password are the id and the HMAC, in base64, of a delegation token
	Provider  *Provider // of OAUTHBEARER: where tokens are got, unless there is
	Tokens    Tokens
	Kerberos  *Kerberos // of GSSAPI
	Tickets   Tickets   // of GSSAPI; nil: created from Kerberos

	salted []salted
}

type salted struct {
	salt       string
	iterations int
	password   []byte
}

// saltedMax is how many are kept: a user has one for each mechanism, and a new one when its password is set again.
const saltedMax = 4

func (c *Credentials) salt(salt []byte, iterations int) ([]byte, error) {
	for _, s := range c.salted {
		if s.salt == string(salt) && s.iterations == iterations {
			return s.password, nil
		}
	}
	password, err := scramOf(c.Mechanism).salted(c.Password, salt, iterations)
	if err == nil {
		if len(c.salted) == saltedMax {
			c.salted = c.salted[1:]
		}
		c.salted = append(c.salted, salted{string(salt), iterations, password})
	}
	return password, err
}

// Check reports what is missing.
func (c *Credentials) Check() error {
	if !slices.Contains(Mechanisms, c.Mechanism) {
		return fmt.Errorf("unsupported SASL mechanism %q: use one of %s", c.Mechanism, strings.Join(Mechanisms, ", "))
	}
	if c.Mechanism == OAuthBearer && c.Provider == nil && c.Tokens == nil {
		return errors.New("no OAuth identity provider is configured")
	}
	if c.Mechanism == GSSAPI && c.Kerberos == nil && c.Tickets == nil {
		return errors.New("GSSAPI needs a keytab or a ticket cache, not a password")
	}
	if c.Mechanism != OAuthBearer && c.Mechanism != GSSAPI && c.User == "" {
		return errors.New("no SASL user name is configured")
	}
	return nil
}

// ClientLogin is the client's half of one login.
type ClientLogin struct {
	by    *Credentials
	scram scramClient
	step  int

	initiation Initiation
}

// Begin begins a login.
func (c *Credentials) Begin() *ClientLogin {
	return &ClientLogin{by: c, scram: scramClient{scram: scramOf(c.Mechanism)}}
}

// Next takes the broker's message, nothing at first, and returns ours; nil: it is over.
func (l *ClientLogin) Next(message []byte, nonce string) (answer []byte, err error) {
	l.step++
	switch {
	case l.initiation != nil:
		return l.initiation(message)
	case l.by.Mechanism == GSSAPI:
		return nil, ErrNoTicket
	case l.step == 1 && l.by.Mechanism == Plain:
		return []byte("\x00" + l.by.User + "\x00" + string(l.by.Password)), nil
	case l.step == 1 && l.by.Mechanism == OAuthBearer:
		return l.by.showToken()
	case l.by.Mechanism == OAuthBearer && len(message) > 0: // as Kafka refuses a token
		return nil, fmt.Errorf("%.200q", message)
	case l.by.Mechanism == Plain || l.by.Mechanism == OAuthBearer:
		return nil, nil
	case l.step == 1:
		return l.scram.begin(l.by, nonce), nil
	case l.step == 2:
		return l.scram.prove(message, l.by.salt)
	default:
		return nil, l.scram.verify(message)
	}
}
