package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/format/incidentdir"
)

// Settings returns the dynamic settings of topics and brokers. It leaves out deleted topics and brokers that are down.
// A secret has the value nil. inSync is set if every replica of every topic is in sync. If the error is a denial, the
// settings of the other owners are still returned.
func (c *Client) Settings(ctx context.Context, owners []incidentdir.Owner) (all map[incidentdir.Owner]map[string]*string, inSync bool, err error) {
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.Kafka)
	if err != nil {
		return nil, false, err
	}
	inSync = !slices.ContainsFunc(metadata.Topics, func(t kmsg.MetadataResponseTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) < len(p.Replicas) })
	})
	request := kmsg.NewPtrDescribeConfigsRequest()
	for _, o := range owners {
		isUp := func(b kmsg.MetadataResponseBroker) bool { return o.Name == "" || o.Name == fmt.Sprint(b.NodeID) }
		if o.Type == incidentdir.Topic || slices.ContainsFunc(metadata.Brokers, isUp) {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceType(o.Type), ResourceName: o.Name})
		}
	}
	response, err := request.RequestWith(ctx, c.Kafka)
	if err != nil {
		return nil, false, err
	}
	all = map[incidentdir.Owner]map[string]*string{}
	for _, r := range response.Resources {
		if failure := kerr.ErrorForCode(r.ErrorCode); errors.Is(failure, kerr.UnknownTopicOrPartition) {
			continue
		} else if failure != nil {
			err = cmp.Or(err, failure)
			continue
		}
		own := map[string]*string{}
		for _, s := range r.Configs {
			if isOwn(&r, s.Source) {
				own[s.Name] = s.Value
			}
		}
		all[incidentdir.Owner{Type: int8(r.ResourceType), Name: r.ResourceName}] = own
	}
	return all, inSync, err
}

// isOwn is false for a value that a topic or a broker only inherits.
func isOwn(r *kmsg.DescribeConfigsResponseResource, source kmsg.ConfigSource) bool {
	if r.ResourceType == kmsg.ConfigResourceTypeTopic {
		return source == kmsg.ConfigSourceDynamicTopicConfig
	}
	return source == kmsg.ConfigSourceDynamicBrokerConfig || r.ResourceName == "" && source == kmsg.ConfigSourceDynamicDefaultBrokerConfig
}

// Set changes one dynamic setting. The empty value removes it.
func (c *Client) Set(ctx context.Context, o incidentdir.Owner, name, value string) error {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: kmsg.IncrementalAlterConfigOpDelete}
	if value != "" {
		change.Op = kmsg.IncrementalAlterConfigOpSet
		change.Value = &value
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceType(o.Type), ResourceName: o.Name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}}}
	response, err := request.RequestWith(ctx, c.Kafka)
	if err != nil {
		return err
	}
	for _, r := range response.Resources {
		return kerr.ErrorForCode(r.ErrorCode)
	}
	return errNoAnswer
}
