// This ranks the results of the site's search. Sphinx defines the members, and gives a result as
// [page, title, anchor, description, score, file].
var Scorer = {
  objNameMatch: 11, objPartialMatch: 6, objPrio: {}, objPrioDefault: 0,
  title: 15, partialTitle: 7, term: 5, partialTerm: 2,

  // A guide or the runbook comes before all other pages. Within a part, a title that has the words comes first, and then
  // the runbook, because a long query is usually a symptom.
  score([page, title, , , score]) {
    const parts = [/^docs\/(CONTRIBUTING|architecture)/, /^docs\/compat\//, /^docs\/(?!how-to\/|recovery\/runbook)|^README/, /./];
    const words = new URLSearchParams(location.search).get("q").toLowerCase().split(/\s+/).filter(Boolean);
    const inTitle = words.filter((word) => title.toLowerCase().includes(word)).length / words.length;
    return 1000 * parts.findIndex((part) => part.test(page)) + 200 * inTitle + (words.length > 2 && page.endsWith("/runbook") ? 60 : 0) + score;
  },
};

// A browser does not let the search read other local files for an excerpt.
if (location.protocol === "file:") DOCUMENTATION_OPTIONS.SHOW_SEARCH_SUMMARY = false;
