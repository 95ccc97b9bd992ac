package cluster

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/format/restorecall"
	"kafsck/internal/lists"
)

const (
	uncleanSetting     = "unclean.leader.election.enable"
	throttledFollowers = "follower.replication.throttled.replicas"
	throttledLeaders   = "leader.replication.throttled.replicas"
)

// readSettings adds the settings of each topic that the user may describe.
func (s *survey) readSettings(ctx context.Context) {
	up, found := lists.Find(s.Brokers, s.IsUp)
	if !found || len(s.list) == 0 {
		return
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	for topic := range inTopics(s.list).All {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
			ConfigNames: []string{"cleanup.policy", "remote.storage.enable", "retention.ms", "retention.bytes", "segment.bytes", uncleanSetting, throttledFollowers, throttledLeaders}})
	}
	response, err := ask[*kmsg.DescribeConfigsResponse](ctx, s.broker(up), request)
	if err != nil {
		return
	}
	answers := map[string]*kmsg.DescribeConfigsResponseResource{}
	for r := range lists.Pointers(response.Resources) {
		if r.ErrorCode == 0 {
			answers[r.ResourceName] = r
		}
	}
	for _, p := range s.list {
		if r := answers[p.topic]; r != nil {
			p.setSettings(r.Configs)
			p.setThrottles(s.Broker)
		}
	}
}

func (p *surveyed) setSettings(settings []kmsg.DescribeConfigsResponseResourceConfig) {
	p.configs = &Topic{configs: map[string]string{}}
	p.Settings = new(restorecall.Settings)
	for _, x := range settings {
		if x.Value == nil {
			continue
		}
		p.configs.configs[x.Name] = *x.Value
		if x.Name == uncleanSetting {
			p.Settings.SetsUnclean = x.Source == kmsg.ConfigSourceDynamicTopicConfig
			p.Settings.IsUncleanFromBroker = !p.Settings.SetsUnclean && x.Source != kmsg.ConfigSourceDynamicDefaultBrokerConfig
		}
	}
	p.Settings.CleanupPolicy = strings.ReplaceAll(p.configs.Config("cleanup.policy"), " ", "")
	p.Settings.SegmentBytes = p.configs.Number("segment.bytes", 0)
	p.Settings.IsTiered = p.configs.Config("remote.storage.enable") == "true"
	if allows, err := strconv.ParseBool(p.configs.Config(uncleanSetting)); err == nil {
		p.Settings.AllowsUnclean = &allows
	}
}

func (p *surveyed) setThrottles(broker int32) {
	followers := strings.Split(strings.ReplaceAll(p.configs.Config(throttledFollowers), " ", ""), ",")
	if slices.Contains(followers, fmt.Sprint(p.number, ":", broker)) {
		p.Settings.Throttles = lists.Filter([]string{throttledLeaders, throttledFollowers}, func(name string) bool { return p.configs.Config(name) != "" })
	}
}
