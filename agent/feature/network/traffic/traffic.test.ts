import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LinkStatus } from '../../../../mesh/link/links.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import { linkedPeers } from '../../../framework/test/peers.ts'
import { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import { attribute } from './attribute.ts'
import { trafficWarnings } from './budget.ts'
import { agentPorts } from './host-facts.ts'
import { dateOf, isSaveDue, lastDays, readLedger, recorded, writeLedger } from './ledger.ts'
import { type DayUsage, emptyUsage, maxDays, totalOf } from './usage.ts'

const dayMs = 86_400_000
const control = (megabytes: number) => ({ ...emptyUsage(), control: { sentBytes: megabytes * 1e6, receivedBytes: 0 } })

test('other TCP traffic belongs to the transfer in progress, and restored counters are not counted again', () => {
  const before = { 'ip agent-sent': 100, 'ip tcp-received': 1000 }
  const after = { 'ip agent-sent': 150, 'ip tcp-received': 5000, 'ip6 tcp-received': 7 }
  expect(attribute(before, after, [], 'images')).toMatchObject({
    control: { sentBytes: 50 },
    images: { receivedBytes: 4007 },
  })
  expect(attribute(before, after, [], undefined).other.receivedBytes).toBe(4007)
  expect(totalOf(attribute(before, { ...after, 'ip agent-sent': 3 }, [], undefined))).toBe(0)
})

test('what a tunnel carries is moved out of control at both ends, and never exceeds what the kernel counted', async () => {
  const [s1, s2] = linkedPeers(2, 0).all
  const [serving, asking] = [new TrafficAttribution(), new TrafficAttribution()]
  const call = new PeerCall<object, string>('file', 5000)
  call.serve(serving.tunnels(s1!.tunnels, 'backups'), async () => 'x'.repeat(1e6 - 2))
  await call.ask(asking.tunnels(s2!.tunnels, 'backups'), 's1', {})
  expect(asking.takeCarried()).toMatchObject([{ peer: 's1', sentBytes: 2, receivedBytes: 1e6 }])
  expect(asking.takeCarried()).toEqual([])
  const carried = serving.takeCarried()
  const usage = attribute({}, { 'ip agent-sent': 3e6 }, carried, undefined)
  expect(usage.backups.sentBytes).toBeWithin(1e6, 1.1e6)
  expect(totalOf(usage)).toBe(3e6)
  expect(attribute({}, { 'ip agent-sent': 500 }, carried, undefined).backups.sentBytes).toBe(500)
})

test('the counters are read before the first and after the last of overlapping transfers, even if one fails', async () => {
  const attribution = new TrafficAttribution()
  const purposes: unknown[] = []
  attribution.beforePurposeChanges(async () => purposes.push(attribution.transferPurpose))
  const run = attribution.transfers('images')
  await expect(run(() => run(() => Promise.reject(new Error('no such image'))))).rejects.toThrow('no such image')
  expect([...purposes, attribution.transferPurpose]).toEqual([undefined, 'images', undefined])
})

test('the ledger keeps a month across a restart, and a damaged file gives an empty ledger', async () => {
  let days: DayUsage[] = []
  for (let half = 0; half < 80; half++) days = recorded(days, dateOf((half * dayMs) / 2), control(1))
  expect(days).toHaveLength(maxDays)
  const shown = lastDays(days, 41 * dayMs, 4).map((day) => [day.date, totalOf(day)])
  expect(shown).toEqual([
    ['1970-02-11', 0],
    ['1970-02-09', 2e6],
    ['1970-02-08', 2e6],
  ])
  const directory = mkdtempSync(join(tmpdir(), 'skein-traffic-'))
  const file = join(directory, 'traffic.json')
  try {
    await writeLedger(file, { days, counters: { 'ip agent-sent': 1 } })
    expect(await readLedger(file)).toEqual({ days, counters: { 'ip agent-sent': 1 } })
    await Bun.write(file, '{"days":[{"date":"1970-01-01"}],"counters":{}}')
    expect(await readLedger(file)).toEqual({ days: [], counters: {} })
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test("accepted WebSockets count as the agent's traffic, although their status names no port", async () => {
  const link = { peer: 'a', state: 'connected', way: 'websocket', via: '192.0.2.1' } as LinkStatus
  expect((await agentPorts([link], 6444)).tcpPorts).toEqual([6444])
})

test.each([
  ['little traffic', { a: 2000 }, 1, 600_000, false],
  ['much traffic', { a: 2000 }, 6, 600_000, true],
  ['a reboot', {}, 0, 0, true],
  ['three hours', { a: 2000 }, 1, 3 * 3600_000, true],
])('whether the ledger is saved after %s', (_, counters, megabytes, sinceSaveMs, isDue) => {
  const saved = { days: recorded([], dateOf(0), control(100)), counters: { a: 1000 } }
  const days = recorded(saved.days, dateOf(0), control(megabytes))
  expect(isSaveDue(saved, { days, counters }, sinceSaveMs)).toBe(isDue)
})

test.each([
  [[49], 50, []],
  [[51], 50, ['traffic-budget-exceeded']],
  [[900, 15, 15], undefined, []],
  [[900, 15, 2000, 15], undefined, ['control-traffic-high']],
  [[150, 15, 15, 15], undefined, []],
  [[900, 400, 400, 400], undefined, []],
])('control traffic of %j MB with a budget of %p MB warns of %j', (megabytes, budget, codes) => {
  const days = megabytes.map((amount) => ({ date: '', ...control(amount) }))
  expect(trafficWarnings(days, budget && budget * 1e6).map(({ code }) => code)).toEqual(codes)
})
