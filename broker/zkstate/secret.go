package zkstate

import (
	"bytes"
	"slices"
	"strings"
)

// secretNames are parts of the names of settings that may hold a credential. They err on the side of hiding.
var secretNames = []string{"password", "passphrase", "secret", "jaas.config", "keystore.key", "certificate", "SCRAM-"}

// IsSecret reports whether a setting may hold a credential.
func IsSecret(setting string) bool {
	return slices.ContainsFunc(secretNames, func(part string) bool { return strings.Contains(setting, part) })
}

// HoldsSecret reports whether a node under any chroot is a delegation token, or a configuration with a credential.
func HoldsSecret(path, data []byte) bool {
	return bytes.Contains(path, []byte("/delegation_token/")) || bytes.Contains(path, []byte("/config/")) && IsSecret(string(data))
}
