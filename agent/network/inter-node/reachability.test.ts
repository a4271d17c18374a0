import { expect, test } from 'bun:test'
import { lastingMs, type PathObservation, Reachability } from './reachability.ts'

/** A neighbour, and 25 other sites with the nodes `a0` and `b0`, `a1` and `b1`, and so on. */
function setUp() {
  const reachability = new Reachability()
  const names = ['near', ...Array.from({ length: 25 }, (_, site) => [`a${site}`, `b${site}`]).flat()]
  const idle = { state: 'working', isUsed: false, isLinked: false, heardMs: -1 } as const
  const paths = names.map((name): PathObservation => ({ ...idle, name, site: name.slice(1), isNear: name === 'near' }))
  const step = (nowMs: number, changes: Record<string, Partial<PathObservation>> = {}) => {
    for (const path of paths) Object.assign(path, changes[path.name])
    return [...reachability.update(paths, nowMs)]
  }
  return {
    step,
    avoided: () => [...reachability.avoided.keys()],
    of: (name: string) => reachability.avoided.get(name)!,
  }
}

const unanswered = { state: 'silent', isUsed: true } as const

test('a node that pods do not use, or a neighbour, causes no probe and no suspicion', () => {
  const { step, avoided } = setUp()
  expect(step(0, { a0: { state: 'silent' }, near: unanswered })).toEqual([])
  expect(avoided()).toEqual(['near', 'a0'])
})

test('one unanswered node casts suspicion on all remote nodes, which two probes clear', () => {
  const { step, avoided } = setUp()
  expect(step(0, { a0: unanswered, b7: { isLinked: true } })).toEqual(['b7', 'b0'])
  expect(avoided()).toHaveLength(50)
  step(100, { b7: { heardMs: 100 } })
  expect(avoided()).toEqual(['a0', 'b0'])
  step(200, { b0: { heardMs: 200 } })
  expect(avoided()).toEqual(['a0'])
  expect(step(3600_000)).toEqual([])
})

test('probes back off during a cut, and a node that seems to be back is used only once it is heard', () => {
  const { step, avoided } = setUp()
  step(0, { a0: unanswered })
  const probes = Array.from({ length: 3600 }, (_, second) => step(second * 1000)).flat()
  expect(probes.length).toBeLessThan(40)
  expect(step(3600_000, { a0: { state: 'working' } })).not.toEqual([])
  expect(avoided()).toHaveLength(50)
  step(3600_100, { a0: { heardMs: 3600_100 } })
  expect(avoided()).toEqual([])
})

test('nodes that failed during the cut are tried again at the return', () => {
  const { step } = setUp()
  step(0, { a0: unanswered, a5: unanswered, a9: { state: 'silent' } })
  expect(step(1000, { a1: { heardMs: 1000 } })).toEqual(['a0', 'a5'])
})

test('a cut-off site prefers a neighbour that falls silent, and silence becomes lasting', () => {
  const { step, of } = setUp()
  step(0, { a0: unanswered })
  step(lastingMs, { near: unanswered })
  expect(of('near').rank).toBeLessThan(of('a1').rank)
  expect([of('near').isLasting, of('a0').isLasting]).toEqual([false, true])
})
