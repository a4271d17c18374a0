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
