package clientconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"
)

const serviceKey = "sasl.kerberos.service.name"

func (s settings) kerberosMechanism(jaas settings) (sasl.Mechanism, error) {
	service := cmp.Or(jaas["serviceName"], s[serviceKey])
	if service == "" {
		return nil, errors.New(serviceKey + " is missing. It is the first part of the brokers' principal, usually kafka")
	}
	path := cmp.Or(javaProperty("java.security.krb5.conf"), os.Getenv("KRB5_CONFIG"), "/etc/krb5.conf")
	realms, err := readRealms(path)
	if err != nil {
		return nil, fmt.Errorf("%w; set KRB5_CONFIG to the Kerberos configuration. %s", err, UsePutBack)
	}
	c, err := kerberosClient(jaas, realms)
	if err != nil {
		return nil, err
	}
	return kerberosLogin{kerberos.Auth{Client: c, Service: service}.AsMechanism()}, nil
}

// kerberosClient looks for credentials in the same order as Java's Krb5LoginModule: first the ticket cache, then the
// keytab.
func kerberosClient(jaas settings, realms *config.Config) (*client.Client, error) {
	useKeytab := strings.EqualFold(jaas["useKeyTab"], "true")
	user, realm, _ := strings.Cut(jaas["principal"], "@")
	if strings.EqualFold(jaas["useTicketCache"], "true") {
		path := strings.TrimPrefix(cmp.Or(jaas["ticketCache"], os.Getenv("KRB5CCNAME"), fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())), "FILE:")
		c, err := cachedClient(path, user, realms)
		if err == nil {
			return c, nil
		} else if !useKeytab {
			return nil, fmt.Errorf("the ticket cache %s: %w. Run kinit with KRB5CCNAME=FILE:%[1]s", path, err)
		}
	}
	if !useKeytab || user == "" || jaas["keyTab"] == "" {
		return nil, errors.New("the Krb5LoginModule needs useTicketCache=true, or useKeyTab=true with keyTab and principal")
	}
	path := strings.TrimPrefix(jaas["keyTab"], "file:")
	data, err := readFile(path)
	if err != nil {
		return nil, fmt.Errorf("the keytab: %w", err)
	}
	keys := keytab.New()
	if !parses(keys.Unmarshal, data) {
		return nil, fmt.Errorf("%s is not an intact keytab", path)
	}
	// The KDC may choose any type that is offered, so offer only those for which there is a key.
	held := map[int32]bool{}
	for _, e := range keys.Entries {
		if strings.Join(e.Principal.Components, "/") == user {
			held[e.Key.KeyType] = true
		}
	}
	if len(held) == 0 {
		return nil, fmt.Errorf("the keytab %s has no key of %s", path, user)
	}
	offered := &realms.LibDefaults.DefaultTktEnctypeIDs
	*offered = slices.DeleteFunc(*offered, func(id int32) bool { return !held[id] })
	// Java does not use FAST, and Active Directory does not offer it by default.
	return client.NewWithKeytab(user, cmp.Or(realm, realms.LibDefaults.DefaultRealm), keys, realms, client.DisablePAFXFAST(true)), nil
}

func cachedClient(path, user string, realms *config.Config) (*client.Client, error) {
	data, err := readFile(path)
	if err != nil {
		return nil, err
	}
	var cache credentials.CCache
	if !parses(cache.Unmarshal, data) {
		return nil, errors.New("it is not an intact ticket cache")
	}
	if owner := cache.GetClientPrincipalName().PrincipalNameString(); user != "" && owner != user {
		return nil, fmt.Errorf("it belongs to %s, not to %s", owner, user)
	}
	return client.NewFromCCache(&cache, realms, client.DisablePAFXFAST(true))
}

// parses runs one of the library's parsers and reports whether it succeeded. The parsers panic on truncated files, and
// their errors quote the keys.
func parses(parse func([]byte) error, data []byte) (ok bool) {
	defer func() { _ = recover() }()
	return parse(data) == nil
}

// kerberosLogin marks the failures that come from the KDC, and not from a broker.
type kerberosLogin struct{ sasl.Mechanism }

func (k kerberosLogin) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	session, first, err := k.Mechanism.Authenticate(ctx, host)
	if err != nil {
		return nil, nil, &LoginError{"no Kerberos ticket for " + host + ": " + err.Error(),
			"Check the principal and its keytab or ticket, and give the brokers by the host names in their principals. " + UsePutBack}
	}
	return session, first, nil
}
