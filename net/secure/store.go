// Package secure is TLS as Kafka's keys ask for it: key and trust stores read from files, the names in certificates, and certificates that are renewed while connections go on.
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
	"odradek/internal/input/textfile"
)

// storeMax bounds a file of keys or certificates: all public authorities together take a quarter of it.
const storeMax = 4 << 20

// jks begins every file of Java's own format.
var jks = []byte{0xfe, 0xed, 0xfe, 0xed}

func read(path string) ([]byte, error) {
	return textfile.ReadTextOrBinary(path, storeMax)
}

// inline is PEM of a configuration value. In a variable of the environment \n stands for the end of a line.
func inline(text security.Secret) []byte {
	return tidy([]byte(strings.ReplaceAll(string(text), `\n`, "\n")))
}

// Identity reads the private key and its certificates. The error names the key of the configuration and never what is in the file.
func Identity(s *security.Store) (*tls.Certificate, error) {
	if s.Key != "" {
		pair, err := pairOf(append(append(inline(s.Certificates), '\n'), inline(s.Key)...))
		if err != nil {
			return nil, fmt.Errorf("ssl.keystore.key: %w", err)
		}
		return pair, nil
	}
	content, err := readStore(s.Location)
	var pair *tls.Certificate
	switch {
	case err != nil:
	case isPEM(content):
		pair, err = pairOf(content)
	default:
		pair, err = identityOf(content, s)
	}
	if err != nil {
		return nil, fmt.Errorf("ssl.keystore.location=%s: %w", s.Location, err)
	}
	return pair, nil
}

// readStore reads a file, in PEM as editors save it.
func readStore(path string) ([]byte, error) {
	content, err := read(path)
	if err == nil {
		err = refuseJKS(content, path)
	}
	return tidy(content), err
}

func isPEM(content []byte) bool { return bytes.Contains(content, []byte("-----BEGIN ")) }

func refuseJKS(content []byte, path string) error {
	if !bytes.HasPrefix(content, jks) {
		return nil
	}
	to := strings.TrimSuffix(path, ".jks") + ".p12"
	return fmt.Errorf("JKS keystores are not supported; convert the file to PKCS #12: keytool -importkeystore "+
		"-srckeystore %s -destkeystore %s -deststoretype PKCS12", path, to)
}

// identityOf reads PKCS #12.
func identityOf(content []byte, s *security.Store) (*tls.Certificate, error) {
	key, leaf, chain, err := pkcs12.DecodeChain(content, string(s.Password))
	if err != nil {
		return nil, storeError(err, "ssl.keystore.password", s.Password)
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("unsupported private key type %T: the key cannot create signatures", key)
	}
	return chained(signer, append([]*x509.Certificate{leaf}, chain...))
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

// Trusted reads the certificates that vouch for others; nil if the store is not set.
func Trusted(s *security.Store) (*x509.CertPool, error) {
	certificates, err := authorities(s)
	if err != nil || !s.Set() {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool, nil
}

// authorities are the certificates in a trust store.
func authorities(s *security.Store) (certificates []*x509.Certificate, err error) {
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
		if _, first, others, failed := pkcs12.DecodeChain(content, string(s.Password)); failed == nil {
			return trustedBeside(first, others), nil
		}
		return nil, fmt.Errorf("%s: %w", what, storeError(err, "ssl.truststore.password", s.Password))
	}
	if len(certificates) == 0 {
		return nil, fmt.Errorf("%s: the truststore contains no certificates", what)
	}
	return certificates, nil
}

// trustedBeside are the certificates in a key store that Java trusts: that of the key, and those
// that were imported by themselves, as CARoot is in Kafka's documentation. The latter are there
// twice, since they vouch for that of the key, too.
func trustedBeside(first *x509.Certificate, others []*x509.Certificate) []*x509.Certificate {
	out := []*x509.Certificate{first}
	for i, c := range others {
		if slices.ContainsFunc(others[:i], c.Equal) && !slices.ContainsFunc(out, c.Equal) {
			out = append(out, c)
		}
	}
	return out
}
