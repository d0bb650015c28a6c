// Draws /overview or /why, and asks again while the tab is visible. views.h describes the data.
// Clients choose the names in that data, so every string enters the document as a text node.
"use strict";

const PAUSE_MS = 2000;
const PATIENCE_MS = 10000;
const HISTORY_MS = 60000;
const UNKNOWN = "–";

// --- Numbers.

function scaled(value, units) {
  if (!Number.isFinite(value)) return UNKNOWN;
  let power = 0;
  for (; value >= 999.5 && power + 1 < units.length; ++power) value /= 1000;
  return Number(value.toPrecision(value < 1 ? 1 : 3)) + units[power];
}

const exact = (value) => value?.toLocaleString("en") ?? UNKNOWN;
const bytes = (value) => scaled(value, [" B", " kB", " MB", " GB", " TB"]);
const byteRate = (value) => scaled(value, [" B/s", " kB/s", " MB/s", " GB/s"]);
const countRate = (value) => scaled(value, ["/s", "k/s", "M/s"]);
const nanoseconds = (value) => scaled(value, [" ns", " µs", " ms", " s"]);

function age(ms) {
  if (ms === undefined) return UNKNOWN;
  const larger = [[86400e3, "days"], [3600e3, "h"], [60e3, "min"]];
  const [size, unit] = larger.find(([size]) => ms >= 2 * size) ?? [1000, "s"];
  return `${Math.floor(ms / size)}\u00a0${unit}`;
}

// The growth of a counter per second. NaN if a sample lacks the counter, or if the counter fell
// because a topic was deleted.
function rate(before, after, read) {
  const growth = before ? read(after) - read(before) : NaN;
  return growth >= 0 ? growth * 1000 / (after.time_ms - before.time_ms) : NaN;
}

const countOf = (buckets) => buckets.reduce((sum, [, count]) => sum + count, 0);

// A percentile of the requests that came between two readings of a histogram.
function percentile(before, after, fraction) {
  const earlier = new Map(before);
  let rank = fraction * (countOf(after) - countOf(before));
  if (rank <= 0) return NaN;
  return after.find(([ns, count]) => (rank -= count - (earlier.get(ns) ?? 0)) <= 0)?.[0];
}

// --- Elements.

const byId = (id) => document.getElementById(id);

function element(tag, attributes, ...children) {
  const node = ["svg", "polygon", "polyline"].includes(tag)
    ? document.createElementNS("http://www.w3.org/2000/svg", tag)
    : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}

// Replaces only the nodes that differ, so that the focus and a selection outlive a refresh.
function update(parent, children) {
  children.forEach((fresh, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(fresh);
    else if (old.cloneNode().isEqualNode(fresh.cloneNode())) update(old, [...fresh.childNodes]);
    else old.replaceWith(fresh);
  });
  while (parent.childNodes.length > children.length) parent.lastChild.remove();
}

const badge = (level, words) => element("span", {class: `badge ${level}`}, words);
const remarks = (...lines) => lines.filter(Boolean).map((line) => element("p", {class: "soft"}, line));

function finding({level, title, fact, advice}) {
  const unparted = fact.replace(/(\d) /g, "$1\u00a0");
  return element("section", {class: `finding ${level}`},
                 element("h2", {}, title), element("p", {}, unparted), ...remarks(advice));
}

function tile(label, format, values) {
  const known = values.filter(Number.isFinite);
  if (known.length === 1) known.push(known[0]);
  const top = Math.max(...known, 1);
  const points = known.map((value, index) => [index / (known.length - 1), 1 - value / top]).join(" ");
  return element("section", {},
                 element("span", {class: "soft"}, label),
                 element("strong", {}, format(values.at(-1))),
                 element("svg", {viewBox: "0 0 1 1", preserveAspectRatio: "none", "aria-hidden": true},
                         element("polygon", {points: `0,1 ${points} 1,1`}),
                         element("polyline", {points})));
}

const text = (label, read) => ({label, read, kind: "text"});
const number = (label, read) => ({label, read, kind: "number"});

function table(title, {count, rows}, columns, remark) {
  const heads = columns.map(({label, kind}) => element("th", {class: kind}, label));
  const cells = (row) =>
    columns.map(({label, read, kind}) => element("td", {class: kind, "data-label": label}, read(row)));
  const grid = element("table", {},
                       element("thead", {}, element("tr", {}, ...heads)),
                       element("tbody", {}, ...rows.map((row) => element("tr", {}, ...cells(row)))));
  const none = byId("filter").value ? "No name matches." : "There are none.";
  return element("section", {id: title.toLowerCase()},
                 element("h2", {}, title),
                 ...(rows.length ? [grid] : remarks(remark ? "" : none)),
                 ...remarks(count > rows.length && `The first ${rows.length} of ${exact(count)}.`, remark));
}

