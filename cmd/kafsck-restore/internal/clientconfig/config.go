// Package clientconfig reads the client properties that Kafka's tools take with --command-config.
//
// It supports TLS, mutual TLS, and SASL with PLAIN or SCRAM, and refuses any other property by its
// name. No error contains a value from the file that could be a secret.
package clientconfig

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/magiconair/properties"
	"github.com/twmb/franz-go/pkg/kgo"

	"kafsck/internal/base/words"
	"kafsck/internal/files/textfile"
)

// Config is how to connect to a cluster.
type Config struct {
	Options []kgo.Opt
	// Protocol is the value of security.protocol.
	Protocol string
	// Unused are the properties that Protocol has no use for.
	Unused []string
}

// supported are the properties besides those of TLS and SASL.
var supported = []string{"security.protocol", "bootstrap.servers", "client.id", "request.timeout.ms"}

// implied are properties with the values that describe what a restore does anyway.
var implied = map[string][]string{"acks": {"all", "-1"}, "enable.idempotence": {"true"}, "client.dns.lookup": {"use_all_dns_ips"}}

// maxFile bounds a properties file or a key store, in bytes.
const maxFile = 16 << 20

// settings are the properties of a file, without the spaces around their values, as Kafka has them.
type settings map[string]string

// Load reads a properties file and the stores that it names.
func Load(path string) (*Config, error) {
	data, err := readFile(path)
	if err != nil {
		return nil, err
	}
	s, err := parse(data)
	if err != nil {
		return nil, err
	}
	if err := s.refuseUnsupported(); err != nil {
		return nil, err
	}
	c := &Config{Protocol: strings.ToUpper(s.get("security.protocol", "PLAINTEXT"))}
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
		timeout := min(max(time.Duration(ms)*time.Millisecond, time.Second), 15*time.Minute) // the library's bounds
		c.Options = append(c.Options, kgo.RequestTimeoutOverhead(timeout), kgo.ProduceRequestTimeout(timeout))
	}
	if err := c.secure(s); err != nil {
		return nil, err
	}
	return c, nil
}

// secure adds the options for TLS and SASL that the protocol asks for.
func (c *Config) secure(s settings) error {
	for _, layer := range []struct {
		used   bool
		names  []string
		option func() (kgo.Opt, error)
	}{
		{strings.HasSuffix(c.Protocol, "SSL"), tlsProperties, s.tlsOption},
		{strings.HasPrefix(c.Protocol, "SASL"), saslProperties, s.saslOption},
	} {
		if !layer.used {
			c.Unused = append(c.Unused, slices.DeleteFunc(slices.Clone(layer.names), func(name string) bool { return s[name] == "" })...)
			continue
		}
		option, err := layer.option()
		if err != nil {
			return err
		}
		c.Options = append(c.Options, option)
	}
	return nil
}

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err == nil {
		defer f.Close()
		var data []byte
		if data, err = io.ReadAll(io.LimitReader(f, maxFile+1)); len(data) > maxFile {
			return nil, errors.New("it is larger than 16 MiB")
		} else if err == nil {
			return data, nil
		}
	}
	if cause, ok := errors.AsType[*os.PathError](err); ok {
		err = cause.Err
	}
	return nil, err
}

func parse(data []byte) (settings, error) {
	text, err := textfile.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	decoded, err := io.ReadAll(io.LimitReader(text, maxFile))
	if err != nil {
		return nil, err
	}
	// Kafka reads ISO 8859-1. A file with a byte order mark says that it is something else.
	loader := properties.Loader{Encoding: properties.ISO_8859_1, DisableExpansion: true}
	if !bytes.Equal(decoded, data) {
		loader.Encoding = properties.UTF8
	}
	// The library does not continue a line that ends in a backslash and CR LF.
	decoded = bytes.ReplaceAll(bytes.ReplaceAll(decoded, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	p, err := loader.LoadBytes(append(decoded, '\n'))
	if err != nil { // its text may quote the file
		return nil, errors.New(`it is not a Java properties file; look for a \u that is not followed by four hexadecimal digits`)
	}
	s := settings{}
	for name, value := range p.Map() {
		s[name] = strings.TrimSpace(value)
	}
	return s, nil
}

func (s settings) get(name, otherwise string) string {
	if s[name] == "" {
		return otherwise
	}
	return s[name]
}

// propertyName matches what is safe to print. A line that was meant to continue the one before it
// is read as a property, and its "name" may be a password.
var propertyName = regexp.MustCompile(`^[a-z]+(\.[a-z][a-z0-9-]*)+$|^(acks|retries)$`)

func (s settings) refuseUnsupported() error {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(s)) {
		switch {
		case slices.Contains(slices.Concat(supported, tlsProperties, saslProperties), name), slices.Contains(implied[name], s[name]):
		case propertyName.MatchString(name) && (s[name] != "" || strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "sasl.")):
			names = append(names, name)
		default:
			return errors.New("a line is not a Kafka property. To continue a value on the next line, end the line with a backslash")
		}
	}
	if len(names) == 0 {
		return nil
	}
	if err := s.checkMechanism(); err != nil && s["sasl.mechanism"] != "" {
		return err // the cause of most of the others
	}
	return fmt.Errorf("%s %s not supported. Use a copy of the file without %s", words.Some(names, 20), words.Plural(len(names), "is", "are"), words.Plural(len(names), "it", "them"))
}
