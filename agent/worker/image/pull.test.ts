import { afterAll, beforeAll, expect, test } from 'bun:test'
import { autonomyLabel, siteLabel } from '../../../api/object/site.ts'
import { events, namespaces, nodes, pods, secrets } from '../../../api/schema/generated/resources.ts'
import { makeImages } from '../../../test/fixtures/images/make.ts'
import { credentials, fetchRegistry, pullSecret, TestRegistry } from '../../../test/fixtures/registry/registry.ts'
import { testOnNode } from '../test/namespace.ts'
import { inPhase, shell, statusOf } from '../test/pod.ts'

testOnNode(
  "images pulled from Debian's docker-registry",
  import.meta.path,
  { fetch: () => fetchRegistry(), diskMb: 1000 },
  (node) => {
    let registry: TestRegistry
    let image: string
    beforeAll(async () => {
      registry = await TestRegistry.start(5087)
      image = (await registry.push(makeImages(['busybox'])[0]!))[0]!
      await node.client.resource(secrets, 'default').create(pullSecret('pull', '127.0.0.1:5087'))
    })
    afterAll(async () => {
      await registry.remove()
    })

    const run = (name: string, rest: object, secret = true) =>
      node.createPod(name, {
        restartPolicy: 'Never',
        imagePullSecrets: secret ? [{ name: 'pull' }] : [],
        containers: [shell('echo ran', { image, imagePullPolicy: 'Always', ...rest })],
      })
    const waits = (reason: string) => (pod: Parameters<typeof statusOf>[0]) =>
      statusOf(pod)?.state?.waiting?.reason === reason

    test("a neighbour's private image is prefetched, and runs only with its pull secret", async () => {
      const { client } = node
      const label = (labels: object) => [{ metadata: { labels } }, { type: 'merge' }] as const
      const labels = { [siteLabel]: 'shop' }
      const own = (await client.resource(nodes).list()).items[0]!.metadata!.name!
      await client.resource(nodes).patch(own, ...label(labels))
      await client.resource(nodes).create({ metadata: { name: 'next-door', labels } })
      await client.resource(namespaces).patch('default', ...label({ [autonomyLabel]: 'site' }))
      const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'till', uid: 'till', controller: true }
      await client.resource(pods, 'default').create({
        metadata: { name: 'till', labels: { 'pod-template-hash': 'a' }, ownerReferences: [owner] },
        spec: { nodeName: 'next-door', imagePullSecrets: [{ name: 'pull' }], containers: [shell('true', { image })] },
      })
      await client
        .resource(pods, 'default')
        .patch('till', { status: { phase: 'Running' } }, { type: 'merge' }, 'status')
      const listed = async () => (await client.resource(nodes).get(own)).status?.images?.flatMap(({ names }) => names)
      while (!(await listed())?.includes(image)) await Bun.sleep(50)
      await run('stranger', { imagePullPolicy: 'Never' }, false)
      await node.podWhen('stranger', waits('ErrImageNeverPull'))
      await run('moved', { imagePullPolicy: 'Never' })
      await node.podWhen('moved', inPhase('Succeeded'))
    })

    test('with its pull secret, and not without', async () => {
      await run('denied', {}, false)
      const denied = await node.podWhen('denied', waits('ErrImagePull'))
      expect(statusOf(denied)!.state!.waiting!.message).toContain('no basic auth credentials')
      await run('granted', {})
      const granted = await node.podWhen('granted', inPhase('Succeeded'))
      expect(await node.logs(granted, 'main')).toBe('ran\n')
      expect(statusOf(granted)!.imageID).toContain('sha256:')
      const { items } = await node.client.resource(events, 'default').list()
      const messages = items
        .filter(({ involvedObject }) => involvedObject.name === 'granted')
        .map(({ message }) => message)
      expect(messages.some((message) => message?.startsWith(`Successfully pulled image "${image}" in `))).toBe(true)
    })

    test("with the node's credentials, a pod needs no pull secret", async () => {
      const file = Bun.file(`${node.directory}/worker/kubelet/config.json`)
      await file.write(JSON.stringify({ auths: { '127.0.0.1:5087': credentials } }))
      await run('node-wide', {}, false)
      await node.podWhen('node-wide', inPhase('Succeeded'))
      await file.delete()
    })

    test('an image that is not there, and a digest that is not its', async () => {
      await run('absent', { image: '127.0.0.1:5087/absent:1' })
      expect(statusOf(await node.podWhen('absent', waits('ErrImagePull')))!.state!.waiting!.message).toContain(
        'not found',
      )
      await run('wrong', { image: `${image.replace(/:1$/, '')}@sha256:${'0'.repeat(64)}` })
      await node.podWhen('wrong', waits('ErrImagePull'))
    })

    test('a registry that is down is asked again until it is back', async () => {
      await registry.close()
      await run('later', {})
      await node.podWhen('later', waits('ErrImagePull'))
      await registry.open()
      await node.podWhen('later', inPhase('Succeeded'))
    })
  },
)
