package words

import "time"

// Time formats milliseconds since 1970 in UTC, to the second.
func Time(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateTime) + "Z" }

// Period formats a range of time, inclusive at both ends, or returns "" if an end is negative.
func Period(from, to int64) string {
	a, b := time.UnixMilli(from).UTC(), time.UnixMilli(to).UTC()
	switch {
	case from < 0 || to < 0:
		return ""
	case a.Unix() == b.Unix():
		return Time(from)
	case a.Format(time.DateOnly) == b.Format(time.DateOnly):
		return a.Format(time.DateTime) + "–" + b.Format(time.TimeOnly) + "Z"
	}
	return Time(from) + " – " + Time(to)
}
