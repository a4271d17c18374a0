import { expect, jest } from 'bun:test'
import { cut, reconnect, scene, united } from './test/scene.ts'
import { sleep, until } from './test/sleep.ts'

scene('a cut opens one branch after 15 s, and its writes are merged on the return', async (site, a, b, c) => {
  const idleTimers = jest.getTimerCount()
  site.setLine(false)
  await sleep(14_000)
  expect(a.calls).toEqual([])
  await united([a, b, c], 2000)
  expect(await c.write('w/1')).toBe(3)
  expect(await b.write('derived')).toBeUndefined()
  expect(b.branch!.status).toMatchObject({ phase: 'open', primary: a.key, unmergedRecords: 1 })
  await reconnect(site, 15_000)
  expect(site.log.map(({ key }) => key)).toEqual(['w/1'])
  for (const { calls } of site.nodes) expect(calls).toEqual(['opened', 'ending', 'closed'])
  await sleep(3000)
  expect(jest.getTimerCount()).toBe(idleTimers)
})

scene('an urgent hint opens the branch early when a cut and a death coincide', async (site, a, b, c) => {
  site.setLine(false)
  a.crash()
  c.branch!.suspect(true)
  await united([b, c], 8000)
})

scene('a short loss of the quorum opens nothing', async (site, a) => {
  site.setLine(false)
  a.branch!.suspect()
  await sleep(10_000)
  site.setLine(true)
  await sleep(60_000)
  expect(a.calls).toEqual([])
})

scene(
  'the only voter opens nothing while its probes time out',
  async (site, a, b, c) => {
    site.setLine(false)
    b.crash()
    c.crash()
    a.branch!.suspect(true)
    await sleep(60_000)
    expect(a.calls).toEqual([])
  },
  ({ main }) => ({ main: { ...main, isOnlyVoter: () => true } }),
)

scene(
  'a disabled site opens nothing',
  async (site, a) => {
    site.setLine(false)
    await sleep(60_000)
    expect(a.calls).toEqual([])
  },
  () => ({ isEnabled: () => false }),
)

scene('a node stays on main while a neighbour has a quorum', async (_site, a) => {
  a.setLine(false)
  await sleep(120_000)
  expect(a.calls).toEqual([])
})

scene('the next node takes over from a dead primary in one opening', async (site, a, b, c) => {
  await cut(site)
  await a.write('w/1')
  const old = c.opening!.store
  a.crash()
  expect(await c.write('w/2').catch(({ code }) => code)).toBe('Unknown')
  await united([b, c], 2500)
  await sleep(100)
  expect(c.calls).toEqual(['opened', 'ending', 'opened'])
  expect(await c.keys()).toEqual(['w/1'])
  expect(await old.get('w/1').catch(({ code }) => code)).toBe('Closed')
})

scene('a silent member is dropped, and joins the same opening later', async (site, a, b, c) => {
  await cut(site)
  c.crash()
  expect(await b.write('w/1')).toBe(2)
  await c.start()
  await united([a, b, c], 8000)
  expect(a.calls).toEqual(['opened'])
  expect(c.branch!.status.unmergedRecords).toBe(1)
})

scene('a node that has stalled recently may be silent for longer', async (site, a, _b, c) => {
  let stalledMs = 0
  c.crash()
  await c.start(({ clock }) => ({ clock: { ...clock, monotonicMs: () => clock.monotonicMs() + stalledMs } }))
  await cut(site)
  stalledMs = 4000
  await sleep(2000)
  site.network.reaches = (from) => from !== c.key
  await sleep(4000)
  expect(a.opening!.members).toHaveLength(3)
})

scene('the halves of a split site unite with the writes of both', async (site, a, b, c) => {
  await cut(site)
  site.network.reaches = (from, to) => (from === a.key) === (to === a.key)
  await Promise.all([united([a]), united([b, c])])
  await Promise.all([a.write('w/a'), c.write('w/c')])
  site.network.reaches = () => true
  await united([a, b, c], 5000)
  expect(await b.keys()).toEqual(['w/a', 'w/c'])
})

