package clientconfig

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"kafsck/internal/words"
)

// general are the properties that are used with every protocol.
var general = []string{"security.protocol", "client.id", "request.timeout.ms"}

// implied lists the properties and values that only describe what a restore does anyway.
var implied = map[string][]string{"acks": {"all", "-1"}, "enable.idempotence": {"true"}, "client.dns.lookup": {"use_all_dns_ips"}}

// harmless matches the security properties that affect neither whom a client trusts nor its identity. They tune Java's
// timers, or only a broker reads them.
var harmless = regexp.MustCompile(`^(ssl\.(keymanager\.algorithm|secure\.random\.implementation|client\.auth|principal\.mapping\.rules)` +
	`|sasl\.(enabled\.mechanisms|mechanism\..*|server\..*|login\.(refresh|retry|connect|read)\..*)` +
	`|sasl\.kerberos\.(kinit\.cmd|ticket\.renew\..*|min\.time\.before\.relogin|principal\.to\.local\.rules)` +
	`|sasl\.oauthbearer\.(jwks\..*|expected\..*|clock\.skew\.seconds|(scope|sub)\.claim\.name)` +
	`|security\.inter\.broker\.protocol)$`)

// propertyName matches the property names that are safe to print. A broken continuation line is read as a property, and
// its "name" may be a password.
var propertyName = regexp.MustCompile(`^[a-z]+(\.[a-z][a-z0-9-]*)+$|^(acks|retries)$`)

// sortOut lists the unused properties, so that a note can name them. An unused property of an active security layer is
// an error instead, because ignoring it could weaken the connection.
func (s settings) sortOut(used, layers []string) (ignored []string, err error) {
	var refused []string
	unnamed, known := 0, 0
	for _, name := range slices.Sorted(maps.Keys(s)) {
		layer, _, _ := strings.Cut(name, ".")
		switch value := s[name]; {
		case slices.Contains(used, name), slices.Contains(implied[name], value), name == "bootstrap.servers", strings.HasPrefix(name, providersKey):
			known++
		case !propertyName.MatchString(name):
			unnamed++
		case value == "":
		case slices.Contains(layers, layer) && !harmless.MatchString(name) && !(name == "ssl.trustmanager.algorithm" && value == "PKIX"):
			refused = append(refused, name)
		default:
			ignored = append(ignored, name)
		}
	}
	switch {
	case len(refused) > 0:
		return nil, fmt.Errorf("%s %s not supported, and ignoring %s could weaken the connection. %s", words.Some(refused, 20),
			words.Plural(len(refused), "is", "are"), words.Plural(len(refused), "it", "them"), UsePutBack)
	case unnamed > 0 && known+len(ignored) == 0:
		return nil, errors.New("it has no Kafka property. Give the file that Kafka's tools take with --command-config")
	case unnamed > 0:
		ignored = slices.Insert(ignored, 0, words.Count(unnamed, "line that is not a Kafka property", "lines that are not Kafka properties"))
	}
	return ignored, nil
}

// UsePutBack is the advice for a setup that only Kafka's own client supports.
const UsePutBack = "PutBack.java, which is installed below share/doc/kafsck, takes the same file and uses Kafka's own client. " +
	`Start it with java $KAFKA_OPTS -cp "$KAFKA_HOME/libs/*:$CLASSPATH"`
