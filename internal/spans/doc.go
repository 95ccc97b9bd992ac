// Package spans does arithmetic on half-open offset ranges [From, To). It works directly on replica.Span,
// commitment.Span, finding.Range and kraft.Gap.
package spans
