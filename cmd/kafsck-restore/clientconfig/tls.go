package clientconfig

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

var tlsProperties = []string{
	"ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type", "ssl.truststore.certificates",
	"ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.type", "ssl.keystore.key", "ssl.keystore.certificate.chain", "ssl.key.password",
	"ssl.endpoint.identification.algorithm", "ssl.protocol", "ssl.enabled.protocols", "ssl.cipher.suites",
}

// tlsDialer opens connections that are verified by Java's rules.
type tlsDialer struct {
	config  *tls.Config
	anyHost bool // ssl.endpoint.identification.algorithm is empty
}

func (s settings) tlsDialer() (d *tlsDialer, err error) {
	config := &tls.Config{}
	if config.MinVersion, config.MaxVersion, err = s.versions(); err != nil {
		return nil, err
	}
	if err := s.limitSuites(config); err != nil {
		return nil, err
	}
	for _, name := range []string{"ssl.truststore.type", "ssl.keystore.type"} {
		if !slices.Contains([]string{"JKS", "PKCS12", "PEM"}, strings.ToUpper(cmp.Or(s[name], "JKS"))) {
			return nil, errors.New(name + " must be JKS, PKCS12 or PEM; other stores are not supported")
		}
	}
	if config.RootCAs, err = s.trusted(); err != nil {
		return nil, err
	}
	identity, err := s.identity()
	if err != nil {
		return nil, err
	}
	if identity != nil {
		config.Certificates = []tls.Certificate{*identity}
	}
	algorithm, set := s["ssl.endpoint.identification.algorithm"]
	if algorithm != "" && !strings.EqualFold(algorithm, "https") {
		return nil, errors.New("ssl.endpoint.identification.algorithm must be https or empty")
	}
	return &tlsDialer{config, set && algorithm == ""}, nil
}

func (d *tlsDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 10 * time.Second}, Config: d.configFor(host)}
	return dialer.DialContext(ctx, network, address)
}

// configFor replaces Go's verification with verify, since Go has no setting for a name in the CN.
func (d *tlsDialer) configFor(host string) *tls.Config {
	config := d.config.Clone()
	config.ServerName, config.InsecureSkipVerify = host, true
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if config.CipherSuites != nil && !slices.Contains(config.CipherSuites, state.CipherSuite) {
			return fmt.Errorf("the server has chosen %s, which ssl.cipher.suites does not list. With TLS 1.3 this client cannot offer fewer suites, so add that one",
				tls.CipherSuiteName(state.CipherSuite))
		}
		if err := d.verify(state.PeerCertificates, host); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
		return nil
	}
	return config
}

// verify checks the chain by Go's rules, and the name by the rules of Java's HostnameChecker. The CN can match a host
// name but never an address, and only if the certificate has no DNS name.
func (d *tlsDialer) verify(chain []*x509.Certificate, host string) error {
	if len(chain) == 0 {
		return errors.New("the server sent no certificate")
	}
	leaf := *chain[0]
	paths, err := leaf.Verify(x509.VerifyOptions{Roots: d.config.RootCAs, Intermediates: poolOf(chain[1:])})
	if err != nil || d.anyHost {
		return err
	}
	// Verify has not checked the CN against the name constraints of the CAs.
	limited := func(c *x509.Certificate) bool { return len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains) > 0 }
	unlimited := slices.ContainsFunc(paths, func(path []*x509.Certificate) bool { return !slices.ContainsFunc(path, limited) })
	if len(leaf.DNSNames) == 0 && unlimited {
		leaf.DNSNames = []string{leaf.Subject.CommonName}
	}
	return leaf.VerifyHostname(host)
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// versions returns the lowest and the highest TLS version that are allowed.
func (s settings) versions() (lowest, highest uint16, err error) {
	known := map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13, "TLS": tls.VersionTLS13}
	limit := known[cmp.Or(s["ssl.protocol"], "TLS")]
	if limit == 0 {
		return 0, 0, errors.New("ssl.protocol must be TLSv1.2 or TLSv1.3; older versions are not supported")
	}
	var enabled []uint16
	for name := range strings.SplitSeq(cmp.Or(s["ssl.enabled.protocols"], "TLSv1.2,TLSv1.3"), ",") {
		if version := known[strings.TrimSpace(name)]; version != 0 && version <= limit {
			enabled = append(enabled, version)
		}
	}
	if len(enabled) == 0 {
		return 0, 0, errors.New("ssl.enabled.protocols must include TLSv1.2 or TLSv1.3, and that version must not be higher than ssl.protocol; older versions are not supported")
	}
	return slices.Min(enabled), slices.Max(enabled), nil
}

// limitSuites applies ssl.cipher.suites. As in Java, a version of TLS is not offered if it has no listed suite.
func (s settings) limitSuites(config *tls.Config) error {
	names := strings.Fields(strings.ReplaceAll(s["ssl.cipher.suites"], ",", " "))
	if len(names) == 0 {
		return nil
	}
	var versions []uint16
	for _, suite := range tls.CipherSuites() {
		version := slices.Max(suite.SupportedVersions)
		if slices.Contains(names, suite.Name) && config.MinVersion <= version && version <= config.MaxVersion {
			config.CipherSuites = append(config.CipherSuites, suite.ID)
			versions = append(versions, version)
		}
	}
	if len(versions) == 0 {
		return errors.New("ssl.cipher.suites lists no suite that this client has for the enabled versions of TLS. Add one such as TLS_AES_128_GCM_SHA256 or TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384")
	}
	config.MinVersion = slices.Min(versions)
	config.MaxVersion = slices.Max(versions)
	return nil
}

// trusted returns the trust store's certificates, or nil for those of the system.
func (s settings) trusted() (*x509.CertPool, error) {
	data, source, err := s.store("ssl.truststore.location", "ssl.truststore.certificates")
	if data == nil || err != nil {
		return nil, err
	}
	certificates, err := readTrustStore(data, s["ssl.truststore.password"])
	if err == nil && len(certificates) == 0 {
		err = errors.New("it has no certificate")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	return poolOf(certificates), nil
}

// identity returns the client's key and certificate chain, or nil if it has none.
func (s settings) identity() (*tls.Certificate, error) {
	data, source, err := s.store("ssl.keystore.location", "ssl.keystore.key", "ssl.keystore.certificate.chain")
	if data == nil || err != nil {
		return nil, err
	}
	key, chain, err := readKeyStore(data, s["ssl.keystore.password"], cmp.Or(s["ssl.key.password"], s["ssl.keystore.password"]))
	if err == nil && (key == nil || len(chain) == 0) {
		err = errors.New("it needs a private key and its certificate")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	identity := &tls.Certificate{PrivateKey: key}
	for _, c := range chain {
		identity.Certificate = append(identity.Certificate, c.Raw)
	}
	return identity, nil
}

// store returns the content of a store, and a name for it to use in messages. The content comes from the file that the
// property location names, or else from the inline properties. It is nil if none of these properties is set.
func (s settings) store(location string, inline ...string) (data []byte, source string, err error) {
	for _, name := range inline {
		data = append(data, s[name]...)
	}
	switch path := s[location]; {
	case path == "":
		return data, strings.Join(inline, " and "), nil
	case data != nil:
		return nil, "", fmt.Errorf("%s and %s cannot both be set", location, inline[0])
	case strings.Contains(path, "-----"):
		return nil, "", fmt.Errorf("%s must be the path of a file; PEM text belongs in %s", location, inline[0])
	default:
		source = location + " " + path
		if data, err = readFile(path); err != nil {
			return nil, "", fmt.Errorf("%s: %w", source, err)
		}
		return data, source, nil
	}
}
