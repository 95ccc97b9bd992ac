package clientconfig

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"kafsck/internal/words"
)

var saslProperties = []string{"sasl.mechanism", "sasl.jaas.config"}

var mechanismName = regexp.MustCompile(`^[A-Z][A-Z0-9_-]{1,19}$`)

// loginModules names the login module of each supported mechanism.
var loginModules = map[string]string{"PLAIN": "PlainLoginModule", "SCRAM-SHA-256": "ScramLoginModule", "SCRAM-SHA-512": "ScramLoginModule",
	"OAUTHBEARER": "OAuthBearerLoginModule", "GSSAPI": "Krb5LoginModule"}

func (s settings) mechanism() (sasl.Mechanism, error) {
	name := strings.ToUpper(cmp.Or(s["sasl.mechanism"], "GSSAPI"))
	if loginModules[name] == "" {
		return nil, fmt.Errorf("sasl.mechanism %sis not supported, only PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI. %s",
			words.If(mechanismName.MatchString(name), name+" ", ""), UsePutBack)
	}
	text, source, err := s.loginModule()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	module, jaas, err := parseJAAS(text)
	if err != nil {
		return nil, fmt.Errorf("%s %w", source, err)
	}
	// Kafka lets the modules of PLAIN and SCRAM stand in for each other: both only hold a name and a password.
	hasPassword := func(module string) bool { return module == "PlainLoginModule" || module == "ScramLoginModule" }
	auth := scram.Auth{User: jaas["username"], Pass: jaas["password"], IsToken: strings.EqualFold(jaas["tokenauth"], "true")}
	switch want := loginModules[name]; {
	case module != want && !(hasPassword(module) && hasPassword(want)):
		return nil, fmt.Errorf("%s names %s, but sasl.mechanism is %s, which needs %s", source, module, name, want)
	case name == "OAUTHBEARER":
		return s.oauthMechanism(jaas)
	case name == "GSSAPI":
		return s.kerberosMechanism(jaas)
	case auth.User == "" || auth.Pass == "":
		return nil, errors.New(source + " needs a username and a password")
	case name == "SCRAM-SHA-256":
		return auth.AsSha256Mechanism(), nil
	case name == "SCRAM-SHA-512":
		return auth.AsSha512Mechanism(), nil
	}
	return plain.Auth{User: auth.User, Pass: auth.Pass}.AsMechanism(), nil
}

// javaProperty returns a system property that Kafka's scripts would pass to Java.
func javaProperty(name string) (value string) {
	for option := range strings.FieldsSeq(os.Getenv("KAFKA_OPTS")) {
		if rest, ok := strings.CutPrefix(option, "-D"+name+"="); ok {
			value = rest
		}
	}
	return value
}

// loginModule returns sasl.jaas.config or, as in Kafka, the KafkaClient section of the JAAS file.
func (s settings) loginModule() (text, source string, err error) {
	path := javaProperty("java.security.auth.login.config")
	if s["sasl.jaas.config"] != "" || path == "" {
		return s["sasl.jaas.config"], "sasl.jaas.config", nil
	}
	source = "the section KafkaClient of " + path + " (from KAFKA_OPTS)"
	data, err := readFile(path)
	if section := jaasSection.FindSubmatch(jaasComment.ReplaceAll(data, []byte("$1"))); section != nil {
		text = strings.TrimSpace(string(section[1]))
	}
	return text, source, err
}

// The syntax of a login module, as Kafka's JaasConfig reads it with Java's StreamTokenizer.
const jaasWord = `"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^\s"'=;]+`

var (
	jaasEntry  = regexp.MustCompile(`^([\w.$]+)\s+(?i:required|requisite|sufficient|optional)((?:\s*(?:` + jaasWord + `)\s*=\s*(?:` + jaasWord + `))*)\s*;$`)
	jaasOption = regexp.MustCompile(`(` + jaasWord + `)\s*=\s*(` + jaasWord + `)`)
	jaasEscape = regexp.MustCompile(`\\([0-3][0-7][0-7]|[0-7][0-7]?|.)`)
	// jaasComment also matches quoted text, as its first group, because that may look like a comment.
	jaasComment = regexp.MustCompile(`("(?:[^"\\]|\\.)*")|//.*|(?s:/\*.*?\*/)`)
	jaasSection = regexp.MustCompile(`\bKafkaClient\s*\{((?:"(?:[^"\\]|\\.)*"|[^"}])*)\}`)
)

// parseJAAS returns the one login module in text, without its package, and its options.
func parseJAAS(text string) (module string, options settings, err error) {
	const example = `org.apache.kafka.common.security.scram.ScramLoginModule required username="USER" password="PASSWORD";`
	entry := jaasEntry.FindStringSubmatch(text)
	switch {
	case text == "":
		return "", nil, errors.New("is missing. It has the form " + example)
	case entry == nil:
		return "", nil, errors.New("must be one login module, with a semicolon at its end: " + example + " To continue a property on the next line, end the line with a backslash")
	}
	options = settings{}
	for _, option := range jaasOption.FindAllStringSubmatch(entry[2], -1) {
		options[unquote(option[1])] = unquote(option[2])
	}
	return entry[1][strings.LastIndexByte(entry[1], '.')+1:], options, nil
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
