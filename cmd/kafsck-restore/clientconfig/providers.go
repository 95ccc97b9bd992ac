package clientconfig

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"kafsck/format/textfile"
)

const providersKey = "config.providers"

// variable matches ${provider:path:key} and ${provider:key}, as Kafka's ConfigTransformer does.
var variable = regexp.MustCompile(`\$\{([^}]*?):(?:([^}]*?):)?([^}]*?)\}`)

// usualProviders are common provider names. Text that uses one is treated as a variable even if no provider has been
// declared.
var usualProviders = []string{"file", "directory", "dir", "env"}

// resolve replaces the variables in the named properties. A variable that cannot be resolved is an error. Kafka would
// leave it in place and send it as the password.
func (s settings) resolve(names []string) error {
	declared := strings.Split(strings.ReplaceAll(s[providersKey], " ", ""), ",")
	for _, name := range names {
		if s[name] == "" {
			continue
		}
		var failure error
		replace := func(text string) string {
			parts := variable.FindStringSubmatch(text)
			provider, path, key := parts[1], parts[2], parts[3]
			if provider == "" || !slices.Contains(declared, provider) {
				if slices.Contains(usualProviders, provider) {
					failure = fmt.Errorf("it uses the provider %s, which %s does not list", provider, providersKey)
				}
				return text
			}
			value, err := s.provide(providersKey+"."+provider, path, key)
			failure = cmp.Or(failure, err)
			return strings.TrimSpace(value)
		}
		if s[name] = variable.ReplaceAllStringFunc(s[name], replace); failure != nil {
			return fmt.Errorf("%s: %w", name, failure)
		}
	}
	return nil
}

// provide looks up a key with the provider whose settings begin with prefix.
func (s settings) provide(prefix, path, key string) (string, error) {
	class := strings.TrimPrefix(s[prefix+".class"], "org.apache.kafka.common.config.provider.")
	if allowed := prefix + ".param.allowed.paths"; class != "EnvVarConfigProvider" && !isAllowed(path, s[allowed]) {
		return "", fmt.Errorf("%s is outside %s", path, allowed)
	}
	switch class {
	case "FileConfigProvider":
		data, err := readFile(path)
		if err != nil {
			return "", err
		}
		values, err := parse(data, textfile.NewReader)
		if err != nil {
			return "", fmt.Errorf("%s: %w", path, err)
		}
		if value, ok := values[key]; ok {
			return value, nil
		}
		return "", fmt.Errorf("%s has no property %s", path, key)
	case "DirectoryConfigProvider":
		if key != filepath.Base(key) {
			return "", fmt.Errorf("%s is not the name of a file in %s", key, path)
		}
		data, err := readFile(filepath.Join(path, key))
		return string(data), err
	case "EnvVarConfigProvider":
		allowlist := prefix + ".param.allowlist.pattern"
		if ok, _ := regexp.MatchString("^(?:"+cmp.Or(s[allowlist], ".*")+")$", key); !ok {
			return "", fmt.Errorf("the environment variable %s does not match %s", key, allowlist)
		}
		if value, ok := os.LookupEnv(key); ok && path == "" {
			return value, nil
		}
		return "", fmt.Errorf("the environment variable %s is not set", key)
	}
	return "", errors.New(prefix + ".class must be Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider. " + UsePutBack)
}

// isAllowed reports whether path is in or below one of the paths in list. An empty list allows every path.
func isAllowed(path, list string) bool {
	return list == "" || slices.ContainsFunc(strings.Split(list, ","), func(root string) bool {
		below, err := filepath.Rel(strings.TrimSpace(root), path)
		return err == nil && filepath.IsLocal(below)
	})
}
