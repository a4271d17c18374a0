import { afterAll, beforeAll, expect, test } from 'bun:test'
import { SiteSwitch } from '../../api/client/site-switch.ts'
import { closeMemoryApi, openMemoryApi } from '../../api/local/test/memory-api.ts'
import { pods } from '../../api/schema/generated/resources.ts'
import { until } from '../../test/lab/until.ts'
import { testInNamespace } from './test/namespace.ts'
import { TestNode } from './test/node.ts'
import { forever, isReady, shell, statusOf } from './test/pod.ts'

const images = ['busybox']

testInNamespace(
  'a worker that switches to a branch',
  import.meta.path,
  { fetch: () => TestNode.images({ images }) },
  () => {
    const siteSwitch: SiteSwitch = new SiteSwitch((user) => node.api.client(user))
    const node = new TestNode({ images, siteSwitch })
    beforeAll(() => node.start(), 120_000)
    afterAll(() => node.destroy(), 120_000)

    test('a pod that the other store lacks is stopped only after a quorum confirms it', async () => {
      await node.createPod('of-main', { containers: [shell(forever)] })
      const before = await node.podWhen('of-main', isReady)
      const branch = await openMemoryApi()
      const branchPods = branch.client.resource(pods, 'default')
      // No registry has this image.
      const containers = [shell(forever, { imagePullPolicy: 'Always' })]
      await branchPods.create({ metadata: { name: 'of-branch' }, spec: { nodeName: 'worker-1', containers } })
      siteSwitch.follow(branch.api.client)
      await until('the pod of the branch runs', async () => isReady(await branchPods.get('of-branch')) === true)
      expect(await node.inside(before, 'echo alive')).toBe('alive')
      siteSwitch.follow(undefined)
      await until('the pod that main lacks is removed', () => node.worker.status().pods === 1)
      expect(await node.inside(before, 'echo alive')).toBe('alive')
      expect(statusOf(await node.podWhen('of-main', isReady))?.containerID).toBe(statusOf(before)!.containerID!)
      await closeMemoryApi(branch)
    }, 200_000)
  },
)
