import { expect, test } from 'bun:test'
import { TimeSlicer } from './time-slicer.ts'

/** What was done by whom, turn after turn. */
class Thread {
  readonly turns = new TimeSlicer()
  readonly done: string[] = []

  ask(name: string, costUs = 100, { weight = 1, goesOn = false } = {}): void {
    const go = () => this.done.push(name)
    if (this.turns.take({ name, weight }, costUs, goesOn, go)) go()
  }

  /** What is done until the event loop comes round again. */
  next(): string {
    const before = this.done.length
    this.turns.next()
    return this.done.slice(before).join('')
  }
}

test('as long as there is time nobody waits; then a turn of the loop is a millisecond', () => {
  const thread = new Thread()
  for (let n = 0; n < 25; n++) thread.ask('a')
  expect(thread.done).toHaveLength(10)
  expect(thread.next()).toBe('aaaaaaaaaa')
  expect(thread.next()).toBe('aaaaa')
  expect(thread.turns.isIdle).toBe(true)
})

test('however much one asks for, the others get as much', () => {
  const thread = new Thread()
  for (let n = 0; n < 500; n++) thread.ask('a')
  for (let n = 0; n < 3; n++) thread.ask('b')
  thread.ask('c', 400)
  expect(thread.next()).toBe('abcabab')
  expect(thread.next()).toBe('a'.repeat(10))
})

test('weights are shares', () => {
  const thread = new Thread()
  for (let n = 0; n < 100; n++)
    for (const [name, weight] of [
      ['a', 3],
      ['b', 1],
    ] as const)
      thread.ask(name, 50, { weight })
  thread.next()
  thread.next()
  const later = thread.next() + thread.next()
  expect(later.replaceAll('b', '')).toHaveLength(30)
})

test('after long work come rounds of the loop with short work alone', () => {
  const thread = new Thread()
  const long = () => thread.turns.take({ name: 'l', weight: 1, isLong: true }, 1000, true, () => thread.done.push('L'))
  for (let n = 0; n < 4; n++) long()
  const rounds = Array.from({ length: 9 }, () => {
    thread.ask('s')
    return thread.next()
  })
  expect(rounds.map((done) => done.includes('L'))).toEqual([true, false, false, false, true, false, false, false, true])
  thread.next()
  expect(thread.done.filter((one) => one === 's')).toHaveLength(9)
})

test('what is begun is ended before the same claimant begins more', () => {
  const thread = new Thread()
  thread.ask('-', 1000)
  for (const name of ['a', 'a', 'a']) thread.ask(name, 1000)
  thread.turns.take({ name: 'a', weight: 1 }, 1000, true, () => thread.done.push('the rest of it'))
  expect(thread.next()).toBe('the rest of it')
})
