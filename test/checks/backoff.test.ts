import { expect, test } from 'bun:test'
import { readSource } from './source-files.ts'
import { nodesIn, productFiles, type SyntaxNode, syntaxNodes } from './syntax.ts'

const delayName = /Ms\b|Seconds\b|delay|pause|wait|retry|backoff/i

/** Lines on which a delay is multiplied by a power, or by a constant and then capped or assigned to itself. */
function handWrittenBackoffs(file: string, text: string): string[] {
  if (!/\d \*|\*=? \d| \*\* |<<|Math\.pow/.test(text)) return []
  const source = (node: unknown) => text.slice((node as SyntaxNode).start, (node as SyntaxNode).end)
  const isGrowth = (node: SyntaxNode) =>
    node.type === 'NumericLiteral' && (node.value as number) > 1 && (node.value as number) <= 10
  const isPower = (node: SyntaxNode) =>
    ((node.operator === '**' || node.operator === '<<') && (node.right as SyntaxNode).type !== 'NumericLiteral') ||
    (node.type === 'CallExpression' && source(node.callee) === 'Math.pow')
  /** The delay in `delay * factor` or `factor * delay`. */
  const multiplied = (node: SyntaxNode, isFactor: (node: SyntaxNode) => boolean) => {
    if (node.operator !== '*') return undefined
    const [left, right] = [node.left, node.right] as [SyntaxNode, SyntaxNode]
    const other = isFactor(left) ? right : isFactor(right) ? left : undefined
    return other && (delayName.test(source(other)) || other.type === 'NumericLiteral') ? other : undefined
  }
  const isBackoff = (node: SyntaxNode): boolean => {
    if (node.type === 'AssignmentExpression' && delayName.test(source(node.left))) {
      if (node.operator === '*=' || node.operator === '<<=') return true
      const isItself = (delay?: SyntaxNode) => delay !== undefined && source(delay) === source(node.left)
      return nodesIn(node.right).some((each) => isItself(multiplied(each, isGrowth)))
    }
    if (node.type === 'CallExpression' && source(node.callee) === 'Math.min') {
      const isGrown = (each: SyntaxNode) => (multiplied(each, isGrowth)?.type ?? 'NumericLiteral') !== 'NumericLiteral'
      return (node.arguments as SyntaxNode[]).some(isGrown)
    }
    const base = multiplied(node, isPower)
    return base !== undefined && (base.type !== 'NumericLiteral' || /fail|attempt|tries/i.test(source(node)))
  }
  const lines = syntaxNodes(file, text)
    .filter(isBackoff)
    .map(({ loc }) => `${file}:${loc.start.line}`)
  return [...new Set(lines)]
}

/** Files that grow a duration for another purpose than a retry. */
const exceptions: Record<string, string> = {
  'mesh/clock/backoff.ts': 'the implementation',
  'mesh/log/gathering.ts': 'widens the window of a group commit with the load, not with failures',
  'mesh/swarm/dht/request-timeout.ts': 'derives a timeout from measured response times, not from failures',
  'agent/control/controller/cronjob/cronjob.ts': 'widens the window in which the last scheduled time is searched',
  'agent/feature/sites/site-deployment/release/removal.ts': 'doubles the number of sites in a wave',
  'api/admission/quota/quota-queues.ts': 'pauses in proportion to the work just done, not to failures',
  'api/server/fairness/retry-after.ts':
    "Kubernetes' load estimate for Retry-After: it doubles under load and falls by one second",
}

test('every back-off uses mesh/clock/backoff.ts', () => {
  const found = productFiles().flatMap((file) => handWrittenBackoffs(file, readSource(file)))
  expect(found.filter((line) => !(line.split(':')[0]! in exceptions))).toEqual([])
  expect(Object.keys(exceptions).filter((file) => !found.some((line) => line.startsWith(`${file}:`)))).toEqual([])
}, 120_000)

test.each([
  ['delayMs = Math.min(max, delayMs === 0 ? 500 : delayMs * 2)', 1],
  ['const next = Math.min(2 * (last?.pauseMs ?? 5000), max)', 1],
  ['sleep(firstMs * 2 ** failures)', 1],
  ['sleep(100 * Math.pow(2, attempt))', 1],
  ['sleep(baseMs * (1 << failures))', 1],
  ['this.retryMs *= 1.5', 1],
  ['const timeoutMs = 2 * connectMs', 0],
  ['const size = count * 2 ** (32 - bits)', 0],
  ['const limitMs = Math.min(5 * 60_000, askedMs)', 0],
])('%s has %d hand-written back-offs', (text, count) => {
  expect(handWrittenBackoffs('a.ts', text)).toHaveLength(count)
})
