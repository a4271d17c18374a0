import { expect, test } from 'bun:test'
import { parseCosts } from './costs.ts'
import { estimateSeconds, nextJob, queueOf } from './schedule.ts'

const costs = parseCosts('a\t1\t20\t1\nb\t1\t30\t1\nc\t1\t30\t1\nroot-1\t5\t70\t1\nroot-2\t5\t40\t1\nroot-2\t5\t50\t0')
const parts = [{ name: 'part', files: [...costs.keys(), 'new'], limitMinutes: 1 }]
const queue = queueOf(parts, (file) => file.startsWith('root'), costs, 2)

test('short files share a process, and the longest job is first', () => {
  expect(queue.jobs.map(({ files }) => files.join())).toEqual(['root-2', 'root-1', 'a,b', 'c,new'])
})

test('the last place goes to a job without root, if one is waiting', () => {
  const [first, ...waiting] = queue.jobs
  expect(nextJob(waiting, [first!], 3)).toBe(waiting[0]!)
  expect(nextJob(waiting, [first!], 2)).toBe(waiting[1]!)
  expect(nextJob(waiting.slice(0, 1), [first!], 2)).toBe(waiting[0]!)
})

test('the longest job, the places or the CPUs limit a run', () => {
  expect(estimateSeconds(queue, costs, 2)).toBe(90)
  expect(estimateSeconds({ ...queue, width: 2 }, costs, 2)).toBe(121)
  expect(estimateSeconds(queue, costs, 0.1)).toBeGreaterThanOrEqual(190)
})

test('a merge conflict in the records is reported', () => {
  expect(() => parseCosts('=======')).toThrow('expected a file and three numbers')
})
