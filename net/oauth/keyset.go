package oauth

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

// skippedKey is a member of a key set that cannot verify tokens.
type skippedKey struct{ id, reason string }

// publishedKey holds the JSON Web Key fields that verification needs. The other fields are ignored, because providers
// often get them wrong, for example the encoding of x5t.
type publishedKey struct {
	Kty, Kid, Use, Alg string
	KeyOps             []string `json:"key_ops"`
	N, E, Crv, X, Y    string
}

// parseKeys reads a key set (RFC 7517), and returns its signing keys by ID.
func parseKeys(content []byte) (keys map[string][]jose.JSONWebKey, skipped []skippedKey, err error) {
	var set struct{ Keys []json.RawMessage }
	if json.Unmarshal(content, &set) != nil || set.Keys == nil {
		return nil, nil, errors.New("the content is not a JSON Web Key Set: expected JSON with \"keys\", as served " +
			"at the jwks_uri in .well-known/openid-configuration")
	}
	if len(set.Keys) > keysMax {
		return nil, nil, fmt.Errorf("the key set has more than %d keys", keysMax)
	}
	keys = map[string][]jose.JSONWebKey{}
	for _, raw := range set.Keys {
		var p publishedKey
		var key jose.JSONWebKey
		err := json.Unmarshal(raw, &p)
		if err == nil {
			key, err = p.signingKey()
		}
		if err != nil {
			skipped = append(skipped, skippedKey{fmt.Sprintf("%.100s", p.Kid), err.Error()})
			continue
		}
		keys[p.Kid] = append(keys[p.Kid], key)
	}
	return keys, skipped, nil
}

func (p *publishedKey) signingKey() (key jose.JSONWebKey, err error) {
	switch {
	case p.Use != "" && p.Use != "sig":
		return key, fmt.Errorf("the key's \"use\" field is %.20q, but a signing key must have \"sig\"", p.Use)
	case len(p.KeyOps) > 0 && !slices.Contains(p.KeyOps, "verify"):
		return key, errors.New("the key's \"key_ops\" field does not include \"verify\"")
	case slices.Contains(algorithms, jose.SignatureAlgorithm(p.Alg)): // ignore other values, such as "RSA"
		key.Algorithm = p.Alg
	}
	switch p.Kty {
	case "RSA":
		key.Key, err = p.rsaKey()
	case "EC":
		key.Key, err = p.ecKey()
	case "OKP":
		x := decodeMember(p.X)
		if key.Key = ed25519.PublicKey(x); p.Crv != "Ed25519" || len(x) != ed25519.PublicKeySize {
			err = fmt.Errorf("the key is not a valid Ed25519 key (curve %.20q)", p.Crv)
		}
	default:
		err = fmt.Errorf("the key type %.20q is not supported: expected RSA, EC or OKP", p.Kty)
	}
	return key, err
}

const rsaBitsMax = 16384 // verification with larger keys is slow

func (p *publishedKey) rsaKey() (*rsa.PublicKey, error) {
	n, e := new(big.Int).SetBytes(decodeMember(p.N)), new(big.Int).SetBytes(decodeMember(p.E))
	switch {
	case n.Sign() == 0 || e.BitLen() < 2 || e.BitLen() > 31:
		return nil, errors.New("the RSA key's modulus (n) or exponent (e) is missing or invalid")
	case n.BitLen() < rsaBitsMin || n.BitLen() > rsaBitsMax:
		return nil, fmt.Errorf("the key has %d bits; RSA keys need %d to %d bits", n.BitLen(), rsaBitsMin, rsaBitsMax)
	}
	return &rsa.PublicKey{N: n, E: int(e.Int64())}, nil
}

func (p *publishedKey) ecKey() (*ecdsa.PublicKey, error) {
	curves := map[string]elliptic.Curve{"P-256": elliptic.P256(), "P-384": elliptic.P384(), "P-521": elliptic.P521()}
	curve := curves[p.Crv]
	if curve == nil {
		return nil, fmt.Errorf("the key's curve %.20q is not supported: expected P-256, P-384 or P-521", p.Crv)
	}
	point, size := []byte{4}, (curve.Params().BitSize+7)/8
	for _, member := range []string{p.X, p.Y} { // providers add and drop leading zeros
		if n := new(big.Int).SetBytes(decodeMember(member)); n.BitLen() <= 8*size {
			point = append(point, n.FillBytes(make([]byte, size))...)
		}
	}
	key, err := ecdsa.ParseUncompressedPublicKey(curve, point)
	if err != nil {
		return nil, errors.New("the EC key's coordinates (x, y) are missing or not on the curve")
	}
	return key, nil
}

var toBase64URL = strings.NewReplacer("+", "-", "/", "_", "=", "")

// decodeMember accepts both base64 alphabets, with or without padding. It returns nil for anything else.
func decodeMember(text string) []byte {
	b, err := base64.RawURLEncoding.DecodeString(toBase64URL.Replace(text))
	if err != nil {
		return nil
	}
	return b
}
