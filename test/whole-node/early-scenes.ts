/** The scenes from an empty disk to an idle node with 30 pods. */
import { join } from 'node:path'
import type { Job } from '../../api/schema/generated/types/batch-v1.ts'
import type { Node } from '../../api/schema/generated/types/core-v1.ts'
import { poll } from './api.ts'
import { nodeName, read } from './bench-host.ts'
import { figure } from './rows.ts'
import {
  apps,
  ask,
  batch,
  core,
  holds,
  isReady,
  isRunning,
  pause,
  registryHost,
  type Stage,
  toolMarker,
  web,
  webName,
} from './stage.ts'

const busybox = `${registryHost}/busybox:1`

async function begin(stage: Stage): Promise<void> {
  const { api } = stage
  await stage.host.powerOn(stage.installation.script)
  const time = stage.stopwatch()
  const nodes = await api.watch<Node>('/api/v1/nodes')
  await time(
    'ready',
    nodes.until('the node', (found) => holds(found.get(nodeName), 'Ready')),
  )
  await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'bench' } })
  await (await api.watch(`${core}/serviceaccounts`)).until('the default account', (found) => found.has('default'))
  stage.pods = await api.watch(`${core}/pods`)
  const address = await stage.createService('first')
  await stage.createPod(web('first'))
  await time(
    'first',
    poll('a first answer', 10, () => ask(address, 50)),
  )
  await stage.createPod(web('second', { version: 2 }))
  await api.call('POST', `${core}/configmaps`, { metadata: { name: 'settings' }, data: { value: 'old' } })
  const command = ['sh', '-c', `trap exit TERM; sleep ${toolMarker} & wait`]
  const containers = [
    { name: 'tool', image: busybox, command, volumeMounts: [{ name: 'settings', mountPath: '/settings' }] },
  ]
  const volumes = [{ name: 'settings', configMap: { name: 'settings' } }]
  await stage.createPod({ metadata: { name: 'tool', labels: { app: 'tool' } }, spec: { containers, volumes } })
  await stage.pods.until('the pulls', (pods) => isRunning(pods.get('second')) && isRunning(pods.get('tool')))
  await stage.removePods('first', 'second')
}

async function single(stage: Stage): Promise<void> {
  await pause()
  const time = stage.stopwatch()
  const address = await stage.createService('one')
  await stage.createPod(web('one'))
  await Promise.all([
    time(
      'running',
      stage.pods.until('the pod', (pods) => isRunning(pods.get('one'))),
    ),
    time(
      'answer',
      poll('an answer', 5, () => ask(address, 20)),
    ),
  ])
  await pause()
  await stage.stopwatch()('gone', stage.removePods('one'))
}

async function slow(stage: Stage): Promise<void> {
  const start = async (name: 'slow05' | 'slow3', delaySeconds: number): Promise<void> => {
    const time = stage.stopwatch()
    await stage.createPod(web(name, { isProbed: true, delaySeconds }))
    await time(
      name,
      stage.pods.until(name, (pods) => isReady(pods.get(name))),
    )
  }
  await pause()
  await Promise.all([start('slow3', 3), pause().then(() => start('slow05', 0.5))])
  await stage.removePods('slow3', 'slow05')
}

async function job(stage: Stage): Promise<void> {
  const jobs = await stage.api.watch<Job>(`${batch}/jobs`)
  const spec = { restartPolicy: 'Never', containers: [{ name: 'job', image: busybox, command: ['true'] }] }
  await pause()
  const time = stage.stopwatch()
  await stage.api.call('POST', `${batch}/jobs`, { metadata: { name: 'job' }, spec: { template: { spec } } })
  await time(
    'job',
    jobs.until('the Job', (found) => holds(found.get('job'), 'Complete')),
  )
  await stage.api.call('DELETE', `${batch}/jobs/job?propagationPolicy=Background`)
  await stage.pods.until("the Job's pod to go", (pods) => pods.size === 1)
}

async function many(stage: Stage): Promise<void> {
  stage.webAddress = await stage.createService('web')
  // The highest priority keeps the client's own waits for a CPU out of the result.
  const client = [
    'nice',
    '-n',
    '-20',
    process.execPath,
    join(import.meta.dir, 'dns-client.ts'),
    stage.nameServer,
    webName,
  ]
  const asking = Bun.spawn(stage.inPod(toolMarker, ...client), { stdin: 'pipe' })
  const lines = asking.stdout.pipeThrough(new TextDecoderStream()).getReader()
  await lines.read()
  await pause()
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: web('web', { isProbed: true }).spec }
  const [time, cpu] = [stage.stopwatch(), stage.host.cpuSeconds().all]
  const spec = { replicas: 30, selector: { matchLabels: labels }, template }
  await stage.api.call('POST', `${apps}/deployments`, { metadata: { name: 'web' }, spec })
  await time(
    'first30',
    stage.untilWebPods(isRunning, (count) => count > 0),
  )
  await time(
    'running30',
    stage.untilWebPods(isRunning, (count) => count === 30),
  )
  stage.note('cpu30', stage.host.cpuSeconds().all - cpu)
  await time(
    'ready30',
    stage.untilWebPods(isReady, (count) => count === 30),
  )
  await asking.stdin.end()
  stage.note('dns30', Number((await lines.read()).value))
}

async function idle(stage: Stage): Promise<void> {
  const { host, options } = stage
  const [file, time] = [stage.toolFile('/settings/value'), stage.stopwatch()]
  await stage.api.call('PATCH', `${core}/configmaps/settings`, { data: { value: 'new' } })
  // Polling slows down, so that it does not keep the machine awake.
  const slowDownMs = performance.now() + 1000
  const isChanged = () => read(file) === 'new' || Bun.sleep(performance.now() < slowDownMs ? 2 : 250)
  const changed = time('configmap', poll('the new value', 0, isChanged))
  await Bun.sleep(options.restMs)
  const [written, before] = [await host.writtenBytes(), host.programs()]
  const cpu = host.cpuSeconds().system
  await Bun.sleep(options.measureMs)
  const percent = (seconds: number): number => (seconds * 100_000) / options.measureMs
  stage.note('idle-cpu', percent(host.cpuSeconds().system - cpu))
  const after = [...host.programs()]
  stage.note(
    'idle-pss',
    after.reduce((sum, [, { pssMb }]) => sum + pssMb, 0),
  )
  stage.note('idle-disk', (((await host.writtenBytes()) - written) / options.measureMs) * 86.4)
  const parts = after.map(
    ([name, use]) =>
      `${name} ${figure(use.pssMb)} MB ${figure(percent(use.cpuSeconds - (before.get(name)?.cpuSeconds ?? 0)))} %`,
  )
  console.log(`  ${options.side} when idle: ${parts.join(', ')}`)
  await changed
}

export const earlyScenes = { begin, single, slow, job, many, idle }
