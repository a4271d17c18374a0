import { expect, test } from 'bun:test'
import { Semaphore } from './semaphore.ts'

/** Enters, and says so in the list. */
function enter(
  semaphore: Semaphore,
  entered: string[],
  name: string,
  size: number,
  signal?: AbortSignal,
): Promise<void> {
  const turn = semaphore.acquire(size, signal)
  if (turn === undefined) entered.push(name)
  return Promise.resolve(turn?.then(() => void entered.push(name)))
}

test('who finds no room waits, and nobody overtakes', async () => {
  const [semaphore, entered] = [new Semaphore(10), [] as string[]]
  const all = [enter(semaphore, entered, 'a', 8), enter(semaphore, entered, 'b', 5), enter(semaphore, entered, 'c', 1)]
  expect(entered).toEqual(['a'])
  semaphore.release(8)
  await Promise.all(all)
  expect(entered).toEqual(['a', 'b', 'c'])
})

test('what is larger than all the room enters alone', async () => {
  const [semaphore, entered] = [new Semaphore(10), [] as string[]]
  const all = [
    enter(semaphore, entered, 'a', 1),
    enter(semaphore, entered, 'large', 50),
    enter(semaphore, entered, 'b', 1),
  ]
  semaphore.release(1)
  await all[1]
  expect(entered).toEqual(['a', 'large'])
  semaphore.release(50)
  await all[2]
  expect(entered).toEqual(['a', 'large', 'b'])
})

test('who gives up waiting holds nobody up', async () => {
  const [semaphore, entered] = [new Semaphore(10), [] as string[]]
  const end = new AbortController()
  const all = [
    enter(semaphore, entered, 'a', 9),
    enter(semaphore, entered, 'gone', 9, end.signal).catch((error: Error) => entered.push(error.message)),
    enter(semaphore, entered, 'b', 1),
  ]
  end.abort(new Error('enough'))
  await Promise.all(all)
  expect(entered.toSorted()).toEqual(['a', 'b', 'enough'])
})

test('a task that fails makes room for the next', async () => {
  const semaphore = new Semaphore(1)
  const failed = semaphore.run(() => Promise.reject(new Error('broken'))).catch((error: Error) => error.message)
  expect(await Promise.all([failed, semaphore.run(async () => 'done')])).toEqual(['broken', 'done'])
})
