import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodes } from '../../../api/schema/generated/resources.ts'
import { makeImages } from '../../../test/fixtures/images/make.ts'
import { until } from '../../../test/lab/until.ts'
import { mount } from '../host/mount.ts'
import { parseThreshold } from '../model/eviction-thresholds.ts'
import { testInNamespace } from '../test/namespace.ts'
import { createNodeDirectory, TestNode } from '../test/node.ts'
import { forever, inPhase, isReady, shell, statusOf } from '../test/pod.ts'

testInNamespace('a disk that gets short', import.meta.path, { fetch: () => makeImages(['busybox']) }, () => {
  const directory = createNodeDirectory()
  let node: TestNode

  beforeAll(async () => {
    mkdirSync(join(directory, 'worker'))
    mount('tmpfs', join(directory, 'worker'), 'tmpfs', 0, 'size=400m')
    const evictionThresholds = [parseThreshold('nodefs.available<25%')]
    node = await TestNode.start({ directory, images: ['busybox'], evictionThresholds })
  })
  afterAll(() => node.destroy())

  const conditionOf = async (type: string) => {
    const { items } = await node.client.resource(nodes).list()
    return items[0]!.status!.conditions!.find((condition) => condition.type === type)
  }

  test('who fills it goes, the others and the trash stay, and no other begins meanwhile', async () => {
    const trash = node.worker.trash.all[0]!
    mkdirSync(join(trash.directory, 'orders'))
    writeFileSync(join(trash.directory, 'orders/file'), Buffer.alloc(20 << 20))
    await trash.add({ volume: 'orders' })
    await node.createPod('stays', { containers: [shell(forever)] })
    await node.podWhen('stays', isReady)
    const fills = shell(`dd if=/dev/zero of=/scratch/large bs=1M count=310; ${forever}`, {
      volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }],
    })
    await node.createPod('fills', { volumes: [{ name: 'scratch', emptyDir: {} }], containers: [fills] })
    const { status } = await node.podWhen('fills', inPhase('Failed'))
    expect(status).toMatchObject({ reason: 'Evicted' })
    expect(status!.message).toMatch(
      /^The node was low on resource: ephemeral-storage\. Threshold quantity: \d+Ki, available: \d+Ki\. /,
    )
    expect(status!.conditions!.find(({ type }) => type === 'DisruptionTarget')).toMatchObject({
      status: 'True',
      reason: 'TerminationByKubelet',
    })
    await until('the node says so', async () => (await conditionOf('DiskPressure'))?.status === 'True')
    expect(node.worker.warnings.map(({ code }) => code)).toContain('node-pressure')
    await node.createPod('late', { containers: [shell(forever)] })
    const late = await node.podWhen('late', inPhase('Failed'))
    expect(late.status).toMatchObject({
      reason: 'Evicted',
      message: 'Pod was rejected: The node had condition: [DiskPressure]. ',
    })
    const stays = await node.podWhen('stays', isReady)
    expect(statusOf(stays)!.restartCount).toBe(0)
    expect(trash.list()).toHaveLength(1)
    expect((await conditionOf('MemoryPressure'))?.status).toBe('False')
  })
})
