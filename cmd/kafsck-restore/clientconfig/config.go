// Package clientconfig reads the client properties that Kafka's tools take with --command-config.
//
// It supports TLS, mutual TLS, and SASL with PLAIN, SCRAM, OAUTHBEARER or Kerberos. It ignores the
// properties that cannot matter, and refuses the other security properties by name. No error
// contains a value from the file that could be a secret.
package clientconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"kafsck/format/properties"
	"kafsck/format/textfile"
)

// Config is how to connect to a cluster.
type Config struct {
	Options []kgo.Opt
	// Protocol is the value of security.protocol.
	Protocol string
	// Ignored names the properties in the file that are not used.
	Ignored []string
}

// LoginError is a failure to get a token or a ticket. It occurs before any broker has seen the credentials.
type LoginError struct{ Cause, Advice string }

func (e *LoginError) Error() string { return e.Cause }

// maxFile bounds a properties file or a key store, in bytes.
const maxFile = 16 << 20

// settings are the properties of a file. As in Kafka, spaces around the values are trimmed.
type settings map[string]string

// Load reads a properties file and the stores that it names.
func Load(path string) (*Config, error) {
	data, err := readFile(path)
	if err != nil {
		return nil, err
	}
	s, err := parse(data, textfile.NewLatin1Reader)
	if err != nil {
		return nil, err
	}
	if err := s.resolve(slices.Concat(general, tlsProperties, saslProperties, oauthProperties, []string{serviceKey})); err != nil {
		return nil, err
	}
	c := &Config{Protocol: strings.ToUpper(cmp.Or(s["security.protocol"], "PLAINTEXT"))}
	if !slices.Contains([]string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, c.Protocol) {
		return nil, errors.New("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	if id := s["client.id"]; id != "" {
		c.Options = append(c.Options, kgo.ClientID(id))
	}
	if text, ok := s["request.timeout.ms"]; ok {
		ms, err := strconv.ParseInt(text, 10, 32)
		if err != nil || ms < 0 {
			return nil, errors.New("request.timeout.ms must be a number of milliseconds")
		}
		timeout := min(max(time.Duration(ms)*time.Millisecond, time.Second), 15*time.Minute) // the range that the client library accepts
		c.Options = append(c.Options, kgo.RequestTimeoutOverhead(timeout), kgo.ProduceRequestTimeout(timeout))
	}
	if err := c.secure(s); err != nil {
		return nil, err
	}
	return c, nil
}

// secure adds the options for TLS and SASL that the protocol asks for.
func (c *Config) secure(s settings) (err error) {
	used, layers := general, []string{"security"}
	if strings.HasSuffix(c.Protocol, "SSL") {
		dialer, err := s.tlsDialer()
		if err != nil {
			return err
		}
		c.Options, used, layers = append(c.Options, kgo.Dialer(dialer.dial)), slices.Concat(used, tlsProperties), append(layers, "ssl")
	}
	if strings.HasPrefix(c.Protocol, "SASL") {
		mechanism, err := s.mechanism()
		if err != nil {
			return err
		}
		used = slices.Concat(used, saslProperties, []string{serviceKey}, slices.DeleteFunc(slices.Clone(oauthProperties), func(name string) bool {
			return name == handlerKey && mechanism.Name() != "OAUTHBEARER" // a callback handler would supply other credentials
		}))
		c.Options, layers = append(c.Options, kgo.SASL(mechanism)), append(layers, "sasl")
	}
	c.Ignored, err = s.sortOut(used, layers)
	return err
}

// readFile reads a small file. Its errors name the path.
func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(data) > maxFile {
		return nil, errors.New(path + " is larger than 16 MiB")
	}
	return data, err
}

// parse reads properties in the encoding of a reader from package textfile.
func parse(data []byte, newReader func(io.Reader) (io.Reader, error)) (settings, error) {
	text, err := newReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	decoded, err := io.ReadAll(io.LimitReader(text, maxFile))
	if err != nil {
		return nil, err
	}
	s := settings{}
	for _, p := range properties.ParseUTF8(decoded) {
		if p.Err != nil {
			return nil, fmt.Errorf(`it is not a Java properties file: line %d has a \u that is not followed by four hexadecimal digits`, p.Line)
		}
		s[p.Key] = strings.TrimSpace(p.Value)
	}
	return s, nil
}
