package clientconfig

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"regexp"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// A store's format is detected from its content. Java does the same for JKS and PKCS12, so files that contradict their
// ssl.*.type are common.

func isJKS(data []byte) bool { return bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}) }

func isPEM(data []byte) bool { return bytes.Contains(data, []byte("-----BEGIN ")) }

var errStore = errors.New("its password is wrong, or it is not an intact JKS, PKCS12 or PEM store")

func readTrustStore(data []byte, password string) ([]*x509.Certificate, error) {
	switch {
	case isPEM(data):
		_, certificates, err := readPEM(data, nil)
		return certificates, err
	case isJKS(data):
		store, err := loadJKS(data, password)
		if err != nil {
			return nil, err
		}
		var der []byte
		for _, alias := range store.Aliases() {
			if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
				der = append(der, entry.Certificate.Content...)
			} else if chain, err := store.GetPrivateKeyEntryCertificateChain(alias); err == nil && len(chain) > 0 {
				der = append(der, chain[0].Content...)
			}
		}
		return x509.ParseCertificates(der)
	}
	if certificates, err := pkcs12.DecodeTrustStore(data, password); err == nil {
		return certificates, nil
	}
	_, leaf, chain, err := pkcs12.DecodeChain(data, password) // the same file may serve as key store and trust store
	if err != nil {
		return nil, errStore
	}
	return append(chain, leaf), nil
}

func readKeyStore(data []byte, storePassword, keyPassword string) (key any, chain []*x509.Certificate, err error) {
	switch {
	case isPEM(data):
		return readPEM(data, &keyPassword)
	case isJKS(data):
		store, err := loadJKS(data, storePassword)
		if err != nil {
			return nil, nil, err
		}
		for _, alias := range store.Aliases() {
			if !store.IsPrivateKeyEntry(alias) {
				continue
			}
			entry, err := store.GetPrivateKeyEntry(alias, []byte(keyPassword))
			if err != nil {
				return nil, nil, errKeyPassword
			}
			if key, err = x509.ParsePKCS8PrivateKey(entry.PrivateKey); err != nil {
				return nil, nil, errKey
			}
			var der []byte
			for _, c := range entry.CertificateChain {
				der = append(der, c.Content...)
			}
			chain, err = x509.ParseCertificates(der)
			return key, chain, err
		}
		return nil, nil, nil
	}
	key, leaf, rest, err := pkcs12.DecodeChain(data, storePassword)
	if err != nil {
		return nil, nil, errStore
	}
	return key, append([]*x509.Certificate{leaf}, rest...), nil
}

var (
	errKeyPassword = errors.New("the private key cannot be decrypted: check ssl.key.password")
	errKey         = errors.New("the private key is not an intact RSA, EC or Ed25519 key")
)

func loadJKS(data []byte, password string) (keystore.KeyStore, error) {
	store := keystore.New(keystore.WithOrderedAliases())
	err := store.Load(bytes.NewReader(data), []byte(password))
	// As in Java, a store can be read without its password, which only protects the store against changes.
	if err != nil && !(password == "" && strings.Contains(err.Error(), "digest")) {
		return store, errStore
	}
	return store, nil
}

// pemBlock also matches PEM text in a property, where the line breaks are gone.
var pemBlock = regexp.MustCompile(`-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END`)

// readPEM returns the certificates in PEM text and, if keyPassword is not nil, the private key.
func readPEM(data []byte, keyPassword *string) (key any, certificates []*x509.Certificate, err error) {
	for _, block := range pemBlock.FindAllSubmatch(data, -1) {
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(string(block[2])), ""))
		switch kind := string(block[1]); {
		case err != nil:
			return nil, nil, errors.New("a PEM block is not valid base64")
		case kind == "CERTIFICATE":
			certificate, err := x509.ParseCertificate(der)
			if err != nil {
				return nil, nil, err
			}
			certificates = append(certificates, certificate)
		case keyPassword == nil || !strings.HasSuffix(kind, "PRIVATE KEY"):
		case kind == "ENCRYPTED PRIVATE KEY":
			if key, err = decryptKey(der, *keyPassword); err != nil {
				return nil, nil, err
			}
		default:
			if key, err = parseKey(der); err != nil {
				return nil, nil, err
			}
		}
	}
	return key, certificates, nil
}

func parseKey(der []byte) (any, error) {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	return nil, errKey
}
