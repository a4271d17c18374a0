/** The shop's line is cut, one of its servers loses power, somebody there changes a Deployment, and the line returns. */
import assert from 'node:assert/strict'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Server } from '../server.ts'
import { isServing, type Shop, webDeployment } from './shop.ts'

export interface SceneOptions {
  /** The power fails once the branch is open. By default it fails together with the line. */
  waitsForBranch?: boolean
  /** By default the victim stays off. */
  victimReturns?: 'during-cut' | 'after-merge'
  /** More checks, just before the line returns. */
  whileCut?(survivor: Server): Promise<void>
  /** Called after each step, with what a person would see. */
  report?(step: string, output: string): void
}

export interface SceneTimings {
  /** From the power failure until the replacements are ready. */
  failoverSeconds: number
  /** From the line's return until head office has the shop's change. */
  mergeSeconds: number
  /** From the line's return until the shop follows main, and head office sees all pods ready. */
  settledSeconds: number
}

/** Four of `web`, one on each server, and one of `till` in the shop. */
const podCount = 5
const secondsSince = (startMs: number) => Math.round((performance.now() - startMs) / 100) / 10
const isTill = ({ metadata }: Pod) => metadata!.labels!.app === 'till'
const containersOf = (pods: Pod[]) =>
  pods.map(({ metadata, status }) => `${metadata!.name} ${status?.containerStatuses?.[0]?.containerID}`).sort()

/** Plays the scene in a started shop. Throws if a step fails, or if any other pod is created, stopped or restarted. */
export async function playAutonomyScene(shop: Shop, options: SceneOptions = {}): Promise<SceneTimings> {
  const { office } = shop
  const victim = shop.servers[0]!
  const survivor = shop.servers.find((server) => server !== victim)!
  const show = async (step: string, server: Server) =>
    options.report?.(step, await shop.kubectl(server, 'get', 'pods', '-o', 'wide'))
  const isSpared = ({ spec }: Pod) => spec!.nodeName !== victim.name

  await shop.create(webDeployment('web', 4), webDeployment('till', 1, 'shop'), hours)
  const before = await settledPods(shop, survivor, 'the pods run')
  assert(!before.every(isSpared), 'the victim has no pod')
  await show('pods run at head office (n1, n2) and in the shop (n3, n4)', office)

  await shop.cutLine()
  if (options.waitsForBranch) for (const server of shop.servers) await shop.untilState(server, 'branch')
  const powerOffMs = performance.now()
  await shop.powerOff(victim)
  await settledPods(shop, survivor, 'the pods are replaced', isSpared)
  const failoverSeconds = secondsSince(powerOffMs)
  await show(
    `the shop's line was cut and ${victim.name} lost power; its pods ran on ${survivor.name} after ${failoverSeconds} s`,
    survivor,
  )

  await shop.kubectl(survivor, 'set', 'env', 'deployment/till', 'VERSION=2')
  await shop.kubectl(survivor, 'patch', 'configmap', 'hours', '-p', '{"data":{"closes":"22:00"}}')
  await shop.kubectl(office, 'patch', 'configmap', 'hours', '-p', '{"data":{"closes":"20:00"}}')
  const isCurrent = (pod: Pod) => !isTill(pod) || pod.spec!.containers[0]!.env![0]!.value === '2'
  await settledPods(shop, survivor, 'the change is rolled out', isCurrent)
  await show('kubectl --context site changed the Deployment till; both sides changed the ConfigMap hours', survivor)
  const bringBack = async (witness: Server) => {
    await shop.powerOn(victim)
    await shop.until('the victim has removed its old pods', async () => (await shop.pods(witness)).every(isSpared))
    await show(`${victim.name} is back`, witness)
  }
  if (options.victimReturns === 'during-cut') await bringBack(survivor)
  const during = containersOf(await settledPods(shop, survivor, 'the shop has settled'))
  for (const kept of containersOf(before.filter((pod) => isSpared(pod) && !isTill(pod))))
    assert(during.includes(kept), `${kept} was restarted during the cut`)
  await options.whileCut?.(survivor)
  const beforeReturn = containersOf(await settledPods(shop, survivor, 'the shop has settled'))

  const returnMs = performance.now()
  await shop.restoreLine()
  const version = ['get', 'deployment', 'till', '-o', 'jsonpath={.spec.template.spec.containers[0].env[0].value}']
  await shop.until('the change is merged', async () => (await shop.kubectl(office, ...version)) === '2')
  const mergeSeconds = secondsSince(returnMs)
  await shop.untilState(survivor, 'connected')
  await settledPods(shop, office, 'head office sees the pods', isSpared)
  const settledSeconds = secondsSince(returnMs)
  await show(`the line returned, and head office had the change after ${mergeSeconds} s`, office)
  await resolveConflict(shop, options)
  if (options.victimReturns === 'after-merge') await bringBack(office)
  assert.deepEqual(containersOf(await settledPods(shop, office, 'the cluster has settled')), beforeReturn)
  await assertNoSurplus(shop, [...containersOf(before), ...during])
  return { failoverSeconds, mergeSeconds, settledSeconds }
}

const hours = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'hours' }, data: { closes: '18:00' } }

/** Waits until exactly the wanted number of pods is active, and each is ready and as expected. */
async function settledPods(shop: Shop, server: Server, what: string, isExpected = (_: Pod) => true): Promise<Pod[]> {
  let active: Pod[] = []
  await shop.until(what, async () => {
    active = (await shop.pods(server)).filter(({ metadata }) => !metadata!.deletionTimestamp)
    return active.length === podCount && active.every((pod) => isServing(pod) && isExpected(pod))
  })
  return active
}

async function resolveConflict(shop: Shop, { report }: SceneOptions): Promise<void> {
  const { office } = shop
  const closes = () => shop.kubectl(office, 'get', 'configmap', 'hours', '-o', 'jsonpath={.data.closes}')
  const names = (await office.kubectl(['get', 'conflicts', '-o', 'jsonpath={.items[*].metadata.name}'])).split(' ')
  assert.equal(names.filter(Boolean).length, 1)
  assert.equal(await closes(), '20:00')
  report?.('skein conflicts', await office.ask('conflicts'))
  const resolved = await office.ask('resolve', names[0]!, '--keep', 'site')
  report?.(`skein resolve ${names[0]} --keep site`, resolved)
  assert.equal(await closes(), '22:00')
}

/** Main's Events also show pods that existed only for a moment. */
async function assertNoSurplus(shop: Shop, containers: string[]): Promise<void> {
  const query = ['--field-selector', 'reason=SuccessfulCreate', '-o', 'jsonpath={.items[*].message}']
  const messages = await shop.kubectl(shop.office, 'get', 'events', ...query)
  for (const [, name] of messages.matchAll(/Created pod: (\S+)/g))
    assert(
      containers.some((known) => known.startsWith(`${name} `)),
      `main created the surplus pod ${name}`,
    )
}
