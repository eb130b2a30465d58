// Members, alarms, and where the time of a put goes.
import { $, bytesText, change, counted, grouped, h, rateText, spanText, timeText } from "./dom.js";

// --- alarms ---

let troublesShown = "";

function commandLine(text) {
  const copy = h("button", { type: "button", class: "copy", "aria-label": `Copy: ${text}` }, "Copy");
  copy.onclick = async () => {
    await navigator.clipboard.writeText(text);
    copy.textContent = "Copied";
    setTimeout(() => (copy.textContent = "Copy"), 1500);
  };
  return h("li", {}, h("code", {}, text), copy);
}

/**
 * @param {{code: string, since_unix_ms: number, help: string}} condition
 * @returns {string}
 */
function originOf(condition) {
  const since = condition.since_unix_ms ? ` since ${new Date(condition.since_unix_ms).toLocaleString()}` : "";
  return `${condition.code}${since}. See ${condition.help}`;
}

export function showTroubles(c) {
  $("hotstuff").hidden = c.hotstuff.length === 0;
  $("hotstuff").replaceChildren(...c.hotstuff.map((line) => h("li", {}, line)));
  const all = c.error
    ? [
        {
          severity: "stops",
          title: "No member answers",
          text: `${c.error}. The page shows what was seen last.`,
          commands: [],
        },
      ]
    : c.troubles;
  const text = JSON.stringify(all);
  if (text === troublesShown) return; // whoever reads or copies is not disturbed
  troublesShown = text;
  $("troubles").hidden = all.length === 0;
  $("troubles").replaceChildren(
    ...all.map((t) =>
      h(
        "article",
        { class: `trouble ${t.severity}` },
        h("h3", {}, t.title),
        h("p", {}, t.text, t.code ? h("small", {}, originOf(t)) : null),
        t.commands.length
          ? h("ul", { class: "commands", "aria-label": "What to do" }, t.commands.map(commandLine))
          : null,
      ),
    ),
  );
}

// --- members ---

/** Heading, class, text, and a note for the pointer. `wide` columns are left out where there is no room. */
const columns = [
  ["Name", "name", (m) => m.name],
  ["Role", "role", (m) => (m.corrupt ? "corrupt" : m.learner ? "learner" : m.role)],
  ["Address", "roomy", (m) => m.address, "Where clients reach it"],
  ["Lag", "number", (m) => grouped(m.lag), "Entries that are committed and not yet applied there"],
  ["Store", "number roomy", (m) => (m.store_bytes === null ? "–" : bytesText(m.store_bytes)), "What keys and history take in memory"],
  ["Memory", "number", (m) => (m.resident_bytes ? bytesText(m.resident_bytes) : "–"), "Of the process"],
  ["Disk", "number", (m) => (m.disk_bytes === null ? "–" : bytesText(m.disk_bytes)), "Of the log"],
  [
    "Sync p99",
    "number wide",
    (m) => (m.sync_p99 ? timeText(m.sync_p99) : "–"),
    "How long the disk takes to store a batch",
  ],
  [
    "CPU",
    "number wide",
    (m) => (m.cpu === undefined ? "–" : `${(m.cpu * 100).toFixed(m.cpu < 0.1 ? 1 : 0)}\u202f%`),
    "Of one core",
  ],
  ["Clients", "number wide", (m) => (m.connections === undefined ? "–" : grouped(m.connections))],
  ["Watches", "number wide", (m) => (m.watches === undefined ? "–" : grouped(m.watches))],
  ["Up", "number wide", (m) => (m.up_s === undefined ? "–" : spanText(m.up_s))],
  ["Version", "number wide", (m) => m.version],
];

function meterOf(m) {
  if (!m.quota_bytes) return null;
  const share = Math.min(1, m.store_bytes / m.quota_bytes);
  const fill = h("i", { class: share > 0.8 ? "full" : "" });
  fill.style.width = `${(share * 100).toFixed(1)}%`;
  return h(
    "span",
    { class: "meter", title: `${(share * 100).toFixed(1)} % of the quota, ${bytesText(m.quota_bytes)}` },
    fill,
  );
}

async function handOver(name, button) {
  button.disabled = true;
  try {
    await change("transfer", { to: encodeURIComponent(name) });
  } catch (why) {
    button.closest("tr").title = why.message;
    button.textContent = "Failed";
    return;
  }
  button.textContent = "Done";
}

