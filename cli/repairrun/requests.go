package repairrun

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/serverprops"
	"kafsck/internal/exit"
	"kafsck/internal/lazy"
	"kafsck/internal/wire"
	"kafsck/repair/adopt"
	"kafsck/repair/plan"
)

// defaultListener is the controller listener of Kafka's sample configurations.
const defaultListener = "CONTROLLER"

// The characters that Kafka accepts in the parts of a listener.
var (
	listenerName = lazy.Regexp(`^[\w.-]+$`)
	hostName     = lazy.Regexp(`^[\w.:%-]+$`)
)

// ParseAdoptions parses the values of --adopt, each TOPIC or TOPIC@ID.
func ParseAdoptions(values []string) (list []adopt.Request, err error) {
	for _, value := range values {
		var r adopt.Request
		var hasID bool
		r.Topic, r.ID, hasID = strings.Cut(strings.TrimSpace(value), "@")
		id, idErr := wire.ParseUUID(r.ID)
		switch {
		case r.Topic == "" || hasID && idErr != nil:
			return nil, exit.Usagef("--adopt %q: want TOPIC, or TOPIC@ID with the topic id of the old topic", value)
		case clusterstate.InternalTopicSettings(r.Topic) != nil:
			return nil, exit.Usagef("--adopt %s: Kafka's own topics refer to the producer ids and leader epochs of the old metadata, so they cannot be adopted alone", r.Topic).
				Hint("kafsck repair plan --rebuild-metadata --controller ID PATH...")
		case slices.ContainsFunc(list, func(other adopt.Request) bool { return other.Topic == r.Topic }):
			return nil, exit.Usagef("--adopt names topic %s twice", r.Topic)
		case hasID:
			r.ID = id.String()
		}
		list = append(list, r)
	}
	return list, nil
}

// ParseControllers parses the values of --controller: ID for a static quorum, and ID@[LISTENER://]HOST:PORT for a
// dynamic one.
func ParseControllers(values []string) ([]plan.Controller, error) {
	return parseControllers(values, defaultListener)
}

// ParseVoters is ParseControllers for a quorum that exists, and whose listener keeps its name unless another is given.
func ParseVoters(values []string) ([]plan.Controller, error) { return parseControllers(values, "") }

func parseControllers(values []string, listener string) (list []plan.Controller, err error) {
	for _, value := range values {
		c, ok := parseController(strings.TrimSpace(value))
		switch {
		case !ok:
			return nil, exit.Usagef("--controller %q: want the node.id of a controller, such as 1, or ID@HOST:PORT for a dynamic quorum", value)
		case slices.ContainsFunc(list, func(other plan.Controller) bool { return other.ID == c.ID }):
			return nil, exit.Usagef("--controller names node %d twice", c.ID)
		case len(list) > 0 && (list[0].Host == "") != (c.Host == ""):
			return nil, exit.Usagef("--controller %s: give either all controllers an address, for a dynamic quorum, or none", value)
		case serverprops.IsWildcard(c.Host):
			return nil, exit.Usagef("--controller %s: give the host at which the other nodes reach this controller", value)
		case c.Host != "" && slices.ContainsFunc(list, func(other plan.Controller) bool {
			return strings.EqualFold(other.Host, c.Host) && other.Port == c.Port
		}):
			return nil, exit.Usagef("--controller %s: another controller has that address", value)
		}
		if c.Host != "" {
			c.Listener = cmp.Or(c.Listener, listener)
		}
		list = append(list, c)
	}
	return list, nil
}

func parseController(value string) (c plan.Controller, ok bool) {
	number, address, dynamic := strings.Cut(value, "@")
	id, err := strconv.ParseInt(number, 10, 32)
	if c.ID = int32(id); err != nil || id < 0 || !dynamic {
		return c, err == nil && id >= 0
	}
	if listener, rest, named := strings.Cut(address, "://"); named && listenerName().MatchString(listener) {
		c.Listener, address = strings.ToUpper(listener), rest // Kafka normalises listener names to upper case
	}
	colon := strings.LastIndexByte(address, ':')
	port, err := strconv.ParseUint(address[colon+1:], 10, 16)
	c.Host, c.Port = strings.Trim(address[:max(colon, 0)], "[]"), uint16(port) // an IPv6 address is in brackets
	return c, err == nil && port > 0 && hostName().MatchString(c.Host)
}
