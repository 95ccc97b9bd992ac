package main

import (
	"encoding/json"
	"fmt"
	"os"
	"sort"

	"kafsck/broker/fetched"
	"kafsck/format/restorecall"
)

// response is what a leader answers to a Fetch from its offset, or from a later one before the next response.
type response struct {
	Offset int64
	Batch  []byte
	Error  string
}

// sendBatches answers the questions about batches.
func sendBatches(s *state) (err error) {
	for in := json.NewDecoder(os.Stdin); err == nil && in.More(); {
		var q restorecall.BatchQuestion
		if err = in.Decode(&q); err == nil {
			err = answer(s, q)
		}
	}
	return err
}

func answer(s *state, q restorecall.BatchQuestion) error {
	if s.DeniesRead {
		return restorecall.WriteEnding(os.Stdout, restorecall.Ending{Outcome: restorecall.Denied})
	}
	list, leads := s.Responses[fmt.Sprint(q.Leader, ":", q.Topic, "-", q.Partition)]
	if !leads {
		return restorecall.WriteEnding(os.Stdout, restorecall.Ending{Outcome: restorecall.LeaderChanged})
	}
	return fetched.Answer(os.Stdout, &q, func(offset int64, _ int32) ([]byte, *restorecall.Ending) {
		at := sort.Search(len(list), func(i int) bool { return list[i].Offset > offset }) - 1
		switch {
		case at < 0:
			return nil, &restorecall.Ending{Outcome: restorecall.NotServed, Offset: offset}
		case list[at].Error == "CORRUPT_MESSAGE":
			return nil, &restorecall.Ending{Outcome: restorecall.Corrupt, Offset: offset}
		case list[at].Error != "":
			return nil, &restorecall.Ending{Outcome: restorecall.Failed, Failure: list[at].Error}
		}
		return list[at].Batch, nil
	})
}
