import { expect, test } from 'bun:test'
import { existsSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { pods } from '../../api/schema/generated/resources.ts'
import { type UsageReport, usageEndpoint } from '../../api/server/pod/pod-streams.ts'
import { until } from '../../test/lab/until.ts'
import { testOnNode } from './test/namespace.ts'
import { forever, isReady, shell, statusOf } from './test/pod.ts'

testOnNode('what people look at pods with', import.meta.path, { images: ['busybox'] }, (node) => {
  test('a privileged container joins a pod that has none, as kubectl debug --profile=sysadmin asks', async () => {
    await node.createPod('looked-at', { containers: [shell(forever)] })
    await node.podWhen('looked-at', isReady)
    const look = 'grep CapEff /proc/self/status; grep -c " /proc/" /proc/self/mounts'
    const ephemeral = shell(look, { name: 'debug', securityContext: { privileged: true } })
    await node.client
      .resource(pods, 'default')
      .patch('looked-at', { spec: { ephemeralContainers: [ephemeral] } }, { type: 'strategic' }, 'ephemeralcontainers')
    const pod = await node.podWhen('looked-at', (one) => statusOf(one, 'debug')?.state?.terminated !== undefined)
    expect(await node.logs(pod, 'debug')).toMatch(/^CapEff:\t0000[0-9a-f]*f{6}\n0\n$/)
  })

  test('collectors find the log of a container that runs, by the names that they know', async () => {
    const created = await node.createPod('tells', { containers: [shell(`echo hello; ${forever}`)] })
    const pod = await node.podWhen('tells', isReady)
    const [, id] = statusOf(pod)!.containerID!.split('//')
    const log = join(node.directory, 'log')
    const link = join(log, 'containers', `tells_default_main-${id}.log`)
    await until('its log is shown', () => existsSync(link) && readFileSync(link, 'utf8').includes('hello'))
    expect(readlinkSync(link)).toBe(join(log, 'pods', `default_tells_${created.metadata!.uid}`, 'main/0.log'))
    await node.remove('tells')
    await until('it is gone', () => !existsSync(link))
  })

  test('statistics of a node are there while a pod has no container', async () => {
    const waits = await node.createPod('waits', {
      securityContext: { runAsNonRoot: true },
      containers: [shell(forever)],
    })
    await node.podWhen('waits', (pod) => statusOf(pod)?.state?.waiting?.reason === 'CreateContainerConfigError')
    const page = await new Response(await node.worker.podStreams.nodePage('', 'stats/summary')).json()
    const own = (page as { pods: { podRef: { uid: string } }[] }).pods.find(
      (one) => one.podRef.uid === waits.metadata!.uid,
    )
    expect(own).toMatchObject({ containers: [], startTime: expect.stringMatching(/^20/) })
  })

  test('what containers use is measured over time, by the counters of the kernel', async () => {
    const busy = shell('while :; do :; done', { name: 'busy', resources: { limits: { cpu: '200m' } } })
    const { metadata } = await node.createPod('works', { containers: [busy, shell('exec tail -f /dev/null')] })
    await node.podWhen('works', isReady)
    const report = async () =>
      (await new Response(await node.worker.podStreams.nodePage('', usageEndpoint)).json()) as UsageReport
    const own = async () => (await report()).pods.find(({ uid }) => uid === metadata!.uid)
    await until('it was measured', async () => (await own()) !== undefined)
    const { containers, windowMs } = (await own())!
    const [main, worker] = ['main', 'busy'].map((name) => containers.find((one) => one.name === name)!)
    expect(containers).toHaveLength(2)
    expect(windowMs).toBeGreaterThan(3000)
    expect(worker!.nanoCores).toBeGreaterThan(main!.nanoCores)
    expect(worker!.nanoCores).toBeLessThan(0.3e9)
    expect(main!.memoryBytes).toBeGreaterThan(0)
    expect((await report()).node!.nanoCores).toBeGreaterThan(0)
    await node.remove('works')
  })
})
