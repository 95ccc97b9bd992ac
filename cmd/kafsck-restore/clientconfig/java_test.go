package clientconfig

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/format/textfile"
)

func parsed(text string) settings { return must(parse([]byte(text), textfile.NewLatin1Reader)) }

func TestWhatCannotMatterIsIgnored(t *testing.T) {
	c, err := Load(write(t, []byte("security.protocol=SSL\nsession.timeout.ms=45000\ngroup.id=\nacks=1\nbasic.auth.user.info=${vault:a:b}\n"+
		"ssl.keymanager.algorithm=PKIX\nssl.cipher.suites=\nsasl.mechanism=AWS_MSK_IAM\n"+secret)))
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"acks", "basic.auth.user.info", "sasl.mechanism", "session.timeout.ms", "ssl.keymanager.algorithm"}; !slices.Equal(c.Ignored[1:], want) || strings.Contains(c.Ignored[0], secret) {
		t.Errorf("%q", c.Ignored)
	}
}

func TestProviders(t *testing.T) {
	file, lone := write(t, []byte("password=ü"+secret)), write(t, []byte("ü"+secret+"\n"))
	t.Setenv("KAFKA_PASSWORD", "ü"+secret)
	providers := "config.providers=file,d, env\n"
	for name, class := range map[string]string{"file": "File", "d": "Directory", "env": "EnvVar"} {
		providers += fmt.Sprintf("config.providers.%s.class=org.apache.kafka.common.config.provider.%sConfigProvider\n", name, class)
	}
	const refused = ""
	for text, want := range map[string]string{
		"${file:" + file + ":password}":          "ü" + secret,
		"<${d:" + filepath.Dir(lone) + ":file}>": "<ü" + secret + ">",
		"${env:KAFKA_PASSWORD}":                  "ü" + secret,
		"a${b:c}":                                "a${b:c}",
		"${file:" + file + ":other}":             refused,
		"${env:KAFKA_NOT_SET}":                   refused,
		"${directory:/a:b}":                      refused,
		"${file:" + file + ":password}\nconfig.providers.file.param.allowed.paths=/other": refused,
		"${env:KAFKA_PASSWORD}\nconfig.providers.env.param.allowlist.pattern=KAFKA":       refused,
	} {
		s := parsed(providers + "ssl.key.password=" + text)
		if err := s.resolve(tlsProperties); (err != nil) != (want == refused) || err == nil && s["ssl.key.password"] != want || strings.Contains(fmt.Sprint(err), secret) {
			t.Errorf("%s: %q, %v", text, s["ssl.key.password"], err)
		}
	}
}

// TestKeysBeforePBES2 reads one key that "openssl pkcs8 -topk8 -v1" encrypted with each scheme.
func TestKeysBeforePBES2(t *testing.T) {
	for _, scheme := range []string{"SHA1-3DES", "MD5-DES", "SHA1-RC4-128", "SHA1-RC4-40"} {
		data := must(os.ReadFile("testdata/PBE-" + scheme + ".pem"))
		key, _, err := readPEM(data, new(secret))
		if err != nil {
			t.Fatalf("%s: %v", scheme, err)
		}
		if sum := sha256.Sum256(must(x509.MarshalPKIXPublicKey(key.(*ecdsa.PrivateKey).Public()))); fmt.Sprintf("%x", sum[:8]) != "a061f00af521c1de" {
			t.Errorf("%s gave another key", scheme)
		}
		if _, _, err := readPEM(data, new("wrong")); !errors.Is(err, errKeyPassword) {
			t.Errorf("%s with a wrong password: %v", scheme, err)
		}
	}
	if _, _, err := readPEM(must(os.ReadFile("testdata/PBE-SHA1-RC2-128.pem")), new(secret)); err == nil || errors.Is(err, errKeyPassword) {
		t.Errorf("RC2: %v", err)
	}
}

func TestAHostNameInTheCN(t *testing.T) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	for name, c := range map[string]struct {
		cn, host       string
		names, limited []string
		expired, want  bool
	}{
		"the host":          {cn: "broker.example", host: "broker.example", want: true},
		"a wildcard":        {cn: "*.example", host: "broker.example", want: true},
		"another host":      {cn: "other.example", host: "broker.example"},
		"beside a DNS name": {cn: "broker.example", host: "broker.example", names: []string{"other.example"}},
		"an address":        {cn: "127.0.0.1", host: "127.0.0.1"},
		"a limited CA":      {cn: "broker.example", host: "broker.example", limited: []string{"other.example"}},
		"expired":           {cn: "broker.example", host: "broker.example", expired: true},
	} {
		ca := &x509.Certificate{Subject: pkix.Name{CommonName: "CA"}, NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true, PermittedDNSDomains: c.limited}
		ca = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key))))
		leaf := &x509.Certificate{Subject: pkix.Name{CommonName: c.cn}, DNSNames: c.names, NotAfter: ca.NotAfter}
		if c.expired {
			leaf.NotAfter = time.Now().Add(-time.Hour)
		}
		leaf = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), key))))
		d := must(settings{}.tlsDialer())
		d.config.RootCAs = poolOf([]*x509.Certificate{ca})
		if err := d.verify([]*x509.Certificate{leaf}, c.host); (err == nil) != c.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestClientCredentials(t *testing.T) {
	requests := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests++
		if id, password, _ := r.BasicAuth(); id != "me" || password != secret+"+/" || r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "a b" {
			http.Error(w, password, http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, `{"access_token":"token","expires_in":"600"}`)
	}))
	defer server.Close()
	text := "sasl.mechanism=OAUTHBEARER\n" + tokenURLKey + "=" + server.URL + "\nsasl.jaas.config=a.OAuthBearerLoginModule required clientId=me scope='a b' extension_pool=p clientSecret='" + secret
	mechanism := must(parsed(text + "+/';").mechanism())
	for range 2 {
		if _, first, err := mechanism.Authenticate(context.Background(), "broker:9092"); err != nil || string(first) != "n,,\x01auth=Bearer token\x01pool=p\x01\x01" || requests != 1 {
			t.Errorf("%q after %d requests: %v", first, requests, err)
		}
	}
	_, _, err := must(parsed(text+"';").mechanism()).Authenticate(context.Background(), "broker:9092")
	if _, ok := errors.AsType[*LoginError](err); !ok || strings.Contains(err.Error(), secret) {
		t.Errorf("a wrong secret gave %v", err)
	}
}

func TestKerberosFilesAreCheckedBeforeConnecting(t *testing.T) {
	t.Setenv("KRB5_CONFIG", write(t, []byte("[libdefaults]\ndefault_realm = LAB\n")))
	for options, cut := range map[string]string{"useKeyTab=true principal=me keyTab=%q": "\x05\x02\x00\x00\x00\x40" + secret, "useTicketCache=true ticketCache=%q": "\x05\x04\x00"} {
		path := write(t, []byte(cut))
		jaas := write(t, fmt.Appendf(nil, "// KafkaClient {}\nKafkaClient {\n a.Krb5LoginModule required /* } */\n serviceName=kafka "+options+";\n};", path))
		t.Setenv("KAFKA_OPTS", "-Xmx1g -Djava.security.auth.login.config="+jaas)
		if _, err := Load(write(t, []byte("security.protocol=SASL_PLAINTEXT"))); err == nil || !strings.Contains(err.Error(), path) || strings.Contains(err.Error(), secret) {
			t.Errorf("%s: %v", options, err)
		}
	}
}
