package console

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"kafsck/internal/visible"
)

// CanAsk reports whether somebody at a terminal sees the output and can answer.
func (a *App) CanAsk() bool {
	return IsTerminal(a.Stdin) && IsTerminal(a.RawOut) && !a.JSON && !a.Quiet
}

// Flush writes the output so far, so that it can be read before the command goes on.
func (a *App) Flush() error {
	if buffered, ok := a.Stdout.(*bufio.Writer); ok {
		return buffered.Flush()
	}
	return nil
}

// Ask puts a question, and reports whether the answer is yes. The end of the input and a signal mean no.
func (a *App) Ask(ctx context.Context, question string) bool {
	answer := a.Prompt(ctx, question+" [y/N]")
	return answer == "y" || answer == "yes"
}

// Prompt returns the answer to a question in lower case. The end of the input and a signal give "".
func (a *App) Prompt(ctx context.Context, question string) string {
	if a.Flush() != nil || ctx.Err() != nil {
		return ""
	}
	a.status.pause(true)
	defer a.status.pause(false)
	fmt.Fprintf(a.RawOut, "\n%s ", visible.Escape(question))
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(a.Stdin).ReadString('\n') // a terminal gives one line for each read
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case answer := <-answers:
		return answer
	case <-ctx.Done():
		return ""
	}
}
