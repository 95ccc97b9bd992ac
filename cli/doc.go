// Package cli is kafsck's command line: flags, help texts and wiring, one file for each verb.
// Standard output carries the result and standard error everything else.
//
// Exit codes are bits, as in fsck:
//
//	0    nothing at or above --fail-on; replicas agree or a follower is merely behind
//	1    findings, divergence or loss
//	2    incomplete: something could not be read or determined
//	4    refused for safety
//	64   bad usage
//	70   internal error (a panic, caught in Main)
//	130  interrupted; 143 by SIGTERM, 129 by SIGHUP
package cli
