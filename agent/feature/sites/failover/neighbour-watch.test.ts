import { expect, test } from 'bun:test'
import { NeighbourWatch } from './neighbour-watch.ts'

/** One character a second. `w`: only the witness responds, `r`: the neighbour too, `-`: nobody, `z`: no round. */
function watched(script: string, uptimeMs = 3600_000): NeighbourWatch {
  const watch = new NeighbourWatch()
  for (const [second, step] of [...script].entries()) {
    const result = { name: 'b', hasResponded: step === 'r', hasWitness: step !== '-' }
    if (step !== 'z') watch.round([result], second * 1000, uptimeMs + second * 1000)
  }
  return watch
}

test.each([
  ['a dead host', 'wwwwwww', true],
  ['too early', 'wwwwww', false],
  ['a restarting agent on a lossy network', 'rwwwrwwwwrr', false],
  ['the own cable', '------------w', false],
  ['a rebooting switch', 'wwww----wwww', false],
  ['one lost response of the witness', 'www-wwww', true],
  ['a paused process', 'wwwwwwzzzzzw', false],
  ['the witness goes after the report', 'wwwwwww-----', true],
  ['the host returns', 'wwwwwwwr', false],
])('%s', (_, script, isSilent) => {
  expect(watched(script).silent).toEqual(isSilent ? ['b'] : [])
})

test('a link that is lost for 10 s is not reported, even if the probes begin after 2 s', () => {
  expect(watched('w'.repeat(9)).reported).toEqual([])
  expect(watched('w'.repeat(10)).reported).toEqual(['b'])
})

test("nobody is reported in the first two minutes after the host's boot", () => {
  expect(watched('w'.repeat(120), 0).silent).toEqual([])
  expect(watched('w'.repeat(127), 0).silent).toEqual(['b'])
})

test('a lasting lack of witnesses is noted until the link returns', () => {
  const watch = watched('-'.repeat(30))
  expect(watch.unwitnessed).toEqual(['b'])
  watch.linked('b')
  expect(watch.unwitnessed).toEqual([])
})

test.each([
  ['a dead host', 'w'.repeat(8), true],
  ['a host that dies long after its agent', `${'r'.repeat(60)}wwwwwww`, true],
  ['a host that still responds', 'r'.repeat(60), false],
  ['a cable that was pulled and is back', `${'-'.repeat(20)}wwwwwwww`, false],
  ['a cable that was out just long enough for a takeover', '-----rrwwwwwww', false],
  ['an early gap', 'r-------wwwwwww', false],
  ['a lost first response of the router', '-wwwwwww', true],
  ['a later gap', `${'r'.repeat(20)}--------wwwwwwww`, false],
  ['a router that has gone too', 'wwwwwwww--------', false],
])('the router as a tie-breaker: %s', (_, script, hasOutlived) => {
  expect(watched(script).hasOutlived('b', -4000, script.length * 1000)).toBe(hasOutlived)
})

test.each<[string, string, number | undefined]>([
  ['a hung agent', 'wrr', 0],
  ['a hung agent, then a power cut', 'rrrww-w', 4000],
  ["this node's cable is out", 'ww--------', undefined],
  ['that cable is back', 'ww--------ww', 2000],
  ['a pause after the report', 'wwwwwwwzzzzzzzzw', 16_000],
])('for how long a host has been quiet: %s', (_, script, quietMs) => {
  expect<unknown>(watched(script).quietMs('b', script.length * 1000)).toBe(quietMs)
})
