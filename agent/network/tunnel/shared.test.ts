import { expect, test } from 'bun:test'
import { candidateOffset, candidateWords, clockWord, isAlive, memoryBytes, sinceWord, words } from './shared.ts'

const dayMs = 24 * 3_600_000

/** A path whose last answer came at this time. */
function memoryWith(answeredMs: number): Int32Array {
  const memory = new Int32Array(memoryBytes / 4)
  memory[words.pingIntervalMs] = 1000
  memory[candidateOffset(0, 0) + candidateWords.pongs] = 1
  memory[candidateOffset(0, 0) + candidateWords.lastPong] = clockWord(answeredMs)
  return memory
}

test.each([0, 5e6, 1.8e12])('a path that is dead stays dead for years, with a clock at %p', (answeredMs) => {
  const memory = memoryWith(answeredMs)
  const isAliveAfter = (ms: number) => isAlive(memory, 0, 0, answeredMs + ms)
  expect([0, 1000, 3900].every(isAliveAfter)).toBe(true)
  const days = Array.from({ length: 8 * 365 }, (_, day) => day + 1)
  const dead = [4200, 2 ** 31, 2 ** 31 + 60_000, 2 ** 32 - 500, 2 ** 32 + 500, ...days.map((day) => day * dayMs)]
  expect(dead.filter(isAliveAfter)).toEqual([])
})

test('an answer that came just after the time was taken is no old one', () => {
  expect(sinceWord(clockWord(100_200), 100_000)).toBe(0)
})
