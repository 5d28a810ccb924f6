// This ranks the sections of the manual with BM25. conf.py writes SECTIONS, and Sphinx provides the stemmer and the stop words.
"use strict";

// The manual has one term for each thing. These are the other words that operators use.
const SYNONYMS = {
  email: "mail", server: "node", host: "node", machine: "node", drive: "disk", ssd: "disk", volume: "mirror", stonith: "fence", fencing: "fence",
  vip: "virtual ip", floating: "virtual", arbiter: "witness", qdevice: "witness", takeover: "failover", master: "active", slave: "standby",
  postgres: "postgresql", mysql: "mariadb", notification: "alert", uninstall: "remove", update: "upgrade", resize: "grow", extend: "grow",
  broken: "failed", crashed: "dead", faster: "shorten", docker: "container", kvm: "virtual machine",
};
const QUESTION = ["a", "an", "can", "do", "does", "how", "i", "my", "should", "what", "when", "where", "which", "why"];

// A guide or the runbook counts more than the reference, and the pages for a migration count least.
const WEIGHTS = [[/^docs\/(how-to\/|recovery\/runbook)/, 1], [/^docs\/(CONTRIBUTING|architecture|compat\/|upgrade-notes|README)/, 0.55], [/./, 0.7]];

const stemmer = new Stemmer(), stems = new Map(), ignored = new Set([...stopwords, ...QUESTION]);
ignored.delete("not");

function terms(text) {
  return (text.toLowerCase().match(/[a-z0-9]+/g) ?? []).filter((word) => !ignored.has(word)).map((word) => {
    if (!stems.has(word)) stems.set(word, stemmer.stemWord(word));
    return stems.get(word);
  });
}

// wanted has a list of alternatives for each word of the query.
function rank(wanted) {
  const sections = SECTIONS.map((s) => ({ ...s, inTitle: terms(s.title), inPage: terms(s.page), inText: terms(s.text) }));
  const usualLength = sections.reduce((sum, s) => sum + s.inText.length, 0) / sections.length;
  const count = (list, word) => list.filter((term) => word.includes(term)).length;
  const rarities = wanted.map((word) => Math.log(1 + sections.length / (1 + sections.filter((s) => count(s.inText, word) + count(s.inTitle, word) > 0).length)));
  for (const s of sections) {
    const damping = 1.2 * (0.5 + (0.5 * s.inText.length) / usualLength), titleShare = count(s.inTitle, wanted.flat()) / Math.max(s.inTitle.length, 1);
    const scores = wanted.map((word, i) => {
      const inText = count(s.inText, word);
      return rarities[i] * ((2 * inText) / (inText + damping) + (count(s.inTitle, word) ? 1 + titleShare : count(s.inPage, word) ? 0.5 : 0));
    });
    const share = scores.filter(Boolean).length / wanted.length;
    s.score = scores.reduce((a, b) => a + b, 0) * share * WEIGHTS.find(([pages]) => pages.test(s.url))[1];
  }
  return sections.filter((s) => s.score > 0).sort((a, b) => b.score - a.score);
}

// excerpt begins with the sentence that has most of the words.
function excerpt(text, wanted) {
  const sentences = text.split(/(?<=[.:]) /), hits = sentences.map((s) => wanted.filter((word) => terms(s).some((term) => word.includes(term))).length);
  const rest = sentences.slice(hits.indexOf(Math.max(...hits))).join(" ");
  return rest.length > 240 ? rest.slice(0, 240).replace(/\S*$/, "…") : rest;
}

const element = (name, properties) => Object.assign(document.createElement(name), properties);
const query = new URLSearchParams(location.search).get("q") ?? "";
const wanted = (query.toLowerCase().match(/[a-z0-9]+/g) ?? []).filter((word) => !ignored.has(word))
  .map((word) => terms([word, SYNONYMS[word] ?? SYNONYMS[word.replace(/s$/, "")]].join(" ")));
const found = rank(wanted).slice(0, 30);

document.querySelector("[name=q]").value = query;
document.querySelector("#summary").textContent = found.length ? `These sections match “${query}” best.` : `No section matches “${query}”.`;
for (const s of found) {
  const item = element("li");
  item.append(element("a", { href: s.url, textContent: s.url.includes("#") ? `${s.page}: ${s.title}` : s.page }), element("p", { className: "context", textContent: excerpt(s.text, wanted) }));
  document.querySelector("ul.search").append(item);
}
