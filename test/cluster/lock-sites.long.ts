/** Two encrypted servers in a shop, and an office behind another NAT router. Prints the measurements. */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { describeIf } from '../lab/conditional.ts'
import { countOnDisk, hasFscrypt, mountEncryptable, unmountUnlocked } from '../lab/encrypted-disk.ts'
import type { Host } from '../lab/host.ts'
import { LockedSite, markerManifest, markers, untilLines, untilStatus } from '../lab/locked-site.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(600_000)

const pods = ['first', 'second', 'third']

async function timed(what: string, work: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now()
  await work()
  console.log(`${what}: ${((performance.now() - startMs) / 1000).toFixed(1)} s`)
}

async function startUnlocked(server: Server): Promise<void> {
  await server.start()
  await until(
    `${server.name} is unlocked`,
    async () => (await server.status().catch(() => undefined))?.lock?.state === 'unlocked',
  )
}

describeIf(hasFscrypt, 'needs fscrypt')('an encrypted site', () => {
  let site: LockedSite
  let [office, a, b] = [] as unknown as [Server, Server, Server]
  let [secondPath, stickPath] = ['', '']
  let second: SmallDisk
  let stick: SmallDisk

  async function cutPower(): Promise<void> {
    await a.powerOff()
    await unmountUnlocked(secondPath)
    await second.remount()
  }

  async function moveA(from: Host, to: Host, network: number): Promise<void> {
    await from.output(['ip', 'link', 'set', 'host2', 'netns', to.name])
    await to.output(['ip', 'link', 'set', 'host2', 'master', 'lan', 'up'])
    await (await site.lab.segment()).readdress(a.host, network, 2)
  }

  beforeAll(async () => {
    site = await LockedSite.open('lock-sites')
    await site.lab.rendezvous('meet', 250, 49737)
    const flags = ['--dht', 'none', '--rendezvous', '51.10.0.250:49737']
    office = (await site.lab.siteServer('hq', 1, 'plain', { flags, images: [] })).server
    a = await site.server('a', 2, { flags }, 2500)
    b = await site.server('b', 3, { flags }, 2500)
    secondPath = join(a.directory, 'second')
    stickPath = join(a.directory, 'stick')
    second = await mountEncryptable(secondPath, 1500)
    stick = await SmallDisk.mount(stickPath, 8)
    await site.found(office)
    for (const server of [a, b]) await server.start(['--join', await office.token()])
    for (const server of [a, b]) await server.ready()
    await a.writeKubeconfig()
    const local = JSON.parse(await a.kubectl(['get', 'storageclass', 'local-path', '-o', 'json']))
    const storageClass = JSON.stringify({
      ...local,
      metadata: { name: 'second' },
      parameters: { nodePath: secondPath },
    })
    for (const stdin of [
      storageClass,
      markerManifest('first', 'a'),
      markerManifest('second', 'a', 'second'),
      markerManifest('third', 'a', 'copied').replace('1Gi', '64Mi'),
    ])
      await a.kubectl(['apply', '-f', '-'], { stdin })
    for (const pod of pods) await untilLines(a, pod, 1)
  })

  afterAll(async () => {
    await a?.powerOff()
    await unmountUnlocked(secondPath)
    for (const disk of [second, stick]) await disk?.detach()
    await site?.close()
  })

  test('no marker stays on either raw disk, although the power is cut during the conversion', async () => {
    const counts = async () => [
      ...(await countOnDisk(a.dataDirectory, markers)),
      ...(await countOnDisk(secondPath, markers)),
    ]
    console.log('markers before:', await counts())
    console.log(await b.host.output(['du', '-sm', b.dataDirectory]))
    await timed('skein lock enable', () => site.enable(b, 'neighbour'))
    const enabling = site.enable(a, 'neighbour', 'cluster', '--wipe')
    const isVerifying = async () =>
      (await a.status().catch(() => undefined))?.lock?.step?.includes('verifying') === true
    await Promise.race([enabling, until('the copy is being verified', isVerifying)])
    // The power cut kills the command too.
    enabling.catch(() => {})
    await cutPower()
    await startUnlocked(a)
    for (const pod of pods) expect(await untilLines(a, pod, 3)).toContain('stop')
    expect(await a.ask('lock', 'test')).not.toMatch(/fails|not encrypted/)
    await cutPower()
    expect(await counts()).toEqual([0, 0, 0, 0, 0, 0])
  })

  test('both servers unlock after losing power and uplink', async () => {
    await b.powerOff()
    await site.router.output(['ip', 'link', 'set', 'wan', 'down'])
    await timed('pods run', async () => {
      await timed('both unlocked', () => Promise.all([a, b].map(startUnlocked)))
      for (const pod of pods) await untilLines(a, pod, 4)
    })
    await site.router.output(['ip', 'link', 'set', 'wan', 'up'])
  })

  test('the office unlocks a server at its usual address', async () => {
    await b.powerOff()
    await cutPower()
    await timed('unlocked by the cluster', () => startUnlocked(a))
    await startUnlocked(b)
  })

  test('a server at another site stays locked until it is approved', async () => {
    await cutPower()
    await moveA(site.router, (await (await site.lab.segment()).network('den', 3, 'plain')).router, 3)
    await a.start()
    await untilStatus(office, 'skein lock approve a 51.10.0.3')
    await Bun.sleep(60_000)
    console.log(await untilStatus(a, 'needs an approval'))
    expect((await a.status())?.lock?.state).toBe('locked')
    await b.ask('lock', 'approve', 'a', '51.10.0.3')
    await a.ready()
  })

  test('a key file unlocks once its device is mounted', async () => {
    await a.ask('lock', 'add', 'file', '--key-file', join(stickPath, 'key'))
    for (const method of ['cluster', 'neighbour']) await a.ask('lock', 'remove', method)
    await cutPower()
    await stick.detach()
    await a.start()
    await untilStatus(a, 'mount the device')
    await a.host.output(['mount', '-o', 'loop', `${stickPath}.img`, stickPath])
    await a.ready()
  })

  test('the recovery key opens the second disk while the first stays locked', async () => {
    await cutPower()
    const { stdout } = await a.skein(['unlock', '--data-dir', secondPath], { stdin: site.recoveryKey })
    expect(stdout).toContain('is unlocked')
    expect(await a.host.output(['grep', '-r', 'volume-4711', secondPath])).toContain('pvc-')
  })
})
