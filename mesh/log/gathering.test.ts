import { expect, test } from 'bun:test'
import { Gathering } from './gathering.ts'

const turn = () => new Promise(setImmediate)

/** Each proposal takes one turn of the event loop and one millisecond. */
function scene(isUrgent = () => false) {
  let [nowMs, waiting] = [0, 0]
  const batches: number[] = []
  const flush = () => {
    batches.push(waiting)
    waiting = 0
  }
  const gathering = new Gathering({ clock: { monotonicMs: () => nowMs }, flush, isUrgent })
  return async function burst(proposals: number) {
    for (let count = 0; count < proposals; count++) {
      waiting++
      gathering.proposed()
      nowMs++
      await turn()
    }
    await turn()
    return batches.splice(0)
  }
}

test('batches grow while proposals keep arriving, and shrink afterwards', async () => {
  const burst = scene()
  expect(await burst(120)).toEqual([5, 10, 20, 40, 40, 5])
  for (let count = 0; count < 2; count++) expect(await burst(1)).toEqual([1])
  expect(await burst(7)).toEqual([5, 2])
})

test('a waiting read ends the batch', async () => {
  expect(await scene(() => true)(3)).toEqual([1, 1, 1])
})
