package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/format/restorecall"
	"kafsck/internal/exit"
)

// healthTimeout is short, because the caller asks again.
const healthTimeout = 10 * time.Second

// runCalled is runAll for kafsck; see package restorecall.
func (s *session) runCalled(ctx context.Context) (code int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var question restorecall.Question
	switch s.answer {
	case restorecall.WantBatches:
		return 0, s.printBatches(ctx, cancel)
	case restorecall.WantSurvey:
		if err := json.NewDecoder(os.Stdin).Decode(&question); err != nil {
			return 0, fmt.Errorf("reading the question: %w", err)
		}
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // after an error, the caller is gone too
		cancel()
	}()
	switch s.answer {
	case restorecall.WantCluster:
		return 0, s.printAnswer(ctx, healthTimeout, func(ctx context.Context) (any, error) { return s.client.Health(ctx) })
	case restorecall.WantSurvey:
		return 0, s.printAnswer(ctx, restorecall.SurveyTime, func(ctx context.Context) (any, error) { return s.client.Survey(ctx, &question) })
	}
	return s.runAll(ctx)
}

// printBatches answers one question after the other. The end of the standard input means that the caller is gone, and calls stop.
func (s *session) printBatches(ctx context.Context, stop context.CancelFunc) error {
	if err := s.connect(); err != nil {
		return err
	}
	defer s.client.Close()
	questions := make(chan restorecall.BatchQuestion)
	go func() {
		defer stop()
		for in := json.NewDecoder(os.Stdin); ; {
			var q restorecall.BatchQuestion
			if in.Decode(&q) != nil {
				return
			}
			questions <- q
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return nil
		case q := <-questions:
			if err := s.answerOnBatches(ctx, &q); err != nil {
				return err
			}
		}
	}
}

func (s *session) answerOnBatches(ctx context.Context, q *restorecall.BatchQuestion) error {
	ctx, cancel := context.WithTimeout(ctx, restorecall.FetchTime)
	defer cancel()
	return s.client.Batches(ctx, q, s.stdout)
}

// printAnswer prints what a read of the cluster returns within a time.
func (s *session) printAnswer(ctx context.Context, limit time.Duration, read func(context.Context) (any, error)) error {
	if err := s.connect(); err != nil {
		return err
	}
	defer s.client.Close()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answer, err := read(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("no complete answer within %v", limit)
	}
	if err != nil {
		return fmt.Errorf("cannot use %s with %s: %w. %s", strings.Join(s.bootstrap, ","), s.protocol, err, cluster.Advice(err))
	}
	return json.NewEncoder(s.stdout).Encode(answer)
}

// printForCaller is print in JSON.
func (s *session) printForCaller(r result) int {
	if err := json.NewEncoder(s.stdout).Encode(restorecall.NewResult(r.text, r.steps)); err != nil {
		return r.code | exit.Incomplete
	}
	return r.code
}
