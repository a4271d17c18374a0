import { expect, test } from 'bun:test'
import { FairSemaphore } from './fair-semaphore.ts'
import { FairSlots } from './fair-slots.ts'

test('when all slots are taken, a newcomer gets one from the owner with the most', () => {
  const slots = new FairSlots<string>(5, 3, (item) => item.endsWith('idle'))
  const evicted: string[] = []
  const take = (item: string) => {
    const hasRoom = slots.makeRoom(item[0]!, (other) => evicted.push(other))
    if (hasRoom) slots.add(item[0]!, item)
    return hasRoom
  }
  expect(['a1', 'a2 idle', 'a3', 'a4', 'a5'].map(take)).toEqual([true, true, true, true, false])
  expect(['b1', 'b2', 'b3', 'c1', 'c2'].map(take)).toEqual([true, true, false, true, false])
  expect(evicted).toEqual(['a2 idle', 'a1'])
  expect([...slots.items()]).toEqual(['a3', 'a4', 'b1', 'b2', 'c1'])
})

test("one owner's queue does not stand before another owner", async () => {
  const semaphore = new FairSemaphore(2, 1)
  const { promise, resolve } = Promise.withResolvers<void>()
  const blocked = Array.from({ length: 10 }, () => semaphore.run('a', () => promise))
  expect(await semaphore.run('b', async () => 'served')).toBe('served')
  expect(semaphore.tasksOf('a')).toBe(10)
  resolve()
  await Promise.all(blocked)
  expect(semaphore.tasksOf('a')).toBe(0)
})
