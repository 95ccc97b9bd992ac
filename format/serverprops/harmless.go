package serverprops

import "kafsck/internal/lazy"

var harmless = lazy.Regexp(`(^|\.)(ms|minutes|hours|bytes|size|messages|ratio|rate|threads|fetchers|replicas|policy|enable|disable|type|level|version|preallocate)$`)

// IsHarmless reports whether a bundle may hold the value of a setting. Plugins have secrets under
// names of their own, so a list of Kafka's passwords would not do.
func IsHarmless(name string) bool { return harmless().MatchString(name) }
