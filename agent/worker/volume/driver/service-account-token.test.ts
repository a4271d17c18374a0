import { expect, test } from 'bun:test'
import { startLocalApi } from '../../../../api/local/local-api.ts'
import { namespaces, pods, serviceaccounts } from '../../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { serveTokens } from '../../../../test/fixtures/service-account-tokens.ts'
import { ServiceAccountTokens } from './service-account-token.ts'

test('a token is kept while it is good: not when it gets old, nor when time was set back', async () => {
  let nowMs = Date.parse('2026-06-01T00:00:00Z')
  const clock = { nowMs: () => nowMs, monotonicMs: () => performance.now() }
  const api = await startLocalApi({ store: new MemoryStore({ clock }), clock, log: silentLogger, peer: 'p' })
  serveTokens(api, clock)
  const client = api.client('system:masters')
  await client
    .resource(namespaces)
    .create({ metadata: { name: 'default' } })
    .catch(() => {})
  await client.resource(serviceaccounts, 'default').create({ metadata: { name: 'default' } })
  const containers = [{ name: 'main', image: 'i' }]
  const pod = await client.resource(pods, 'default').create({ metadata: { name: 'p' }, spec: { containers } })
  const tokens = new ServiceAccountTokens(client, clock)
  const get = () => tokens.get(pod, { path: 'token' })
  const first = await get()
  nowMs += 60_000
  expect(await get()).toBe(first)
  nowMs += 3600_000
  const second = await get()
  expect(second).not.toBe(first)
  nowMs -= 86_400_000
  expect(await get()).not.toBe(second)
  await api.stop()
})
