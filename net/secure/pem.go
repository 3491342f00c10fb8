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
)

// pemBlock matches one PEM block, with any white space between and before its lines.
var pemBlock = regexp.MustCompile(`-----BEGIN ([^-]+)-----((?:-?[^-])*)-----END ([^-]+)-----`)

// normalizePEM converts text to standard PEM. It splits lines that were joined with spaces, as happens in folded YAML
// and in continued lines of a properties file.
func normalizePEM(content []byte) []byte {
	return pemBlock.ReplaceAllFunc(content, func(part []byte) []byte {
		m := pemBlock.FindSubmatch(part)
		body := string(m[2])
		if !strings.Contains(body, ":") { // Leave a block with headers unchanged, because they need their own lines.
			body = "\n" + strings.Join(strings.Fields(body), "\n") + "\n"
		}
		return []byte("\n-----BEGIN " + string(m[1]) + "-----" + body + "-----END " + string(m[3]) + "-----\n")
	})
}

// parseKeyPair parses PEM that holds a private key and its certificate chain in any order.
func parseKeyPair(text []byte) (*tls.Certificate, error) {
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
	for _, c := range certificates { // A CA certificate may come first.
		own := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
		if pair, bad := tls.X509KeyPair(own, text); bad == nil {
			return buildChain(pair.PrivateKey.(crypto.Signer), certificates)
		}
	}
	return nil, err
}

// buildChain finds the certificate that matches the key, as Java does, and orders its issuers after it.
func buildChain(key crypto.Signer, certificates []*x509.Certificate) (*tls.Certificate, error) {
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

// issuer returns the certificate among the candidates that signed a certificate. It returns nil if the certificate is
// self-signed or its issuer is missing.
func issuer(cert *x509.Certificate, candidates []*x509.Certificate) *x509.Certificate {
	if bytes.Equal(cert.RawIssuer, cert.RawSubject) {
		return nil
	}
	for _, c := range candidates { // A renewed CA has the same name as the old one, so check the signature.
		if bytes.Equal(c.RawSubject, cert.RawIssuer) && cert.CheckSignatureFrom(c) == nil {
			return c
		}
	}
	for _, c := range candidates {
		if bytes.Equal(c.RawSubject, cert.RawIssuer) {
			return c
		}
	}
	return nil
}
