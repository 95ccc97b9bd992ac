package request

import (
	"context"
	"strconv"
	"time"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/format/serverlog"
	"kafsck/format/serverprops"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
)

// sideInputs are the settings and the further evidence that only an analysis reads. A nil pointer means "not given".
type sideInputs struct {
	minISR           *int
	maxTimeout       *time.Duration
	serverProperties input.FileList
	acks             input.FileList
	acksComplete     bool
	serverLogs       input.ServerLogFlag
	serverLogZone    *string
}

func (x *sideInputs) set(flag statement.Flag, value string) (err error) {
	switch flag {
	case statement.MinISR:
		x.minISR = new(int)
		*x.minISR, err = strconv.Atoi(value)
	case statement.MaxTimeout:
		x.maxTimeout = new(time.Duration)
		*x.maxTimeout, err = parse.Duration(value)
	case statement.ServerProperties:
		err = x.serverProperties.Set(value)
	case statement.Acks:
		err = x.acks.Set(value)
	case statement.AcksComplete:
		x.acksComplete, err = strconv.ParseBool(value)
	case statement.ServerLog:
		err = x.serverLogs.Set(value)
	case statement.ServerLogZone:
		x.serverLogZone = &value
	}
	return err
}

// Options returns the options of an analysis, and reads the files that the statements name. A named file that cannot be
// used is a usage error, because the answer would ignore evidence that the user supplied.
func (r *Request) Options(ctx context.Context, a *console.App) (opt incident.Options, err error) {
	x := &r.side
	opt = incident.Options{Leaders: r.Leaders.IDs, CommandConfig: r.CommandConfig}
	r.InForce().Apply(&opt)
	if x.minISR != nil {
		if *x.minISR < 1 {
			return opt, exit.Usagef("--min-isr %d: want a number above 0", *x.minISR)
		}
		opt.MinISR, opt.MinISRSource = *x.minISR, "--min-isr"
	}
	if len(x.serverProperties) > 0 {
		if opt.MinISR > 0 {
			return opt, exit.Usagef("--min-isr and --server-properties both set min.insync.replicas; give one of them")
		}
		if err := input.ReadServerProperties(a, x.serverProperties, &opt); err != nil {
			return opt, err
		}
	}
	if x.acksComplete && len(x.acks) == 0 {
		return opt, exit.Usagef("--acks-complete needs --acks FILE")
	}
	if opt.Acks, err = input.ReadAcks(a, x.acks, x.acksComplete); err != nil {
		return opt, err
	}
	if opt.Known, err = input.ReadKnown(a, r.Known); err != nil {
		return opt, err
	}
	if opt.MaxTransactionTimeout, err = x.maxTransactionTimeout(opt.ServerProperties); err != nil {
		return opt, err
	}
	opt.ServerLogs, err = r.ReadServerLogs(ctx, a)
	return opt, err
}

// maxTransactionTimeout is the brokers' limit by the flag, else by their properties; 0 if unknown.
func (x *sideInputs) maxTransactionTimeout(properties map[string]string) (time.Duration, error) {
	if x.maxTimeout != nil {
		if *x.maxTimeout <= 0 {
			return 0, exit.Usagef("--%s %s: want a time above 0, such as 15m", statement.MaxTimeout, *x.maxTimeout)
		}
		return *x.maxTimeout, nil
	}
	// The parser has checked the value. Without one, ms is 0.
	ms, _ := strconv.ParseInt(serverprops.Settings(properties).Get("transaction.max.timeout.ms"), 10, 32)
	return time.Duration(ms) * time.Millisecond, nil
}

// ReadServerLogs reads the logs of --server-log in the zone of --server-log-zone.
func (r *Request) ReadServerLogs(ctx context.Context, a *console.App) ([]*serverlog.File, error) {
	opt, err := r.side.serverLogOptions(r.Selection())
	if err != nil {
		return nil, err
	}
	if r.ReadsAllLogLines {
		opt.Match = nil
	}
	if r.side.serverLogZone != nil && len(r.side.serverLogs) == 0 {
		return nil, exit.Usagef("--server-log-zone needs --server-log FILE")
	}
	return input.ReadServerLogs(ctx, a, r.side.serverLogs, opt)
}

// Selection returns what --topic and --partition select, whatever a discovery has added to Input.
func (r *Request) Selection() func(topic string, partition int32) bool {
	return (&input.Options{Topics: r.Input.Topics, Partitions: r.Input.Partitions}).Selects
}

func (x *sideInputs) serverLogOptions(match func(topic string, partition int32) bool) (opt serverlog.Options, err error) {
	opt = serverlog.Options{Zone: time.UTC, Match: match}
	if x.serverLogZone == nil || *x.serverLogZone == "" {
		return opt, nil
	}
	if opt.Zone, err = serverlog.ParseZone(*x.serverLogZone); err != nil {
		return opt, exit.Usagef("--server-log-zone %s: want UTC, an offset such as +02:00, or a name that this machine knows, such as Europe/Berlin", *x.serverLogZone)
	}
	return opt, nil
}

// StatedServerLogs reads the server logs that the statements of a folder name. match may be nil.
func StatedServerLogs(ctx context.Context, a *console.App, stated statement.List, match func(topic string, partition int32) bool) ([]*serverlog.File, error) {
	x := sideInputs{serverLogZone: new(stated.Last(statement.ServerLogZone))}
	for _, value := range stated.Values(statement.ServerLog) {
		if err := x.serverLogs.Set(value); err != nil {
			return nil, err
		}
	}
	opt, err := x.serverLogOptions(match)
	if err != nil {
		return nil, err
	}
	return input.ReadServerLogs(ctx, a, x.serverLogs, opt)
}

// TakeServerLogs treats the server logs among the PATHs as if --server-log named them.
func (r *Request) TakeServerLogs(ctx context.Context, a *console.App) error {
	var logs []string
	logs, r.Paths = input.SplitServerLogs(ctx, a, r.Paths)
	for _, name := range logs {
		if err := r.State(statement.ServerLog, name); err != nil {
			return err
		}
	}
	return nil
}
