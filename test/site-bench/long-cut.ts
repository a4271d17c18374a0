import assert from 'node:assert/strict'
import { measureAgents } from '../lab/sites/agent-use.ts'
import { webDeployment } from '../lab/sites/shop.ts'
import {
  containerFingerprint,
  openBranch,
  type SceneContext,
  secondsSince,
  untilConnected,
  untilServing,
} from './scene.ts'
import { countFailures, describeFailures, expose } from './service-requests.ts'

const reportSeconds = 300

/** Cuts the line while nothing else happens. No container may start or stop. */
export async function playLongCut(context: SceneContext, cutSeconds: number): Promise<string> {
  const { shop, print, rest } = context
  const { servers } = shop.cluster
  await shop.create(webDeployment('web', 4))
  const url = await expose(shop, 'web')
  await untilServing(shop, shop.office, 4)
  const before = await containerFingerprint(servers)
  const withRequests = async (when: string, action: () => Promise<void>) => {
    const clients = [...shop.servers, shop.office]
    const failures = await countFailures(context, clients, url, action)
    for (const [at, { name }] of clients.entries()) print(`${when}, from ${name}: ${describeFailures(failures[at]!)}`)
    return failures.slice(0, shop.servers.length)
  }

  let cutMs = 0
  const atCut = await withRequests('at the cut', async () => {
    cutMs = Date.now()
    await openBranch(shop)
    print(`the branch is open after ${secondsSince(cutMs)} s`)
    await rest(30)
  })
  while (secondsSince(cutMs) < cutSeconds) {
    const finish = measureAgents(servers)
    await rest(Math.min(reportSeconds, cutSeconds - secondsSince(cutMs)))
    const uses = [...finish()].map(
      ([{ name }, use]) =>
        `${name} ${use.cpuPercent.toFixed(1)} % CPU, ${Math.round(use.rssMb)} MB (${Math.round(use.anonymousMb)} anonymous)`,
    )
    print(uses.join('; '))
    assert.deepEqual(await containerFingerprint(servers), before, 'a container started or stopped during the cut')
  }

  const atReturn = await withRequests('at the return', async () => {
    const returnMs = Date.now()
    await shop.restoreLine()
    await untilConnected(shop)
    await untilServing(shop, shop.office, 4)
    print(`the shop follows main after ${secondsSince(returnMs)} s`)
    await rest(45)
  })
  assert.deepEqual(await containerFingerprint(servers), before, 'a container started or stopped after the return')
  print('no container started or stopped')
  assert(
    atReturn.every(({ failed }) => failed === 0),
    'requests failed in the shop at the return',
  )
  return `requests fail for ${Math.max(...atCut.map(({ lastSeconds }) => lastSeconds))} s`
}
