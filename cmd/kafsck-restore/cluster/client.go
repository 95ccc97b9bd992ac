// Package cluster is the requests that kafsck-restore makes to Kafka: it describes topics, reads
// a partition, and appends batches to it.
//
// It builds Produce and Fetch requests itself. The library's producer chooses producer ids and
// sequence numbers and goes on after a refusal, and its consumer hides batches without records;
// a restore that writes each record once needs control of all three.
package cluster

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"kafsck/cmd/kafsck-restore/clientconfig"
	"kafsck/internal/lists"
)

// Client is a connection to a cluster.
type Client struct {
	Kafka *kgo.Client
	// Patience is how long a request is repeated while it fails in a way that may pass.
	Patience time.Duration
	// TransactionsHidden is set once a transaction's state was needed, and the user may not see all transactions.
	TransactionsHidden atomic.Bool
	Outages            *Outages

	liveBroker    atomic.Int32 // see anyBroker
	awaitedGroups []string     // see AwaitStopped
}

// maxMessage is the largest request or response that the library allows.
const maxMessage = 1 << 30

// Option is a setting of the client library.
type Option = kgo.Opt

// New prepares a connection to the given brokers. options set up security.
func New(bootstrap []string, patience time.Duration, options ...Option) (*Client, error) {
	if len(bootstrap) == 0 { // the library would try localhost
		return nil, errors.New("no bootstrap server was given")
	}
	// From version 10, Kafka hides the positions that a group has in an earlier topic with the same name. Classic
	// consumers ask with version 9 and resume from them, so the restore must see them too.
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), 9)
	kafka, err := kgo.NewClient(append([]kgo.Opt{
		kgo.MaxVersions(versions),
		kgo.SeedBrokers(bootstrap...), kgo.ClientID("kafsck-restore"), kgo.RequiredAcks(kgo.AllISRAcks()), kgo.DisableClientMetrics(),
		kgo.BrokerMaxWriteBytes(maxMessage), kgo.BrokerMaxReadBytes(maxMessage), kgo.RetryTimeout(min(patience, 10*time.Second)),
	}, options...)...)
	return &Client{Kafka: kafka, Patience: patience, Outages: newOutages()}, err
}

// Close closes the connections.
func (c *Client) Close() { c.Kafka.Close() }

// Topic is a topic of the live cluster.
type Topic struct {
	Name string
	// Err says why it cannot be used, such as kerr.UnknownTopicOrPartition. The rest is then unset.
	Err        error
	id         [16]byte
	Partitions map[int32]Partition
	Brokers    int // of the cluster
	// NotIdempotent means that the brokers are older than Kafka 2.8, and deny this user IdempotentWrite.
	NotIdempotent bool
	operations    int32
	configs       map[string]string
}

// Partition is the state of a partition when its topic was described.
type Partition struct {
	Leader           int32 // -1 if it has none
	InSync, Replicas int

	// leaderEpoch goes with each read, or else a former leader would answer as a follower, from a log that may lag.
	leaderEpoch int32
}

