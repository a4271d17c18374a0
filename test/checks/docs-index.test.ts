import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { readSource, sourceFiles } from './source-files.ts'

const indexLines = readSource('docs/README.md').split('\n')

/** The files that a line of the index links to, as paths from the root. */
function targetsOf(line: string): string[] {
  return [...line.matchAll(/\]\(([^)#]+)/g)].map(([, target]) => join('docs', target!))
}

/** What a reader sees when skimming a page: its headings and its first paragraph. */
function outlineOf(page: string): string {
  const text = readSource(page).replace(/^ *```[\s\S]*?^ *```/gm, '')
  const firstParagraph = text.split(/\n{2,}/).find((block) => !/^(#|<!--)/.test(block)) ?? ''
  return [...(text.match(/^#+ .*/gm) ?? []), firstParagraph.replaceAll('\n', ' ')].join('\n')
}

/** Words that administrators search for, and the page that each must lead to. */
const searchTerms: [term: string, page: string][] = [
  ['high availability', 'docs/tasks/failover.md'],
  ['failover', 'docs/tasks/failover.md'],
  ['disaster recovery', 'docs/tasks/disaster-recovery.md'],
  ['web UI', 'docs/tasks/dashboard.md'],
  ['TLS termination', 'docs/tasks/ingress-and-tls.md'],
  ['NAT traversal', 'docs/tasks/nat-traversal.md'],
  ['PVC', 'docs/tasks/storage.md'],
  ['permission', 'docs/tasks/users.md'],
  ['automatic', 'docs/tasks/ingress-and-tls.md'],
  ['graceful', 'docs/tasks/add-and-remove-servers.md'],
  ['requirements', 'docs/start/installation.md'],
  ["Let's Encrypt", 'docs/tasks/ingress-and-tls.md'],
  ['k3s', 'README.md'],
]

test.each(searchTerms)('a search for "%s" leads to %s', (term, page) => {
  const entries = indexLines.filter((line) => targetsOf(line).includes(page))
  expect(entries.join('\n').toLowerCase()).toContain(term.toLowerCase())
  expect(outlineOf(page).toLowerCase()).toContain(term.toLowerCase())
})

test('the index lists every page', () => {
  const listed = new Set(['docs/README.md', ...indexLines.flatMap(targetsOf)])
  const pages = sourceFiles().filter((file) => file.startsWith('docs/') && file.endsWith('.md'))
  expect(pages.filter((page) => !listed.has(page))).toEqual([])
})

const guide = sourceFiles().filter((file) => /^docs\/(?:start|tasks)\//.test(file))

test('the guide has at most 32 pages and 45,000 words; rare cases belong in docs/reference', () => {
  expect(guide.length).toBeLessThanOrEqual(32)
  expect(guide.flatMap((page) => readSource(page).match(/\S+/g)).length).toBeLessThanOrEqual(45_000)
})

test("the guide's prose uses neither the internals' terms nor second names", () => {
  const terms =
    /\b(?:site logs?|fenc(?:e|es|ed|ing)|epochs?|arbiter|tie-breaker|bound namespaces?|(?:a|the|its) branch)\b/gi
  const proseOf = (page: string): string =>
    readSource(page)
      .replace(/^ *```[\s\S]*?^ *```/gm, '')
      .replace(/`[^`]{1,400}`|\]\([^)]{1,200}\)/g, '')
  expect(guide.flatMap((page) => (proseOf(page).match(terms) ?? []).map((term) => `${page}: ${term}`))).toEqual([])
})
