package clientconfig

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var saslProperties = []string{"sasl.mechanism", "sasl.jaas.config"}

var mechanismName = regexp.MustCompile(`^[A-Z][A-Z0-9_-]{1,19}$`)

func (s settings) mechanism() string { return strings.ToUpper(s.get("sasl.mechanism", "GSSAPI")) }

func (s settings) checkMechanism() error {
	const want = "use PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512"
	switch m := s.mechanism(); {
	case slices.Contains([]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}, m):
		return nil
	case s["sasl.mechanism"] == "":
		return errors.New("sasl.mechanism is not set, and Kafka's default, GSSAPI, is not supported: " + want)
	case mechanismName.MatchString(m):
		return fmt.Errorf("sasl.mechanism %s is not supported: %s", m, want)
	}
	return errors.New("the value of sasl.mechanism is not supported: " + want)
}

func (s settings) saslOption() (kgo.Opt, error) {
	if err := s.checkMechanism(); err != nil {
		return nil, err
	}
	options, err := parseJAAS(s["sasl.jaas.config"])
	if err != nil {
		return nil, fmt.Errorf("sasl.jaas.config %w", err)
	}
	user, password := options["username"], options["password"]
	auth := scram.Auth{User: user, Pass: password, IsToken: strings.EqualFold(options["tokenauth"], "true")}
	switch s.mechanism() {
	case "SCRAM-SHA-256":
		return kgo.SASL(auth.AsSha256Mechanism()), nil
	case "SCRAM-SHA-512":
		return kgo.SASL(auth.AsSha512Mechanism()), nil
	}
	return kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()), nil
}

// The syntax of a login module, as Kafka's JaasConfig reads it with Java's StreamTokenizer.
const jaasWord = `"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^\s"'=;]+`

var (
	jaasEntry  = regexp.MustCompile(`^([\w.$]+)\s+(?i:required|requisite|sufficient|optional)((?:\s*(?:` + jaasWord + `)\s*=\s*(?:` + jaasWord + `))*)\s*;$`)
	jaasOption = regexp.MustCompile(`(` + jaasWord + `)\s*=\s*(` + jaasWord + `)`)
	jaasEscape = regexp.MustCompile(`\\([0-3][0-7][0-7]|[0-7][0-7]?|.)`)
)

// parseJAAS returns the options of the one login module in text.
func parseJAAS(text string) (map[string]string, error) {
	const example = `org.apache.kafka.common.security.scram.ScramLoginModule required username="USER" password="PASSWORD";`
	entry := jaasEntry.FindStringSubmatch(text)
	switch {
	case text == "":
		return nil, errors.New("is missing. It has the form " + example)
	case entry == nil:
		return nil, errors.New("must be one login module, with a semicolon at its end: " + example)
	case !strings.HasSuffix(entry[1], ".PlainLoginModule") && !strings.HasSuffix(entry[1], ".ScramLoginModule"):
		return nil, fmt.Errorf("names %s, but only PlainLoginModule and ScramLoginModule are supported", entry[1])
	}
	options := map[string]string{}
	for _, option := range jaasOption.FindAllStringSubmatch(entry[2], -1) {
		options[unquote(option[1])] = unquote(option[2])
	}
	for _, name := range []string{"username", "password"} {
		if options[name] == "" {
			return nil, errors.New("has no " + name)
		}
	}
	return options, nil
}

func unquote(word string) string {
	if word[0] != '"' && word[0] != '\'' {
		return word
	}
	return jaasEscape.ReplaceAllStringFunc(word[1:len(word)-1], func(escape string) string {
		if code, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
			return string(rune(code))
		}
		if i := strings.Index("abfnrtv", escape[1:]); i >= 0 {
			return "\a\b\f\n\r\t\v"[i : i+1]
		}
		return escape[1:]
	})
}
