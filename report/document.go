package report

import "kafsck/report/document"

// Document collects an incident report and writes it as HTML or Markdown.
type Document = document.Document

// DocumentRecord is a lost record that a Document shows.
type DocumentRecord = document.Record

// Recovery is what a Document needs to be the postmortem of an incident.
type Recovery = document.Recovery
