import { expect, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { pods, serviceaccounts } from '../../../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { serveTokens } from '../../../../../test/fixtures/service-account-tokens.ts'
import { uidOf } from '../../../../control/object/meta.ts'
import { takeStoreStep } from './store-steps.ts'

test("a branch's pod has a valid token beside main's pod of that name, and replaces it visibly", async () => {
  const [main, branch] = [await openMemoryApi(), await openMemoryApi()]
  const [name, namespace] = ['db-0', 'default']
  const pod = { metadata: { name, namespace }, spec: { containers: [{ name: 'main', image: 'db' }] } }
  const [before, after] = [await main.client.resource(pods).create(pod), await branch.client.resource(pods).create(pod)]
  const uid = uidOf(await main.client.resource(serviceaccounts).create({ metadata: { name, namespace } }))
  let branchView: ClusterView | undefined
  const tokens = serveTokens(main.api, systemClock, () => branchView)
  const bound = { kind: 'Pod', name, uid: uidOf(after) } as const
  const token = await tokens.issue({ namespace, name, uid, audiences: [], expirationSeconds: 600, bound })
  await expect(tokens.authenticate(token)).rejects.toMatchObject({ code: 401 })
  branchView = branch.api.registry.view()
  expect(await tokens.authenticate(token)).toMatchObject({ uid })

  await takeStoreStep(main.api, { id: 'adopt', type: 'write', writes: [{ ref: pods, before, after }] })
  const events: string[] = []
  for await (const event of main.client.resource(pods).watch({ resourceVersion: before.metadata!.resourceVersion })) {
    if (event.type !== 'BOOKMARK') events.push(`${event.type} ${uidOf(event.object)}`)
    if (events.at(-1)?.endsWith(uidOf(after))) break
  }
  expect(events).toEqual([`DELETED ${uidOf(before)}`, `ADDED ${uidOf(after)}`])
  await Promise.all([main, branch].map(closeMemoryApi))
})