// ID returns the topic id in Kafka's text form, or "" if the brokers are too old to report it.
func (t *Topic) ID() string {
	if t.id == [16]byte{} {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(t.id[:])
}

// Denied returns those of the operations Read and Write that the broker says are not allowed.
func (t *Topic) Denied() (names []string) {
	for name, op := range map[string]kmsg.ACLOperation{"Read": kmsg.ACLOperationRead, "Write": kmsg.ACLOperationWrite} {
		if denies(t.operations, op) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func denies(operations int32, op kmsg.ACLOperation) bool {
	const notReported = -1 << 31
	return operations != notReported && operations&(1<<op) == 0
}

// versions are the requests and features of a broker. The zero value means that they are unknown.
type versions struct{ *kmsg.ApiVersionsResponse }

func versionsOf(ctx context.Context, broker kmsg.Requestor) versions {
	// Kafka refuses this request without a name, which the library adds only if it chooses the broker.
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName = "kafsck-restore"
	request.ClientSoftwareVersion = "1"
	response, err := ask[*kmsg.ApiVersionsResponse](ctx, broker, request)
	if err != nil || response.ErrorCode != 0 {
		return versions{}
	}
	return versions{response}
}

// lacks reports whether the broker has said that it does not take a kind of request.
func (v versions) lacks(key kmsg.Key) bool {
	isKey := func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == key.Int16() }
	return v.ApiVersionsResponse != nil && !slices.ContainsFunc(v.ApiKeys, isKey)
}

// hasFeature reports whether the broker has said that a feature is in use.
func (v versions) hasFeature(name string) bool {
	isInUse := func(f kmsg.ApiVersionsResponseFinalizedFeature) bool { return f.Name == name && f.MaxVersionLevel > 0 }
	return v.ApiVersionsResponse != nil && slices.ContainsFunc(v.FinalizedFeatures, isInUse)
}

// ConfiguresViaZooKeeper reports whether the brokers are older than Kafka 2.6. The kafka-configs.sh of some such
// releases changes topics only with --zookeeper. DescribeClientQuotas came with 2.6.
func (c *Client) ConfiguresViaZooKeeper(ctx context.Context) bool {
	return versionsOf(ctx, c.Kafka).lacks(kmsg.DescribeClientQuotas)
}

// Config returns the value of a setting, or "".
func (t *Topic) Config(name string) string { return t.configs[name] }

// Number returns the value of a numeric setting, or otherwise.
func (t *Topic) Number(name string, otherwise int64) int64 {
	if n, err := strconv.ParseInt(t.configs[name], 10, 64); err == nil {
		return n
	}
	return otherwise
}

// ErrNoConfigs is a Topic's error if its settings may not be read.
var ErrNoConfigs = errors.New("no permission to read its settings")

// Describe returns the cluster's id and the named topics. It creates none. A name may be repeated.
func (c *Client) Describe(ctx context.Context, names []string) (clusterID string, topics map[string]*Topic, err error) {
	metadata, err := c.metadata(ctx, lists.Distinct(names)...)
	if err != nil {
		return "", nil, err
	}
	if metadata.ClusterID != nil {
		clusterID = *metadata.ClusterID
	}
	// Only Kafka 2.3 to 2.7 answer with the operations on the cluster, and only to a user who may describe it.
	notIdempotent := metadata.Version >= 8 && metadata.Version <= 10 && metadata.AuthorizedOperations != 0 && denies(metadata.AuthorizedOperations, kmsg.ACLOperationIdempotentWrite)
	topics = map[string]*Topic{}
	for _, name := range names {
		topics[name] = &Topic{Name: name, Err: kerr.UnknownTopicOrPartition, Brokers: len(metadata.Brokers), NotIdempotent: notIdempotent}
	}
	configs := kmsg.NewPtrDescribeConfigsRequest()
	for _, m := range metadata.Topics {
		if m.Topic == nil || topics[*m.Topic] == nil {
			continue
		}
		t := topics[*m.Topic]
		if t.Err = kerr.ErrorForCode(m.ErrorCode); t.Err != nil {
			continue
		}
		t.Err, t.id, t.operations, t.Partitions = ErrNoConfigs, m.TopicID, m.AuthorizedOperations, map[int32]Partition{}
		for _, p := range m.Partitions {
			t.Partitions[p.Partition] = partitionOf(metadata, &p)
		}
		configs.Resources = append(configs.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: t.Name})
	}
	if len(configs.Resources) == 0 {
		return clusterID, topics, nil
	}
	response, err := configs.RequestWith(ctx, c.Kafka)
	if err != nil {
		return "", nil, fmt.Errorf("reading the settings of the topics: %w", err)
	}
	for _, r := range response.Resources {
		t := topics[r.ResourceName]
		if t == nil || r.ErrorCode == kerr.TopicAuthorizationFailed.Code {
			continue
		}
		t.Err, t.configs = kerr.ErrorForCode(r.ErrorCode), map[string]string{}
		for _, setting := range r.Configs {
			if setting.Value != nil {
				t.configs[setting.Name] = *setting.Value
			}
		}
	}
	return clusterID, topics, nil
}

// TopicNames returns the names of all topics that the user may describe.
func (c *Client) TopicNames(ctx context.Context) (names []string, err error) {
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.Kafka)
	if err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		if t.Topic != nil {
			names = append(names, *t.Topic)
		}
	}
	return names, nil
}

func (c *Client) metadata(ctx context.Context, names ...string) (*kmsg.MetadataResponse, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics, request.IncludeTopicAuthorizedOperations, request.IncludeClusterAuthorizedOperations = []kmsg.MetadataRequestTopic{}, true, true
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(ctx, c.Kafka)
	if err == nil && len(response.Brokers) > 0 {
		c.liveBroker.Store(response.Brokers[0].NodeID)
	}
	return response, err
}

// mayPass reports whether an error can go away by itself, as during an election or a restart. The
// first request has shown that the connection settings work, so most failures to connect can.
func mayPass(err error) bool {
	if refusal, ok := errors.AsType[*kerr.Error](err); ok {
		return refusal.Retriable && refusal != kerr.CorruptMessage
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return !untrusted && !errors.Is(err, ErrOutOfSequence)
}

// Pause waits for a time, or until ctx ends.
func Pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}

// Advice says what to check after the first request to a cluster has failed.
func Advice(err error) string {
	certificate, _ := errors.AsType[*tls.CertificateVerificationError](err)
	login, _ := errors.AsType[*clientconfig.LoginError](err)
	weak := func(c *x509.Certificate) bool {
		return (c.SignatureAlgorithm == x509.SHA1WithRSA || c.SignatureAlgorithm == x509.ECDSAWithSHA1) && !bytes.Equal(c.RawIssuer, c.RawSubject)
	}
	switch {
	case login != nil:
		return login.Advice
	case certificate != nil && slices.ContainsFunc(certificate.UnverifiedCertificates, weak):
		return "The broker's certificate is signed with SHA-1, which this program does not accept. " + clientconfig.UsePutBack
	case certificate != nil:
		return "Check the trust store in --command-config, and that the broker's certificate names this host"
	case errors.Is(err, kerr.SaslAuthenticationFailed):
		return "Check the credentials in --command-config"
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return "Set sasl.mechanism in --command-config to one that this listener has"
	case strings.Contains(err.Error(), "dial tcp"):
		return "Check the address, and that the broker has started"
	}
	return "Check that --command-config has the security settings of this listener"
}
