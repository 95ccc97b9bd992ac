package shard

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// identity is what the shards of one run have in common.
type identity struct {
	version, command, flags, inputs string
	count, partitions               int
}

func (o *Output) identity() identity {
	return identity{o.version, o.command, visible.Command(o.header.Flags...), o.header.Inputs, o.header.Of, o.header.Partitions}
}

func (id identity) differenceFrom(want identity) string {
	switch {
	case id.version != want.version:
		return "it was written by kafsck " + id.version + ", not by " + want.version
	case id.command != want.command:
		return "its command is " + id.command + ", not " + want.command
	case id.count != want.count:
		return fmt.Sprintf("it is one of %d shards, not of %d", id.count, want.count)
	case id.flags != want.flags:
		return "it ran with " + cmp.Or(id.flags, "no flags") + ", not with " + cmp.Or(want.flags, "no flags")
	}
	return "its inputs had different file names, sizes or times"
}

// majority finds the run that has the most distinct shards among outputs, and returns one of its
// outputs. It returns nil if no output is usable. In a tie, the run of the earlier file wins.
func majority(outputs []*Output) (best *Output) {
	shards := map[identity]map[int]bool{}
	for _, o := range outputs {
		if id := o.identity(); o.err == nil {
			if shards[id] == nil {
				shards[id] = map[int]bool{}
			}
			shards[id][o.header.Shard] = true
		}
	}
	for _, o := range outputs {
		if o.err == nil && (best == nil || len(shards[o.identity()]) > len(shards[best.identity()])) {
			best = o
		}
	}
	return best
}

// choose returns the shards of one run in order, with nil for a missing one. problems names every
// shard that is missing or left out.
func choose(outputs []*Output) (chosen []*Output, problems []logdir.PathError) {
	reference := majority(outputs)
	var want identity
	if reference != nil {
		want = reference.identity()
		chosen = make([]*Output, want.count)
	}
	named := map[int]bool{}
	for _, o := range outputs {
		err, k := o.err, o.header.Shard
		switch {
		case err != nil:
			named[k] = named[k] || o.identity() == want
		case o.identity() != want:
			err = fmt.Errorf("%s is from a different run than %s: %s", o.name(), reference.file, o.identity().differenceFrom(want))
		case chosen[k-1] != nil:
			err = fmt.Errorf("%s is repeated; only the one in %s was used", o.name(), chosen[k-1].file)
		default:
			chosen[k-1] = o
			continue
		}
		problems = append(problems, logdir.PathError{Path: o.file, Err: err})
	}
	return chosen, append(missing(want, func(k int) bool { return chosen[k-1] == nil && !named[k] }), problems...)
}

// missing returns one error that names all absent shards. It writes long sequences as ranges.
func missing(run identity, absent func(number int) bool) []logdir.PathError {
	var names []string
	var shards, partitions int
	for k := 1; k <= run.count; k++ {
		var sequence []string
		for ; k <= run.count && absent(k); k++ {
			spec := Spec{k, run.count}
			sequence = append(sequence, spec.String())
			shards, partitions = shards+1, partitions+spec.Size(run.partitions)
		}
		if n := len(sequence); n > 3 {
			sequence = []string{sequence[0] + " to " + sequence[n-1]}
		}
		names = append(names, sequence...)
	}
	if shards == 0 {
		return nil
	}
	return []logdir.PathError{{
		Path: words.Plural(shards, "shard ", "shards ") + strings.Join(names, ", "),
		Err: fmt.Errorf("missing, so this answer leaves out %s of %s; run %s and merge again", words.Comma(partitions),
			words.Partitions(run.partitions), words.Plural(shards, "it", "them")),
	}}
}
