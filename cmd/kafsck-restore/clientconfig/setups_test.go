package clientconfig

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
)

func TestTheKerberosFilesOfRedHat(t *testing.T) {
	folder := t.TempDir()
	for name, text := range map[string]string{
		"lab.conf":        "\ufeff# the lab\r\n[realms]\r\n LAB = {\r\n  kdc = 127.0.0.1:1\r\n }\r\n[libdefaults]\r\n default_realm = LAB\r\n",
		"lab.conf.rpmnew": "[libdefaults]\nnot a setting",
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	realms := must(readRealms(write(t, []byte("includedir "+folder+"/\n[libdefaults]\n dns_canonicalize_hostname = fallback\n default_realm = OTHER\n[realms]\n# none\n\n[domain_realm]\n"))))
	if len(realms.Realms) != 1 || !slices.Equal(realms.Realms[0].KDC, []string{"127.0.0.1:1"}) {
		t.Errorf("%+v", realms.Realms)
	}
	if d := realms.LibDefaults; d.DefaultRealm != "LAB" || !d.DNSLookupKDC {
		t.Errorf("%+v", d)
	}
	if must(readRealms(write(t, []byte("[libdefaults]\ndns_lookup_kdc = false")))).LibDefaults.DNSLookupKDC {
		t.Error("the file's own value was replaced")
	}
	loop := filepath.Join(folder, "loop")
	if err := os.WriteFile(loop, []byte("include "+loop), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readRealms(loop); err == nil || !strings.Contains(err.Error(), "includes itself") {
		t.Error(err)
	}
}

func TestOnlyTheKeytabsTypesAreOffered(t *testing.T) {
	keys := keytab.New()
	for user, kind := range map[string]int32{"me": etypeID.AES128_CTS_HMAC_SHA1_96, "other": etypeID.AES256_CTS_HMAC_SHA1_96} {
		if err := keys.AddEntry(user, "LAB", secret, time.Now(), 1, kind); err != nil {
			t.Fatal(err)
		}
	}
	jaas := settings{"useKeyTab": "true", "principal": "me@LAB", "keyTab": write(t, must(keys.Marshal()))}
	c := must(kerberosClient(jaas, must(readRealms(write(t, nil)))))
	if got := c.Config.LibDefaults.DefaultTktEnctypeIDs; !slices.Equal(got, []int32{etypeID.AES128_CTS_HMAC_SHA1_96}) {
		t.Error(got)
	}
}

func TestTheTokenServerIsReachedThroughJavasProxy(t *testing.T) {
	serve := func(token string) *url.URL {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"access_token":%q}`, token) }))
		t.Cleanup(server.Close)
		return must(url.Parse(server.URL))
	}
	server := serve("direct")
	proxy := serve("proxied")
	for exempt, want := range map[string]string{"*.example": "proxied", "*.example|127.*": "direct"} {
		t.Setenv("KAFKA_OPTS", "-Dhttp.proxyHost="+proxy.Hostname()+" -Dhttp.proxyPort="+proxy.Port()+" -Dhttp.nonProxyHosts="+exempt)
		mechanism := must(parsed("sasl.mechanism=OAUTHBEARER\n" + tokenURLKey + "=" + server.String() + "\nsasl.jaas.config=a.OAuthBearerLoginModule required clientId=me clientSecret=s;").mechanism())
		if _, first, err := mechanism.Authenticate(context.Background(), "broker:9092"); err != nil || !strings.Contains(string(first), want) {
			t.Errorf("%s: %q, %v", exempt, first, err)
		}
	}
}

// Kafka's scripts add both variables, and logins depend on them.
func TestPutBackIsStartedAsKafkasToolsAre(t *testing.T) {
	const start = `java $KAFKA_OPTS -cp "$KAFKA_HOME/libs/*:$CLASSPATH"`
	for name, text := range map[string]string{"the advice": UsePutBack, "the usage": string(must(os.ReadFile("../../../conformance/java/PutBack.java")))} {
		if !strings.Contains(text, start) {
			t.Errorf("%s lacks %s", name, start)
		}
	}
}