// --- The overview.

function health({trouble, groups: {held_back}, topics: {total}}) {
  if (trouble) return {level: "problem", title: "The broker needs attention", fact: trouble};
  if (total.offline || total.under_replicated) {
    return {
      level: "problem",
      title: "The cluster needs attention",
      fact: `Partitions without a leader: ${exact(total.offline)}. ` +
            `Partitions with a replica out of sync: ${exact(total.under_replicated)}.`,
      advice: "A topic's link says why.",
    };
  }
  const groups = held_back === 1 ? "One group is" : `${exact(held_back)} groups are`;
  return {
    level: "well",
    title: "The broker is well",
    fact: "All partitions are online, the disks take writes, and no thread is stuck.",
    advice: held_back > 0 && `${groups} held back. A group's link says why.`,
  };
}

function liveChanges({live_changes}) {
  return live_changes.length > 0 && {
    level: "note",
    title: "These changes last until the restart",
    fact: live_changes.join("\n"),
    advice: "To keep the changes, add these lines to the flag file.",
  };
}

function brokersTable({cluster: {brokers, node_id, phase, controller, metadata_lag}}) {
  const standing = controller
    ? `Controller ${controller.id} at ${controller.address} is active, and ${exact(metadata_lag)} metadata records ahead.`
    : "No active controller is known.";
  return table("Brokers", brokers, [
    text("Broker", (row) => row.id === node_id ? `${row.id} (this one)` : `${row.id}`),
    text("State", (row) => row.fenced ? badge("problem", "fenced") : badge("well", row.id === node_id ? phase : "running")),
    text("Address", (row) => row.address),
    text("Rack", (row) => row.rack || UNKNOWN),
    number("Leaders", (row) => exact(row.leaders)),
    number("Replicas", (row) => exact(row.replicas)),
  ], `${standing} Groups, sizes, rates and clients on this page are this broker's alone.`);
}

function groupsTable({groups}) {
  const link = ({link, name}) => link ? element("a", {href: link}, name || "(no name)") : name;
  return table("Groups", groups, [
    text("Group", link),
    text("State", (row) => badge(row.finding.level, row.finding.title)),
    number("Members", (row) => exact(row.members)),
    number("Lag", (row) => exact(row.lag)),
  ], !groups.complete && "Groups may be missing: a coordinator is loading, overloaded or broken.");
}

function topicsTable(before, now) {
  const rateOf = ({name}, field) =>
    rate(before, now, ({topics}) => topics.rows.find((row) => row.name === name)?.[field]);
  return table("Topics", now.topics, [
    text("Topic", ({name}) => now.cluster ? element("a", {href: `why?${new URLSearchParams({topic: name})}`}, name) : name),
    number("Partitions", ({offline, under_replicated, partitions}) => {
      if (offline) return badge("problem", `${offline} of ${partitions} offline`);
      return under_replicated ? badge("problem", `${under_replicated} of ${partitions} lack a copy`) : exact(partitions);
    }),
    number("Size", (row) => bytes(row.size_bytes)),
    number("Records", (row) => countRate(rateOf(row, "records_in"))),
    number("In", (row) => byteRate(rateOf(row, "bytes_in"))),
    number("Out", (row) => byteRate(rateOf(row, "bytes_out"))),
  ]);
}

function latencyTable(first, now) {
  const time = (fraction) => (name) =>
    nanoseconds(percentile(first.latencies[name], now.latencies[name], fraction));
  return table("Latency", {rows: Object.keys(now.latencies)}, [
    text("Request", (name) => name),
    number("Rate", (name) => countRate(rate(first, now, ({latencies}) => countOf(latencies[name])))),
    number("Median", time(0.5)),
    number("99 % within", time(0.99)),
  ], `Over the last ${age(now.time_ms - first.time_ms)}. A fetch includes its wait for new records.`);
}

function clientsTable({clients}) {
  return table("Clients", clients, [
    text("Client id", (row) => row.name || "(no id)"),
    text("User", (row) => row.principal.replace(/^User:/, "")),
    text("From", (row) => row.host),
    text("Listener", (row) => row.listener),
    number("Connections", (row) => exact(row.connections)),
  ], !clients.complete && "The connections are so many that this table counts only a part of them.");
}

function drawOverview(samples) {
  const now = samples.at(-1);
  const rates = (field) =>
    samples.map((sample, index) => rate(samples[index - 1], sample, ({topics}) => topics.total[field]));
  byId("about").textContent = `${location.host} · ${now.version} · up ${age(now.time_ms - now.start_time_ms)}`;
  byId("filter").hidden = false;
  update(byId("findings"), [health(now), liveChanges(now)].filter(Boolean).map(finding));
  update(byId("tiles"), [
    tile("Records in", countRate, rates("records_in")),
    tile("Bytes in", byteRate, rates("bytes_in")),
    tile("Bytes out", byteRate, rates("bytes_out")),
    tile("Connections", exact, samples.map((sample) => sample.connections)),
  ]);
  update(byId("tables"), [
    ...(now.cluster ? [brokersTable(now)] : []),
    groupsTable(now), topicsTable(samples.at(-2), now), latencyTable(samples[0], now), clientsTable(now),
  ]);
}

