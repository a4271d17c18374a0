import { expect, test } from 'bun:test'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { startTestServer } from '../../../../../test/kubectl/test-server.ts'
import { SingleUse } from './secrets.ts'
import { Sessions } from './sessions.ts'

test("a flood of challenges does not push out another address's", () => {
  const challenges = new SingleUse<true>(systemClock, 60_000)
  const honest = challenges.issue(true, '192.0.2.1')
  const flood = Array.from({ length: 3000 }, (_, n) => challenges.issue(true, `198.51.100.${n % 8}`))
  expect(challenges.take(honest)).toBe(true)
  expect(challenges.take(flood[0]!)).toBeUndefined()
})

test("a namespace's service accounts cannot take all sessions", async () => {
  const accounts = ['shop:a', 'shop:b', ...Array.from({ length: 1100 }, (_, n) => `lab:a${n}`)]
  const userOf = (name: string) => ({ name: `system:serviceaccount:${name}`, groups: ['system:authenticated'] })
  const t = await startTestServer({ tokens: new Map(accounts.map((name) => [name, userOf(name)])) })
  const sessions = new Sessions(t.server.gateway, systemClock, () => [t.authority.certificatePem])
  const before = await sessions.signIn({ token: 'shop:a' }, '')
  for (const token of accounts.slice(2)) await sessions.signIn({ token }, '')
  const after = await sessions.signIn({ token: 'shop:b' }, '')
  for (const secret of [before, after]) expect((await sessions.find(secret, '')).session.user.name).toContain('shop')
  await t.stop()
})
