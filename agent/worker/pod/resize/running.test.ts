import { expect, test } from 'bun:test'
import { nodes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { testOnNode } from '../../test/namespace.ts'
import type { TestNode } from '../../test/node.ts'
import { forever, isReady, shell, statusOf } from '../../test/pod.ts'

const resources = (cpu: string, memory: string) => ({
  requests: { cpu, memory },
  limits: { cpu: '2', memory: '256Mi' },
})
const limit = 'cat /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory.max 2>/dev/null'
const mebibytes = (count: number) => String(count * 1024 * 1024)

const conditionOf = ({ status }: Pod, type: string) => status?.conditions?.find((condition) => condition.type === type)
const isAtRest = (pod: Pod) =>
  pod.status?.observedGeneration === pod.metadata?.generation &&
  !conditionOf(pod, 'PodResizePending') &&
  !conditionOf(pod, 'PodResizeInProgress') &&
  isReady(pod)

const resize = ({ client }: TestNode, name: string, change: Container['resources'], container = 'main') => {
  const spec = { containers: [{ name: container, resources: change }] }
  return client.resource(pods, 'default').patch(name, { spec }, { type: 'strategic' }, 'resize')
}

testOnNode('cpu and memory of running pods', import.meta.path, { images: ['busybox'] }, (node) => {
  test('change in place, and stay so when the agent starts anew', async () => {
    const containers = [shell(forever, { resources: resources('100m', '64Mi') })]
    const before = await node.createPod('grows', { containers })
    expect(statusOf(await node.podWhen('grows', isReady))).toMatchObject({
      resources: resources('100m', '64Mi'),
      allocatedResources: { cpu: '100m', memory: '64Mi' },
    })
    await resize(node, 'grows', { requests: { cpu: '200m' }, limits: { memory: '300Mi' } })
    const after = await node.podWhen('grows', (pod) => pod.metadata!.generation === 2 && isAtRest(pod))
    const given = { requests: { cpu: '200m', memory: '64Mi' }, limits: { cpu: '2', memory: '300Mi' } }
    expect(statusOf(after)).toMatchObject({ resources: given, allocatedResources: given.requests, restartCount: 0 })
    expect(await node.inside(before, limit)).toBe(mebibytes(300))
    await node.told('grows', 'ResizeCompleted')
    // What was asked for while no agent was there is done by the next one, from what the container has.
    await node.worker.stop()
    await resize(node, 'grows', { limits: { memory: '200Mi' } })
    await node.startWorker()
    await node.podWhen('grows', (pod) => pod.metadata!.generation === 3 && isAtRest(pod))
    expect(await node.inside(before, limit)).toBe(mebibytes(200))
    expect(statusOf(await node.podWhen('grows', isReady))!.restartCount).toBe(0)
  })

  test('a container begins anew where its policy says so', async () => {
    const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }]
    const main = shell(forever, { resources: resources('100m', '64Mi'), resizePolicy })
    const pod = await node.createPod('anew', { restartPolicy: 'OnFailure', containers: [main] })
    await node.podWhen('anew', isReady)
    await resize(node, 'anew', { limits: { memory: '128Mi' } })
    await node.podWhen('anew', (one) => statusOf(one)?.restartCount === 1 && isAtRest(one))
    expect(await node.inside(pod, limit)).toBe(mebibytes(128))
  })

  test('less memory than is in use is given once it is free, and the processes live', async () => {
    const fill = 'mkdir /m; head -c 60000000 /dev/zero > /m/x; while [ -e /m/x ]; do sleep 0.1; done'
    const memory = { name: 'm', emptyDir: { medium: 'Memory' } }
    const main = shell(`${fill.replace('mkdir /m; ', '')}; ${forever}`, {
      resources: resources('100m', '16Mi'),
      volumeMounts: [{ name: 'm', mountPath: '/m' }],
      readinessProbe: { exec: { command: ['test', '-e', '/m/x'] } },
    })
    const pod = await node.createPod('full', { containers: [main], volumes: [memory] })
    await node.podWhen('full', isReady)
    await node.inside(pod, 'until [ "$(stat -c %s /m/x)" = 60000000 ]; do sleep 0.1; done')
    await resize(node, 'full', { limits: { memory: '32Mi' } })
    const refused = await node.podWhen('full', (one) => conditionOf(one, 'PodResizeInProgress')?.reason === 'Error')
    expect(conditionOf(refused, 'PodResizeInProgress')!.message).toContain('below current usage')
    expect(await node.inside(pod, limit)).toBe(mebibytes(256))
    await node.inside(pod, 'rm /m/x')
    await node.podWhen('full', (one) => conditionOf(one, 'PodResizeInProgress') === undefined)
    expect(await node.inside(pod, limit)).toBe(mebibytes(32))
    expect(statusOf(await node.podWhen('full', () => true))!.restartCount).toBe(0)
    await node.remove('full')
  })

  test('what the node has no room for waits until another pod is gone', async () => {
    const { status } = (await node.client.resource(nodes).list()).items[0]!
    const all = Number.parseInt(status!.allocatable!.cpu!, 10)
    const large = (milli: number) => ({ requests: { cpu: `${milli}m` }, limits: { cpu: `${all}m` } })
    for (const name of ['grows', 'anew']) await node.remove(name)
    for (const name of ['one', 'two']) {
      await node.createPod(name, {
        terminationGracePeriodSeconds: 0,
        containers: [shell(forever, { resources: large(Math.floor(all * 0.4)) })],
      })
      await node.podWhen(name, isReady)
    }
    await resize(node, 'one', large(Math.floor(all * 0.8)))
    const waiting = await node.podWhen('one', (pod) => conditionOf(pod, 'PodResizePending') !== undefined)
    expect(conditionOf(waiting, 'PodResizePending')).toMatchObject({
      status: 'True',
      reason: 'Deferred',
      observedGeneration: 2,
    })
    expect(statusOf(waiting)!.allocatedResources!.cpu).toBe(`${Math.floor(all * 0.4)}m`)
    await node.remove('two')
    const resized = await node.podWhen('one', isAtRest)
    expect(statusOf(resized)!.allocatedResources!.cpu).toBe(`${Math.floor(all * 0.8)}m`)
  })
})
