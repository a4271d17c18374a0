import { expect, test } from 'bun:test'
import type { Verdict } from '../../../../api/object/site.ts'
import { judge, type NodeEvidence } from './judge.ts'

type Facts = Partial<NodeEvidence>

const healthy = {
  verdict: undefined,
  isEdge: false,
  isUnknown: false,
  wasHeard: true,
  silentMs: 0,
  backMs: Infinity,
  reports: new Map(),
  edgeReports: [],
  hasFailedProbe: false,
}
const reporting = (ageMs: number, ...names: string[]): Facts => ({
  reports: new Map(names.map((name) => [name, ageMs])),
})
const [fresh, old] = [reporting(1000, 'a'), reporting(600_000, 'a')]
const silent: Facts = { silentMs: 11_000 }
const judged = (verdict: Verdict): Facts => ({ verdict, isUnknown: true, silentMs: 100_000 })

/** Judges the first of the nodes a, b and c. */
function verdictFor(facts: Facts[], isFast = true): Verdict | undefined {
  const [node, ...others] = facts.map((one, index) => ({ ...healthy, name: 'abc'[index]!, ...one }))
  return judge(node!, others, { isFast, isLost: false })
}

test.each<[string, Facts[], Verdict | undefined]>([
  ['reported by its neighbour', [silent, fresh], 'dead'],
  ['no time to object yet', [silent, reporting(0, 'a')], undefined],
  ['heard by the leader after the report', [silent, reporting(12_000, 'a')], undefined],
  ['two dead of three', [silent, reporting(1000, 'a', 'c'), silent], 'dead'],
  ['mutual reports', [{ ...silent, ...reporting(11_000, 'b') }, fresh], undefined],
  ['a neighbour does not confirm', [silent, fresh, {}], undefined],
  ['a neighbour does not confirm, but a pulse was missed', [{ silentMs: 20_000 }, fresh, {}], 'dead'],
  ['the former leader', [{ wasHeard: false, silentMs: 4000 }, reporting(4000, 'a')], 'dead'],
  ['a new leader has had no time to hear it', [{ wasHeard: false, silentMs: 1000 }, fresh], undefined],
  [
    'a new leader has not heard the reporter',
    [
      { ...silent, wasHeard: false },
      { ...fresh, wasHeard: false },
    ],
    undefined,
  ],
  ['a new leader keeps a verdict', [{ ...judged('cut-off'), wasHeard: false, silentMs: 0 }], 'cut-off'],
  ['only its agent is down', [{ silentMs: 100_000 }, {}], undefined],
  ['alone in its site', [{ silentMs: 50_000 }], 'cut-off'],
  ['an old report from across a cut', [{ silentMs: 50_000 }, { ...old, silentMs: 40_000 }], 'cut-off'],
  ['an old report of a node that has just returned', [judged('cut-off'), { ...old, backMs: 5000 }], 'cut-off'],
  ['an old report that is upheld', [judged('cut-off'), old], 'dead'],
  ['died during a cut', [judged('cut-off'), { ...fresh, backMs: 1000 }], 'dead'],
  [
    'its site is back without it, and nobody reports it',
    [judged('cut-off'), { backMs: 50_000, isEdge: true }],
    undefined,
  ],
  ['a full peer would report it if its host were down', [judged('cut-off'), { backMs: 50_000 }], 'cut-off'],
  ['an edge node, after its site was given up', [{ ...judged('lost'), isEdge: true }, { backMs: 50_000 }], undefined],
  ['its site has only just returned', [judged('cut-off'), { backMs: 30_000, isEdge: true }], 'cut-off'],
  ['its neighbour has missed a pulse', [judged('cut-off'), { silentMs: 25_000, isEdge: true }], 'cut-off'],
  ['heard again, but not Ready on main', [{ ...judged('cut-off'), silentMs: 0 }, {}], 'cut-off'],
  ['dead, and the reporter restarts', [judged('dead'), {}], 'dead'],
  ['dead, and then the line is cut', [judged('dead'), { ...old, ...judged('cut-off') }], 'cut-off'],
  ['Ready again', [{ verdict: 'dead' }, old], undefined],
])('%s', (_, facts, verdict) => {
  expect<unknown>(verdictFor(facts)).toBe(verdict)
})

test('without fast failover, a node keeps its grace period', () => {
  expect(verdictFor([silent, fresh], false)).toBeUndefined()
  expect(verdictFor([{ silentMs: 50_000 }, old], false)).toBe('dead')
})

const accuser: Facts = { isEdge: true, edgeReports: ['a'] }
const probed: Facts = { isEdge: true, hasFailedProbe: true, silentMs: 25_000 }

test.each<[string, Facts[], Verdict | undefined]>([
  ['confirmed by a probe', [probed, accuser], 'dead'],
  ['withdrawn', [probed, { isEdge: true }], undefined],
  ['the node has written since the probe', [{ ...probed, silentMs: 0 }, accuser], undefined],
  ['the node changes its uplink', [{ isEdge: true, silentMs: 49_000 }, accuser], undefined],
  ['about a full peer', [{ ...probed, isEdge: false }, accuser], undefined],
  ['about a full peer that is long silent', [{ silentMs: 600_000 }, accuser], undefined],
  [
    'from before a cut',
    [
      { isEdge: true, silentMs: 50_000 },
      { ...accuser, silentMs: 40_000 },
    ],
    'cut-off',
  ],
  [
    'just after a cut',
    [
      { ...judged('cut-off'), isEdge: true },
      { ...accuser, backMs: 30_000 },
    ],
    'cut-off',
  ],
  [
    'upheld after a cut',
    [
      { ...judged('cut-off'), isEdge: true },
      { ...accuser, backMs: 50_000 },
    ],
    'dead',
  ],
])("an edge node's report: %s", (_, facts, verdict) => {
  expect<unknown>(verdictFor(facts)).toBe(verdict)
})
