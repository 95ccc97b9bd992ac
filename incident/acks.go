package incident

import (
	"context"
	"fmt"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
)

// VerifyAcks moves acks files that do not describe these logs to Errors. Call it before Partitions.
func (inc *Incident) VerifyAcks(ctx context.Context) {
	in := inc.inputs()
	reader.VerifyAcks(in, ctx, func(partitions []string) map[string][]model.Loss { return inc.lossesWithoutAcks(ctx, partitions) })
	inc.Errors = append(inc.Errors, in.Errors...)
	inc.Notes = append(inc.Notes, in.Notes...)
}

// Acks returns the acknowledgements that VerifyAcks has accepted, or nil.
func (inc *Incident) Acks() *commitment.AckLog { return inc.opt.Acks }

func (inc *Incident) lossesWithoutAcks(ctx context.Context, partitions []string) map[string][]model.Loss {
	isWanted := lists.SetOf(partitions)
	plain := inc.With(func(o *Options) {
		o.Match = func(topic string, partition int32) bool { return isWanted[fmt.Sprint(topic, "-", partition)] }
		o.Compare = true
		o.Acks = nil
		o.Known = nil
		o.FilesOnly = false
		o.DivergencesOnly = false
		o.Files = false
		o.Transactions = false
		o.CountsKeys = false
		o.Starts = nil
		o.Leadership = nil
		o.Progress = nil
		o.ExtraProgress = nil
	})
	losses := map[string][]model.Loss{}
	for p := range plain.Partitions(ctx) {
		losses[p.Name] = append(losses[p.Name], p.Losses...)
	}
	return losses
}
