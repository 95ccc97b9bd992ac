// Package predict says what happens next: when a broker starts, when each replica is elected, and
// while a follower catches up. The rules of Kafka itself are in package broker.
package predict
