package cli

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/internal/formats/serverprops"
)

const maxTimeoutFlag = "max-transaction-timeout"

// addMaxTimeoutFlag is for the verbs that report hanging transactions.
func addMaxTimeoutFlag(cmd *cobra.Command, o *judgeOptions) {
	if cmd.Flags().Lookup("server-properties") == nil {
		cmd.Flags().Var(&o.serverProperties, "server-properties", serverPropertiesHelp)
	}
	cmd.Flags().Var(new(durationFlag(incident.MaxTransactionTimeout)), maxTimeoutFlag, "the brokers' transaction.max.timeout.ms, as a `DURATION`")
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
	// The parser has checked the value. Without one, ms is 0.
	ms, _ := strconv.ParseInt(serverprops.Settings(properties).Get("transaction.max.timeout.ms"), 10, 32)
	return time.Duration(ms) * time.Millisecond, nil
}
