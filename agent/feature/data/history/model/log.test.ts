import { expect, test } from 'bun:test'
import type { PastOperation } from '../../../../../mesh/store/replicated/transaction-history.ts'
import { type LogQuery, logOf } from './log.ts'

interface Written {
  by?: string
  what?: string
  key?: string
  cause?: number
}

/** A history of which each entry is an operation, its place from 1 on its revision, and the second in which it was. */
function pastOf(history: Written[]) {
  const operations = history.map(({ by = 'ann', what = 'update x', key = 'registry/core/x/a', cause }, at) => {
    const changes = [{ key, value: Buffer.from('value') }]
    const place = { revision: at + 1, address: at, timeMs: (at + 1) * 1000 }
    return {
      ...place,
      class: 'durable',
      author: { user: by, peer: 'n1' },
      message: what,
      cause,
      changes,
    } as PastOperation
  })
  const keyOf = ({ changes }: PastOperation) => changes[0]!.key
  return {
    before: async (before: number, limit: number, ranges?: readonly { from: string }[]) => {
      const asked = operations.filter((one) => ranges === undefined || ranges.some(({ from }) => from === keyOf(one)))
      return asked
        .filter(({ revision }) => revision < before)
        .reverse()
        .slice(0, limit)
    },
    read: async ({ revision }: { revision: number }) => operations[revision - 1],
    behind: async ({ revision, cause }: PastOperation, key: string) =>
      operations[(cause ?? 0) - 1] ?? operations.findLast((one) => one.revision < revision && keyOf(one) === key),
  }
}

const node = 'system:node:n1'
const pod = 'registry/core/pods/shop/web-1'
const rollout: Written[] = [
  { what: 'create deployments shop/web' },
  { by: 'loop', what: 'create replicasets shop/web-1', key: 'set', cause: 1 },
  { by: 'loop', what: 'create pods shop/web-1', key: pod, cause: 2 },
  { by: 'ben', what: 'create configmaps shop/a', key: 'map' },
  { by: node, what: 'update pods shop/web-1', key: pod },
  { by: node, what: 'delete pods shop/web-1', key: pod },
]

async function ask(history: Written[], query: Partial<LogQuery> = {}, maxRead?: number) {
  const { lines, goOnBefore } = await logOf(
    pastOf(history),
    { before: history.length + 1, limit: 100, ...query },
    maxRead,
  )
  const operations = lines.map(({ operation: { revision, author }, loops }) => ({ revision, user: author.user, loops }))
  return { operations, goOnBefore }
}
const shown = ({ operations }: Awaited<ReturnType<typeof ask>>) => operations.map((one) => [one.revision, one.loops])

test('what loops did stands with what caused it; what one did of its own will for itself', async () => {
  // Nobody asked the node to delete the pod.
  expect(shown(await ask(rollout))).toEqual([
    [6, 0],
    [4, 0],
    [1, 3],
  ])
  const asked = [...rollout.slice(0, 5), { what: 'delete pods shop/web-1', key: pod }, ...rollout.slice(5)]
  expect(shown(await ask(asked))).toEqual([
    [6, 1],
    [4, 0],
    [1, 3],
  ])
  expect(shown(await ask(rollout, { isAll: true }))).toEqual([6, 5, 4, 3, 2, 1].map((revision) => [revision, 0]))
})

test('of an object is told what somebody did to another, if that led to it', async () => {
  expect(shown(await ask(rollout.slice(0, 5), { ranges: [{ from: pod, to: pod }] }))).toEqual([[1, 2]])
})

test('author and time are those of who caused it', async () => {
  expect(shown(await ask(rollout, { author: 'ben' }))).toEqual([[4, 0]])
  expect(shown(await ask(rollout, { sinceMs: 4000 }))).toEqual([
    [6, 0],
    [4, 0],
  ])
})

test('what came after a revision is told alone', async () => {
  expect(shown(await ask(rollout, { after: 3 }))).toEqual([
    [6, 0],
    [4, 0],
  ])
  expect(shown(await ask(rollout, { after: 3, ranges: [{ from: 'map', to: 'map' }] }))).toEqual([[4, 0]])
  expect(shown(await ask(rollout, { after: 6 }))).toEqual([])
})

test('page by page all is told, with bounds on lines and on what is read', async () => {
  const history = Array.from(
    { length: 200 },
    (_, at): Written => (at % 4 === 0 ? {} : { by: node, cause: at - (at % 4) + 1 }),
  )
  const all = history.flatMap((one, at) => (one.by === undefined ? [at + 1] : [])).reverse()
  for (const [limit, maxRead] of [
    [7, 1000],
    [1000, 40],
    [50, 200],
    [1, 40],
  ] as const) {
    const told: number[] = []
    for (let before: number | undefined = 201; before !== undefined;) {
      const { operations, goOnBefore } = await ask(history, { before, limit }, maxRead)
      expect(operations.length).toBeLessThanOrEqual(limit)
      told.push(...operations.map(({ revision }) => revision))
      expect(goOnBefore ?? 0).toBeLessThan(before)
      before = goOnBefore
    }
    expect(told).toEqual(all)
  }
})

test('a status that was reported for months is followed back bit by bit', async () => {
  const history = Array.from({ length: 25_000 }, (_, at): Written => (at === 0 ? {} : { by: node, cause: at }))
  let last: Awaited<ReturnType<typeof ask>> = await ask(history)
  while (last.goOnBefore !== undefined) {
    // What is not followed to its end stands where it was left.
    expect(last.operations.length).toBeLessThanOrEqual(1)
    last = await ask(history, { before: last.goOnBefore })
  }
  expect(last.operations.map(({ revision, user }) => [revision, user])).toEqual([[1, 'ann']])
})

test("Skein's own changes can be left out, and then do not count towards the limit", async () => {
  const history: Written[] = [
    ...rollout,
    { by: 'system:skein:manifests' },
    { by: 'system:serviceaccount:flux-system:kustomize-controller' },
    { by: 'system:skein:merge', what: 'merge configmaps shop/a' },
    ...['system:mesh', 'system:skein', 'system:skein:notify', 'system:skein-addresses'].map((by) => ({ by })),
  ]
  expect(shown(await ask(history, { isByUsers: true, limit: 5 })).join(' ')).toBe('9,0 8,0 7,0 4,0 1,3')
})
