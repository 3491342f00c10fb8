package secure

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"regexp"
	"strings"

	"odradek/core/properties"
)

// block is one part of PEM, whatever white space stands between its lines and before them.
var block = regexp.MustCompile(`-----BEGIN ([^-]+)-----((?:-?[^-])*)-----END ([^-]+)-----`)

// tidy writes PEM as it is defined: lines that were joined by blanks, as YAML's folded text and
// continued lines of a file are, stand by themselves again; a byte-order mark goes.
func tidy(content []byte) []byte {
	for _, mark := range []string{"\ufeff", "\xff\xfe", "\xfe\xff"} {
		if text, err := properties.Decode(content); bytes.HasPrefix(content, []byte(mark)) && err == nil {
			content = []byte(text)
		}
	}
	return block.ReplaceAllFunc(content, func(part []byte) []byte {
		m := block.FindSubmatch(part)
		body := string(m[2])
		if !strings.Contains(body, ":") { // headers have lines of their own
			body = "\n" + strings.Join(strings.Fields(body), "\n") + "\n"
		}
		return []byte("\n-----BEGIN " + string(m[1]) + "-----" + body + "-----END " + string(m[3]) + "-----\n")
	})
}

// pairOf reads PEM that holds a key and its chain in any order.
func pairOf(text []byte) (*tls.Certificate, error) {
	var certificates []*x509.Certificate
	for rest := text; ; {
		var b *pem.Block
		if b, rest = pem.Decode(rest); b == nil {
			break
		}
		if b.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(b.Headers["Proc-Type"], "ENCRYPTED") {
			return nil, errors.New("encrypted PEM private keys are not supported: decrypt the key with openssl pkey " +
				"-in key.pem -out plain.pem, or use PKCS #12")
		}
		if c, err := x509.ParseCertificate(b.Bytes); err == nil {
			certificates = append(certificates, c)
		}
	}
	pair, err := tls.X509KeyPair(text, text)
	if err == nil {
		return &pair, nil
	}
	for _, c := range certificates { // an authority may come first
		own := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
		if pair, bad := tls.X509KeyPair(own, text); bad == nil {
			return chained(pair.PrivateKey.(crypto.Signer), certificates)
		}
	}
	return nil, err
}

// chained finds the certificate that belongs to a key, as Java does, and who vouches for it; the
// others may come in any order.
func chained(key crypto.Signer, certificates []*x509.Certificate) (*tls.Certificate, error) {
	public, ok := key.Public().(interface{ Equal(crypto.PublicKey) bool })
	for _, leaf := range certificates {
		if !ok || !public.Equal(leaf.PublicKey) {
			continue
		}
		pair := &tls.Certificate{PrivateKey: key, Leaf: leaf}
		for next := leaf; next != nil && len(pair.Certificate) < len(certificates); next = issuer(next, certificates) {
			pair.Certificate = append(pair.Certificate, next.Raw)
		}
		return pair, nil
	}
	return nil, errors.New("no certificate in the keystore matches the private key")
}

// issuer finds who signed a certificate; nil if it signed itself, or nobody there did.
func issuer(of *x509.Certificate, among []*x509.Certificate) *x509.Certificate {
	if bytes.Equal(of.RawIssuer, of.RawSubject) {
		return nil
	}
	for _, c := range among { // a renewed CA has the same name as the old one
		if bytes.Equal(c.RawSubject, of.RawIssuer) && of.CheckSignatureFrom(c) == nil {
			return c
		}
	}
	for _, c := range among {
		if bytes.Equal(c.RawSubject, of.RawIssuer) {
			return c
		}
	}
	return nil
}
