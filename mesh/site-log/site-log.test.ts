import { expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { inFakeTime } from '../branch/test/fake-time.ts'
import { sleep } from '../branch/test/sleep.ts'
import { routerArbiter } from '../pair/arbiter.ts'
import { markOutdated } from './log-file.ts'
import { type ToyNode, ToySite } from './test/toy-site.ts'

function pair(title: string, scene: (site: ToySite, a: ToyNode, b: ToyNode) => Promise<void>) {
  test(title, () =>
    inFakeTime(1, async () => {
      const site = new ToySite(2)
      await site.found()
      await put(site.nodes[0]!, 'first')
      await scene(site, site.nodes[0]!, site.nodes[1]!)
    }),
  )
}

const put = ({ log }: ToyNode, value: unknown, key = 'key') =>
  log!.commit([{ key, value, version: log!.records.get(key)?.version ?? 0 }]).then(
    () => 'stored',
    ({ code }) => code,
  )
const read = ({ log }: ToyNode) =>
  log!.barrier().then(
    () => log!.records.get('key')?.value,
    ({ code }) => code,
  )

pair('either server continues when the other dies', async (site, a, b) => {
  for (const [dead, survivor] of [
    [a, b],
    [a, b],
    [b, a],
  ] as const) {
    await put(dead, `by ${dead.name}`)
    site.powerOff(dead)
    await sleep(6000)
    expect(await read(survivor)).toBe(`by ${dead.name}`)
    await site.start(dead)
    await site.settled()
  }
})

pair('a server that lost its vote with the arbiter notices that its leader is silent', async (site, a, b) => {
  site.setLine(false)
  await sleep(120_000)
  const [leader, follower] = a.log!.status.leader === a.name ? [a, b] : [b, a]
  expect(follower.log!.leaderSilenceMs).toBeLessThan(5000)
  site.powerOff(leader)
  await sleep(40_000)
  expect(await read(follower)).toBe('NoQuorum')
  expect(follower.log!.leaderSilenceMs).toBeGreaterThan(30_000)
})

pair('a server that has missed writes does not continue alone', async (site, a, b) => {
  site.powerOff(a)
  await sleep(15_000)
  expect(await put(b, 'second')).toBe('stored')
  site.powerOff(b)
  await site.start(a)
  await sleep(120_000)
  expect(await read(a)).toBe('NoQuorum')
  expect(a.log!.records.get('key')?.value).toBe('first')
  expect(a.log!.hasOnlyCopy).toBe(false)
  b.disk.files.clear()
  await site.start(b)
  expect([await read(a), a.log!.hasOnlyCopy, b.log!.hasOnlyCopy]).toEqual(['NoQuorum', true, false])
})

pair("without the witness the holder gets the vote, and a person's takeover overrules it", async (site, a, b) => {
  site.holder = 'b'
  site.setLine(false)
  await sleep(70_000)
  site.reaches = () => false
  expect([await put(a, 'by a'), await put(b, 'by b')]).toEqual(['NoQuorum', 'stored'])
  const { version } = b.log!.records.get('key')!
  await a.log!.takeOver()
  site.reaches = () => true
  await sleep(10_000)
  expect(await read(b)).toBe('first')
  expect(b.log!.records.get('key')!.version).toBeGreaterThan(version)
  expect(Buffer.from(b.disk.files.get('log.replaced')!).includes('by b')).toBe(true)
})

pair('a graceful stop needs no witness', async (site, a, b) => {
  site.setLine(false)
  for (const [stopped, other] of [
    [b, a],
    [a, b],
  ] as const) {
    await site.shutDown(stopped)
    expect(await put(other, other.name)).toBe('stored')
    await site.start(stopped)
    await sleep(10_000)
  }
})

pair("if the router lets both continue, the former leader's log wins", async (site, a, b) => {
  site.arbiter = { name: routerArbiter, silentForMs: 0, claim: async () => true }
  await sleep(15_000)
  const { leader } = a.log!.status
  site.reaches = () => false
  await sleep(15_000)
  expect([await put(a, 'a'), await put(b, 'b')]).toEqual(['stored', 'stored'])
  site.reaches = () => true
  await site.settled()
  expect([await read(a), await read(b)]).toEqual([leader, leader])
})

pair('a damaged or outdated file is replaced from the other server', async (site, a) => {
  for (const spoil of [() => a.disk.files.get('log')!.fill(0, 20, 24), () => markOutdated(a.disk.open())]) {
    site.powerOff(a)
    await spoil()
    await site.start(a)
    expect(a.log!.status.hasLog).toBe(false)
    await site.settled()
    expect(await read(a)).toBe('first')
  }
})

pair('a server with a full disk leaves the grant to its partner, and keeps reporting the error', async (site, a, b) => {
  site.setLine(false)
  a.disk.isFull = true
  await put(b, 'second')
  for (let count = 0; count < 200; count++) {
    await sleep(100)
    expect(a.log!.status.error).toContain('ENOSPC')
  }
  site.setLine(true)
  await sleep(10_000)
  expect(await put(b, 'third')).toBe('stored')
  a.disk.isFull = false
  await site.settled()
  expect(await read(a)).toBe('third')
})

pair('a later generation ends the log on all servers', async (_site, a, b) => {
  await a.log!.follow(2, undefined)
  await sleep(5000)
  expect(b.log!.membersWithoutLog).toEqual([b.log!.id, a.log!.id])
  expect(await read(b)).toBe('NoQuorum')
})

pair('the file stays small, and one kind of record cannot crowd out another', async (_site, a, b) => {
  for (let count = 0; count < 300; count++) await put(a, 'x'.repeat(5000))
  expect(b.disk.files.get('log')!.length).toBeLessThan(150_000)
  const large = 'x'.repeat(1_500_000)
  expect(await put(a, large, 'jobs/1')).toBe('stored')
  expect(await put(a, large, 'jobs/2')).toBe('TooLarge')
  expect(await put(a, large, 'volumes/1')).toBe('stored')
})

test('a file of format 1 opens with its records and its pairing', () =>
  inFakeTime(1, async () => {
    const site = new ToySite(2)
    const b = site.nodes[1]!
    b.disk.files.set('log', readFileSync(`${import.meta.dir}/test/format-1.bin`))
    await site.start(b)
    expect(b.log!.status).toMatchObject({ generation: 1, voters: ['a', 'b'], arbiter: 'witness' })
    await sleep(10_000)
    expect(await read(b)).toBe('first')
  }))
