/** Encrypted edge nodes whose router blocks UDP, and a public full peer. */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describeIf } from '../lab/conditional.ts'
import { countOnDisk, hasFscrypt } from '../lab/encrypted-disk.ts'
import { LockedSite, markerManifest, markers, untilLines } from '../lab/locked-site.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(600_000)

describeIf(hasFscrypt, 'needs fscrypt')('encrypted edge nodes', () => {
  let site: LockedSite
  let [office, a, b, peer] = [] as unknown as [Server, Server, Server, Server]

  beforeAll(async () => {
    site = await LockedSite.open('lock-edge')
    await (await site.lab.segment()).blockUdp(site.router)
    // Otherwise the rule would also apply inside the local network.
    await site.router.run(['sysctl', '-qw', 'net.bridge.bridge-nf-call-iptables=0'])
    office = await site.lab.publicServer('hq', 1, { flags: ['--dht', 'none'], images: [] })
    a = await site.server('a', 2)
    b = await site.server('b', 3)
    peer = await site.server('c', 4)
    await site.found(office)
    for (const server of [a, b]) await server.start(['--join', await office.token('--edge')])
    for (const server of [a, b]) await server.ready()
    await site.enable(a, 'neighbour', 'cluster')
    await site.enable(b, 'neighbour')
    await office.kubectl(['apply', '-f', '-'], { stdin: markerManifest('records', 'a') })
    await untilLines(office, 'records', 1)
  })

  afterAll(() => site?.close())

  test('the full peer unlocks an edge node over WebSocket', async () => {
    expect(await office.kubectl(['get', 'node', 'a', '-o', 'yaml'])).toContain('"source":"hq"')
    for (const server of [a, b]) await server.powerOff()
    expect(await countOnDisk(a.dataDirectory, markers)).toEqual([0, 0, 0])
    await a.start()
    await untilLines(office, 'records', 2)
  })

  test('two edge nodes unlock each other without the uplink', async () => {
    await a.powerOff()
    await site.router.output(['ip', 'link', 'set', 'wan', 'down'])
    for (const server of [a, b]) await server.start()
    for (const server of [a, b]) await server.ready()
    await site.router.output(['ip', 'link', 'set', 'wan', 'up'])
    await untilLines(office, 'records', 3)
  })

  test('a new neighbour gets a share, and all nodes follow a new recovery key, also one that was off', async () => {
    await peer.start(['--join', await office.token()])
    await peer.ready()
    await site.enable(peer, 'manual')
    await until('c holds a share', async () => (await a.ask('lock')).includes('neighbour (c)'))
    await b.powerOff()
    const file = join(office.directory, 'new-recovery-key')
    await office.ask('keys', 'rotate', '--recovery-key-file', file)
    await b.start()
    for (const server of [peer, a, b]) {
      const opens = async (key: string) => (await site.withKey(server, ['unlock'], key)).exitCode === 0
      await until(`the new key opens ${server.name}`, () => opens(readFileSync(file, 'utf8')))
      expect(await opens(site.recoveryKey)).toBe(false)
    }
  })
})
