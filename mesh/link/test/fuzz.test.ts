import { expect, setDefaultTimeout, test } from 'bun:test'
import { fuzzLink } from './fuzz.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

test('30 seeds of connections that come and go, and of ends that restart: nothing lost, doubled or out of order', () => {
  const failures: string[] = []
  let wayChanges = 0
  let idleCloses = 0
  for (let seed = 1; seed <= 30; seed++) {
    const result = fuzzLink(seed)
    wayChanges += result.wayChanges
    idleCloses += result.idleCloses
    if (result.failure !== undefined) failures.push(`SEED=${seed}: ${result.failure}`)
  }
  expect(failures).toEqual([])
  expect(wayChanges).toBeGreaterThan(1000)
  expect(idleCloses).toBeGreaterThan(20)
})
