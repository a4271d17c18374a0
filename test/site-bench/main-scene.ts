import assert from 'node:assert/strict'
import { playAutonomyScene } from '../lab/sites/autonomy-scene.ts'
import type { SceneContext } from './scene.ts'
import { describeFailures, expose, type Failures, startRequests } from './service-requests.ts'

/** A cut, a dead server, a change and the return. No request in the shop may fail at the return. */
export async function playMainScene(context: SceneContext): Promise<string> {
  const { shop, print, rest } = context
  const urls = { web: await expose(shop, 'web'), till: await expose(shop, 'till') }
  using stack = new DisposableStack()
  const finishers = new Map<string, () => Promise<Failures[]>>()
  const { failoverSeconds, mergeSeconds } = await playAutonomyScene(shop, {
    report: print,
    async whileCut(survivor) {
      for (const [name, url] of Object.entries(urls))
        finishers.set(name, await startRequests(context, stack, [survivor], url))
    },
  })
  // Routing returns to main up to 15 s after the merge.
  await rest(20)
  let failed = 0
  for (const [name, finish] of finishers) {
    const [failures] = await finish()
    print(`Service ${name} at the return: ${describeFailures(failures!)}`)
    failed += failures!.failed
  }
  assert.equal(failed, 0, 'requests failed at the return')
  return `failover ${failoverSeconds} s, merged after ${mergeSeconds} s`
}