scene('the only copy of a write is merged when its disk returns, without an opening', async (site, a, b, c) => {
  await cut(site)
  site.network.reaches = (from, to) => ![from, to].includes(a.key)
  expect(await a.write('w/1')).toBe(1)
  a.crash()
  site.network.reaches = () => true
  await united([b, c])
  await reconnect(site)
  await a.start()
  expect(a.branch!.status.phase).not.toBe('main')
  await a.branch!.ready()
  expect(a.calls).toEqual(['closed'])
  expect(site.timesMerged('w/1')).toBe(1)
})

scene("a neighbour's newer base is used, and survives a power cut of the whole site", async (site, a, b, c) => {
  a.setLine(false)
  site.log.push({ key: 'newer' })
  await cut(site)
  for (const node of [a, b, c]) node.crash()
  await a.start(() => ({ isEnabled: () => false }))
  await a.branch!.ready()
  expect(await a.keys()).toEqual(['newer'])
})

scene('a node that joins with a newer main causes a new opening', async (site, a, b, c) => {
  c.crash()
  await cut(site)
  site.log.push({ key: 'newer' })
  c.setLine(true)
  await c.start()
  await cut(site)
  expect([await a.keys(), await b.keys()]).toEqual([['newer'], ['newer']])
})

scene('the branch reopens if the line drops during the merge, and waits longer next time', async (site, a, b, c) => {
  await cut(site)
  for (const key of ['w/1', 'w/2']) await b.write(key)
  site.mergeStepMs = 2000
  site.setLine(true)
  await until('half merged', () => site.log.length === 1)
  site.setLine(false)
  expect(await b.write('w/frozen').catch(({ code }) => code)).toBe('NoQuorum')
  await united([a, b, c], 13_000)
  expect(a.branch!.status).toMatchObject({ failedMerges: 1, lastError: expect.stringContaining('stopped responding') })
  site.setLine(true)
  await sleep(18_000)
  await b.write('w/3')
  await reconnect(site)
  expect(site.log.map(({ key }) => key)).toEqual(['w/1', 'w/2', 'w/3'])
})

scene(
  'a merge that keeps failing leaves the site with a branch most of the time',
  async (site, a, b) => {
    await cut(site)
    await a.write('w/1')
    site.setLine(true)
    let openSeconds = 0
    for (let second = 0; second < 900; second++) {
      await sleep(1000)
      if (b.branch!.status.phase === 'open') openSeconds++
    }
    expect(openSeconds).toBeGreaterThan(850)
    expect(a.calls.length).toBeLessThan(20)
  },
  ({ rules }) => ({ rules: { ...rules, merge: () => Promise.reject(new Error('refused')) } }),
)

scene('a member merges its copy if only the primary has no quorum', async (site, a, b) => {
  await cut(site)
  await a.write('w/1')
  b.setLine(true)
  await until('merged', () => site.timesMerged('w/1'), 150_000)
})

scene(
  'a primary with a full disk gives way, and does not disturb the others until it has space',
  async (site, a, b, c) => {
    await cut(site)
    a.disk.isFull = true
    expect(await a.write('w/1').catch(({ code }) => code)).toBe('Unknown')
    await united([b, c], 3000)
    await sleep(120_000)
    expect(b.calls).toEqual(['opened', 'ending', 'opened'])
    expect(a.branch!.status.lastError).toContain('no space')
    a.disk.isFull = false
    await united([a, b, c], 70_000)
  },
)

scene('a node that cannot switch to the branch leaves it to the others', async (site, a, b, c) => {
  a.crash()
  await a.start(() => ({ hooks: { opened: () => Promise.reject(new Error('port in use')), ending() {}, closed() {} } }))
  site.setLine(false)
  await united([b, c])
  expect(a.branch!.status.lastError).toContain('port in use')
})

scene('a node that has left the site is dropped', async (site, a, b) => {
  await cut(site)
  site.nodes.pop()
  await united([a, b], 2000)
})
