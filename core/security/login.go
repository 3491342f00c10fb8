package security

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/image"
	"odradek/core/security/access"
)

// Logins holds the SASL settings of one listener.
type Logins struct {
	Mechanisms []string            // the enabled mechanisms
	users      map[string][32]byte // the password hashes of the PLAIN users
	alternates map[string][32]byte // the hashes of their alternate passwords
	sessions   map[string]int64    // the value of connections.max.reauth.ms for each mechanism
	MessageMax int                 // sasl.server.max.receive.size, which applies before authentication
	Issuer     *Issuer             // nil unless OAUTHBEARER is enabled
	Verify     Verifier            // verifies OAuth tokens; set by the runtime

	Kerberos *Kerberos         // nil: GSSAPI is not enabled
	Accept   func() Acceptance // set by the runtime after it has read the keytab

	Groups       *GroupReader   // reads the groups in OAuth tokens; may be nil
	VerifyClaims ClaimsVerifier // set by the runtime; takes precedence over Verify
}

// SessionMs returns the time after which a client of a mechanism must re-authenticate, or 0 for never.
func (l *Logins) SessionMs(mechanism string) int64 { return max(l.sessions[mechanism], 0) }

// HasUsers reports whether the configuration defines any PLAIN users.
func (l *Logins) HasUsers() bool { return len(l.users) > 0 }

// plainUser is the prefix of the JAAS options that define PLAIN users.
const plainUser = "user_"

// alternateUser is the prefix of the JAAS options that give a PLAIN user a second password during a rotation.
const alternateUser = "alternate_user_"

// Login is the server side of one SASL exchange.
type Login struct {
	by        *Logins
	Mechanism string
	User      string // the user name that the client claims, once known
	HoldsMs   int64  // the remaining lifetime of its token, or 0 without a token
	scram     *scramServer

	Groups access.Groups // the groups in the client's OAuth token

	acceptance Acceptance
}

// Begin starts a SASL exchange. It returns nil if the mechanism is not enabled.
func (l *Logins) Begin(mechanism string) *Login {
	if !slices.Contains(l.Mechanisms, mechanism) {
		return nil
	}
	return &Login{by: l, Mechanism: mechanism}
}

// Next processes a client message and returns the response. The exchange is complete when done is set. An error fails
// the authentication. Its text is meant for the broker's log; see Refusal for the client's message.
func (l *Login) Next(message []byte, nonce string, k Known) (response []byte, done bool, err error) {
	switch {
	case l.Mechanism == Plain:
		return []byte{}, true, l.plain(message)
	case l.Mechanism == OAuthBearer:
		return []byte{}, true, l.bearer(message)
	case l.Mechanism == GSSAPI:
		return l.kerberos(message)
	case l.scram == nil:
		l.scram = &scramServer{scram: scramOf(l.Mechanism)}
		response, err = l.scram.begin(message, nonce, k)
		l.User = l.scram.user
		return response, false, err
	default:
		response, err = l.scram.end(message)
		if t := l.scram.token; t != nil && err == nil {
			l.User, l.HoldsMs = strings.TrimPrefix(t.Owner, userType), max(int64(Ends(t)-k.Wall), 1)
		}
		return response, true, err
	}
}

// Credential returns the stored SCRAM credential of the authenticating user, or nil.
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
	if parts[2] == "" { // RFC 4616 forbids this, regardless of the configuration
		return errors.New("the password is empty")
	}
	if !l.by.Fits(l.User, Secret(parts[2])) {
		return errors.New("unknown user or wrong password")
	}
	return nil
}

// Refusal returns the error message for the client. For passwords, it is Kafka's generic message, which hides the
// cause. For OAuth and Kerberos it includes the cause, which does not help an attacker to guess.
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

// Credentials holds the SASL credentials of a client. It caches salted passwords, so that further connections need no
// hashing.
type Credentials struct {
	Mechanism string
	User      string
	Password  Secret
	Delegated bool      // User and Password are a delegation token's ID and base64 HMAC
	Provider  *Provider // the source of OAuth tokens, unless Tokens is set
	Tokens    Tokens
	Kerberos  *Kerberos // the identity for GSSAPI
	Tickets   Tickets   // the tickets for GSSAPI; if nil, they are obtained with the identity in Kerberos

	Extensions []Extension // sent with an OAuth token
	AWS        *AWS        // the identity for IAM authentication, or nil

	salted []salted
}

// salted is a cached salted password, with the salt and the iteration count that produced it.
type salted struct {
	salt       string
	iterations int
	password   []byte
}

// saltedMax limits the cached salted passwords. A user has one for each mechanism, and gets a new one when the password
// is reset.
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

// Check returns an error if the credentials are incomplete.
func (c *Credentials) Check() error {
	if known := ClientMechanisms(); !slices.Contains(known, c.Mechanism) {
		return fmt.Errorf("unsupported SASL mechanism %q: use one of %s", c.Mechanism, strings.Join(known, ", "))
	}
	for _, e := range c.Extensions {
		if err := e.check(); err != nil {
			return err
		}
	}
	if c.AWS != nil && (c.Mechanism == AWSMSKIAM || c.Mechanism == OAuthBearer) {
		return nil
	}
	if c.AWS != nil || c.Mechanism == AWSMSKIAM {
		return errors.New("IAM authentication needs an AWS identity, and the mechanism AWS_MSK_IAM or OAUTHBEARER")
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

// ClientLogin is the client side of one SASL exchange.
type ClientLogin struct {
	by    *Credentials
	scram scramClient
	step  int

	address    string // of the broker
	initiation Initiation
}

// Begin starts a SASL exchange.
func (c *Credentials) Begin() *ClientLogin {
	return &ClientLogin{by: c, scram: scramClient{scram: scramOf(c.Mechanism)}}
}

// Next processes the broker's message, which is empty on the first call, and returns the client's next message. It
// returns nil when the exchange is complete.
func (l *ClientLogin) Next(message []byte, nonce string) (response []byte, err error) {
	l.step++
	switch {
	case l.initiation != nil:
		return l.initiation(message)
	case l.by.Mechanism == GSSAPI:
		return nil, ErrNoTicket
	case l.step == 1 && l.by.AWS != nil:
		return l.signedResponse()
	case l.step == 1 && l.by.Mechanism == Plain:
		return []byte("\x00" + l.by.User + "\x00" + string(l.by.Password)), nil
	case l.step == 1 && l.by.Mechanism == OAuthBearer:
		return l.by.initialResponse()
	case l.by.Mechanism == OAuthBearer && len(message) > 0: // Kafka's way of rejecting a token
		return nil, fmt.Errorf("%.200q", message)
	case l.by.Mechanism == Plain || l.by.Mechanism == OAuthBearer || l.by.Mechanism == AWSMSKIAM:
		return nil, nil
	case l.step == 1:
		return l.scram.begin(l.by, nonce), nil
	case l.step == 2:
		return l.scram.prove(message, l.by.salt)
	default:
		return nil, l.scram.verify(message)
	}
}
