package cli

import (
	"context"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/incident/model"
	"kafsck/incident/predict"
)

func newPredictCommand(a *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "predict",
		Short: "Predict what Kafka does at a start, after an election, or while catching up",
		Long: `Predict what Kafka would do with these files: what a broker deletes and truncates
at its next start, what is lost under each leader, and how long a follower takes
to catch up. Nothing is changed.`,
		Example: `  kafsck predict start copies/broker-1
  kafsck predict leader copies/
  kafsck predict catchup --throttle 50MiB/s copies/`,
		Args: noCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newPredictStartCommand(a), newPredictLeaderCommand(a), newPredictCatchupCommand(a))
	return cmd
}

// predictStarts predicts the start of every broker, as a phase of its own.
func (s *session) predictStarts(ctx context.Context, opt predict.StartOptions) (*model.Starts, error) {
	bar := s.app.NewBar("predicting starts", 0)
	defer bar.Finish()
	for p := range s.c.AllPartitions() {
		if opt.Only == nil || opt.Only(p) {
			bar.Adjust(0, p.LogBytes())
		}
	}
	opt.Progress = bar.Add
	return s.inc.Start(ctx, opt)
}
