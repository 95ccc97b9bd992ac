package clientconfig

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

const secret = "hunter2secret"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func write(t *testing.T, data []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.ToSlash(path)
}

func selfSigned() (*ecdsa.PrivateKey, *x509.Certificate) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{DNSNames: []string{"broker"}, NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
	return key, must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))))
}

// handshake connects, in memory, to a server that has and demands the given certificate.
func handshake(client *tls.Config, key *ecdsa.PrivateKey, c *x509.Certificate) error {
	a, b := net.Pipe()
	defer a.Close()
	served := make(chan error, 1)
	go func() {
		defer b.Close()
		served <- tls.Server(b, &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{c.Raw}, PrivateKey: key}},
			ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: poolOf([]*x509.Certificate{c}), MaxVersion: tls.VersionTLS12}).Handshake()
	}()
	a.SetDeadline(time.Now().Add(time.Minute))
	if err := tls.Client(&draining{a}, client).Handshake(); err != nil {
		return err
	}
	return <-served
}

// draining drops alerts, which would block on a pipe whose other end is still writing.
type draining struct{ net.Conn }

func (d *draining) Write(p []byte) (int, error) {
	const alert = 21
	if p[0] == alert {
		return len(p), nil
	}
	return d.Conn.Write(p)
}

func TestEveryKindOfStoreGivesMutualTLS(t *testing.T) {
	key, certificate := selfSigned()
	der := must(x509.MarshalPKCS8PrivateKey(key))
	block := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	inline := func(text string) string { return strings.ReplaceAll(strings.TrimSpace(text), "\n", " \\\r\n  ") }
	certificatePEM := block("CERTIFICATE", certificate.Raw)
	encrypted := block("ENCRYPTED PRIVATE KEY", must(pkcs8.MarshalPrivateKey(key, []byte(secret), nil)))
	store := keystore.New()
	entry := keystore.Certificate{Type: "X509", Content: certificate.Raw}
	var jks bytes.Buffer
	must(0, store.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: entry}))
	must(0, store.SetPrivateKeyEntry("me", keystore.PrivateKeyEntry{PrivateKey: der, CertificateChain: []keystore.Certificate{entry}}, []byte(secret+"key")))
	must(0, store.Store(&jks, []byte(secret)))

	const files = "ssl.truststore.location=%s\nssl.keystore.location=%s\n"
	for name, text := range map[string]string{
		"PEM files":  fmt.Sprintf(files, write(t, []byte(certificatePEM)), write(t, []byte(encrypted+certificatePEM))) + "ssl.key.password=" + secret,
		"inline PEM": fmt.Sprintf("ssl.truststore.certificates=%s\nssl.keystore.certificate.chain=%[1]s\nssl.keystore.key=%s", inline(certificatePEM), inline(block("PRIVATE KEY", der))),
		"JKS":        fmt.Sprintf(files, write(t, jks.Bytes()), write(t, jks.Bytes())) + "ssl.keystore.password=" + secret + "\nssl.key.password=" + secret + "key",
		"PKCS12": fmt.Sprintf(files, write(t, must(pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{certificate}, secret))),
			write(t, must(pkcs12.Modern.Encode(key, certificate, nil, secret)))) + "ssl.truststore.password=" + secret + "\nssl.keystore.password=" + secret,
	} {
		connect := func(text, host string, key *ecdsa.PrivateKey, c *x509.Certificate) error {
			dialer, err := parsed(text).tlsDialer()
			if err != nil {
				return err
			}
			return handshake(dialer.configFor(host), key, c)
		}
		anyHost := text + "\nssl.endpoint.identification.algorithm=\n"
		if err := errors.Join(connect(text, "broker", key, certificate), connect(anyHost, "other", key, certificate)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		otherKey, other := selfSigned()
		for _, err := range []error{connect(text, "other", key, certificate), connect(anyHost, "broker", otherKey, other)} {
			if _, ok := errors.AsType[*tls.CertificateVerificationError](err); !ok {
				t.Errorf("%s: a wrong host or certificate gave %v", name, err)
			}
		}
		if wrong := strings.ReplaceAll(text, secret, secret+"x"); wrong != text {
			if err := connect(wrong, "broker", key, certificate); err == nil || strings.Contains(err.Error(), secret) {
				t.Errorf("%s: a wrong password gave %v", name, err)
			}
		}
	}
}

func TestOnlyTheListedSuitesAreUsed(t *testing.T) {
	key, certificate := selfSigned()
	stores := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})
	path := write(t, append(stores, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw})...))
	for suites, connects := range map[string]bool{ // the server has only TLS 1.2, and an ECDSA key
		"TLS_AES_256_GCM_SHA384, TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384": true,
		"NO_SUCH_SUITE,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256":           true,
		"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384":                           false,
		"TLS_AES_256_GCM_SHA384":                                          false,
	} {
		dialer := must(parsed(fmt.Sprintf("ssl.truststore.location=%s\nssl.keystore.location=%[1]s\nssl.cipher.suites=%s", path, suites)).tlsDialer())
		if err := handshake(dialer.configFor("broker"), key, certificate); (err == nil) != connects {
			t.Errorf("%s: %v", suites, err)
		}
	}
}

func TestJAAS(t *testing.T) {
	for text, want := range map[string]string{
		`username="u" password="a=b; c";`:                 "a=b; c",
		"\\\n  username='u' \\\n  password = 'it\"s' ;  ": `it"s`,
		`password="a\\"b\\\\${c}" username=u;`:            `a"b\${c}`,
		`username="u" password="\u00fc";`:                 "ü",
	} {
		s := parsed("sasl.jaas.config : org.apache.kafka.common.security.plain.PlainLoginModule required " + text)
		if _, options, err := parseJAAS(s["sasl.jaas.config"]); err != nil || options["username"] != "u" || options["password"] != want {
			t.Errorf("%s: %v, %v", text, options, err)
		}
	}
}

func TestTheRestIsRefusedByName(t *testing.T) {
	const sasl = "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=a.PlainLoginModule required username=\"u\""
	for text, want := range map[string]string{
		"security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM":                   "AWS_MSK_IAM",
		"security.protocol=SSL\nssl.provider=" + secret + "\nsecurity.providers=a": "security.providers and ssl.provider",
		"security.protocol=SSL\nssl.cipher.suites=" + secret:                       "ssl.cipher.suites lists no suite",
		sasl + " password=p;\nsasl.login.callback.handler.class=" + secret:         "sasl.login.callback.handler.class",
		secret:                        "no Kafka property",
		"security.protocol=" + secret: "security.protocol",
		"security.protocol=SSL\nssl.keystore.type=PKCS11":              "ssl.keystore.type",
		"security.protocol=SSL\nssl.truststore.location=/no/such/file": "/no/such/file",
		sasl + "\n  password=\"" + secret + "\";":                      "backslash",
		sasl + " password=\\\n\n" + secret:                             "backslash",
		sasl + " password=\"" + secret + "\"":                          "semicolon",
		sasl + " password=\"" + secret + "\\uZZ\";":                    `\u`,
		strings.Replace(sasl, "Plain", "Krb5", 1) + ";":                "Krb5LoginModule",
	} {
		if _, err := Load(write(t, []byte(text))); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
