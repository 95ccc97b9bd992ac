package report

import "kafsck/report/internal/document"

// Document collects an incident report and writes it as HTML or Markdown.
type Document = document.Document

// DocumentRecord is a lost record that a Document shows.
type DocumentRecord = document.Record
