import { expect, test } from 'bun:test'
import { registrationBy, registrationOfLost } from './registration.ts'

const server = (generation: number, membersWithoutLog?: string[], hasLog = false) => ({
  id: 'a/1',
  membersWithoutLog,
  status: { site: 'shop', generation, fork: 0, hasLog, voters: [] },
})
const both = ['a/1', 'b/1']

test('a log begins once, and only when every server has reported that it has none', () => {
  expect(registrationBy(server(0), undefined)).toBeUndefined()
  expect(registrationBy({ ...server(0, both), id: 'b/1' }, undefined)).toBeUndefined()
  const first = registrationBy(server(0, both), undefined)
  expect(first).toEqual({ generation: 1, founder: 'a/1' })
  for (const later of [server(0, both), server(1, both), server(1, undefined, true)])
    expect(registrationBy(later, first)).toBeUndefined()
})

test('servers that have all lost their files begin a new generation', () => {
  expect(registrationBy(server(1, both), { generation: 1, founder: 'a/0' })).toEqual({ generation: 2, founder: 'a/1' })
})

test('a restored cluster learns of the log again, but a lost site does not register its old one', () => {
  const running = server(3, undefined, true)
  for (const restored of [undefined, { generation: 1, founder: 'b/1' }])
    expect(registrationBy(running, restored)?.generation).toBe(3)
  const lost = registrationOfLost({ generation: 3, founder: 'a/1' })
  expect([lost, registrationOfLost(lost), registrationBy(running, lost)]).toEqual([
    { generation: 4 },
    undefined,
    undefined,
  ])
})

test('a founder does not begin a log again that has had a takeover', () => {
  const { status, ...rest } = server(1, both)
  expect(
    registrationBy({ ...rest, status: { ...status, fork: 48 } }, { generation: 1, founder: 'a/1' })?.generation,
  ).toBe(2)
})