function memberRow(m, c) {
  const leads = m.name === c.leader;
  if (m.role === "unreachable")
    return h(
      "tr",
      { class: "silent" },
      h("th", { scope: "row" }, m.name),
      h("td", { class: "role" }, "no answer"),
      h("td", { colspan: columns.length - 2, class: "why" }, m.error),
    );
  const row = h("tr", { class: leads ? "leads" : m.corrupt ? "silent" : "" });
  for (const [title, kind, text] of columns) {
    const cell = h(kind === "name" ? "th" : "td", { class: kind, scope: kind === "name" ? "row" : null }, text(m));
    if (title === "Store") cell.append(meterOf(m) || "");
    if (kind === "role" && c.write && m.role === "follower" && !m.learner && !m.corrupt)
      cell.append(
        h(
          "button",
          {
            type: "button",
            class: "small",
            "aria-label": `Make ${m.name} the leader`,
            "data-member": m.name,
            onclick: (e) => handOver(m.name, e.currentTarget),
          },
          "Make leader",
        ),
      );
    row.append(cell);
  }
  return row;
}

export function showMembers(c) {
  if (!$("members-head").firstChild)
    $("members-head").append(
      h(
        "tr",
        {},
        columns.map(([title, kind, , note]) => h("th", { scope: "col", class: kind, title: note }, title)),
      ),
    );
  const focused = document.activeElement?.dataset?.member;
  $("members").replaceChildren(...c.members.map((m) => memberRow(m, c)));
  if (focused) [...$("members").querySelectorAll("button")].find((b) => b.dataset.member === focused)?.focus();
}

// --- where the time of a put goes ---

const stages = {
  "client.receive": [
    "receive",
    "until the request is handed to the group",
    "The values are large, or there are many small connections.",
  ],
  "put.inbox": ["inbox", "until the group takes it", "The group is busy."],
  "put.propose": ["propose", "until it is in the leader's log", "Batches are large."],
  "put.commit": [
    "commit",
    "until a majority has it on disk",
    "Compare the disks and the followers below it: the commit waits for the second fastest.",
  ],
  "put.encode": ["encode", "until it is queued for the log and every follower"],
  "put.sync": ["sync here", "until it is on the leader's disk"],
  "peer.acknowledged": ["stored by", "until that follower says that it has it on disk"],
  "put.apply": ["apply", "until the keys have it", "Transactions and ranges are large."],
  "put.answer": ["answer", "until the reply is handed to the connection", "Many clients get their answers at once."],
  "client.reply": ["reply", "until the socket has taken it", "Clients read slowly."],
  "put.whole": ["whole", "from its arrival until it is answered"],
};

function stageRow(s, scale) {
  const [label, meaning] = stages[s.name];
  const bar = h("i");
  bar.style.marginLeft = `${((s.from / scale) * 100).toFixed(2)}%`;
  bar.style.width = `${((s.mean / scale) * 100).toFixed(2)}%`;
  const kind = s.name === "put.whole" ? "whole" : s.within ? "within" : "";
  return h(
    "tr",
    { class: kind, title: `${label}: ${meaning}` },
    h("th", { scope: "row" }, s.of ? `${label} ${s.of}` : label),
    h("td", { class: "track" }, bar),
    h("td", { class: "number" }, s.p99 ? timeText(s.p50) : "–"),
    h("td", { class: "number" }, s.p99 ? timeText(s.p99) : "–"),
  );
}

export function showPut(c) {
  const put = c.put;
  if (!put || put.stages.length === 0) {
    $("put").replaceChildren(
      h(
        "p",
        { class: "empty" },
        put ? "Nothing was written since the leader started." : "There is no leader to measure.",
      ),
    );
    return;
  }
  const scale = Math.max(...put.stages.map((s) => s.from + s.mean));
  const longest = put.stages
    .filter((s) => !s.within && s.name !== "put.whole")
    .reduce((a, b) => (b.mean > a.mean ? b : a));
  const whole = put.stages.at(-1);
  const share = Math.min(100, Math.round((longest.mean / (whole.mean || scale)) * 100));
  const [label, meaning, advice] = stages[longest.name];
  const when = put.since_start
    ? `since ${put.member} started, ${spanText(put.seconds)} ago`
    : `in the last ${spanText(put.seconds)}`;
  $("put").replaceChildren(
    h(
      "table",
      { class: "stages" },
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          h("th", { scope: "col" }, "Stage"),
          h(
            "th",
            { scope: "col", class: "track" },
            h("span", { class: "unseen" }, "Place in the whole, by mean times"),
          ),
          h("th", { scope: "col", class: "number" }, "p50"),
          h("th", { scope: "col", class: "number" }, "p99"),
        ),
      ),
      h(
        "tbody",
        {},
        put.stages.map((s) => stageRow(s, scale)),
      ),
    ),
    h("p", { class: "advice" }, h("b", {}, `${share}\u202f% is ${label}`), `, ${meaning}. ${advice}`),
    h("p", { class: "quiet" }, `${counted(put.count, "put")} on ${put.member}, ${when}`),
  );
}
