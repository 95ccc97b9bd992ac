package cli

import (
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/incident"
	"kafsck/internal/base/exit"
)

const maxTimeoutFlag = "max-transaction-timeout"

// addMaxTimeoutFlag is for the verbs that report hanging transactions.
func addMaxTimeoutFlag(cmd *cobra.Command, o *judgeOptions) {
	if cmd.Flags().Lookup("server-properties") == nil {
		cmd.Flags().Var(&o.serverProperties, "server-properties", "read transaction.max.timeout.ms from this `FILE`")
	}
	cmd.Flags().Var(new(durationFlag(incident.MaxTransactionTimeout)), maxTimeoutFlag, "transaction.max.timeout.ms of the brokers is `DURATION`")
}

// maxTransactionTimeout is the brokers' limit by the flag, else by their properties; 0 if unknown.
func maxTransactionTimeout(cmd *cobra.Command, properties map[string]string) (time.Duration, error) {
	if cmd.Flags().Changed(maxTimeoutFlag) {
		limit := time.Duration(*cmd.Flags().Lookup(maxTimeoutFlag).Value.(*durationFlag))
		if limit <= 0 {
			return 0, exit.Usagef("--%s %s: want a time above 0, such as 15m", maxTimeoutFlag, limit)
		}
		return limit, nil
	}
	value, ok := properties["transaction.max.timeout.ms"]
	if !ok {
		return 0, nil
	}
	ms, err := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
	if err != nil || ms < 1 {
		return 0, exit.Usagef("--server-properties: transaction.max.timeout.ms=%s: want a number of milliseconds above 0", value)
	}
	return time.Duration(ms) * time.Millisecond, nil
}
