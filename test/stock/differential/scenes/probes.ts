/** From the kubelet's pkg/kubelet/prober and pkg/probe. */
import { Code } from '@connectrpc/connect'
import { isReady } from '../../../../agent/worker/test/pod.ts'
import type { Probe } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasEnded } from '../facts.ts'
import type { Scenes } from '../play.ts'
import { box, closedPort, failsFirstRun, hook, httpProbe, idler, often, runs, sidecar } from '../scripts.ts'
import type { Scene, Stage } from '../stage.ts'

/** The liveness probe gives no failure, although one would restart the container. */
const keepsRunning =
  (probeOf: (s: Stage) => Probe, reason = 'Unhealthy'): Scene =>
  async (s) => {
    await s.create({ containers: [idler({ livenessProbe: { ...often, failureThreshold: 1, ...probeOf(s) } })] })
    await s.observe((pod) => runs(s)(pod) && s.count(reason) >= 2)
  }

const staysUnready =
  (probeOf: (s: Stage) => Probe): Scene =>
  async (s) => {
    await s.create({ containers: [idler({ readinessProbe: probeOf(s) })] })
    await s.observe(() => s.said('main run 1') && s.count('Unhealthy'))
  }

const redirect = (location: string) => () => new Response('', { status: 302, headers: { location } })

export const probeScenes: Scenes = {
  'a liveness probe fails': async (s) => {
    const lifecycle = { preStop: hook('say preStop') }
    await s.create({ containers: [idler({ livenessProbe: failsFirstRun(s), lifecycle })] })
    await s.observe(runs(s, 2))
  },
  'a liveness probe fails under OnFailure, and the container exits with 0': async (s) => {
    await s.create({ restartPolicy: 'OnFailure', containers: [idler({ livenessProbe: failsFirstRun(s) })] })
    await s.observe((pod) => runs(s, 2)(pod) || hasEnded(pod))
  },
  'a liveness probe fails under Never': async (s) => {
    const main = box('begin "exit 143"; idle', { livenessProbe: failsFirstRun(s) })
    await s.create({ restartPolicy: 'Never', containers: [main] })
    await s.observe(hasEnded)
  },
  'a liveness probe has its own grace period': async (s) => {
    const livenessProbe = failsFirstRun(s, { terminationGracePeriodSeconds: 1 })
    await s.create({ containers: [box('begin :; idle', { livenessProbe })] })
    await s.observe(runs(s, 2))
  },
  'a liveness probe of a sidecar fails under Never': async (s) => {
    const side = sidecar(undefined, { livenessProbe: failsFirstRun(s, {}, 'side') })
    await s.create({ restartPolicy: 'Never', initContainers: [side], containers: [idler()] })
    await s.observe((pod) => runs(s, 2, 'side')(pod) && s.said('main run 1'))
  },
  'failures below the threshold are forgotten': async (s) => {
    const server = s.serve((count) => (count % 2 ? 500 : 200))
    await s.create({ containers: [idler({ livenessProbe: httpProbe(server, { failureThreshold: 2 }) })] })
    await s.observe(() => server.count() > 4)
  },
  'successes below the threshold are forgotten': async (s) => {
    const server = s.serve((count) => (count % 2 ? 200 : 500))
    await s.create({ containers: [idler({ readinessProbe: httpProbe(server, { successThreshold: 2 }) })] })
    await s.observe(() => server.count() > 4)
    s.facts['was ready'] = `${s.history.get('pod')!.some(isReady)}`
  },
  'a startup probe fails': async (s) => {
    const server = s.serve(async () => {
      await s.until(() => s.said('main run 1'))
      return s.said('main TERM') ? 200 : 500
    })
    await s.create({ containers: [idler({ startupProbe: httpProbe(server, { failureThreshold: 2 }) })] })
    await s.observe(runs(s, 2))
  },
  'a startup probe holds back the other probes, and the container after a sidecar': async (s) => {
    let status = 500
    const [startup, others] = [s.serve(() => status), s.serve(() => 200)]
    const startupProbe = httpProbe(startup, { failureThreshold: 1000 })
    const side = sidecar(undefined, {
      startupProbe,
      livenessProbe: httpProbe(others),
      readinessProbe: httpProbe(others),
    })
    await s.create({ initContainers: [side], containers: [idler()] })
    await s.observe(() => s.count('Unhealthy') > 1, 'before')
    s.facts['other probes'] = `${others.count()}`
    status = 200
    await s.observe(runs(s))
  },
  'a readiness probe fails and recovers': async (s) => {
    let status = 200
    await s.create({ containers: [idler({ readinessProbe: httpProbe(s.serve(() => status)) })] })
    await s.until(runs(s))
    status = 503
    await s.observe((pod) => !isReady(pod), 'failing')
    status = 200
    await s.observe(isReady)
  },
  'a readiness gate is not set': async (s) => {
    await s.create({ readinessGates: [{ conditionType: 'example.com/gate' }], containers: [idler()] })
    await s.observe(() => s.status()?.ready && s.said('main run 1'))
  },
  'a terminating pod gets only readiness probes': async (s) => {
    let status = 200
    const server = s.serve(() => status)
    const probes = { livenessProbe: httpProbe(server), readinessProbe: httpProbe(server, { failureThreshold: 5 }) }
    await s.create({ containers: [box('begin :; idle', probes)] })
    await s.until(runs(s))
    await s.pods.delete('pod')
    await s.observe(() => s.said('main TERM'), 'serving')
    status = 500
    await s.observe((pod) => !isReady(pod))
    s.facts['liveness failed'] = `${s.events.some(({ message }) => message?.startsWith('Liveness'))}`
  },
  'the command of a probe is missing': keepsRunning(() => ({ exec: { command: ['curl'] } })),
  'the port of a probe is not declared': keepsRunning(() => ({ httpGet: { port: 'admin' } })),
  'the runtime is unavailable for a probe': keepsRunning((s) => {
    s.break('ExecSync', Infinity, Code.Unavailable)
    return { exec: { command: ['true'] } }
  }),
  'a probe is redirected to another host': keepsRunning(
    (s) => httpProbe(s.serve(redirect('http://elsewhere.invalid/'))),
    'ProbeWarning',
  ),
  'the body of a probe never ends': async (s) => {
    const server = s.serve(() => new Response(new ReadableStream({ start: (stream) => stream.enqueue('almost') })))
    await s.create({
      containers: [idler({ livenessProbe: httpProbe(server, { timeoutSeconds: 2, failureThreshold: 99 }) })],
    })
    await s.observe(() => s.events.some(({ message }) => message?.includes('probe errored')))
  },
  'a probe is redirected in a circle': staysUnready((s) => httpProbe(s.serve(redirect('/again')))),
  'an HTTP probe times out': staysUnready((s) => ({ httpGet: { port: s.serve(() => new Promise(() => {})).port } })),
  'an HTTPS probe meets plain HTTP': staysUnready((s) => ({
    httpGet: { port: s.serve(() => 200).port, scheme: 'HTTPS' },
  })),
  'a TCP probe is refused': staysUnready(() => ({ tcpSocket: { port: closedPort } })),
  'a gRPC probe is refused': staysUnready(() => ({ grpc: { port: closedPort } })),
  'the command of a probe times out': staysUnready(() => ({ exec: { command: ['sleep', '999'] } })),
}
