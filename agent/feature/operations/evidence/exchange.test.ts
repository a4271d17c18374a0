import { expect, test } from 'bun:test'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../../../test/lab/until.ts'
import { keepCall } from './peer-rpc.ts'
import { maxAgeMs } from './retention.ts'
import { EvidenceStore } from './store.ts'
import { crashOf, evidenceNodes } from './test/nodes.ts'

const query = { node: 's3', podUids: ['web'] }

test('a crash is sent once within the site, and is found while its node is down', async () => {
  await using t = await evidenceNodes()
  const crash = crashOf('web')
  await t.node('s3').report(crash)
  await t.node('s3').report(crash)
  expect(t.calls).toEqual(['s3 s2 evidence-keep'])
  t.network.cut('s3')
  expect(await t.node('s1').exchange.find(query)).toMatchObject({ evidence: [crash], unreachable: ['s3'] })
  t.network.cut('s2')
  expect(await t.node('s1').exchange.find(query)).toEqual({ evidence: [], unreachable: ['s3', 's2'] })
})

test.each(['away', 'starting', 'unwritable'])('another site holds it if the neighbour is %s', async (state) => {
  await using t = await evidenceNodes({ starting: state === 'starting' ? 's2' : '' })
  if (state === 'away') t.network.cut('s2')
  if (state === 'unwritable') for (const name of ['s2', 's3']) writeFileSync(join(t.directory, name), '')
  await t.node('s3').report(crashOf('web'))
  expect(t.keepers()).toContain('s1')
  expect((await t.node('s1').exchange.find(query)).unreachable).toEqual(state === 'away' ? ['s2'] : [])
})

test('a cut-off server sends nothing until its line is back', async () => {
  await using t = await evidenceNodes()
  t.network.cut('s1')
  await t.node('s1').report(crashOf('web'))
  expect(t.calls).toEqual([])
  t.network.heal('s1')
  await until('it is copied', () => t.node('s1').store.all[0]!.isCopied === true)
})

test('an edge node reports only about itself, in valid records and at a limited rate', async () => {
  await using t = await evidenceNodes()
  const crash = crashOf('web')
  const send = (more = {}) => keepCall.ask(t.node('s4').peers.tunnels, 's1', { ...crash, ...more }).catch(String)
  await send({ lines: ['é'.repeat(9000), '\x1b[2Jend\n'] })
  expect(t.keepers()).toEqual(['s2'])
  const { node, lines } = t.node('s2').store.all[0]!.evidence
  expect(node).toBe('s4')
  expect(lines).toEqual([`...${'é'.repeat(2042)}`, ' [2Jend '])
  expect(await send({ atMs: 1e20 })).toContain('atMs')
  for (let sent = 2; sent < 200; sent++) await send()
  expect(await send()).toContain('too much evidence')
})

test("an encrypted node's lines stay off an unencrypted disk; damaged and expired files are deleted", async () => {
  await using t = await evidenceNodes({ encrypted: 's3' })
  await t.node('s3').report(crashOf('web'))
  expect(t.node('s2').store.all[0]!.evidence.lines).toEqual(['bad row'])
  for (const [name, lines] of Object.entries({ s2: undefined, s3: ['bad row'] })) {
    const directory = join(t.directory, name)
    writeFileSync(join(directory, 'damaged.json'), '{')
    const restarted = new EvidenceStore(directory, false)
    await restarted.load()
    expect(restarted.all.map(({ evidence }) => evidence.lines)).toEqual([lines])
    expect(await restarted.expire(Date.now() + maxAgeMs)).toBeUndefined()
    expect(readdirSync(directory)).toEqual([])
  }
})

test('a crash loop is limited for each container, workload and namespace, and blocks no other tenant', async () => {
  await using t = await evidenceNodes()
  const loops = [
    () => crashOf('web'),
    (n: number) => crashOf(`job-${n}`, 'shop', 'web'),
    (n: number) => crashOf(`pod-${n}`),
    () => crashOf('db', 'other'),
  ]
  const sent: number[] = []
  for (const loop of loops) {
    for (let n = 0; n < 40; n++) await t.node('s3').report(loop(n))
    sent.push(t.calls.length)
  }
  expect(sent).toEqual([3, 10, 30, 33])
})
