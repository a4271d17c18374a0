import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import '../lab/needs-root.ts'
import { afterEach, expect, test } from 'bun:test'
import type { Server } from '../lab/server.ts'
import { playAutonomyScene, type SceneOptions } from '../lab/sites/autonomy-scene.ts'
import { isServing, Shop } from '../lab/sites/shop.ts'

let shop: Shop
afterEach(() => shop?.close(), 120_000)

/** The server starts the pods of the branch again, and none that only main still has. */
async function reboot(server: Server): Promise<void> {
  const ownPods = async () => (await shop.pods(server)).filter(({ spec }) => spec!.nodeName === server.name)
  const ownUids = async () => (await ownPods()).map(({ metadata }) => metadata!.uid!).sort()
  await shop.until('the old pods are gone', async () => (await ownPods()).every(isServing))
  const before = await ownUids()
  await shop.powerOff(server)
  expect(await server.uninstall('--data').catch(String)).toContain('--discard-unmerged')
  await shop.powerOn(server)
  await shop.until('the pods run again', async () =>
    (await ownPods()).every((pod) => isServing(pod) && pod.status!.containerStatuses![0]!.restartCount > 0),
  )
  expect(await ownUids()).toEqual(before)
  expect(readdirSync(join(server.dataDirectory, 'worker/pods')).sort()).toEqual(before)
}

/** The victim joins the branch before it starts any pod, and is a full member. */
async function useVictim(survivor: Server): Promise<void> {
  const victim = shop.servers.find((server) => server !== survivor)!
  const log = await Bun.file(join(victim.directory, 'agent.log')).text()
  expect(log.slice(log.indexOf('branch is open'))).toContain('containerd started')
  const create = ['--context', 'site', '-n', 'retail', 'create', 'configmap', 'twice']
  expect((await victim.host.run(['kubectl', '--kubeconfig', victim.kubeconfig, ...create])).stderr).toContain('2 disks')
  expect(await shop.kubectl(victim, 'logs', 'deployment/till')).toBe('2\n')
  expect(await shop.kubectl(victim, 'exec', 'deployment/till', '--', 'cat', '/settings/currency')).toBe('EUR')
}

test.each<[string, SceneOptions]>([
  [
    'a server dies on the branch, the survivor reboots, and the first returns after the merge',
    { waitsForBranch: true, whileCut: reboot, victimReturns: 'after-merge' },
  ],
  ['a server dies, and returns during the cut', { victimReturns: 'during-cut', whileCut: useVictim }],
])(
  '%s',
  async (_, options) => {
    shop = await Shop.open('autonomy')
    try {
      await shop.start()
      console.log(await playAutonomyScene(shop, options))
    } catch (error) {
      console.error(await shop.describe())
      throw error
    }
  },
  600_000,
)
