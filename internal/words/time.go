package words

import (
	"fmt"
	"math"
	"time"
)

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

// Duration formats a length of time for people, rounded to two units: "12 d 3 h", "5 h 50 min", "42
// s".
func Duration(seconds float64) string {
	if seconds < 0.5 {
		return "less than 1 s"
	}
	units := []struct {
		name string
		size float64
	}{{"d", 86400}, {"h", 3600}, {"min", 60}, {"s", 1}}
	for i, u := range units[:3] {
		small := units[i+1]
		n := math.Round(seconds / small.size) // in the smaller unit
		per := u.size / small.size
		if n < per {
			continue
		}
		if rest := math.Mod(n, per); rest > 0 {
			return fmt.Sprintf("%.0f %s %.0f %s", math.Floor(n/per), u.name, rest, small.name)
		}
		return fmt.Sprintf("%.0f %s", n/per, u.name)
	}
	return fmt.Sprintf("%.0f s", math.Round(seconds))
}

// Millis formats a measured time, more exactly than Duration.
func Millis(ms int64) string {
	switch {
	case ms < 1000:
		return fmt.Sprintf("%d ms", ms)
	case ms < 60_000:
		return fmt.Sprintf("%.1f s", float64(ms)/1000)
	case ms < 3_600_000:
		return fmt.Sprintf("%d min %d s", ms/60_000, ms/1000%60)
	case ms < 86_400_000:
		return fmt.Sprintf("%d h %d min", ms/3_600_000, ms/60_000%60)
	}
	return fmt.Sprintf("%d d %d h", ms/86_400_000, ms/3_600_000%24)
}

// TimeOr is Time, but shows a negative time as none.
func TimeOr(ms int64, none string) string { return If(ms < 0, none, Time(ms)) }
