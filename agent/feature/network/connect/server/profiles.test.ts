import { expect, test } from 'bun:test'
import { systemClock as clock } from '../../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../../mesh/store/test/memory.ts'
import { until } from '../../../../../test/lab/until.ts'
import { Profiles } from './profiles.ts'

test('a profile needs the DHT until it expires, unless only clients without a DHT have used it', async () => {
  const profiles = await Profiles.open(new MemoryStore({ clock }), 's1', silentLogger)
  const [key, expiresMs] = ['ab'.repeat(32), 60_000]
  const connect = async (lacksDht: boolean) => {
    await profiles.noteClient(key, lacksDht, 0)
    await until('the client is recorded', () => profiles.byKey.get(key)?.lacksDht === lacksDht)
  }
  expect(profiles.needDht(0)).toBe(false)
  await profiles.add(key, { id: '1', user: 'alice', expiresMs }, expiresMs)
  await until('it is added', () => profiles.byKey.has(key))
  expect([profiles.needDht(0), profiles.needDht(expiresMs)]).toEqual([true, false])
  await connect(true)
  expect(profiles.needDht(0)).toBe(false)
  await connect(false)
  await profiles.noteClient(key, true, 0)
  await profiles.add('cd'.repeat(32), { id: '2', user: 'bob', expiresMs: 0 }, 0)
  await until('all writes are seen', () => profiles.byKey.size === 2)
  expect(profiles.needDht(0)).toBe(true)
  await profiles.stop()
})
