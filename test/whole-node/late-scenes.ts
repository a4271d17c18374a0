/** The scenes on a node that has the Deployment of 30 pods. */
import { join } from 'node:path'
import type { Deployment } from '../../api/schema/generated/types/apps-v1.ts'
import { output } from '../lab/command.ts'
import { poll } from './api.ts'
import { apps, ask, pause, type Stage, toolMarker, web, webName } from './stage.ts'

async function exec(stage: Stage): Promise<void> {
  const access = ['--kubeconfig', stage.api.kubeconfig, '--cache-dir', `${stage.host.disk}-kubectl`]
  const command = ['kubectl', ...access, '-n', 'bench', 'exec', 'tool', '--', 'true']
  // The first run fills kubectl's cache.
  await output(command)
  for (let run = 0; run < 5; run++)
    await stage.stopwatch()(
      'exec',
      output(command).then(() => performance.now()),
    )
}

async function tcp(stage: Stage): Promise<void> {
  const server = Bun.spawn(stage.inPod(toolMarker, 'iperf3', '--server'), { stdout: 'ignore' })
  try {
    const address = await stage.createService('tool', 5201)
    await Bun.sleep(1500)
    const result = await output(stage.inPod('nginx', 'iperf3', '--json', '--time', '2', '--client', address))
    stage.note('tcp', JSON.parse(result).end.sum_received.bits_per_second / 1e9)
  } finally {
    server.kill('SIGKILL')
  }
}

async function dns(stage: Stage): Promise<void> {
  const queries = join(stage.host.disk, 'queries')
  await Bun.write(queries, `${webName} A\n`)
  const load = ['-s', stage.nameServer, '-d', queries, '-l', '2', '-q', '50', '-t', '1']
  const result = await output(stage.inPod(toolMarker, 'dnsperf', ...load))
  stage.note('dns', Number(/NOERROR (\d+)/.exec(result)![1]) / 2)
}

async function scaleToTen(stage: Stage): Promise<void> {
  await stage.api.call('PATCH', `${apps}/deployments/web`, { spec: { replicas: 10 } })
  await stage.untilWebPods(Boolean, (count) => count === 10)
}

async function rolling(stage: Stage): Promise<void> {
  await scaleToTen(stage)
  const deployments = await stage.api.watch<Deployment>(`${apps}/deployments`)
  await pause()
  const answers: Promise<string | undefined>[] = []
  const client = setInterval(() => answers.push(ask(stage.webAddress, 200)), 50)
  const time = stage.stopwatch()
  const change = { spec: { template: { spec: web('web', { version: 2 }).spec } } }
  const { metadata } = await stage.api.call<Deployment>('PATCH', `${apps}/deployments/web`, change)
  // As for `kubectl rollout status`.
  const isRolledOut = ({ status = {} }: Deployment): boolean =>
    status.observedGeneration! >= metadata!.generation! &&
    [status.replicas, status.updatedReplicas, status.availableReplicas].every((count) => count === 10)
  await time(
    'rolling',
    deployments.until('the update', (found) => isRolledOut(found.get('web')!)),
  )
  await stage.untilWebPods(Boolean, (count) => count === 10)
  clearInterval(client)
  stage.note('rolling-failed', (await Promise.all(answers)).filter((name) => !name).length)
}

async function power(stage: Stage): Promise<void> {
  await scaleToTen(stage)
  await Bun.sleep(2000)
  await stage.host.powerOff()
  await stage.host.powerOn(stage.installation.script)
  const time = stage.stopwatch()
  await time(
    'power-first',
    poll('an answer', 20, () => ask(stage.webAddress, 20)),
  )
  const answered = new Set<string | undefined>([undefined])
  await time(
    'power',
    poll('ten pods', 5, async () => answered.add(await ask(stage.webAddress, 20)).size > 10),
  )
}

async function namespace(stage: Stage): Promise<void> {
  if (!stage.values.power) await scaleToTen(stage)
  const namespaces = await stage.api.watch('/api/v1/namespaces')
  await namespaces.until('the namespace', (found) => found.has('bench'))
  await Bun.sleep(3000)
  const time = stage.stopwatch()
  await stage.api.call('DELETE', '/api/v1/namespaces/bench')
  await time(
    'namespace',
    namespaces.until('the namespace to go', (found) => !found.has('bench')),
  )
}

export const lateScenes = { exec, tcp, dns, rolling, power, namespace }
