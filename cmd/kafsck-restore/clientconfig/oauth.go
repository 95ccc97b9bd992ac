package clientconfig

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"kafsck/internal/words"
)

const (
	tokenURLKey     = "sasl.oauthbearer.token.endpoint.url"
	clientIDKey     = "sasl.oauthbearer.client.credentials.client.id"
	clientSecretKey = "sasl.oauthbearer.client.credentials.client.secret"
	scopeKey        = "sasl.oauthbearer.scope"
	urlEncodeKey    = "sasl.oauthbearer.header.urlencode"
	handlerKey      = "sasl.login.callback.handler.class"
	retrieverKey    = "sasl.oauthbearer.jwt.retriever.class"
)

var oauthProperties = []string{tokenURLKey, clientIDKey, clientSecretKey, scopeKey, urlEncodeKey, handlerKey, retrieverKey}

// tokenSource gets tokens with the client credentials grant. Unlike Go's OAuth library, Kafka
// escapes the credentials only on request, and some servers depend on that.
type tokenSource struct {
	url, id, secret, scope string
	extensions             map[string]string
	client                 *http.Client

	mu      sync.Mutex
	token   string
	renewAt time.Time
}

func (s settings) oauthMechanism(jaas settings) (sasl.Mechanism, error) {
	const kafka = "org.apache.kafka.common.security.oauthbearer."
	for name, classes := range map[string][]string{
		handlerKey:   {"OAuthBearerLoginCallbackHandler", "secured.OAuthBearerLoginCallbackHandler"},
		retrieverKey: {"ClientCredentialsJwtRetriever", "DefaultJwtRetriever"},
	} {
		if class := s[name]; class != "" && class != kafka+classes[0] && class != kafka+classes[1] {
			return nil, fmt.Errorf("%s must be Kafka's %s, because OAUTHBEARER is supported only with client credentials. %s", name, classes[0], UsePutBack)
		}
	}
	t := &tokenSource{url: s[tokenURLKey], id: cmp.Or(s[clientIDKey], jaas["clientId"]), secret: cmp.Or(s[clientSecretKey], jaas["clientSecret"]),
		scope: cmp.Or(s[scopeKey], jaas["scope"]), extensions: map[string]string{}}
	server, err := url.Parse(t.url)
	if err != nil || !slices.Contains([]string{"https", "http"}, server.Scheme) || server.Host == "" {
		return nil, errors.New(tokenURLKey + " must be the http or https address of a token server")
	}
	if t.id == "" || t.secret == "" {
		return nil, errors.New("OAUTHBEARER needs clientId and clientSecret in sasl.jaas.config, or " + clientIDKey + " and .secret")
	}
	if strings.EqualFold(s[urlEncodeKey], "true") {
		t.id, t.secret = url.QueryEscape(t.id), url.QueryEscape(t.secret)
	}
	for name, value := range jaas {
		if extension, ok := strings.CutPrefix(name, "extension_"); ok {
			t.extensions[extension] = value
		}
	}
	// As in Kafka, the TLS settings for the token server are options of the login module.
	dialer, err := jaas.tlsDialer()
	if err != nil {
		return nil, fmt.Errorf("sasl.jaas.config: %w", err)
	}
	transport := &http.Transport{Proxy: proxyFor, TLSClientConfig: dialer.configFor(server.Hostname()), DisableKeepAlives: true}
	t.client = &http.Client{Timeout: 30 * time.Second, Transport: transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return oauth.Oauth(t.auth), nil
}

// proxyFor follows Java's proxy properties in KAFKA_OPTS, and otherwise the environment.
func proxyFor(r *http.Request) (*url.URL, error) {
	host := javaProperty(r.URL.Scheme + ".proxyHost")
	if host == "" {
		return http.ProxyFromEnvironment(r)
	}
	for pattern := range strings.SplitSeq(cmp.Or(javaProperty("http.nonProxyHosts"), "localhost|127.*"), "|") {
		if direct, _ := path.Match(pattern, r.URL.Hostname()); direct {
			return nil, nil
		}
	}
	port := cmp.Or(javaProperty(r.URL.Scheme+".proxyPort"), words.If(r.URL.Scheme == "https", "443", "80"))
	return &url.URL{Scheme: "http", Host: net.JoinHostPort(host, port)}, nil
}

func (t *tokenSource) auth(ctx context.Context) (oauth.Auth, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Now().After(t.renewAt) {
		if err := t.renew(ctx); err != nil {
			return oauth.Auth{}, &LoginError{err.Error(), "Check " + tokenURLKey + ", the client id and its secret in --command-config"}
		}
	}
	return oauth.Auth{Token: t.token, Extensions: t.extensions}, nil
}

func (t *tokenSource) renew(ctx context.Context) error {
	form := url.Values{"grant_type": {"client_credentials"}}
	if t.scope != "" {
		form.Set("scope", t.scope)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, t.url, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	request.SetBasicAuth(t.id, t.secret)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Accept", "application/json")
	response, err := t.client.Do(request)
	if err != nil {
		return fmt.Errorf("the token server cannot be reached: %w", errors.Unwrap(err)) // without the URL, which may hold a secret
	}
	defer response.Body.Close()
	var answer struct {
		AccessToken string      `json:"access_token"`
		IDToken     string      `json:"id_token"`
		ExpiresIn   json.Number `json:"expires_in"`
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxFile)).Decode(&answer)
	if t.token = cmp.Or(answer.AccessToken, answer.IDToken); err != nil || t.token == "" || response.StatusCode/100 != 2 {
		return fmt.Errorf("the token server answered with the status %d and no token", response.StatusCode)
	}
	seconds, _ := answer.ExpiresIn.Int64() // without an expiry time, each connection gets a new token
	t.renewAt = time.Now().Add(time.Duration(min(seconds, 3600)) * time.Second / 2)
	return nil
}
