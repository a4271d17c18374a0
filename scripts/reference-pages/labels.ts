import type { DeclaredState } from '../../agent/framework/state/declaration.ts'
import { type NameEntry, nameCatalogue } from './label-catalogue.ts'
import { code, table } from './markdown.ts'
import { filesMatching, textOf } from './product-source.ts'

function allNames({ objects }: DeclaredState): typeof nameCatalogue {
  const types = objects.flatMap(({ type, name, about }): NameEntry[] => (type ? [[type, code(name), about]] : []))
  return { ...nameCatalogue, 'Secret types': types.sort() }
}

export function labelsPage(state: DeclaredState): string[] {
  return [
    '# Labels and annotations',
    "This page lists Skein's own labels, annotations, conditions and classes. Skein also reads annotations of other projects:\n" +
      '[ingress-nginx and Traefik](ingress-annotations.md), [cert-manager](certificates.md#cert-manager-annotations) and\n' +
      '[MetalLB](../tasks/load-balancers.md).',
    ...Object.entries(allNames(state)).flatMap(([title, entries]) => [
      `## ${title}`,
      table(
        ['Name', 'Where', 'Description'],
        entries.map(([name, ...rest]) => [code(name), ...rest]),
      ),
    ]),
  ]
}

/** The names in string literals, each with a file that uses it. Image names have a tag and are left out. */
function namesInSource(): Map<string, string> {
  const found = new Map<string, string>()
  for (const { file, nodes } of filesMatching(/skein\.local\//)) {
    for (const node of nodes) {
      const text = textOf(node) ?? ''
      if (/^skein\.local\/[\w.-]+$/.test(text)) found.set(text, file)
    }
  }
  return found
}

export function labelProblems(state: DeclaredState): string[] {
  const used = namesInSource()
  const listed = Object.values(allNames(state)).flatMap((entries) => entries.map(([name]) => name))
  const catalogue = 'scripts/reference-pages/label-catalogue.ts'
  const missing = [...used].filter(([name]) => !listed.includes(name))
  const unused = listed.filter((name) => name.startsWith('skein.local/') && !used.has(name))
  return [
    ...missing.map(([name, file]) => `${file} uses ${name}: add it to ${catalogue}, then run scripts/reference`),
    ...unused.map((name) => `the source does not use ${name}: remove it from ${catalogue}, then run scripts/reference`),
  ]
}
