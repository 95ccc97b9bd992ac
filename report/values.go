package report

import (
	"kafsck/incident/model"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
)

// uuidText returns nil for the zero id.
func uuidText(id wire.UUID) *string { return text(words.If(id.IsZero(), "", id.String())) }

// Short names for the values that all lines share.
type (
	brokerID = jsonline.BrokerID
	subject  = jsonline.Subject
)

func brokerOf(b model.BrokerRef) brokerID         { return jsonline.BrokerOf(b) }
func brokersOf(refs []model.BrokerRef) []brokerID { return jsonline.BrokersOf(refs) }
func text(s string) *string                       { return jsonline.Text(s) }
func atLeast0[N int32 | int64](n N) *N            { return jsonline.AtLeast0(n) }
func orEmpty[T any](list []T) []T                 { return jsonline.OrEmpty(list) }
func timestamp(ms int64) (*string, *int64)        { return jsonline.Timestamp(ms) }
