package cli

import (
	"context"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/logdir"
)

// demoTour is shown over the first screen: the incident and the keys that lead through
// it, on one small screen.
var demoTour = []string{
	"This is a recorded incident. Broker 1 acknowledged offsets 100–199 of topic unclean-demo alone, and then died. An unclean election made broker 2 the leader, although its log ended at 100.",
	"",
	"  r        the lost records; there, d compares one with the leader's",
	"  enter    the partition: both logs by leader epoch, and where they diverge",
	"  e        save the lost records to a new file",
	"  F        the findings; enter shows one and the bytes that it is about",
	"  O        back here, from wherever you are; esc goes one step back, ] forward",
	"  /        filter a list as you type; z shows only faults; s sorts",
	"  :        commands; tab completes them",
	"  x        the kafsck command for what you see; y copies it",
	"  ?        all keys, R reads again, ctrl+c stops reading, q quits",
	"",
	"Nothing is ever written to the inputs. The commands that x shows work after \"kafsck demo --extract unclean-election\".",
	"",
	"press enter to begin",
}

// demoBrowse opens the browser on the embedded incident.
func demoBrowse(ctx context.Context, a *console.App, r *request.Request) error {
	acks, err := demoAcks()
	if err != nil {
		return err
	}
	return runBrowser(ctx, a, browse{
		req: r, judge: incident.Options{Acks: acks}, tour: demoTour,
		discover: func() (*logdir.Case, error) { return demoCase() },
	})
}