// --- One group.

function drawGroup(samples) {
  const now = samples.at(-1);
  const exists = now.state !== "Dead";
  document.title = byId("heading").textContent = `Group ${now.group}`;
  update(byId("findings"), now.findings.map(finding));
  update(byId("tiles"), !exists ? [] : [
    tile("Lag in records", exact, samples.map((sample) => sample.lag)),
    tile("Members", exact, samples.map((sample) => sample.members.count)),
  ]);
  update(byId("tables"), !exists ? [] : [
    table("Partitions", now.partitions, [
      text("Partition", (row) => row.name),
      text("Owner", (row) => row.owner ?? UNKNOWN),
      number("Committed", (row) => exact(row.committed_offset)),
      number("End", (row) => exact(row.end_offset)),
      number("Lag", (row) => exact(row.lag)),
      number("Commit's age", (row) => age(row.commit_age_ms)),
    ]),
    table("Members", now.members, [
      text("Client id", (row) => row.awaited ? badge("problem", `${row.name} (awaited)`) : row.name),
      text("From", (row) => row.host),
      number("Partitions", (row) => exact(row.partitions)),
    ]),
  ]);
}

// --- One topic.

function drawTopic(samples) {
  const now = samples.at(-1);
  const replica = ({broker, in_sync}) => badge(in_sync ? "well" : "problem", in_sync ? `${broker}` : `${broker} (out of sync)`);
  const largestLag = ({replicas}) => Math.max(...replicas.map(({lag}) => lag ?? -1));
  document.title = byId("heading").textContent = `Topic ${now.topic}`;
  update(byId("findings"), now.findings.map(finding));
  update(byId("tables"), now.partitions.count === 0 ? [] : [
    table("Partitions", now.partitions, [
      text("Partition", (row) => row.name),
      text("Leader", (row) => row.leader === undefined ? badge("problem", "none") : `${row.leader}`),
      text("Replicas", (row) => element("span", {}, ...row.replicas.flatMap((each) => [replica(each), " "]))),
      number("Followers' lag", (row) => largestLag(row) < 0 ? UNKNOWN : exact(largestLag(row))),
    ], "Only a partition's leader knows the lag of its followers."),
  ]);
}

// --- Asking.

const showsWhy = location.pathname.endsWith("/why");
let samples = [];
let wake = () => {};

// Returns {sample}, or the {title, fact} of an outage.
async function ask(filter) {
  const path = showsWhy ? `why?format=json&${location.search.slice(1)}`
                        : `overview?${new URLSearchParams({filter})}`;
  try {
    // The base leaves out a password in the page's address, which fetch would refuse.
    const answer = await fetch(new URL(path, location.origin + location.pathname),
                               {signal: AbortSignal.timeout(PATIENCE_MS)});
    if (answer.headers.get("Content-Type") === "application/json") return {sample: await answer.json()};
    return {title: "The broker gives no figures", fact: (await answer.text()).slice(0, 500)};
  } catch {
    return {title: "The broker is unreachable", fact: `${location.host} does not answer. This page keeps trying.`};
  }
}

function show({sample, title, fact}) {
  if (!sample) {
    const last = samples.at(-1);
    const advice = last && `The figures below are from ${last.received.toLocaleString()}.`;
    return update(byId("outage"), [finding({level: "problem", title, fact, advice})]);
  }
  sample.received = new Date();
  // A restart sets the counters back.
  const isComparable = (old) =>
    old.start_time_ms === sample.start_time_ms && sample.received - old.received <= HISTORY_MS;
  samples = [...samples.filter(isComparable), sample];
  update(byId("outage"), []);
  (!showsWhy ? drawOverview : "topic" in sample ? drawTopic : drawGroup)(samples);
}

async function follow() {
  for (;;) {
    const began = performance.now();
    const filter = byId("filter").value;
    if (!document.hidden) show(await ask(filter.trim()));
    if (filter !== byId("filter").value) continue;
    // Rates need a second sample soon. A broker that answers slowly is asked less often.
    const leastMs = samples.length === 1 ? PAUSE_MS / 4 : PAUSE_MS;
    const pauseMs = Math.max(leastMs, Math.min(5 * (performance.now() - began), PATIENCE_MS));
    await new Promise((resolve) => setTimeout(wake = resolve, pauseMs));
  }
}

byId("filter").addEventListener("input", () => wake());
document.addEventListener("visibilitychange", () => wake());
follow();
