/** Finds Skein's own metrics in the source: calls such as `gauge('skein_name', 'Help.', value, { label })`. */
import type { SyntaxNode } from '../../test/checks/syntax.ts'
import { code, plain, table } from './markdown.ts'
import { filesMatching, nameOf, textOf } from './product-source.ts'

interface Metric {
  name: string
  type: string
  help: string
  labels: string[]
}

/** Labels that are not written as an object literal at the call. */
const computedLabels: Record<string, string[]> = {
  skein_health_check_failing: ['check', 'peer'],
  skein_warning: ['code', 'subject', 'severity', 'acknowledged'],
}

export function metricsPage(): string[] {
  const all = filesMatching(/['`]skein_/).flatMap(({ nodes }) => metricsIn(nodes))
  const rows = [...Map.groupBy(all, ({ name }) => name)].map(([name, uses]) => {
    const labels = new Set([...uses.flatMap((use) => use.labels), ...(computedLabels[name] ?? [])])
    return [code(name), uses[0]!.type, [...labels].map(code).join(', '), plain(uses[0]!.help)]
  })
  return [
    '# Prometheus metrics',
    'Every node serves these metrics at `/metrics` of the API, and at `/metrics/apiserver` of port 10250. A summary has the quantiles 0.5,\n' +
      '0.99 and 1, and the series `_sum` and `_count`. Skein also serves the [standard Kubernetes metrics](kubernetes-metrics.md).\n' +
      'To collect them, see [monitoring with Prometheus and Grafana](../tasks/dashboard.md#prometheus-and-grafana).',
    table(
      ['Metric', 'Type', 'Labels', 'Description'],
      rows.sort((a, b) => (a[0]! < b[0]! ? -1 : 1)),
    ),
  ]
}

function metricsIn(nodes: readonly SyntaxNode[]): Metric[] {
  /** Follows a name to the nearest constant that is declared before it. */
  const resolve = (node: SyntaxNode | undefined): SyntaxNode | undefined => {
    if (node?.type !== 'Identifier') return node
    const named = nodes.filter((each) => each.type === 'VariableDeclarator' && nameOf(each.id) === node.name)
    return (named.findLast(({ start }) => start < node.start) ?? named[0])?.init as SyntaxNode | undefined
  }
  const text = (node: SyntaxNode | undefined) => textOf(resolve(node) ?? ({} as SyntaxNode)) ?? ''
  return nodes.flatMap((node) => {
    if (node.type !== 'CallExpression') return []
    const callee = node.callee as SyntaxNode
    const args = node.arguments as SyntaxNode[]
    const field = (name: string) => propertiesOf(args[0]).find(({ key }) => nameOf(key) === name)?.value as SyntaxNode
    const [name, help] = args[0]?.type === 'ObjectExpression' ? [field('name'), field('help')] : args
    const fullName = wrappedName(resolve(callee), text(name))
    if (!/^skein_\w+$/.test(fullName) || help === undefined) return []
    const isSummary = /summary|duration/i.test(nameOf(callee))
    const plainType = fullName.endsWith('_total') ? 'counter' : isSummary ? 'summary' : 'gauge'
    const type = nameOf(callee) === 'histogram' ? 'histogram' : plainType
    const labels = propertiesOf(resolve(args[3])).map(({ key }) => nameOf(key))
    return { name: fullName, type, help: text(help), labels: labels.filter(Boolean) }
  })
}

function propertiesOf(node: SyntaxNode | undefined): SyntaxNode[] {
  return node?.type === 'ObjectExpression' ? (node.properties as SyntaxNode[]) : []
}

/** A local function may complete the name: it then passes a template such as `skein_NAME_total` to `counter`. */
function wrappedName(callee: SyntaxNode | undefined, name: string): string {
  const [template] = ((callee?.body as SyntaxNode | undefined)?.arguments ?? []) as SyntaxNode[]
  if (template?.type !== 'TemplateLiteral' || name === '') return name
  return (template.quasis as SyntaxNode[]).map(textOf).join(name)
}
