// Package secure implements Kafka's TLS configuration: it loads keystores and truststores, derives principals from
// certificates, and reloads certificates without interrupting connections. Start reading at Certificates in renew.go.
//
// See design record 20.
package secure

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"

	"odradek/core/security"
	"odradek/internal/base/input/textfile"
)

// maxStoreBytes limits the size of a key or certificate file. All public CAs together take a quarter of it.
const maxStoreBytes = 4 << 20

// jksMagic is the prefix of a file in Java's JKS format.
var jksMagic = []byte{0xfe, 0xed, 0xfe, 0xed}

func read(path string) ([]byte, error) {
	return textfile.ReadTextOrBinary(path, maxStoreBytes)
}

// inline returns the PEM in a configuration value. A literal \n stands for a newline, as used in environment variables.
func inline(text security.Secret) []byte {
	return normalizePEM([]byte(strings.ReplaceAll(string(text), `\n`, "\n")))
}

// Identity loads the private key and its certificate chain. An error names the configuration property and never quotes
// the file's contents.
func Identity(s *security.Store) (*tls.Certificate, error) {
	if s.Key != "" {
		pair, err := parseKeyPair(append(append(inline(s.Certificates), '\n'), inline(s.Key)...))
		if err != nil {
			return nil, fmt.Errorf("ssl.keystore.key: %w", err)
		}
		return pair, nil
	}
	content, err := readKeystore(s.Location)
	var pair *tls.Certificate
	switch {
	case err != nil:
	case isPEM(content):
		pair, err = parseKeyPair(content)
	default:
		pair, err = parsePKCS12(content, s)
	}
	if err != nil {
		return nil, fmt.Errorf("ssl.keystore.location=%s: %w", s.Location, err)
	}
	return pair, nil
}

// readStore reads a store file and normalizes any PEM in it.
func readStore(path string) ([]byte, error) {
	content, err := read(path)
	if err == nil {
		err = rejectJKS(content, path)
	}
	return normalizePEM(content), err
}

func isPEM(content []byte) bool { return bytes.Contains(content, []byte("-----BEGIN ")) }

func rejectJKS(content []byte, path string) error {
	if !bytes.HasPrefix(content, jksMagic) {
		return nil
	}
	to := strings.TrimSuffix(path, ".jks") + ".p12"
	return fmt.Errorf("JKS keystores are not supported; convert the file to PKCS #12: keytool -importkeystore "+
		"-srckeystore %s -destkeystore %s -deststoretype PKCS12", path, to)
}

// parsePKCS12 reads a private key and its chain from a PKCS #12 file.
func parsePKCS12(content []byte, s *security.Store) (*tls.Certificate, error) {
	key, leaf, chain, err := pkcs12.DecodeChain(content, string(s.Password))
	if err != nil {
		return nil, storeError(err, "ssl.keystore.password", s.Password)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("unsupported private key type %T: the key cannot create signatures", key)
	}
	return buildChain(signer, append([]*x509.Certificate{leaf}, chain...))
}

func storeError(err error, passwordKey string, given security.Secret) error {
	if errors.Is(err, pkcs12.ErrIncorrectPassword) || errors.Is(err, pkcs12.ErrDecryption) {
		if len(given) > 1 && strings.ContainsAny(string(given[:1]), `"'`) && given[0] == given[len(given)-1] {
			return fmt.Errorf("wrong password in %s: remove the quotation marks around the value", passwordKey)
		}
		return fmt.Errorf("wrong password in %s", passwordKey)
	}
	return fmt.Errorf("the file is not valid PEM or PKCS #12: %w", err)
}

// Trusted loads the trusted CA certificates. It returns nil if no truststore is configured.
func Trusted(s *security.Store) (*x509.CertPool, error) {
	certificates, err := trustedCerts(s)
	if err != nil || !s.Set() {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool, nil
}

// trustedCerts returns the certificates in a truststore.
func trustedCerts(s *security.Store) (certificates []*x509.Certificate, err error) {
	if !s.Set() {
		return nil, nil
	}
	content, what := inline(s.Certificates), "ssl.truststore.certificates"
	if s.Location != "" {
		what = "ssl.truststore.location=" + s.Location
		if content, err = readStore(s.Location); err != nil {
			return nil, fmt.Errorf("%s: %w", what, err)
		}
	}
	if isPEM(content) {
		for rest := content; ; {
			var b *pem.Block
			if b, rest = pem.Decode(rest); b == nil {
				break
			}
			if c, err := x509.ParseCertificate(b.Bytes); err == nil && b.Type == "CERTIFICATE" {
				certificates = append(certificates, c)
			}
		}
	} else if certificates, err = pkcs12.DecodeTrustStore(content, string(s.Password)); err != nil {
		if trusted := trustedInKeystore(content, string(s.Password)); trusted != nil {
			return trusted, nil
		}
		return nil, fmt.Errorf("%s: %w", what, storeError(err, "ssl.truststore.password", s.Password))
	}
	if len(certificates) == 0 {
		return nil, fmt.Errorf("%s: the truststore contains no certificates", what)
	}
	return certificates, nil
}

// javaTrustedEntry is the OID of the attribute with which keytool marks an imported certificate.
const javaTrustedEntry = "2.16.840.1.113894.746875.1.1"

// trustedInKeystore returns the certificates that Java trusts in a PKCS #12 file with a private key: the key's own
// certificate and the imported ones, but not the rest of the key's chain. It returns nil for any other file.
//
// The library does not expose attributes. It only reveals, by an error, whether any entry is imported. keytool stores
// nothing but the chain and the imported entries, so every certificate outside the chain is an imported one.
func trustedInKeystore(content []byte, password string) []*x509.Certificate {
	key, first, others, err := pkcs12.DecodeChain(content, password)
	signer, ok := key.(crypto.Signer)
	if err != nil || !ok {
		return nil
	}
	all := append([]*x509.Certificate{first}, others...)
	pair, err := buildChain(signer, all)
	if err != nil {
		return nil
	}
	var chain []*x509.Certificate
	for _, raw := range pair.Certificate {
		if i := slices.IndexFunc(all, func(c *x509.Certificate) bool { return bytes.Equal(c.Raw, raw) }); i >= 0 {
			chain = append(chain, all[i])
			all = slices.Delete(all, i, i+1)
		}
	}
	//lint:ignore SA1019 only the error is used
	_, err = pkcs12.ToPEM(content, password)
	switch imported := err != nil && strings.Contains(err.Error(), javaTrustedEntry); {
	case !imported: // Other tools mark a certificate as trusted by repeating it outside the chain.
		all = slices.DeleteFunc(all, func(c *x509.Certificate) bool { return !slices.ContainsFunc(chain, c.Equal) })
	case len(all) == 0: // The imported CA completes the chain.
		all = chain[len(chain)-1:]
	}
	return append(all, pair.Leaf)
}
