"use strict";

const collator = new Intl.Collator("en", { numeric: true });
const create = (tag, properties) => Object.assign(document.createElement(tag), properties);

function sortBy(table, heading) {
  const sign = heading.ariaSort === "ascending" ? -1 : 1;
  for (const other of heading.parentNode.cells) other.ariaSort = null;
  heading.ariaSort = sign > 0 ? "ascending" : "descending";
  const body = table.tBodies[0];
  // The collator compares digits by their value, so "820 internal" and "80+" sort as numbers once the commas are gone.
  const rows = [...body.rows].map(row => [row.cells[heading.cellIndex].textContent.replaceAll(",", ""), row]);
  rows.sort((a, b) => sign * collator.compare(a[0], b[0]));
  body.replaceChildren();
  for (const [, row] of rows) body.append(row);
}

function addFilter(table) {
  const input = create("input", { type: "search", placeholder: "Filter rows", ariaLabel: "Filter " + (table.id || "events") });
  const count = create("output", { className: "hint", value: `${table.tBodies[0].rows.length} rows` });
  table.parentNode.before(input, count);
  input.addEventListener("input", () => {
    showAll(table.tBodies[0]);
    showAll(document.getElementById("replicas"));
    const terms = input.value.toLowerCase().split(/\s+/);
    const rows = [...table.tBodies[0].rows];
    for (const row of rows) {
      const text = [...row.cells].map(cell => cell.textContent).join(" ").toLowerCase();
      row.hidden = !terms.every(term => text.includes(term));
      const picture = linked(row.querySelector("a"));
      if (picture) picture.hidden = row.hidden;
    }
    count.value = `${rows.filter(row => !row.hidden).length} of ${rows.length} rows`;
  });
}

function linked(link) {
  return link?.hash && document.getElementById(link.hash.slice(1));
}

function unfold(link) {
  const target = linked(link);
  if (!target) return;
  showAll(target.parentNode);
  target.open = true;
}

// A long list starts with its first 50 entries, so that the sections below it stay within reach.
const buttons = new Map();

function shorten(list) {
  const button = create("button", { className: "more", textContent: `Show all ${list.children.length}`, onclick: () => showAll(list) });
  (list.closest(".table") ?? list).after(button);
  list.classList.add("short");
  buttons.set(list, button);
}

function showAll(list) {
  list?.classList.remove("short");
  buttons.get(list)?.remove();
}

for (const list of document.querySelectorAll("tbody, #notices, #replicas")) {
  if (list.children.length > 50) shorten(list);
}

for (const table of document.querySelectorAll("table")) {
  const rows = table.tBodies[0].rows.length;
  if (rows < 2) continue;
  if (rows > 4) addFilter(table);
  for (const heading of table.tHead.rows[0].cells) {
    heading.replaceChildren(create("button", { textContent: heading.textContent, onclick: () => sortBy(table, heading) }));
  }
}

addEventListener("click", event => unfold(event.target.closest("a")));
unfold(location);

// Paper cannot be unfolded, so print the event list and the first pictures open.
addEventListener("beforeprint", () => {
  const folded = [...document.querySelectorAll(".fold, #replicas > :not([hidden])")].slice(0, 50).filter(d => !d.open);
  for (const details of folded) details.open = true;
  addEventListener("afterprint", () => folded.forEach(details => { details.open = false; }), { once: true });
});
